// Runs a step of a shared library with plain stand-ins for the steps of Jenkins that it calls.
Map environment = [:]
Closure withVariables = { Map more, Closure body ->
    Map before = environment
    environment = before + more
    try {
        body()
    } finally {
        environment = before
    }
}
Closure sh = { Map step ->
    ProcessBuilder builder = new ProcessBuilder('sh', '-xe', '-c', step.script).inheritIO()
    builder.environment().putAll(environment)
    if (builder.start().waitFor() != 0) {
        throw new IOException("${step.label} failed")
    }
}
Binding steps = new Binding(
    sh: sh,
    pwd: { Map options -> System.getenv('TEMP') },
    error: { message -> throw new IllegalArgumentException(message) },
    string: { Map credential -> [(credential.variable): ['csm-id-token': System.getenv('TOKEN')][credential.credentialsId]] },
    withCredentials: { List all, Closure body -> withVariables(all.sum(), body) },
    withEnv: { List all, Closure body -> withVariables(all.collectEntries { it.split('=', 2) as List }, body) },
)
Map options = new groovy.json.JsonSlurper().parseText(System.getenv('OPTIONS'))
new GroovyShell(steps).parse(new File(args[0])).call(options) { sh(label: 'the body', script: System.getenv('BODY')) }

/**
 * Logs in to Cassandra Security Manager by the build's OIDC token, runs the checks, and runs the body with the
 * certificate or bundle in $CSM_DIR. The files are deleted afterwards.
 *
 * credentialsId names an "OpenID Connect id token" credential of the plugin oidc-provider.
 */
def call(Map options, Closure body = null) {
    // Options pass through variables, so that the shell never reads them as code.
    Map variables = [
        server: 'CSM_SERVER', caPin: 'CSM_CA_PIN', tenant: 'CSM_TENANT', cluster: 'CSM_CLUSTER',
        trustRule: 'CSM_INPUT_TRUST_RULE', certificate: 'CSM_INPUT_CERTIFICATE', bundle: 'CSM_INPUT_BUNDLE',
        ca: 'CSM_INPUT_CA', template: 'CSM_INPUT_TEMPLATE', validity: 'CSM_INPUT_VALIDITY',
        failOnExpiry: 'CSM_INPUT_EXPIRY', failOnFindings: 'CSM_INPUT_FINDINGS', csm: 'CSM_INPUT_PROGRAM',
        allowUnrevocable: 'CSM_INPUT_UNREVOCABLE',
    ]
    List unknown = options.keySet().toList() - variables.keySet().toList() - ['credentialsId']
    if (unknown) {
        error("withCsm has no option ${unknown.join(', ')}")
    }
    for (String name in ['server', 'caPin', 'trustRule', 'credentialsId']) {
        if (!options[name]) {
            error("withCsm needs the option ${name}")
        }
    }
    List environment = ["CSM_DIR=${pwd(tmp: true)}/csm-${UUID.randomUUID()}".toString()]
    for (String name in variables.keySet().toList()) {
        environment << "${variables[name]}=${options[name] ?: ''}".toString()
    }
    withEnv(environment) {
        try {
            withCredentials([string(credentialsId: options.credentialsId, variable: 'CSM_ID_TOKEN')]) {
                sh(label: 'csm pipeline run', script: '''
                    "${CSM_INPUT_PROGRAM:-csm}" pipeline run --trust-rule="$CSM_INPUT_TRUST_RULE" --out-dir="$CSM_DIR" \\
                      --certificate="$CSM_INPUT_CERTIFICATE" --bundle="$CSM_INPUT_BUNDLE" --ca="$CSM_INPUT_CA" \\
                      --template="$CSM_INPUT_TEMPLATE" --ttl="$CSM_INPUT_VALIDITY" \\
                      --allow-unrevocable="${CSM_INPUT_UNREVOCABLE:-false}" \\
                      --fail-on-expiry="$CSM_INPUT_EXPIRY" --fail-on-findings="$CSM_INPUT_FINDINGS"
                ''')
            }
            body?.call()
        } finally {
            sh(label: 'delete the credentials', script: 'rm -rf "$CSM_DIR"')
        }
    }
}

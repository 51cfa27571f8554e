package relaunch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const (
	mark   = "-XX:CompileCommandFile=/dev/null"
	remote = "-Dcassandra.jmx.remote.port=7199"
	local  = "-Dcassandra.jmx.local.port=7199"
)

func adding(options string) string { return `JVM_OPTS="$JVM_OPTS ` + mark + " " + options + "\"\n" }

func TestACommandLineFollowsItsScript(t *testing.T) {
	guard := nodeconfig.JVM{GuardJMX: true}
	for name, c := range map[string]struct {
		args    string
		scripts []string
		want    string
	}{
		"a bare command":      {"-Da=1", []string{adding("-Da=2")}, "-Da=1"},
		"no script":           {mark + " -Da=1", []string{""}, mark + " -Da=1"},
		"the command's value": {mark + " -Da=1 -Da=2", []string{adding("-Da=1")}, mark + " -Da=1 -Da=2"},
		"a new value":         {mark + " -Da=1 -Db=1", []string{adding("-Da=2")}, mark + " -Db=1 -Da=2"},
		"a heap of its own":   {"-Xmx1g " + mark, []string{adding("-Xmx9g"), adding("-Xmx9g")}, "-Xmx1g " + mark},
		"a new heap":          {"-Xmx1g " + mark, []string{adding(""), adding("-Xmx2g")}, mark + " -Xmx2g"},
		"a removed option":    {mark + " -Da=1", []string{adding("-Da=1"), adding("")}, mark},
		"options of two words": {"--add-opens a " + mark, []string{adding("--add-opens b"), adding("--add-opens c")},
			"--add-opens=a " + mark + " --add-opens=c"},
		"JMX, made local below CSM's line": {mark + " " + remote, []string{guard.Script(adding(remote)), adding(local)},
			mark + " " + local},
		"JMX, made local since another start": {mark + " " + local + " -Dcsm.jmx.moved=7199 -Dcsm.jmx=on", []string{adding(local)},
			mark + " " + local},
		"JMX, still remote": {mark + " " + remote, []string{guard.Script(adding(remote)), adding(remote)}, mark + " " + remote},
	} {
		t.Run(name, func(t *testing.T) {
			l := launch{Args: strings.Fields("java " + c.args + " -cp jars Daemon"), Dir: t.TempDir()}
			path := filepath.Join(l.Dir, nodeconfig.EnvFile)
			for _, script := range c.scripts {
				must(t, os.WriteFile(path, []byte(script), 0o644))
				must(t, l.followEnvFile(t.Context(), path, filepath.Join(l.Dir, StartedEnvFile)))
			}

			if got, want := strings.Join(l.Args, " "), "java "+c.want+" -cp jars Daemon"; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// startScript has the flags of Apache's, and prints the command line instead of running it.
const startScript = `#!/bin/sh
home=$(dirname "$0")/..
JVM_OPTS="$JVM_OPTS $(grep ^- conf/jvm-server.options)"
. conf/cassandra-env.sh
while getopts vRp:D:H: flag; do
  case $flag in
    v) exit 0 ;;
    p) pid=-Dcassandra-pidfile=$OPTARG ;;
    D) given="$given -D$OPTARG" ;;
    H) given="$given -XX:HeapDumpPath=$OPTARG" ;;
  esac
done
echo $JVM_OPTS -javaagent:$home/lib/jamm-0.4.0.jar $pid $given >started
`

// stoppedTarball returns the folder of a Cassandra that bin/cassandra had started, with JVM_OPTS exported.
func stoppedTarball(t *testing.T, envScript string) (home string) {
	home = t.TempDir()
	for name, text := range map[string]string{"bin/cassandra": startScript, "conf/cassandra-env.sh": envScript,
		"conf/jvm-server.options": "# comment\n-Dnew=1\n-ea\n-Xss256k\n"} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(home, name)), 0o755))
		must(t, os.WriteFile(filepath.Join(home, name), []byte(text), 0o755))
	}

	options := "-ea -Dexported=1 -ea -Xss256k -Dold=1 " + mark + " " + remote + " -javaagent:bin/../lib/jamm-0.4.0.jar"
	l := launch{Dir: home, Env: []string{"PATH=" + os.Getenv("PATH"), "JVM_OPTS= " + options},
		Args: strings.Fields("java " + options + " -Dlogback.configurationFile=logback.xml -Dcassandra.logdir=logs " +
			"-Dcassandra-pidfile=pid -Dcassandra-foreground=yes -cp conf -Dgiven=1 -XX:HeapDumpPath=dump Daemon")}
	must(t, l.save(home+"/launch.json"))
	return home
}

func TestApachesScriptStartsCassandraWithTodaysFiles(t *testing.T) {
	home := stoppedTarball(t, adding(local))
	want := "-ea -Dexported=1 -Dnew=1 -ea -Xss256k " + mark + " " + local + " -javaagent:bin/../lib/jamm-0.4.0.jar " +
		"-Dcassandra-pidfile=pid -Dcassandra-foreground=yes -Dgiven=1 -XX:HeapDumpPath=dump\n"

	for range 2 {
		must(t, Restart(t.Context(), 0, home+"/launch.json", home+"/conf/cassandra-env.sh"))
		if got, err := os.ReadFile(home + "/started"); string(got) != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestAnErrorOfTheScriptIsQuoted(t *testing.T) {
	home := stoppedTarball(t, "echo set the heap sizes in pairs; exit 1\n")

	err := Restart(t.Context(), 0, home+"/launch.json", home+"/conf/cassandra-env.sh")
	if err == nil || !strings.Contains(err.Error(), "in pairs") {
		t.Errorf("got %v, want the script's message", err)
	}
}

package relaunch

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestARestartFollowsTheJMXLoginThereAndBack(t *testing.T) {
	const stock = `JVM_OPTS="$JVM_OPTS -XX:CompileCommandFile=/dev/null -Dcassandra.jmx.remote.port=7199"
JVM_OPTS="$JVM_OPTS -Dcom.sun.management.jmxremote.authenticate=false"
`
	first := []string{"java", "-XX:CompileCommandFile=/dev/null", "-Dcassandra.jmx.remote.port=7199",
		"-Dcom.sun.management.jmxremote.authenticate=false", "Daemon"}
	dir, l := t.TempDir(), launch{Args: first}
	follow := func(want nodeconfig.JVM) {
		t.Helper()
		script := filepath.Join(dir, nodeconfig.EnvFile)
		must(t, os.WriteFile(script, []byte(want.ScriptFor(stock, "/tls")), 0o600))
		must(t, l.followEnvFile(t.Context(), script, filepath.Join(dir, StartedEnvFile)))

		if got := nodeconfig.JVMOfArgs(l.Args); got != want {
			t.Fatalf("got %+v from %q, want %+v", got, l.Args, want)
		}
	}

	follow(nodeconfig.JVM{GuardJMX: true})
	follow(nodeconfig.JVM{GuardJMX: true, JMXLogin: true})
	if !slices.Contains(l.Args, first[2]) {
		t.Errorf("got %q, want the remote port again", l.Args)
	}

	follow(nodeconfig.JVM{})
	if !slices.Equal(l.Args, first) {
		t.Errorf("the way back: got %q, want %q", l.Args, first)
	}
}

package nodeconfig_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const openJMX = `JVM_OPTS="$JVM_OPTS -Dcassandra.jmx.remote.port=7199 -Dcom.sun.management.jmxremote.authenticate=false"` + "\n"

func TestJMXStaysRemoteWithItsLogin(t *testing.T) {
	want := nodeconfig.JVM{GuardJMX: true, JMXLogin: true}
	closed := nodeconfig.JVM{GuardJMX: true}.Script(openJMX)

	script := want.ScriptFor(closed, "/etc/cassandra/tls")
	out, err := exec.CommandContext(t.Context(), "sh", "-c", script+"echo $JVM_OPTS").Output()
	if err != nil {
		t.Fatalf("run the script: %v", err)
	}

	if got := nodeconfig.JVMOfArgs(strings.Fields(string(out))); got != want {
		t.Errorf("running options: got %+v, want %+v", got, want)
	}
	for _, option := range []string{"remote.port=7199", "password.file=/etc/cassandra/tls/csm-jmxremote.password"} {
		if !strings.Contains(string(out), option) {
			t.Errorf("got the options %s, want %s among them", out, option)
		}
	}
	if got := want.Script(script); got != script {
		t.Errorf("a second edit: got %q, want %q", got, script)
	}
	if got := (nodeconfig.JVM{}).Script(script); got != openJMX {
		t.Errorf("the way back: got %q, want %q", got, openJMX)
	}
}

func TestALaterLineUndoesTheJMXLogin(t *testing.T) {
	script := nodeconfig.JVM{JMXLogin: true}.ScriptFor("", "/tls") + openJMX

	if nodeconfig.JVMOfScript(script).JMXLogin {
		t.Error("got a login, want none")
	}
	if (nodeconfig.JVM{}).IsIn(script) {
		t.Error("got a script without CSM's lines, want the way back to remove the line")
	}
}

func TestAPathFromANodeRunsNoCommand(t *testing.T) {
	for _, path := range []string{"/tls/$(reboot)", "/tls/a b", "/tls/\"\nreboot", "tls"} {
		if got := nodeconfig.EnvLine(nodeconfig.KeyChange{Key: nodeconfig.JMXLogin, To: path}); got != "" {
			t.Errorf("%q: got %q, want no line", path, got)
		}
	}
}

func TestOnlyAPortBecomesTheSSLStoragePort(t *testing.T) {
	for value, want := range map[string]bool{"7000": true, "70000": false, "7000\nseeds: x": false} {
		to := nodeconfig.Shipped()
		to.SSLStoragePort = value

		if err := nodeconfig.Check(nodeconfig.Shipped(), to); (err == nil) != want {
			t.Errorf("%q: got %v, want success: %t", value, err, want)
		}
	}
}

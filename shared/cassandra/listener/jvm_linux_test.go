//go:build components

package listener_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/test/harness/port"
)

func freeTarget(t *testing.T) listener.Target {
	number, err := port.Free()
	if err != nil {
		t.Fatal(err)
	}
	return listener.Target{Host: "127.0.0.1", Port: uint16(number), Timeout: 20 * time.Second}
}

func startJVM(t *testing.T, options ...string) {
	java := exec.CommandContext(t.Context(), "java", append(options, "-XX:TieredStopAtLevel=1", "testdata/Idle.java")...)
	if _, err := java.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := java.StdoutPipe()
	if err == nil {
		err = java.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = java.Wait() }) // the end of the test kills it

	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == "started" {
			return
		}
	}
	t.Fatal("the JVM did not start")
}

func TestThePortsOfARealJVMAreRecognisedWithoutItsOptions(t *testing.T) {
	const jmx = "-Dcom.sun.management.jmxremote."
	passwords := filepath.Join(t.TempDir(), "passwords")
	if err := os.WriteFile(passwords, []byte("controlRole secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for login, want := range map[bool]listener.Access{false: listener.Open, true: listener.Guarded} {
		t.Run(fmt.Sprint("login ", login), func(t *testing.T) {
			t.Parallel()
			registry, sessions, debugger := freeTarget(t), freeTarget(t), freeTarget(t)
			startJVM(t, fmt.Sprint(jmx, "port=", registry.Port), fmt.Sprint(jmx, "rmi.port=", sessions.Port), jmx+"host=127.0.0.1",
				jmx+"ssl=false", fmt.Sprint(jmx, "authenticate=", login), jmx+"password.file="+passwords,
				fmt.Sprint("-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:", debugger.Port))

			expect(t, registry, listener.JMX, want)
			expect(t, sessions, listener.JMX, listener.Guarded)
			expect(t, debugger, listener.Debugger, listener.Open)
		})
	}
}

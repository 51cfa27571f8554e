//go:build unix

package nodeconfig

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestTheLinesAndARelaunchGiveTheSameOptions(t *testing.T) {
	both := JVM{GuardJMX: true, PostQuantum: true}
	for options, wantPort := range map[string]string{
		localPort + "7199":                       localPort,
		remotePort + "7199":                      localPort,
		remotePort + "7199 " + jmxLogin + "true": remotePort,
		remotePort + "7199 " + jmxLogin + "true " + jmxLogin + "false -ea": localPort,
	} {
		original := `JVM_OPTS="` + options + "\"\n"
		script := both.Script(original)
		if got := (JVM{}).Script(script); JVMOfScript(script) != both || got != original {
			t.Errorf("the way back: got %q, want %q", got, original)
		}

		out, err := exec.Command("sh", "-c", script+"echo java $JVM_OPTS").Output()
		got := strings.Fields(string(out))
		if err != nil || !slices.Contains(got, wantPort+"7199") || JVMOfArgs(got) != both {
			t.Errorf("%s: got %q, %v; want %s and both marks", options, got, err, wantPort)
		}

		args := strings.Fields("java " + options)
		if back := (JVM{}).Args(got); !slices.Equal(back, args) {
			t.Errorf("a relaunch without the lines: got %q, want %q", back, args)
		}
		if relaunch := both.Args(args); !slices.Equal(slices.Sorted(slices.Values(relaunch)), slices.Sorted(slices.Values(got))) {
			t.Errorf("a relaunch: got %q, want %q", relaunch, got)
		}
	}
}

func TestALaterLineThatOpensJMXIsNoticedAndRepaired(t *testing.T) {
	guard := JVM{GuardJMX: true}
	for _, c := range []struct {
		before, after string
		closed        bool
	}{
		{localPort + "7199", `JVM_OPTS="$JVM_OPTS ` + remotePort + `7199"`, false},
		{remotePort + "7199 " + jmxLogin + "true", `JVM_OPTS="$JVM_OPTS ` + jmxLogin + `false"`, false},
		{localPort + "7199", `  #JVM_OPTS="$JVM_OPTS ` + remotePort + `7199"`, true},
		{localPort + "7199", `JVM_OPTS="$JVM_OPTS -ea"`, true},
	} {
		edited := guard.Script(`JVM_OPTS="`+c.before+`"`) + c.after + "\n"
		if (JVM{}).IsIn(edited) {
			t.Errorf("%s: the way back would leave CSM's line", c.after)
		}

		for script, want := range map[string]bool{edited: c.closed, guard.Script(edited): true} {
			out, err := exec.Command("sh", "-c", script+"echo java $JVM_OPTS").Output()
			if err != nil {
				t.Fatal(err)
			}
			if file, running := guard.IsIn(script), JVMOfArgs(strings.Fields(string(out))).GuardJMX; file != want || running != want {
				t.Errorf("%s: got closed %t in the file and %t in the process, want %t", script, file, running, want)
			}
		}
	}
}

package relaunch

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/procfs"
)

func TestARestartLeavesOutOptionsForOneStart(t *testing.T) {
	const replace = "-Dcassandra.replace_address=10.0.0.4"
	l := launch{Args: []string{"java", replace, "", "-Dcassandra.ignore_dc=true", "-Dcassandra.join_ring=false", "Daemon"},
		Env: []string{"JVM_EXTRA_OPTS=-ea " + replace}}

	l.dropOneStartOptions()
	if want := []string{"java", "", "-Dcassandra.join_ring=false", "Daemon"}; !slices.Equal(l.Args, want) {
		t.Errorf("arguments: got %q, want %q", l.Args, want)
	}
	if got, want := l.Env[0], "JVM_EXTRA_OPTS=-ea "; got != want {
		t.Errorf("environment: got %q, want %q", got, want)
	}
}

func TestApachesScriptGetsNoOptionForOneStart(t *testing.T) {
	home := stoppedTarball(t, adding(local))
	l, err := launchOf(0, home+"/launch.json")
	must(t, err)
	l.Args = append(l.Args, "-Dcassandra.replace_address=10.0.0.4")
	must(t, l.save(home+"/launch.json"))

	must(t, Restart(t.Context(), 0, home+"/launch.json", home+"/conf/cassandra-env.sh"))
	if got, err := os.ReadFile(home + "/started"); err != nil || strings.Contains(string(got), "replace") {
		t.Errorf("got %q, %v; want a start without the option", got, err)
	}
}

func TestACassandraWhoseFilesAreGoneKeepsRunning(t *testing.T) {
	for _, gone := range []string{"conf:lib/apache-cassandra-4.1.10.jar", "-javaagent:lib/jamm-0.3.2.jar"} {
		cmd := exec.Command("sh", "-c", "echo; read x", gone)
		cmd.Dir = t.TempDir()
		input, err := cmd.StdinPipe()
		must(t, err)
		output, err := cmd.StdoutPipe()
		must(t, err)
		must(t, cmd.Start())
		_, err = output.Read(make([]byte, 1))
		must(t, err)

		err = Restart(t.Context(), cmd.Process.Pid, cmd.Dir+"/launch.json", "")
		if err == nil || !strings.Contains(err.Error(), "outdated") {
			t.Errorf("without %s: got %v, want a refusal", gone, err)
		}
		if len(procfs.Host.Process(cmd.Process.Pid).Args) == 0 {
			t.Errorf("without %s: got a stopped process, want it running", gone)
		}

		must(t, input.Close())
		_ = cmd.Wait() // read fails at the end of its input
	}
}

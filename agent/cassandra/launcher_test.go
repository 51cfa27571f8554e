package cassandra_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
)

func TestALauncherWithCassandrasCommandLineIsNotCassandra(t *testing.T) {
	config := filepath.Join(t.TempDir(), "cassandra.yaml")
	if err := os.WriteFile(config, []byte("listen_address: 127.0.0.1\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	jvm := procfstest.Cassandra(config)
	startedAs := func(words ...string) procfstest.Process {
		return procfstest.Process{PID: 6, Args: slices.Concat(words, jvm.Args[1:])}
	}

	type table = []procfstest.Process
	for name, c := range map[string]struct {
		processes table
		want      int
	}{
		"a script before its exec": {table{startedAs("/bin/bash", "/opt/start")}, 0},
		"numactl before its exec":  {table{startedAs("numactl", "--interleave=all", "/usr/bin/java")}, 0},
		"sudo as the parent":       {table{startedAs("sudo", "-u", "cassandra", "java"), jvm}, jvm.PID},
		"a JVM with another name":  {table{startedAs("cassandra")}, 6},
		"a folder named java":      {table{startedAs("/usr/bin/java", "-cp", "/usr/share/java")}, 6},
	} {
		t.Run(name, func(t *testing.T) {
			proc := t.TempDir()
			procfstest.Write(t, proc, c.processes...)

			inst, _, err := cassandra.Options{Proc: proc}.Read(config)
			if err != nil {
				t.Fatal(err)
			}
			if got := inst.Process.PID; got != c.want {
				t.Errorf("PID: got %d, want %d", got, c.want)
			}
		})
	}
}

//go:build unix

package cassandra_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
	"github.com/cassandra-security-manager/csm/agent/supervisor"
)

func TestTheAdviceForAHiddenCassandraFitsWhereItRuns(t *testing.T) {
	for pids, want := range map[string]string{"7": "with sudo", "7\t1": supervisor.ContainerRecipe} {
		proc := t.TempDir()
		procfstest.Write(t, proc, procfstest.Cassandra(proc+"/hidden/cassandra.yaml"))
		if err := os.WriteFile(proc+"/7/status", []byte("NSpid:\t"+pids+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}

		_, err := cassandra.Search{Proc: proc, Env: func(string) string { return "" }}.Locate()
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("PIDs %q: got %v, want %q", pids, err, want)
		}
	}
}

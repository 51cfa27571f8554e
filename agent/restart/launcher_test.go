//go:build unix

package restart_test

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestTheOptionsOfCassandraAreNotTakenFromTheShellThatBecomesIt(t *testing.T) {
	n := newNode(t, head, "")
	n.Read.Proc = t.TempDir()
	yesterday := time.Now().AddDate(0, 0, -1)
	n.must(os.Chtimes(n.Config, yesterday, yesterday))

	shell := procfstest.Cassandra(n.Config)
	shell.Args = slices.Insert(shell.Args, 0, "/bin/sh", "-c", `. cassandra-env.sh && exec "$0" $JVM_OPTS "$@"`)
	jvm := procfstest.Cassandra(n.Config, localJMX, "-Dcsm.jmx=on")

	for _, p := range []procfstest.Process{shell, jvm} {
		procfstest.Write(t, n.Read.Proc, p)
		inst, _, err := n.Read.Read(n.Config)
		n.must(err)
		n.runner.Observe(inst)
	}

	if got := nodeconfig.FromProto(n.runner.Facts().Running); got == nil || got.JVM != jmxGuarded {
		t.Errorf("running settings: got %+v, want JMX guarded", got)
	}
}

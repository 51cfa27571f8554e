//go:build unix

package cassandra_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
)

func TestTheJMXPortComesOnlyFromAProcessOfOurUser(t *testing.T) {
	table, config := filepath.Join(t.TempDir(), "proc"), filepath.Join(t.TempDir(), "cassandra.yaml")
	procfstest.Write(t, table, procfstest.Cassandra(config, "-Dcassandra.jmx.local.port=7299"))
	for path, text := range map[string]string{config: "", filepath.Join(table, "7", "status"): "Uid:\t999\t999\t999\t999\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for uid, want := range map[int]uint16{999: 7299, 1000: 7199} {
		if got := cassandra.RunningJMX(procfs.Table(table), config, uid, 0).Port(); got != want {
			t.Errorf("user %d: got the port %d, want %d", uid, got, want)
		}
	}
}

func TestJMXIsFoundWhereTheProcessListens(t *testing.T) {
	for name, c := range map[string]struct {
		own, others []string
		isHidden    bool
		want        string
	}{
		"not yet":                  {want: "127.0.0.1"},
		"on all addresses":         {own: []string{"[::]:7199"}, want: "127.0.0.1"},
		"a JVM that prefers IPv6":  {own: []string{"[::1]:7199"}, want: "::1"},
		"beside another program":   {own: []string{"[::1]:7199"}, others: []string{"127.0.0.1:7199"}, want: "::1"},
		"on one address":           {own: []string{"10.0.0.1:7199"}, want: "10.0.0.1"},
		"only another program":     {own: []string{"10.0.0.1:7000"}, others: []string{"[::1]:7199"}, want: "127.0.0.1"},
		"in another container":     {own: []string{"[::1]:7199"}, isHidden: true, want: "::1"},
		"unseen, and not loopback": {own: []string{"10.0.0.1:7199"}, isHidden: true, want: "127.0.0.1"},
	} {
		f := newFolder(t)
		p := f.cassandra("-Dcassandra.jmx.local.port=7199")
		if p.Listens = c.own; c.isHidden {
			p.PID = 0
		}
		procfstest.Write(t, f.proc, p, procfstest.Process{PID: 8, Listens: c.others})

		i, _ := f.read(stockAddresses)
		if i.JMX.Port = 7199; i.LocalJMX().String() != c.want {
			t.Errorf("%s: got %s, want %s", name, i.LocalJMX(), c.want)
		}
	}
}

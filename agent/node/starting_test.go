package node

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

func TestCassandraIsStartingUntilAllItsPortsListen(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	young := cassandra.Process{PID: 7, Started: now.Add(-time.Minute)}

	for name, c := range map[string]struct {
		ports   cassandra.Presence
		process cassandra.Process
		want    bool
	}{
		"no process":          {want: false},
		"no port yet":         {process: young, want: true},
		"no port for an hour": {process: cassandra.Process{PID: 7, Started: now.Add(-time.Hour)}, want: false},
		"joining":             {ports: cassandra.Presence{Internode: true, CQLExpected: true}, want: true},
		"serving":             {ports: cassandra.Presence{Internode: true, CQL: true, CQLExpected: true}, process: young, want: false},
	} {
		if got := isStarting(c.ports, c.process, now); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

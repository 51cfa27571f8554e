package node

import (
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

// maxStart is how long a process without any port counts as starting. After that it is as good as stopped.
const maxStart = 10 * time.Minute

// isStarting reports whether Cassandra is between stopped and serving.
func isStarting(ports cassandra.Presence, process cassandra.Process, now time.Time) bool {
	if ports.Down() {
		return process.PID != 0 && now.Sub(process.Started) < maxStart
	}
	return !ports.Normal()
}

// processAppeared reports whether Cassandra was started since the last full look. It opens its first port much later.
func (in *instance) processAppeared() bool {
	return in.inst != nil && in.inst.Process.PID == 0 && in.inst.HasStarted()
}

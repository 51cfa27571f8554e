package node

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/join"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// refusedBackoff paces a refused pod. Each refusal is an audit event.
var refusedBackoff = backoff.Policy{First: 2 * time.Second, Max: 2 * time.Minute, Jitter: [2]float64{0.5, 1}}

// Join asks for an identity once, if there is none yet.
func (n *Node) Join(ctx context.Context) (*state.Identity, error) {
	if id := n.folder.Identity(); id != nil {
		return id, nil
	}
	if n.inst == nil {
		n.inspect(ctx, true)
	}
	j := n.o.Config.JoinFor(n.o.Instance)
	return join.Join(ctx, n.folder, join.Options{Controllers: n.o.Config.Controllers, Pin: n.o.Config.Pin, Cluster: n.o.Config.Cluster,
		Method: j.Method, EvidenceFile: j.File, Cassandra: n.cassandraKey, Request: n.certificateRequest(j),
		Agent: n.agentFacts(), Instance: n.instanceFacts(), Now: n.o.Clock.Now, Dialer: n.o.Dialer, Jitter: n.o.Jitter})
}

// join requests an identity until it gets one or is refused. Meanwhile it observes the node and publishes its status.
// A pod keeps asking after a refusal, because Kubernetes starts Cassandra only while the agent runs.
func (n *Node) join(ctx context.Context) error {
	for round := 0; ; round++ {
		id, err := n.Join(ctx)
		if err == nil {
			n.log.Info("joined", "node", id.Node, "uid", id.UID, "incarnation", id.Incarnation)
			return nil
		}
		n.mu.Lock()
		n.online.Error = err.Error()
		n.mu.Unlock()
		n.publish()
		pause := connection.Backoff
		if !isPassing(err) {
			if !n.inPod() {
				return err
			}
			pause = refusedBackoff
		}
		n.log.Warn("not joined yet", "reason", fault.From(err).Reason, "error", err)
		select {
		case <-ctx.Done():
			return nil
		case <-n.o.Clock.After(pause.Jittered(round, n.o.Jitter())):
		}
		n.inspect(ctx, true)
	}
}

// isPassing reports whether a join may succeed later without a change on this host.
func isPassing(err error) bool {
	switch {
	case fault.Is(err, fault.Unavailable), fault.Is(err, fault.Unknown):
		return true
	case fault.HasReason(err, "pin-mismatch"): // another controller may match
		return true
	case fault.HasReason(err, "frozen"):
		return true
	}
	return false
}

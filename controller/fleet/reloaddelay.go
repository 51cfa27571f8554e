package fleet

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxReloadDelay is the longest delay between a write and its effect that a node may report: Cassandra checks its files every ten minutes.
const MaxReloadDelay = 30 * time.Minute

// Reload describes how a node's Cassandra reloads its stores.
type Reload struct {
	Way    string    `json:"way,omitempty" doc:"auto, nodetool, jmx, command, or poll: Cassandra is left to look at its files by itself"`
	Within float64   `json:"withinSeconds,omitempty" doc:"how long after a write the files may take to be in force, where no command loads them"`
	Waits  string    `json:"waits,omitempty" doc:"store of a move whose files are written and wait for Cassandra's own look at them"`
	Until  time.Time `json:"untilTime,omitzero" doc:"until when at most"`
}

func reloadOf(i *agentv1.InstanceFacts) *Reload {
	f := i.GetReload()
	if f == nil {
		return nil
	}
	r := &Reload{Way: f.Way, Within: reloadDelay(i).Seconds(), Waits: f.Waits}
	if f.Until != nil {
		r.Until = f.Until.AsTime()
	}
	return r
}

// reloadDelay is how long the node's Cassandra may take to load written files; zero if a command loads them in seconds.
func reloadDelay(i *agentv1.InstanceFacts) time.Duration {
	return min(max(i.GetReload().GetWithin().AsDuration(), 0), MaxReloadDelay)
}

// claimTTL returns the lifetime of a node's claim. If Cassandra polls its files, this includes two reload delays: one
// for the install and one for a rollback.
func (f *Fleet) claimTTL(ctx context.Context, node string) (time.Duration, error) {
	var i agentv1.InstanceFacts
	b, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (b []byte, err error) {
		_, err = state.Found(q.QueryRowContext(ctx, `SELECT instance FROM nodes WHERE name = ?`, node).Scan(&b))
		return b, err
	})
	if err == nil {
		err = proto.Unmarshal(b, &i)
	}
	return ClaimTTL + 2*reloadDelay(&i), err
}

// ReloadDelays returns the maximum reload delay of each node in a cluster whose Cassandra only polls its files.
func ReloadDelays(ctx context.Context, q state.Querier, cluster string) (map[string]time.Duration, error) {
	out := map[string]time.Duration{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (struct{}, error) {
		var node string
		var b []byte
		if err := r.Scan(&node, &b); err != nil {
			return struct{}{}, err
		}
		var i agentv1.InstanceFacts
		if err := proto.Unmarshal(b, &i); err != nil {
			return struct{}{}, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", node)
		}
		if d := reloadDelay(&i); d > 0 {
			out[node] = d
		}
		return struct{}{}, nil
	}, `SELECT name, instance FROM nodes WHERE cluster = ?`, cluster)
	return out, err
}

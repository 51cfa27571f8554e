package storeupdate

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxReloadDelay caps the delay that a node may report between a write and its effect. Cassandra polls its files every
// ten minutes.
const MaxReloadDelay = 30 * time.Minute

// Reload describes how a node's Cassandra reloads its stores.
type Reload struct {
	Way    string    `json:"way,omitempty" doc:"auto, nodetool, jmx, command, or poll: Cassandra is left to look at its files by itself"`
	Within float64   `json:"withinSeconds,omitempty" doc:"how long after a write the files may take to be in force, where no command loads them"`
	Waits  string    `json:"waits,omitempty" doc:"store of a move whose files are written and wait for Cassandra's own look at them"`
	Until  time.Time `json:"untilTime,omitzero" doc:"until when at most"`
}

// ReloadOf returns how a node reloads its stores, as its agent reported it.
func ReloadOf(i *agentv1.InstanceFacts) *Reload {
	f := i.GetReload()
	if f == nil {
		return nil
	}
	r := &Reload{Way: f.Way, Within: ReloadDelay(i).Seconds(), Waits: f.Waits}
	if f.Until != nil {
		r.Until = f.Until.AsTime()
	}
	return r
}

// ReloadDelay returns how long the node's Cassandra may take to load written files. It is zero if a command reloads them.
func ReloadDelay(i *agentv1.InstanceFacts) time.Duration {
	return min(max(i.GetReload().GetWithin().AsDuration(), 0), MaxReloadDelay)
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
		if d := ReloadDelay(&i); d > 0 {
			out[node] = d
		}
		return struct{}{}, nil
	}, `SELECT name, instance FROM nodes WHERE cluster = ?`, cluster)
	return out, err
}

package registry

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Reported holds the facts that a node's agent reported, unchanged, for reports that evaluate all of them.
type Reported struct {
	Name, State, StateReason string
	Connected                bool
	Transition               time.Time
	// Names are the names of the node's next certificate. Authority is the cluster's authority.
	Names     nodenames.Names
	Authority string
	// Agent and Instance are nil before the first join.
	Agent    *agentv1.AgentFacts
	Instance *agentv1.InstanceFacts
	Stores   []*agentv1.StoreFacts
}

// Facts returns the facts of a cluster's nodes, sorted by name. The number of queries does not depend on the number of
// nodes. It returns an error if the cluster does not exist. It leaves out removed nodes that have left the ring.
func (f *Fleet) Facts(ctx context.Context, cluster string) ([]Reported, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Reported, error) {
		cs, err := f.readClusters(ctx, q, `c.name = ?`, 1, cluster)
		if err != nil || len(cs) == 0 {
			if err == nil {
				err = fleetdb.NoCluster(cluster)
			}
			return nil, err
		}
		list, err := state.Collect(ctx, q, scanFacts,
			`SELECT n.name, n.names, n.instance, coalesce(g.state, 'pending'), coalesce(g.reason, ''), g.facts,
			coalesce(g.connected, 0), coalesce(g.transition_ms, 0)
			FROM nodes n LEFT JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.cluster = ? ORDER BY n.name`, cluster)
		if err != nil {
			return nil, err
		}
		at := map[string]int{}
		for i := range list {
			at[list[i].Name], list[i].Authority = i, cs[0].Authority
		}
		_, err = state.Collect(ctx, q, func(r state.Scanner) (struct{}, error) {
			var node string
			var facts []byte
			if err := r.Scan(&node, &facts); err != nil {
				return struct{}{}, err
			}
			s := &agentv1.StoreFacts{}
			if err := proto.Unmarshal(facts, s); err != nil {
				return struct{}{}, fault.Wrap(err, fault.Internal, "bad-row", "facts of a store of %s cannot be read", node)
			}
			list[at[node]].Stores = append(list[at[node]].Stores, s)
			return struct{}{}, nil
		}, `SELECT s.node, s.facts FROM stores s JOIN nodes n ON n.name = s.node WHERE n.cluster = ? ORDER BY s.node, s.store`, cluster)
		if err != nil {
			return nil, err
		}

		departed, err := ring.Departed(ctx, q, cluster)
		return slices.DeleteFunc(list, func(n Reported) bool { return departed[n.Name] }), err
	})
}

func scanFacts(r state.Scanner) (n Reported, err error) {
	var agent, instance []byte
	var names string
	var transition int64
	if err := r.Scan(&n.Name, &names, &instance, &n.State, &n.StateReason, &agent, &n.Connected, &transition); err != nil {
		return n, err
	}
	if n.Names, err = nodenames.FromColumn(names); err != nil {
		return n, err
	}
	n.Transition = state.Time(transition)
	if len(agent) > 0 {
		n.Agent = &agentv1.AgentFacts{}
		err = proto.Unmarshal(agent, n.Agent)
	}
	if err == nil && len(instance) > 0 {
		n.Instance = &agentv1.InstanceFacts{}
		err = proto.Unmarshal(instance, n.Instance)
	}
	if err != nil {
		return n, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", n.Name)
	}
	return n, nil
}

// allowedChanges returns what an agent may do to Cassandra, in the words of `csm-agent join --allow`.
func allowedChanges(m *agentv1.MigrationFacts) (words []string) {
	if m.GetManageYaml() {
		words = append(words, "edit")
	}
	if m.GetGuard().GetAutomatic() {
		words = append(words, "repair")
	}
	if m.GetHook() {
		words = append(words, "restart")
	}
	return words
}

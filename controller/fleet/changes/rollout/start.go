package rollout

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func decideStart(in *state.Deciding, c *clusterv1.StartRollout) (*resultsv1.RolloutStart, error) {
	s := specOf(c.Spec)
	switch {
	case s.Owner != "":
		return nil, fault.New(fault.Refused, "owned", "a rollout of %s is begun by it alone", s.Owner).Do("use `csm rotation`")
	case s.Kind != Renew:
		return nil, fault.New(fault.Refused, "step-of-rotation", "only a rotation can start a rollout of this kind").Do("use `csm rotation plan`")
	}
	p, nodes, err := planOf(in, s, nil)
	if err != nil {
		return nil, err
	}
	if p.Hash != hex.EncodeToString(c.PlanHash) {
		return nil, fault.New(fault.Stale, "plan-stale", "the plan is outdated: the cluster's nodes or stores have changed").
			Do("run `csm rollout plan` again, and start the new plan")
	}
	return startOf(in, p, nodes)
}

// DecideStart plans a rollout on behalf of an owner, such as a rotation, whose plan was already reviewed. Begin stores it.
// raised holds the requests that the owner stores first, in the same command.
func DecideStart(in *state.Deciding, s Spec, raised []storeupdate.Request) (*resultsv1.RolloutStart, error) {
	if s.Owner == "" {
		return nil, fault.New(fault.Internal, "no-owner", "a rollout that no operator starts needs an owner")
	}
	p, nodes, err := planOf(in, s, raised)
	if err != nil {
		return nil, err
	}
	return startOf(in, p, nodes)
}

func planOf(in *state.Deciding, s Spec, raised []storeupdate.Request) (Plan, []storeupdate.NodeStatus, error) {
	if err := fleetdb.ScopeExists(in, s.Cluster); err != nil {
		return Plan{}, nil, err
	}
	if r, err := liveRow(in.Context(), in.Querier(), s.Cluster); err != nil {
		return Plan{}, nil, err
	} else if r != nil {
		return Plan{}, nil, fault.New(fault.Conflict, "rollout-runs", "%s is %s on this ring, and there is one rollout at a time%s",
			shortName(r.name), r.state, r.spec.automaticNote()).
			Do("wait for its end, or `csm rollout abort %s`", shortName(r.name))
	}
	nodes, err := nodesForPlan(in.Context(), in.Querier(), s.Cluster, in.Now)
	if err != nil {
		return Plan{}, nil, err
	}

	for _, w := range raised {
		noteRequest(storeupdate.StatusOf(nodes, w.Node), w, in.Index)
	}
	p, err := MakePlan(s, nodes, in.Now, Pace{})
	return p, nodes, err
}

// noteRequest makes the changes of storeupdate.Raise to what a plan reads of a node.
func noteRequest(n *storeupdate.NodeStatus, w storeupdate.Request, generation uint64) {
	n.Stores = slices.Clone(n.Stores) // the state's cache may share them
	for i := range n.Stores {
		if s := &n.Stores[i]; s.Store == w.Store {
			s.Generation, s.Authority, s.Named = generation, cmp.Or(w.Authority, s.Authority), cmp.Or(w.Authority, s.Named)
		}
	}
}

func startOf(in *state.Deciding, p Plan, nodes []storeupdate.NodeStatus) (*resultsv1.RolloutStart, error) {
	spec, err := p.marshal()
	if err != nil {
		return nil, err
	}
	hash, err := hex.DecodeString(p.Hash)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "bad-hash", "the plan's hash")
	}

	start := &resultsv1.RolloutStart{Rollout: nameOf(p.Cluster, p.Kind+"-"+strconv.FormatUint(in.Index, 10)), Cluster: p.Cluster,
		Kind: p.Kind, Owner: p.Owner, Spec: spec, PlanHash: hash}
	stores := storesByName(nodes)
	for _, w := range p.Waves {
		wave := &resultsv1.RolloutStart_Wave{Title: w.Title, Why: w.Why}
		for _, m := range w.Nodes {
			for i, id := range m.Stores {
				s := stores[resource.Store(m.Node, id)]
				wave.Stores = append(wave.Stores, &resultsv1.RolloutStart_Store{Node: m.Node, Store: id, Incarnation: m.Incarnation,
					Datacenter: m.Datacenter, Rack: m.Rack, Generation: m.generations[i], Authority: s.Authority, NamedAuthority: s.Named})
			}
		}
		start.Waves = append(start.Waves, wave)
	}
	return start, nil
}

// storesByName indexes the status of a cluster's stores by their full names.
func storesByName(nodes []storeupdate.NodeStatus) map[string]storeupdate.StoreStatus {
	out := map[string]storeupdate.StoreStatus{}
	for _, n := range nodes {
		for _, s := range n.Stores {
			out[resource.Store(n.Node, s.Store)] = s
		}
	}
	return out
}

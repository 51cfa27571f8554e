package rollout

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// defaultMoveTime is the assumed duration of a move before any was measured: claim, key, certificate, reload and proof.
const defaultMoveTime = 20 * time.Second

// defaultHealthCheckTime is the assumed duration of a health check before any was measured: the agents pause, list the ring with
// nodetool, and read over CQL.
const defaultHealthCheckTime = 10 * time.Second

// Plan says which node goes in which wave, why, and how long it will take.
type Plan struct {
	Spec
	BakeSeconds float64 `json:"bakeSeconds"`
	Waves       []Wave  `json:"waves"`
	// Left lists the excluded nodes, with reasons.
	Left []Left `json:"left,omitempty"`
	// Now lists what would block the rollout if it started now. It can still start, and then waits.
	Now []Reason `json:"now,omitempty"`
	// Seconds is the estimated duration if nothing blocks the rollout. End is the estimated end.
	Seconds float64   `json:"seconds"`
	End     time.Time `json:"endTime"`
	// Hash is the value to pass to Start.
	Hash string `json:"planHash"`

	pace Pace
}

// Wave is a group of nodes that finishes before the next group begins.
type Wave struct {
	Title string   `json:"title"`
	Why   string   `json:"why"`
	Nodes []Member `json:"nodes"`
}

// Member is a node that the plan includes.
type Member struct {
	Node        string   `json:"node"`
	Incarnation uint64   `json:"incarnation"`
	Stores      []string `json:"stores"`
	Datacenter  string   `json:"datacenter,omitempty"`
	Rack        string   `json:"rack,omitempty"`
	// generations has one entry per store. If another request moves a store, the plan becomes stale.
	generations []uint64
}

// Left is a node that the plan excludes.
type Left struct {
	Node   string `json:"node"`
	Why    string `json:"why"`
	Remedy string `json:"remedy,omitempty" doc:"what an operator must do so that it can take part"`
}

// nodesForPlan reads the nodes for a plan. A pushed node counts as connected, because the rollout starts its agent.
func nodesForPlan(ctx context.Context, q state.Querier, cluster string, now time.Time) ([]storeupdate.NodeStatus, error) {
	nodes, err := storeupdate.NodeStatuses(ctx, q, cluster, now)
	if err != nil {
		return nil, err
	}
	pushed, err := fleetdb.PushedNodes(ctx, q, cluster)
	for i, n := range nodes {
		nodes[i].Connected = n.Connected || pushed[n.Node]
	}
	return nodes, err
}

// planFromState builds a plan from the current state.
func planFromState(ctx context.Context, q state.Querier, s Spec, now time.Time) (Plan, error) {
	nodes, err := nodesForPlan(ctx, q, s.Cluster, now)
	if err != nil {
		return Plan{}, err
	}
	pace, err := paceOf(ctx, q, s)
	if err != nil {
		return Plan{}, err
	}
	p, err := MakePlan(s, nodes, now, pace)
	if err != nil {
		return p, err
	}
	f := Facts{Now: now, Spec: s, State: Running}
	if err := f.readSurroundings(ctx, q, nodes); err != nil {
		return p, err
	}
	p.Now = f.gateReasons()
	return p, nil
}

// Pace holds recently measured durations. Zero means unknown.
//   - Move is the typical time from request to proof, during which a node occupies a slot.
//   - Slowest is the longest such time. A wave ends with its slowest move.
//   - HealthCheck is the time of one health check by all agents.
//   - Settles maps each node that waits for Cassandra to poll its files to its longest reload delay.
type Pace struct {
	Move, Slowest, HealthCheck time.Duration
	Settles                    map[string]time.Duration
}

// paceOf reads the recently measured durations.
func paceOf(ctx context.Context, q state.Querier, s Spec) (p Pace, err error) {
	if p.Move, p.Slowest, err = moveDurations(ctx, q, s); err != nil {
		return p, err
	}
	if p.HealthCheck, err = ring.HealthResponseTime(ctx, q, s.Cluster); err != nil {
		return p, err
	}
	p.Settles, err = storeupdate.ReloadDelays(ctx, q, s.Cluster)
	return p, err
}

// MakePlan builds a plan from the nodes' status. It is pure.
func MakePlan(s Spec, nodes []storeupdate.NodeStatus, now time.Time, pace Pace) (Plan, error) {
	if err := s.check(); err != nil {
		return Plan{}, err
	}
	p := Plan{Spec: s, BakeSeconds: s.Bake.Seconds(), pace: pace}
	wanted := map[string]bool{}
	for _, n := range s.Nodes {
		wanted[n] = true
	}
	var in []Member
	for _, n := range nodes {
		if len(s.Nodes) > 0 && !wanted[resource.Last(n.Node)] {
			continue
		}
		delete(wanted, resource.Last(n.Node))
		if why := whyLeftOut(s, n); why != "" {
			p.Left = append(p.Left, Left{Node: n.Node, Why: why})
			continue
		}
		m := Member{Node: n.Node, Incarnation: n.Incarnation, Datacenter: n.Datacenter, Rack: n.Rack}
		for _, st := range n.Stores {
			if s.Kind == Back && !st.Kept {
				continue // it has no previous leaf to restore, or has already restored it
			}
			if s.PeersOnly && nodeconfig.PeerTrustOfStore(st.Store) == nodeconfig.NoPeerCA {
				continue
			}
			m.Stores = append(m.Stores, st.Store)
			m.generations = append(m.generations, st.Generation)
		}
		in = append(in, m)
	}
	for n := range wanted {
		return Plan{}, fault.New(fault.NotFound, "no-node", "%s has no node %.63q", resource.Short(s.Cluster), n).
			Do("see `csm node list -c %s`", resource.Last(s.Cluster))
	}
	if len(in) == 0 {
		return p, fault.New(fault.Refused, "nothing-to-do", "no node of %s can take part%s", resource.Short(s.Cluster), firstLeft(p.Left)).
			Do("see `csm node list -c %s`", resource.Last(s.Cluster))
	}
	p.Waves = groupIntoWaves(s, in)
	p.estimateDuration(now, pace)
	p.Hash = p.computeHash()
	return p, nil
}

func firstLeft(l []Left) string {
	if len(l) == 0 {
		return ": there are none"
	}
	return fmt.Sprintf(": %s: %s", resource.Short(l[0].Node), l[0].Why)
}

// whyLeftOut returns why a node is excluded, or "". A renewal skips nodes that cannot move now. A rotation step includes
// them, so that they block the step instead of being forgotten.
func whyLeftOut(s Spec, n storeupdate.NodeStatus) string {
	switch {
	case n.Agent == fleetdb.Pending || n.Incarnation == 0:
		return "no agent has joined"
	case n.Agent == fleetdb.Revoked:
		return "its agent was revoked"
	case len(n.Stores) == 0:
		return "its agent has reported no TLS store"
	case s.Kind == Back && !slices.ContainsFunc(n.Stores, func(st storeupdate.StoreStatus) bool { return st.Kept }):
		return "no certificate of another CA is to come back to it"
	case s.Owner != "":
		return ""
	}
	for _, st := range n.Stores {
		if st.Theirs && s.Kind != Trust {
			return "the certificate of store " + st.Store + " is another CA's: taking it over is a rotation"
		}
	}
	return whyUnable(n)
}

// whyUnable returns why a node's agent cannot move now, or "" if it can.
func whyUnable(n storeupdate.NodeStatus) string {
	switch {
	case n.Agent != fleetdb.Active:
		return "its agent is " + n.Agent
	case n.Mode != "manage":
		return "its agent is in mode " + n.Mode
	case n.Hold != "":
		return "a HOLD file on the node: " + n.Hold
	case !n.Connected:
		return "its agent is not connected"
	}
	return ""
}

// groupIntoWaves puts the canary first, then one rack per wave. A trust rollout uses one data centre per wave, because it cannot
// break a quorum.
func groupIntoWaves(s Spec, in []Member) []Wave {
	slices.SortFunc(in, func(a, b Member) int {
		return cmp.Or(cmp.Compare(a.Datacenter, b.Datacenter), cmp.Compare(a.Rack, b.Rack), cmp.Compare(a.Node, b.Node))
	})
	var out []Wave
	if c := min(s.Canary, len(in)-1); c > 0 {
		out = append(out, Wave{Title: "canary",
			Why: fmt.Sprintf("%d of %d first: a failure here halts before it is many", c, len(in)), Nodes: in[:c:c]})
		in = in[c:]
	}
	for _, m := range in {
		title, why := m.Datacenter+"/"+m.Rack, "one rack: with a replica in each rack, the other replicas are not touched meanwhile"
		if s.Kind == Trust {
			title, why = m.Datacenter, "one data centre: more trust takes nothing from anybody"
		}
		if title == "" || title == "/" {
			title, why = "all", "its data centre and rack are not known"
		}
		if n := len(out); n == 0 || out[n-1].Title != title {
			out = append(out, Wave{Title: title, Why: why})
		}
		w := &out[len(out)-1]
		w.Nodes = append(w.Nodes, m)
	}
	return out
}

// estimateDuration sets p.End and p.Seconds. Each wave has a health check, rounds of Width nodes, and the bake time. Rounds begin
// only inside the windows.
func (p *Plan) estimateDuration(now time.Time, pace Pace) {
	move := cmp.Or(pace.Move, defaultMoveTime)
	slowest, healthCheck := cmp.Or(pace.Slowest, move), cmp.Or(pace.HealthCheck, defaultHealthCheckTime)
	c, _ := calendarOf(p.Spec)
	t := now
	for i, w := range p.Waves {
		t = t.Add(healthCheck)
		waits := pace.pollDelay(w)
		rounds := (len(w.Nodes) + p.Width - 1) / p.Width
		for k := range rounds {
			if open, ok := c.nextOpening(t); ok {
				t = open
			}
			if k+1 < rounds {
				t = t.Add(max(move, waits))
			} else {
				t = t.Add(max(slowest, waits))
			}
		}
		if i+1 < len(p.Waves) {
			t = t.Add(p.Bake)
		}
	}
	p.End, p.Seconds = t, t.Sub(now).Seconds()
}

// pollDelay estimates how long a wave waits for Cassandra to poll its files. Usually one of the two possible polls is
// enough.
func (p Pace) pollDelay(w Wave) (longest time.Duration) {
	for _, m := range w.Nodes {
		longest = max(longest, p.Settles[m.Node]/2)
	}
	return longest
}

// computeHash covers everything that the plan does, but not the time estimates. The same plan has the same hash a minute
// later.
func (p Plan) computeHash() string {
	type member struct {
		Node        string
		Incarnation uint64
		Stores      []string
		Generations []uint64
	}
	var c struct {
		Spec  Spec
		Bake  time.Duration
		Waves [][]member
	}
	c.Spec, c.Bake = p.Spec, p.Bake
	for _, w := range p.Waves {
		var ms []member
		for _, m := range w.Nodes {
			ms = append(ms, member{m.Node, m.Incarnation, m.Stores, m.generations})
		}
		c.Waves = append(c.Waves, ms)
	}
	b, _ := json.Marshal(c) // cannot fail for strings, numbers and UTC times
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

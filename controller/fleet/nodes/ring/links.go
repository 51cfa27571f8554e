package ring

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// LinksSchema holds each node's newest request to cycle its links. The generation identifies the request.
const LinksSchema = `
CREATE TABLE link_wishes (
	node TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	incarnation INTEGER NOT NULL,
	generation INTEGER NOT NULL,
	actor TEXT NOT NULL,
	reason TEXT NOT NULL,
	wished_ms INTEGER NOT NULL,
	until_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX link_wishes_cluster ON link_wishes (cluster, node);
`

// LinkStagesSchema adds to the request of the same generation. "orders" is an agentv1.LinkOrders.
const LinkStagesSchema = `
CREATE TABLE link_orders (
	node TEXT PRIMARY KEY,
	generation INTEGER NOT NULL,
	stage INTEGER NOT NULL,
	orders BLOB NOT NULL
) STRICT, WITHOUT ROWID;
`

// LinkStage says which connections a request closes. It is stored, so the numbers never change.
type LinkStage int

// The stages. Redial precedes the retire. In an emergency, the next three follow it in this order. Strangers ends
// an automatic rotation.
const (
	PeerByPeer   LinkStage = iota // all, one peer at a time
	Redial                        // those to one peer in each data centre
	WithinRack                    // those with the node's own rack
	BetweenRacks                  // those with the other racks, one rack at a time
	Remaining                     // all that are left, at once
	Strangers                     // those with addresses of no member
)

// CycleFor is how long a node has to cycle its links. A node that streams for longer needs a new request.
const CycleFor = time.Hour

// NodeLinks describes a node's internode connections that still use certificates from before its last reload, as its
// agent reports them.
type NodeLinks struct {
	Node string `json:"-"`
	// Unseen says why the connections are unknown. A gate may rely on Old only if Unseen is empty, which means that the
	// count comes from the kernel.
	Unseen     string       `json:"unseen,omitempty" doc:"why they are not known"`
	Old        uint32       `json:"old" doc:"how many there are, in both directions"`
	Peers      []string     `json:"peers,omitempty" doc:"addresses at the other end; an agent lists the first 32"`
	PeerCount  int          `json:"peerCount,omitempty" doc:"how many peers there are, if the list is not complete"`
	Since      time.Time    `json:"sinceTime,omitzero" doc:"end of the reload that the oldest has outlived, by the node's clock"`
	Recorded   time.Time    `json:"recordTime,omitzero" doc:"end of the newest reload at which they were noted, by the node's clock"`
	Uncuttable string       `json:"uncuttable,omitempty" doc:"why the host cannot end a connection"`
	Cycled     uint64       `json:"cycled,omitempty" doc:"generation of the newest finished request"`
	Result     string       `json:"result,omitempty" doc:"how it ended; done: none was left"`
	Detail     string       `json:"detail,omitempty"`
	Waits      string       `json:"waits,omitempty" doc:"what an open request waits for"`
	WaitsFor   string       `json:"waitsFor,omitempty"`
	Request    *LinkRequest `json:"wish,omitempty" doc:"the newest request to cycle them"`
	// Drains is true if the agent can drain connections. Undrainable says why it resets them instead, Spacing apart.
	Drains      bool          `json:"-"`
	Undrainable string        `json:"-"`
	Spacing     time.Duration `json:"-"`
	// FollowsOrders is false only without a report, or in an old stored one. Only Links sets Listen and Port, which are those of Cassandra, and Sources,
	// from which it dials.
	FollowsOrders bool       `json:"-"`
	Listen        netip.Addr `json:"-"`
	Port          uint32     `json:"-"`
	Sources       []string   `json:"-"`
}

// LinkRequest asks a node to close its old connections, one peer at a time.
type LinkRequest struct {
	Generation uint64    `json:"generation"`
	Actor      string    `json:"actor"`
	Reason     string    `json:"reason,omitempty"`
	Time       time.Time `json:"time"`
	Until      time.Time `json:"untilTime"`
	Stage      LinkStage `json:"-"`
}

// Open reports whether the request to close connections is still pending.
func (l *NodeLinks) Open(now time.Time) bool {
	return l.Request != nil && l.Cycled < l.Request.Generation && now.Before(l.Request.Until)
}

// LinksFrom converts an agent's report of its old connections. It returns nil if f is nil.
func LinksFrom(node string, f *agentv1.LinkFacts) *NodeLinks {
	if f == nil {
		return nil
	}
	l := &NodeLinks{Node: node, Unseen: f.Unseen, Old: f.Old, Uncuttable: f.Uncuttable, Cycled: f.Cycled, Result: f.Result,
		Detail: f.Detail, Waits: f.Waits, WaitsFor: f.WaitsFor,
		Drains: f.Drains, Undrainable: f.Undrainable, Spacing: time.Duration(f.SpacingMs) * time.Millisecond, FollowsOrders: f.FollowsOrders}
	if int(f.PeerCount) > len(f.Peers) {
		l.PeerCount = int(f.PeerCount)
	}
	for _, p := range f.Peers {
		if a, ok := netip.AddrFromSlice(p); ok {
			l.Peers = append(l.Peers, a.Unmap().String())
		}
	}
	if f.Since != nil {
		l.Since = f.Since.AsTime()
	}
	if f.Recorded != nil {
		l.Recorded = f.Recorded.AsTime()
	}
	return l
}

// unknownLinks is the placeholder for a node whose agent reports no links.
func unknownLinks(node string) *NodeLinks {
	return &NodeLinks{Node: node, Unseen: "its agent has not told of them"}
}

// Links returns the links of each joined node of a cluster, sorted by name. Gates may call it inside or outside Apply.
func Links(ctx context.Context, q state.Querier, cluster string) ([]NodeLinks, error) {
	return nodeLinks.Of(ctx, q, cluster)
}

var nodeLinks = derived.List[NodeLinks]{Name: "links", Read: readLinks, Child: func(l *NodeLinks) string { return l.Node },
	From: map[string]string{"nodes": "name", "link_wishes": "node", "link_orders": "node"}}

func readLinks(ctx context.Context, q state.Querier, first, last string) ([]NodeLinks, error) {
	type row struct {
		NodeLinks
		incarnation uint64
	}
	rows, err := state.Collect(ctx, q, func(r state.Scanner) (x row, err error) {
		var name string
		var instance []byte
		if err := r.Scan(&name, &x.incarnation, &instance); err != nil {
			return x, err
		}
		var f agentv1.InstanceFacts
		if err := proto.Unmarshal(instance, &f); err != nil {
			return x, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", name)
		}
		l := LinksFrom(name, f.Links)
		if l == nil {
			l = unknownLinks(name)
		}
		x.NodeLinks = *l
		x.Listen, _ = netip.ParseAddr(f.ListenAddress) // zero if the agent has reported none
		x.Port, x.Sources = f.StoragePort, f.LinkSources
		return x, nil
	}, `SELECT name, incarnation, instance FROM nodes WHERE name BETWEEN ? AND ? AND incarnation > 0 ORDER BY name`, first, last)
	if err != nil {
		return nil, err
	}
	var out []NodeLinks
	for _, x := range rows {
		if x.Request, err = LinkRequestOf(ctx, q, x.Node, x.incarnation); err != nil {
			return nil, err
		}
		out = append(out, x.NodeLinks)
	}
	return out, nil
}

// LinkRequestOf returns the newest request to close a node's old connections, or nil.
func LinkRequestOf(ctx context.Context, q state.Querier, node string, incarnation uint64) (*LinkRequest, error) {
	var w LinkRequest
	var requested, until int64
	ok, err := state.Found(q.QueryRowContext(ctx,
		`SELECT w.generation, w.actor, w.reason, w.wished_ms, w.until_ms, coalesce(o.stage, 0) FROM link_wishes w
		LEFT JOIN link_orders o ON o.node = w.node AND o.generation = w.generation WHERE w.node = ? AND w.incarnation = ?`, node, incarnation).
		Scan(&w.Generation, &w.Actor, &w.Reason, &requested, &until, &w.Stage))
	if err != nil || !ok {
		return nil, err
	}
	w.Time, w.Until = state.Time(requested), state.Time(until)
	return &w, nil
}

// AddLinkRequest adds the node's LinkRequest to its target, unless the request has expired. An agent ignores a request that
// it has completed.
func AddLinkRequest(ctx context.Context, q state.Querier, t *agentv1.Target, now time.Time) error {
	w, err := LinkRequestOf(ctx, q, t.Node, t.Incarnation)
	if err != nil || w == nil || !now.Before(w.Until) {
		return err
	}

	t.Cycle, t.CycleUntil = w.Generation, timestamppb.New(w.Until)

	var orders []byte
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT orders FROM link_orders WHERE node = ? AND generation = ?`, t.Node, t.Cycle).
		Scan(&orders))
	if err != nil {
		return fmt.Errorf("read the orders of %s: %w", t.Node, err)
	}
	if !found { // a request to close them peer by peer has orders only if it is urgent
		return nil
	}

	t.CycleOrders = &agentv1.LinkOrders{}
	return proto.Unmarshal(orders, t.CycleOrders)
}

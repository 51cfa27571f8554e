package registry

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CycleLinks asks a node to close its old connections and returns the request's generation. The request is done when
// the node reports that it has cycled its links up to that generation.
func (f *Fleet) CycleLinks(ctx context.Context, node, reason, actor string) (uint64, error) {
	r, err := state.ReplyAs[*clusterv1.CycleLinksReply](f.propose(ctx, node, actor, reason,
		&clusterv1.CycleLinks{Node: node, Reason: reason}))
	if err != nil {
		return 0, err
	}
	return r.Generation, nil
}

func applyCycleLinks(a *state.Apply, c *clusterv1.CycleLinks) (*clusterv1.CycleLinksReply, error) {
	w, err := RequestLinkCycle(a, c.Node, c.Reason)
	if err != nil {
		return nil, err
	}
	return &clusterv1.CycleLinksReply{Generation: w.Generation, UntilMs: w.Until.UnixMilli()}, nil
}

// RequestLinkCycle asks a node to cycle its links, or returns the request that is still open. It runs in Apply. It refuses a
// node that cannot cycle. It also refuses while another node of the cluster is cycling, because two nodes that are
// briefly disconnected need all their other connections.
func RequestLinkCycle(a *state.Apply, node, reason string) (ring.LinkRequest, error) {
	n, err := fleetdb.ReadNode(a, node)
	if err != nil {
		return ring.LinkRequest{}, err
	}
	l, err := mayCycle(a.Context(), a.Querier(), n, a.Now)
	if err != nil {
		return ring.LinkRequest{}, err
	}
	if l.Open(a.Now) {
		return *l.Request, nil
	}
	return storeLinkRequest(a, n, reason)
}

// OrderLinkStage asks a node for one stage of a rotation. The caller decides which nodes may close connections together.
func OrderLinkStage(a *state.Apply, node, reason string, stage ring.LinkStage, orders *agentv1.LinkOrders) error {
	n, err := fleetdb.ReadNode(a, node)
	if err != nil {
		return err
	}

	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(orders)
	if err != nil {
		return fmt.Errorf("encode the orders of %s: %w", node, err)
	}
	if _, err := a.Exec(`INSERT OR REPLACE INTO link_orders VALUES (?,?,?,?)`, node, a.Index, int(stage), encoded); err != nil {
		return fmt.Errorf("store the orders of %s: %w", node, err)
	}

	_, err = storeLinkRequest(a, n, reason)
	return err
}

func storeLinkRequest(a *state.Apply, n fleetdb.Node, reason string) (ring.LinkRequest, error) {
	w := ring.LinkRequest{Generation: a.Index, Actor: a.Envelope.GetActor(), Reason: reason, Time: a.Now, Until: a.Now.Add(ring.CycleFor)}
	if _, err := a.Exec(`INSERT INTO link_wishes (node, cluster, incarnation, generation, actor, reason, wished_ms, until_ms) VALUES (?,?,?,?,?,?,?,?)
		ON CONFLICT (node) DO UPDATE SET incarnation = excluded.incarnation, generation = excluded.generation, actor = excluded.actor, reason = excluded.reason,
		wished_ms = excluded.wished_ms, until_ms = excluded.until_ms`,
		n.Name, n.Cluster, n.Incarnation, w.Generation, w.Actor, reason, w.Time.UnixMilli(), w.Until.UnixMilli()); err != nil {
		return w, err
	}
	return w, announceLinkRequest(a, n.Name)
}

// WithdrawLinkRequest deletes a node's request, whether it is open or finished. It runs in Apply.
func WithdrawLinkRequest(a *state.Apply, node string) error {
	if _, err := a.Exec(`DELETE FROM link_wishes WHERE node = ?`, node); err != nil {
		return fmt.Errorf("withdraw the request of %s: %w", node, err)
	}
	return announceLinkRequest(a, node)
}

func announceLinkRequest(a *state.Apply, node string) error {
	if _, err := a.Exec(`UPDATE nodes SET changed = ?, updated_ms = ?, revision = ? WHERE name = ?`, a.Index,
		a.Now.UnixMilli(), a.Index, node); err != nil {
		return err
	}
	a.Touch(state.Updated, node)
	fleetdb.SignalTarget(a, node)
	return nil
}

// mayCycle returns the node's links, or an error if cycling them cannot succeed.
func mayCycle(ctx context.Context, q state.Querier, n fleetdb.Node, now time.Time) (l ring.NodeLinks, err error) {
	if n.Incarnation == 0 {
		return l, fault.New(fault.Refused, "no-agent", "no agent has joined for %s", resource.Short(n.Name)).
			Do("let it join: `csm cluster join-command %s`", resource.Short(n.Name))
	}
	if err := (fleetdb.Caller{Node: n.Name, State: n.Agent.State, Reason: n.Agent.Reason}).Allowed(); err != nil {
		return l, err
	}
	if n.Agent.Mode != agentv1.Mode_MODE_MANAGE {
		return l, fault.New(fault.Refused, "mode", "mode in agent.yaml of %s is %s: its agent ends nothing",
			resource.Short(n.Name), fleetdb.ModeName(n.Agent.Mode)).Do("write mode: manage there, and restart the agent")
	}
	all, err := ring.Links(ctx, q, n.Cluster)
	if err != nil {
		return l, err
	}
	for _, other := range all {
		if other.Node == n.Name {
			l = other
		} else if other.Open(now) {
			return l, fault.New(fault.Conflict, "cycle-busy", "%s cycles its links since %s", resource.Short(other.Node),
				other.Request.Time.Format(time.RFC3339)).
				Do("one node of a cluster at a time: wait until `csm node get %s` says that it is done, at the latest until %s",
					resource.Short(other.Node), other.Request.Until.Format(time.RFC3339))
		}
	}
	switch {
	case l.Unseen != "":
		return l, fault.New(fault.Refused, "links-unknown", "the connections of %s are not known: %s", resource.Short(n.Name), l.Unseen).
			Do("they are noted at the next reload: `csm node renew %s`", resource.Short(n.Name))
	case l.Uncuttable != "" && l.Old > 0:
		return l, fault.New(fault.Refused, "kernel-cannot-cut", "%s cannot end its connections: %s", resource.Short(n.Name), l.Uncuttable).
			Do("%d connections are on old certificates until Cassandra is restarted there: a person decides when, one node after the other", l.Old)
	}
	return l, nil
}

package joining

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// newcomer describes a node that joins with a token, and what the ring knows about it.
type newcomer struct {
	addresses []string
	// running is true if its Cassandra is running, so its peers must know it. hostID is the host ID that it reports,
	// and formerID that of the node's previous incarnation. Both may be empty.
	running          bool
	hostID, formerID string
	// asked lists the nodes whose view of the ring counts. seenBy maps each address to the number of those nodes that see
	// the newcomer there. held maps an address to another member that they see there, if any.
	asked  []string
	seenBy map[string]int
	held   map[string]ring.Peer
}

// confirm returns how the join was confirmed, or the doubts that an operator must decide on. It is pure.
//
// The token alone decides if fewer than two nodes report a view of the ring. It also decides if Cassandra has not
// started yet and no member has its address, because no peer can know such a node. Gossip has one address for each
// member, so the token also decides on the others, such as a private one, unless another member has them.
func (n newcomer) confirm() (confirmation string, doubts []string) {
	if len(n.asked) < nodenames.EnoughPeers {
		return fmt.Sprintf("by the token alone: %d peers can be asked, %d are needed", len(n.asked), nodenames.EnoughPeers), nil
	}
	for _, i := range n.addresses {
		if i == "127.0.0.1" && len(n.addresses) > 1 {
			continue // source address of connections within one machine, not a member's address
		}
		held, other := n.held[i]
		switch k := n.seenBy[i]; {
		case n.running && k < nodenames.EnoughPeers && other:
			doubts = append(doubts,
				fmt.Sprintf("%s belongs to another member of the ring (host id %s), as the gossip of enrolled peers says", i, held.HostID))
		case n.running && k < nodenames.EnoughPeers && !n.isSeen():
			doubts = append(doubts,
				fmt.Sprintf("%s is known to the gossip of %d enrolled peers, %d are needed", i, k, nodenames.EnoughPeers))
		case !n.running && other:
			doubts = append(doubts,
				fmt.Sprintf("%s belongs to a member of the ring (host id %s, %s), and no Cassandra runs here that could be it",
					i, held.HostID, upOrDown(held.Up)))
		}
	}
	if n.running {
		return "by the gossip of " + strings.Join(shortNames(n.asked), ", "), doubts
	}
	return "by the token alone: its Cassandra has not run yet, and no peer sees another one there", doubts
}

// isSeen reports whether enough peers see the newcomer at one of its addresses.
func (n newcomer) isSeen() bool {
	isKnown := func(address string) bool { return !isLoopback(address) && n.seenBy[address] >= nodenames.EnoughPeers }
	return slices.ContainsFunc(n.addresses, isKnown)
}

// isMember reports whether a member at one of the newcomer's addresses is the newcomer itself.
func (n newcomer) isMember(m ring.Peer) bool {
	switch {
	case n.hostID != "":
		return m.HostID == n.hostID
	case n.running:
		return true // it does not know its host ID yet
	}
	return n.formerID != "" && m.HostID == n.formerID
}

func upOrDown(up bool) string {
	if up {
		return "up"
	}
	return "down"
}

func shortNames(names []string) (out []string) {
	for _, n := range names {
		out = append(out, resource.Last(n))
	}
	return out
}

// newcomerOf reads the facts about a node that joins with a token.
func newcomerOf(ctx context.Context, q state.Querier, t tokenRow, names nodenames.Names, i *agentv1.InstanceFacts) (n newcomer, err error) {
	n = newcomer{addresses: names.IPs, running: i.Running, hostID: i.HostId, seenBy: map[string]int{}, held: map[string]ring.Peer{}}
	if n.formerID, err = ring.HostIDOf(ctx, q, t.node); err != nil {
		return n, err
	}
	views, err := ring.Views(ctx, q, t.cluster)
	if err != nil {
		return n, err
	}
	n.asked, _ = ring.Witnesses(views, t.node, func(ring.Peer) bool { return true })
	for _, s := range names.IPs {
		a, err := netip.ParseAddr(s)
		if err != nil {
			continue
		}
		there := func(m ring.Peer) bool { return m.Address == a.Unmap() }
		known := func(m ring.Peer) bool { return n.isMember(m) || n.running && a.IsLoopback() }
		see, _ := ring.Witnesses(views, t.node, func(m ring.Peer) bool { return there(m) && known(m) })
		n.seenBy[s] = len(see)
		for _, v := range views {
			if k := slices.IndexFunc(v.Members, func(m ring.Peer) bool { return there(m) && !known(m) }); v.Counts &&
				v.Node != t.node && k >= 0 {
				n.held[s] = v.Members[k]
			}
		}
	}
	return n, nil
}

// tokenAttempt converts a token join to the form that the queue stores. The names are those of the token's node.
func tokenAttempt(ctx context.Context, q state.Querier, c *clusterv1.JoinNode,
	t tokenRow) (x joinAttempt, names nodenames.Names, err error) {
	x = joinAttempt{method: MethodToken, cluster: t.cluster, node: t.node, token: t.name, attested: "{}", key: c.KeySha256,
		cassandraKey: []byte{}, peer: c.Peer, instance: c.Instance, id: c.Id}
	if err := q.QueryRowContext(ctx, `SELECT names FROM nodes WHERE name = ?`, t.node).Scan(&x.names); err != nil {
		return x, names, err
	}
	names, err = nodenames.FromColumn(x.names)
	return x, names, err
}

// confirmTokenJoin returns how a token join was confirmed. If an operator must decide, it queues the request and returns the
// reply in waits instead.
func confirmTokenJoin(a *state.Apply, c *clusterv1.JoinNode, t tokenRow,
	i *agentv1.InstanceFacts) (how string, waits *clusterv1.JoinNodeReply, err error) {
	x, names, err := tokenAttempt(a.Context(), a.Querier(), c, t)
	if err != nil {
		return "", nil, err
	}
	r, asked, err := requestOfKey(a.Context(), a.Querier(), c.KeySha256)
	switch {
	case err != nil:
		return "", nil, err
	case asked && r.state == requestDenied:
		return "", nil, r.errDenied()
	case asked && r.approves(x, a.Now):
		return "by " + r.decider, nil, nil
	}
	n, err := newcomerOf(a.Context(), a.Querier(), t, names, i)
	if err != nil {
		return "", nil, err
	}
	how, why := n.confirm()
	if len(why) == 0 {
		return how, nil, nil
	}
	waits, err = queueRequest(a, x, r, why)
	return "", waits, err
}

// approvedToken reports whether an operator approved this key and token. An approval stays valid after the token
// expires.
func approvedToken(a *state.Apply, c *clusterv1.JoinNode, t tokenRow) (bool, error) {
	x, _, err := tokenAttempt(a.Context(), a.Querier(), c, t)
	if err != nil {
		return false, err
	}
	r, asked, err := requestOfKey(a.Context(), a.Querier(), c.KeySha256)
	return asked && r.approves(x, a.Now), err
}

// heldByAnother refuses a key if queued requests of other keys have reserved the token's remaining uses.
func heldByAnother(a *state.Apply, c *clusterv1.JoinNode, t tokenRow) (*clusterv1.JoinNodeReply, error) {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM join_requests WHERE token = ? AND key_sha256 <> ? AND state IN (?, ?)`,
		t.name, c.KeySha256, requestPending, requestApproved).Scan(&n); err != nil || t.used+n < t.uses {
		return nil, err
	}
	err := fleetdb.RaiseAlarm(a, "token-reused", t.node, "a join token for which another key waits came with a key from "+c.Peer)
	refused := fault.New(fault.Refused, "token-held", "another key waits for a person's word on this join token").
		Do("`csm request list` shows who; if this host lost its key, deny that request and make a new token with `csm cluster join-command`")
	if a.InForce(state.Release13) { // the reply is stored
		refused = refused.Do("`csm node join-request list` shows who; if this host lost its key, deny that request and make a new token " +
			"with `csm cluster join-command`")
	}
	return &clusterv1.JoinNodeReply{Refused: state.EncodeFault(refused)}, err
}

// answerTokenRetry returns the error for an unchanged retry of a queued join, so that the retry needs no command. Otherwise
// it returns nil.
func (j *Joining) answerTokenRetry(ctx context.Context, c *clusterv1.JoinNode) error {
	waits, err := state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) (error, error) {
		t, known, err := tokenOf(ctx, q, c)
		if err != nil || !known || t.node == "" {
			return nil, err
		}
		x, names, err := tokenAttempt(ctx, q, c, t)
		if err != nil {
			return nil, err
		}
		return stillPending(ctx, q, x, j.clock.Now(), func() ([]string, error) {
			var instance agentv1.InstanceFacts
			if err := proto.Unmarshal(c.Instance, &instance); err != nil {
				return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the instance's facts cannot be read")
			}
			n, err := newcomerOf(ctx, q, t, names, &instance)
			_, why := n.confirm()
			return why, err
		})
	})
	if err != nil {
		return err
	}
	return waits
}

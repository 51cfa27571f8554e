package orders

import (
	"bytes"
	"encoding/hex"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxPerDay limits the orders of one store, so that no fault on a node can flood the other CA.
const maxPerDay, day = 10, 24 * time.Hour

func applyPlace(a *state.Apply, c *clusterv1.PlaceSignerOrder) (*clusterv1.Empty, error) {
	n, err := fleetdb.ActiveAgent(a, c.Uid, c.Incarnation)
	if err != nil {
		return nil, err
	}

	repeated, err := selectOrders(a.Context(), a.Querier(), `o.node = ? AND o.key_sha256 = ?`, n.Name, c.KeySha256)
	if err != nil {
		return nil, err
	}
	if len(repeated) > 0 {
		a.Routine()
		return &clusterv1.Empty{}, nil
	}

	need, err := ReadNeed(a.Context(), a.Querier(), n.Name, c.Store, a.Now)
	if err != nil {
		return nil, err
	}
	if err := checkPlace(a, n, c, need); err != nil {
		return nil, err
	}
	names, err := need.Names.Column()
	if err != nil {
		return nil, err
	}

	if _, err := a.Exec(`UPDATE signer_orders SET state = ?1, revision = ?2 WHERE node = ?3 AND store = ?4 AND state NOT IN (?1, ?5)`,
		Replaced, a.Index, n.Name, c.Store, Issued); err != nil {
		return nil, err
	}
	name := need.Settings.Authority + "/orders/" + hex.EncodeToString(c.KeySha256[:min(len(c.KeySha256), 10)])
	added, err := state.Affected(a.Exec(`INSERT INTO signer_orders (name, authority, cluster, node, store, names, csr, key_sha256, state,
		placed, create_ms, revision) VALUES (?,?,?,?,?,?,?,?,?,?,?,?) ON CONFLICT DO NOTHING`, name, need.Settings.Authority, n.Cluster, n.Name,
		c.Store, names, c.Csr, c.KeySha256, Open, a.Index, a.Now.UnixMilli(), a.Index))
	if err != nil {
		return nil, err
	}
	if added == 0 {
		return nil, fault.New(fault.Conflict, "key-in-use", "another node has ordered a certificate for this key")
	}

	a.Record(placed.On(n.Name).With("order", resource.Last(name)).With("authority", need.Settings.Authority))
	announce(a, Order{Node: n.Name, Authority: need.Settings.Authority})
	return &clusterv1.Empty{}, prune(a, n.Cluster)
}

func checkPlace(a *state.Apply, n fleetdb.Node, c *clusterv1.PlaceSignerOrder, need Need) error {
	if !need.Applies() || need.Ticket != c.Ticket {
		return errOutdated()
	}
	if need.Open != nil && need.Open.State == Stopped {
		return fault.New(fault.Refused, "order-stopped", "the last order of this store is stopped").Do("see `csm ca orders`")
	}

	z, err := freeze.Lookup(a.Context(), a.Querier(), n.Name, a.Now.UnixMilli())
	if err != nil {
		return err
	}
	if z != nil {
		return z.Refusal()
	}

	var today int
	if err := a.QueryRow(`SELECT count(*) FROM signer_orders WHERE node = ? AND store = ? AND create_ms > ?`,
		n.Name, c.Store, a.Now.Add(-day).UnixMilli()).Scan(&today); err != nil {
		return err
	}
	if today >= maxPerDay {
		return fault.New(fault.Exhausted, "too-many-orders", "store %s of %s has ordered %d certificates within a day", c.Store,
			resource.Short(n.Name), today).Do("find out why in the audit log; the agent retries by itself").After(time.Hour)
	}
	return nil
}

func errOutdated() error {
	return fault.New(fault.Stale, "order-outdated", "the store's target has changed").Do("wait for the newest target")
}

// prune deletes up to ten orders of a cluster that no store holds, and whose certificate no revocation can concern any more.
func prune(a *state.Apply, cluster string) error {
	_, err := a.Exec(`DELETE FROM signer_orders WHERE name IN (SELECT o.name FROM signer_orders o
		LEFT JOIN stores s ON s.node = o.node AND s.store = o.store
		WHERE o.cluster = ?1 AND max(o.create_ms, o.not_after_ms) < ?2 AND (o.state IN ('issued', 'replaced') OR s.name IS NULL)
		AND NOT coalesce(o.leaf_sha256 IN (s.leaf_sha256, s.wanted_sha256), 0) ORDER BY o.placed LIMIT 10)`, cluster, a.SteadyNow().Add(-day).UnixMilli())
	if err != nil {
		return err
	}
	return pruneDeleted(a, resource.Parent(cluster), "")
}

// pruneDeleted is prune for the deleted clusters of a tenant, which place no order that would prune them. leaving is a
// cluster that this command deletes, or empty.
func pruneDeleted(a *state.Apply, tenant, leaving string) error {
	_, err := a.Exec(`DELETE FROM signer_orders WHERE name IN (SELECT name FROM signer_orders WHERE `+state.Below("cluster")+`
		AND cluster NOT IN (SELECT name FROM clusters WHERE name <> ?2) AND max(create_ms, not_after_ms) < ?3
		ORDER BY placed, name LIMIT 1000)`, tenant, leaving, a.Now.Add(-day).UnixMilli())
	return err
}

// announce wakes the node's stream, the leader's loop and the watches of the authority.
func announce(a *state.Apply, o Order) {
	fleetdb.SignalTarget(a, o.Node)
	a.Touch(state.Signalled, Signal)
	a.Touch(state.Updated, o.Node)
	a.Touch(state.Updated, o.Authority)
}

func applyAdvance(a *state.Apply, c *clusterv1.AdvanceSignerOrder) (*clusterv1.Empty, error) {
	o, err := readOrder(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	to := State(c.State)
	isAllowed := o.State.IsUnanswered() && (to.IsUnanswered() || to == Replaced)
	if o.Revision != c.Revision || !isAllowed {
		return nil, state.Changed(c.Name)
	}

	if to != Sent {
		o.Attempts++
	}
	if _, err := a.Exec(`UPDATE signer_orders SET state = ?, cookie = ?, problem = ?, remedy = ?, attempts = ?, due_ms = ?, revision = ?
		WHERE name = ?`, to, c.Cookie, c.Problem, c.Remedy, o.Attempts, a.Now.UnixMilli()+c.DelayMs, a.Index, o.Name); err != nil {
		return nil, err
	}

	switch to {
	case Stopped:
		a.Record(stopped.On(o.Node).With("order", resource.Last(o.Name)).With("authority", o.Authority).With("problem", c.Problem).
			With("refused", c.Refused))
	case Replaced:
		a.Record(withdrawn.On(o.Node).With("order", resource.Last(o.Name)).With("authority", o.Authority).With("problem", c.Problem).
			With("state", string(o.State)))
	default:
		a.Routine()
		return &clusterv1.Empty{}, nil
	}
	announce(a, o)
	return &clusterv1.Empty{}, nil
}

// applyComplete takes no revision: a certificate is welcome even if it comes late, or from a person in place of a machine.
func applyComplete(a *state.Apply, c *clusterv1.CompleteSignerOrder) (*clusterv1.Empty, error) {
	o, err := readOrder(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	r := c.GetCertificate()
	isForKey := bytes.Equal(r.GetKeySha256(), o.Key)
	isFromCA := resource.Parent(r.GetIssuer()) == o.Authority
	isForStore := r.GetNode() == o.Node && r.GetStore() == o.Store
	if !isForKey || !isFromCA || !isForStore {
		return nil, fault.New(fault.Invalid, "bad-answer", "the certificate is not for this order")
	}

	leaf := ledger.Fingerprint(r)
	if o.State == Issued && bytes.Equal(o.Leaf, leaf) {
		if c.Chain != o.Chain {
			return &clusterv1.Empty{}, applyRenewedChain(a, o, c)
		}
		a.Routine()
		return &clusterv1.Empty{}, nil
	}
	if !o.State.IsUnanswered() {
		return nil, fault.New(fault.Conflict, "order-closed", "the order of %s is already %s", resource.Short(o.Node), o.State)
	}

	for _, guard := range []ledger.Guard{authority.Issuers{}.CheckIssuer, outbox.Guard} {
		if err := guard(a, r); err != nil {
			return nil, err
		}
	}
	name, err := ledger.Insert(a, r)
	if err != nil {
		return nil, err
	}

	if _, err := a.Exec(`UPDATE signer_orders SET state = ?, cookie = '', problem = '', remedy = '', attempts = 0, due_ms = 0, leaf_sha256 = ?,
		chain = ?, weak = ?, not_after_ms = ?, next_order_ms = ?, revision = ? WHERE name = ?`,
		Issued, leaf, c.Chain, c.Weak, r.NotAfterMs, r.RenewAtMs, a.Index, o.Name); err != nil {
		return nil, err
	}

	a.Record(issued.On(name).With("order", resource.Last(o.Name)).With("node", o.Node).With("issuer", r.Issuer).
		With("serial", hex.EncodeToString(r.Serial)).With("weak", c.Weak))
	announce(a, o)
	return &clusterv1.Empty{}, nil
}

func applyRetry(a *state.Apply, c *clusterv1.RetrySignerOrders) (*clusterv1.Empty, error) {
	if _, err := ReadSettings(a.Context(), a.Querier(), c.Authority); err != nil {
		return nil, err
	}

	n, err := state.Affected(a.Exec(`UPDATE signer_orders SET state = ?1, cookie = '', problem = '', remedy = '', attempts = 0, due_ms = 0,
		revision = ?2 WHERE authority = ?3 AND state IN (?1, ?4)`, Open, a.Index, c.Authority, Stopped))
	if err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE signer_orders SET revocation = '', attempts = 0, due_ms = 0, revision = ? WHERE authority = ?
		AND revocation IN (?, ?)`, a.Index, c.Authority, Retrying, NotForwarded); err != nil {
		return nil, err
	}

	a.Record(retried.On(c.Authority).With("orders", strconv.FormatInt(n, 10)))
	a.Touch(state.Signalled, Signal)
	fleetdb.SignalTarget(a, resource.Parent(c.Authority))
	return &clusterv1.Empty{}, nil
}

// applyServe makes an order's certificate the leaf of a claim. The claim keeps its issuer, so that a rotation sees which of
// CSM's CAs the agent's client certificate is from.
func applyServe(a *state.Apply, c *clusterv1.ServeSignerOrder) (*clusterv1.Empty, error) {
	a.Routine()
	m, err := fleetdb.ReadMove(a, c.Claim)
	if err != nil || bytes.Equal(m.Issued, c.LeafSha256) {
		return &clusterv1.Empty{}, err
	}
	if m.State != fleetdb.MoveOpen || len(m.Issued) == 0 {
		return nil, fleetdb.NoClaim()
	}

	need, err := ReadNeed(a.Context(), a.Querier(), m.Node, m.Store, a.Now)
	if err != nil {
		return nil, err
	}
	if err := need.checkServed(c.LeafSha256); err != nil {
		return nil, err
	}

	if _, err := a.Exec(`UPDATE signer_orders SET client_renew_ms = ? WHERE name = ?`, m.IssuedRenewAt, need.Install.Name); err != nil {
		return nil, err
	}
	_, err = a.Exec(`UPDATE moves SET issued_sha256 = ?, issued_issuer_sha256 = NULL, issued_renew_at_ms = ? WHERE claim = ?`,
		c.LeafSha256, min(m.IssuedRenewAt, need.Install.NextOrder.UnixMilli()), m.Claim)
	return &clusterv1.Empty{}, err
}

// checkServed returns an error unless a move may install this leaf of another CA. An empty leaf stands for one of CSM's.
func (n Need) checkServed(leaf []byte) error {
	isOfCSM := len(leaf) == 0
	hasLeftCSM := n.Applies() && !n.OwnLeaf
	isNext := n.Install != nil && bytes.Equal(n.Install.Leaf, leaf)

	switch {
	case isOfCSM && hasLeftCSM:
		return fault.New(fault.Refused, "signed-elsewhere", "%s signs for this store, and CSM does not stand in for it",
			resource.Last(n.Settings.Authority)).Do("see `csm ca orders %s`", resource.Last(n.Settings.Authority))
	case !isOfCSM && !isNext:
		return errOutdated()
	}
	return nil
}

func applyNoteRevocation(a *state.Apply, c *clusterv1.NoteSignerRevocation) (*clusterv1.Empty, error) {
	o, err := readOrder(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}

	result := Forwarded
	switch {
	case c.DelayMs > 0:
		result = Retrying
	case c.Problem != "":
		result = NotForwarded
	}

	if result == o.Revocation {
		a.Routine()
	} else {
		a.Record(noted.On(ledger.Name(resource.Segment(o.Name, "tenants"), o.Leaf)).With("result", result).With("problem", c.Problem))
	}
	_, err = a.Exec(`UPDATE signer_orders SET revocation = ?, problem = ?, attempts = attempts + 1, due_ms = ?, revision = ? WHERE name = ?`,
		result, c.Problem, a.Now.UnixMilli()+c.DelayMs, a.Index, o.Name)
	return &clusterv1.Empty{}, err
}

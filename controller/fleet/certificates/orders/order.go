package orders

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// State is the state of an order.
type State string

// An order is Open until it is Sent. Stopped is final unless an operator acts, and Replaced means that the node ordered again
// or that the order was withdrawn.
const (
	Open     State = "open"
	Sent     State = "sent"
	Pending  State = "pending"
	Stopped  State = "stopped"
	Issued   State = "issued"
	Replaced State = "replaced"
)

// IsUnanswered reports whether a certificate is still wanted for an order in this state.
func (s State) IsUnanswered() bool { return s != Issued && s != Replaced }

// The values of Order.Revocation, which is empty until the leader has tried.
const (
	Forwarded    = "forwarded"
	Retrying     = "retrying"
	NotForwarded = "not-forwarded"
)

// Order is one request of one store, with its answer.
type Order struct {
	// Name is AUTHORITY/orders/ID. Store is a short name.
	Name, Authority, Cluster, Node, Store string
	Names                                 nodenames.Names
	CSR, Key                              []byte
	State                                 State
	Cookie, Problem, Remedy               string
	// Attempts counts the answers that were no certificate. Due is when the leader acts next.
	Attempts int
	Due      time.Time

	// Leaf is the SHA-256 of the certificate. Chain is PEM, without the root. NotAfter is the leaf's end, but the chain's in a Need.
	Leaf        []byte
	Chain, Weak string
	NotAfter    time.Time
	// NextOrder is when the successor is ordered, and ClientRenew when the agent's client certificate is renewed.
	NextOrder, ClientRenew time.Time
	// Revoked is the ledger's CRLReason, or -1.
	Revoked    int
	Revocation string
	// isUnderRevokedCA is set only in a Need.
	isUnderRevokedCA bool

	// Installed is true if the store holds the certificate. StoreExpires is the end of what the store holds, or zero.
	Installed    bool
	StoreExpires time.Time

	Placed     uint64
	CreateTime time.Time
	Revision   uint64
}

// IsRevoked reports whether the order's certificate, or a CA above it, is revoked in CSM.
func (o Order) IsRevoked() bool { return o.Revoked >= 0 || o.isUnderRevokedCA }

// SQL conditions on the order o.
const (
	isEnrolled = `EXISTS (SELECT 1 FROM nodes n JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation
		WHERE n.name = o.node AND a.state <> 'revoked')`
	// isWanted selects the unanswered orders that a node still waits for.
	isWanted = `o.state IN ('open', 'sent', 'pending', 'stopped') AND s.name IS NOT NULL AND ` + isEnrolled + `
		AND o.authority = (SELECT authority FROM cluster_signers WHERE cluster = o.cluster)`
)

func selectOrders(ctx context.Context, q state.Querier, where string, args ...any) ([]Order, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (o Order, _ error) {
		var names string
		err := r.Scan(&o.Name, &o.Authority, &o.Cluster, &o.Node, &o.Store, &names, &o.CSR, &o.Key, &o.State, &o.Cookie, &o.Problem, &o.Remedy,
			&o.Attempts, state.Millis(&o.Due), &o.Leaf, &o.Chain, &o.Weak, state.Millis(&o.NotAfter), state.Millis(&o.NextOrder),
			state.Millis(&o.ClientRenew), &o.Revoked, &o.Revocation, &o.Installed, state.Millis(&o.StoreExpires), &o.Placed,
			state.Millis(&o.CreateTime), &o.Revision)
		if err != nil {
			return o, err
		}
		o.Names, err = nodenames.FromColumn(names)
		return o, err
	}, `SELECT o.name, o.authority, o.cluster, o.node, o.store, o.names, o.csr, o.key_sha256, o.state, o.cookie, o.problem, o.remedy,
		o.attempts, o.due_ms, o.leaf_sha256, o.chain, o.weak, o.not_after_ms, o.next_order_ms, o.client_renew_ms,
		iif(c.state = 'revoked', c.reason, -1), o.revocation, coalesce(o.leaf_sha256 = coalesce(s.wanted_sha256, s.leaf_sha256), 0),
		coalesce(s.not_after_ms, 0), o.placed, o.create_ms, o.revision
		FROM signer_orders o LEFT JOIN stores s ON s.node = o.node AND s.store = o.store LEFT JOIN certificates c ON c.sha256 = o.leaf_sha256
		WHERE `+where+` ORDER BY o.placed`, args...)
}

func readOrder(ctx context.Context, q state.Querier, name string) (Order, error) {
	found, err := selectOrders(ctx, q, `o.name = ?`, name)
	if err != nil {
		return Order{}, err
	}
	if len(found) == 0 {
		return Order{}, fault.New(fault.NotFound, "no-order", "there is no order %.200q", name).Do("see `csm ca orders`")
	}
	return found[0], nil
}

// Unanswered returns the orders that nodes wait for, oldest first. The authority "" selects all.
func Unanswered(ctx context.Context, q state.Querier, authority string) ([]Order, error) {
	return selectOrders(ctx, q, isWanted+` AND ?1 IN ('', o.authority)`, authority)
}

// OfAuthority returns an authority's unanswered orders, and those whose certificate is installed or next to be.
func OfAuthority(ctx context.Context, q state.Querier, authority string) ([]Order, error) {
	return selectOrders(ctx, q, `o.authority = ?1 AND (`+isWanted+` OR o.state = 'issued' AND `+isEnrolled+` AND (o.leaf_sha256 = s.wanted_sha256
		OR o.authority = (SELECT authority FROM cluster_signers WHERE cluster = o.cluster)
		AND o.placed = (SELECT max(placed) FROM signer_orders WHERE node = o.node AND store = o.store)))`, authority)
}

// Unforwarded returns the orders whose unexpired certificate is revoked in CSM, but not at their CA.
func Unforwarded(ctx context.Context, q state.Querier, now time.Time) ([]Order, error) {
	return selectOrders(ctx, q, `o.state = 'issued' AND o.revocation <> ? AND o.not_after_ms > ? AND c.state = 'revoked'`,
		Forwarded, now.UnixMilli())
}

// IsOrdered reports whether a leaf, given by its SHA-256, is the unrevoked answer to the newest order of a node of the cluster.
func IsOrdered(ctx context.Context, q state.Querier, cluster string, leaf []byte) (bool, error) {
	found, err := selectOrders(ctx, q, `o.cluster = ? AND o.leaf_sha256 = ? AND c.state = 'active' AND `+isEnrolled+`
		AND o.placed = (SELECT max(placed) FROM signer_orders WHERE node = o.node AND store = o.store)`, cluster, leaf)
	return len(found) > 0, err
}

// AwaitedBy returns the ID of the authority that a store, given by its full name, has an unanswered order with, or
// cannot order from. It returns "" for any other store.
func AwaitedBy(ctx context.Context, q state.Querier, store string, now time.Time) (string, error) {
	found, err := selectOrders(ctx, q, `o.node = ? AND o.store = ? AND `+isWanted, resource.Parent(store), resource.Last(store))
	if err != nil {
		return "", err
	}
	if len(found) > 0 {
		return resource.Last(found[0].Authority), nil
	}

	need, err := ReadNeed(ctx, q, resource.Parent(store), resource.Last(store), now)
	if !need.IsBlocked {
		return "", err
	}
	return resource.Last(need.Settings.Authority), err
}

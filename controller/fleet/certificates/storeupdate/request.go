package storeupdate

import (
	"bytes"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Request asks for a move of one store: it raises the store's generation and says what the move does.
type Request struct {
	// Node is the node's full name. Store is the store's short name.
	Node, Store string
	// Move is the kind of move. If it is unspecified, the agent decides from what the store lacks.
	Move agentv1.MoveKind
	// Authority is the full name of the authority that signs the store's leaves, until another request changes it.
	// Empty keeps the current authority.
	Authority string
	// TakeOver allows replacing another CA's leaf. If the store holds one, Move becomes a take-over. The store must
	// already have our anchors.
	TakeOver bool
	// PlanHash identifies the plan of the requesting rollout. It is nil outside a rollout.
	PlanHash []byte
	// Reason is shown to operators.
	Reason string
}

// RaiseStore requests a move by setting the store's generation to this log entry's index. Call it only in Apply. It
// checks no gate; the claim does.
func RaiseStore(a *state.Apply, w Request) (generation uint64, err error) {
	return a.Index, Raise(a, w)
}

// SetAuthority sets the authority that signs a store's next leaves, without moving the store. Empty selects the
// cluster's authority.
func SetAuthority(a *state.Apply, node, store, authority string) error {
	res, err := a.Exec(`UPDATE stores SET wish_authority = ? WHERE name = ?`, authority, resource.Store(node, store))
	if err != nil {
		return err
	}
	if k, err := res.RowsAffected(); err != nil || k > 0 {
		return err
	}
	return errNoStore(node, store)
}

// AdoptLeaf lets a store keep a leaf that the state does not know through a move of trust. That leaf was issued after the backup of a
// restored state, and its CA may be lost, so it cannot be renewed first. Call it only in Apply.
func AdoptLeaf(a *state.Apply, node, store string) error {
	s, _, err := fleetdb.ReadStore(a, node, store)
	if err != nil || s.Foreign() || len(s.Leaf) == 0 || bytes.Equal(s.Leaf, s.Wanted) {
		return err
	}
	_, err = a.Exec(`UPDATE stores SET wanted_sha256 = leaf_sha256, issuer = '' WHERE name = ?`, s.Name)
	return err
}

// Withdraw cancels an unclaimed move request and restores the store's previous generation and authority. It returns
// false and changes nothing if a move is open or the request was completed or superseded.
func Withdraw(a *state.Apply, node, store string, generation, before uint64, authority string) (withdrawn bool, err error) {
	res, err := a.Exec(`UPDATE stores SET generation = ?, reason = 'taken back', wish_move = 0, plan_hash = NULL, wish_authority = ? WHERE name = ? AND generation = ? AND installed < generation
		AND NOT EXISTS (SELECT 1 FROM moves m WHERE m.node = ? AND m.store = ? AND m.state = ? AND m.expires_ms > ?)`,
		before, authority, resource.Store(node, store), generation, node, store, fleetdb.MoveOpen, a.Now.UnixMilli())
	if err != nil {
		return false, err
	}
	if k, err := res.RowsAffected(); err != nil || k == 0 {
		return false, err
	}
	return true, signalNewTarget(a, node)
}

// Raise gives a store a new generation without checking the gates.
func Raise(a *state.Apply, w Request) error {
	if w.TakeOver {
		s, _, err := fleetdb.ReadStore(a, w.Node, w.Store)
		if err != nil {
			return err
		}
		if s.Foreign() {
			w.Move = agentv1.MoveKind_MOVE_KIND_TAKE_OVER
			if err := forgetPreviousLeaf(a, s.Name); err != nil {
				return err
			}
		}
	}
	res, err := a.Exec(`UPDATE stores SET generation = ?, reason = ?, wish_move = ?, plan_hash = ?, wish_authority = CASE WHEN ?5 = '' THEN wish_authority ELSE ?5 END WHERE name = ?6`,
		a.Index, w.Reason, int(w.Move), fleetdb.Nullable(w.PlanHash), w.Authority, resource.Store(w.Node, w.Store))
	if err != nil {
		return err
	}
	if k, err := res.RowsAffected(); err != nil || k == 0 {
		if err != nil {
			return err
		}
		return errNoStore(w.Node, w.Store)
	}
	return signalNewTarget(a, w.Node)
}

// signalNewTarget signals a node's agent that its target changed.
func signalNewTarget(a *state.Apply, node string) error {
	if _, err := a.Exec(`UPDATE nodes SET changed = ?, updated_ms = ?, revision = ? WHERE name = ?`, a.Index,
		a.Now.UnixMilli(), a.Index, node); err != nil {
		return err
	}
	a.Touch(state.Updated, node)
	fleetdb.SignalTarget(a, node)
	return nil
}

func errNoStore(node, store string) error {
	return fault.New(fault.NotFound, "no-store", "%s has no store %.63q", resource.Short(node), store).
		Do("its agent reports stores when it has connected: `csm node get %s`", resource.Short(node))
}

// checkAgainstRequest refuses a claim that differs from the store's pending request. It is pure.
func checkAgainstRequest(n fleetdb.Node, s fleetdb.Store, r *agentv1.ClaimMoveRequest) error {
	pending := s.Installed < s.Generation
	first := r.Kind == agentv1.MoveKind_MOVE_KIND_FIRST && s.Installed == 0
	switch {
	case len(r.PlanHash) > 0 && !bytes.Equal(r.PlanHash, s.Plan):
		return fault.New(fault.Stale, "plan-unknown", "store %s of %s is not to move by this plan", s.Store, resource.Short(n.Name)).
			Do("wait for the newest target, then claim what it says")
	case pending && len(s.Plan) > 0 && len(r.PlanHash) == 0:
		return fault.New(fault.Stale, "plan-missing", "store %s of %s moves by a rollout, and the claim does not name its plan",
			s.Store, resource.Short(n.Name)).
			Do("wait for the newest target, then claim what it says")
	case s.HasRestoredLeaf() && r.Kind == agentv1.MoveKind_MOVE_KIND_TRUST: // the previous leaf is already back and only needs a proof
	case pending && s.Move != agentv1.MoveKind_MOVE_KIND_UNSPECIFIED && r.Kind != s.Move && !first:
		return fault.New(fault.Refused, "other-move", "store %s of %s is to make a %s move, not %s", s.Store,
			resource.Short(n.Name), fleetdb.KindName(s.Move), fleetdb.KindName(r.Kind)).
			Do("wait for the newest target, then claim what it says")
	}
	return nil
}

// AuthorityOf is the SQL expression for the authority that signs the next leaf of store s in cluster c.
const AuthorityOf = `coalesce(nullif(s.wish_authority, ''), c.authority)`

// checkAuthority refuses a leaf that was not signed by the store's authority.
func checkAuthority(a *state.Apply, m fleetdb.Move, issuer string) error {
	var want string
	if err := a.QueryRow(`SELECT `+AuthorityOf+
		` FROM stores s JOIN nodes n ON n.name = s.node JOIN clusters c ON c.name = n.cluster WHERE s.name = ?`,
		resource.Store(m.Node, m.Store)).Scan(&want); err != nil {
		return err
	}
	if resource.Parent(issuer) == want {
		return nil
	}
	return fault.New(fault.Stale, "other-authority", "the next leaf of store %s of %s is to be signed by %s", m.Store,
		resource.Short(m.Node), want).Do("ask for a certificate again")
}

package decide

import (
	"crypto/sha256"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Order asks another CA for the store's next certificate. It needs no claim, because it changes no store.
const Order Do = "order"

// withOrders is Next for a store whose leaf another CA signs. An order that must wait delays no other action.
func withOrders(v View) Action {
	want := need(v)
	needsLeaf := want.Do == Install && replacesLeaf(want.Move)
	if needsLeaf && !canGetLeaf(v) {
		want = awaitAnswer(v)
	}

	next := gated(v, want)
	isIdle := next.Do == Rest || next.Do == Wait
	if !isIdle || !plansOrder(v) {
		return next
	}

	order := nextOrder(v)
	if order.Wants == Order {
		return order
	}
	if next.Again.IsZero() || order.Again.Before(next.Again) {
		next.Again = order.Again
	}
	return next
}

// canGetLeaf reports whether a move would have a leaf to install: the other CA's, or CSM's while the store has not left it.
func canGetLeaf(v View) bool {
	if len(v.Target.Signing.Chain) == 0 {
		return v.Target.Signing.OwnLeaf
	}
	return !v.OrderKeyLost
}

// awaitAnswer lets the periodic proofs go on while a move waits for the other CA.
func awaitAnswer(v View) Action {
	proof := due(v)
	if proof.Do == Reprove {
		return proof
	}
	return Action{Do: Wait, Reason: "order-open", Again: proof.Again,
		Message: "the store waits for a certificate from another CA; see `csm ca orders CA`"}
}

// plansOrder reports whether the store will order, now or later.
func plansOrder(v View) bool {
	isLeftAlone := v.Released != "" || v.Store.State == agentv1.InstallState_INSTALL_STATE_CONTESTED
	isPlaced := v.PlacedTicket == v.Target.Signing.Ticket
	if isLeftAlone || isPlaced {
		return false
	}
	return v.Target.Signing.OrderAt != nil || v.OrderKeyLost
}

// nextOrder returns the order if it is due, and else the wait for its time.
func nextOrder(v View) Action {
	at := v.Target.Signing.OrderAt.AsTime()
	switch {
	case v.OrderKeyLost:
		return gated(v, Action{Do: Order, Reason: "order-key-lost", Message: "the key of the last order is lost"})
	case !v.Now.Before(at):
		return gated(v, Action{Do: Order, Reason: "order-due", Message: "the next certificate is ordered from another CA"})
	}
	return Action{Do: Wait, Again: at}
}

func replacesLeaf(kind agentv1.MoveKind) bool {
	return kind == agentv1.MoveKind_MOVE_KIND_FIRST || kind == agentv1.MoveKind_MOVE_KIND_RENEW ||
		kind == agentv1.MoveKind_MOVE_KIND_TAKE_OVER
}

// hasOrderedLeaf reports whether the target holds a certificate of another CA that is not installed.
func hasOrderedLeaf(v View) bool {
	chain := v.Target.GetSigning().GetChain()
	if len(chain) == 0 {
		return false
	}
	sum := sha256.Sum256(chain[0])
	return string(sum[:]) != string(v.Store.Leaf)
}

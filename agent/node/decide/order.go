package decide

import (
	"crypto/sha256"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Order asks another CA for the store's next certificate. It needs no claim, because it changes no store.
const Order Do = "order"

// withOrders is Next for a store whose leaf another CA signs. An order that must wait delays no other action.
func withOrders(v View) Action {
	g, want := v.Target.Signing, need(v)

	hasLeaf := len(g.Chain) > 0 && !v.OrderKeyLost || len(g.Chain) == 0 && g.OwnLeaf
	if want.Do == Install && replacesLeaf(want.Move) && !hasLeaf {
		if want = due(v); want.Do != Reprove {
			want = Action{Do: Wait, Reason: "order-open", Again: want.Again,
				Message: "the store waits for a certificate from another CA; see `csm ca orders CA`"}
		}
	}

	next := gated(v, want)
	stopped := v.Released != "" || v.Store.State == agentv1.InstallState_INSTALL_STATE_CONTESTED
	if stopped || v.PlacedTicket == g.Ticket || g.OrderAt == nil && !v.OrderKeyLost {
		return next
	}

	order := Action{Do: Wait, Again: g.OrderAt.AsTime()}
	switch {
	case v.OrderKeyLost:
		order = gated(v, Action{Do: Order, Reason: "order-key-lost", Message: "the key of the last order is lost"})
	case !v.Now.Before(order.Again):
		order = gated(v, Action{Do: Order, Reason: "order-due", Message: "the next certificate is ordered from another CA"})
	}

	switch idle := next.Do == Rest || next.Do == Wait; {
	case !idle:
		return next
	case order.Wants == Order:
		return order
	case next.Again.IsZero() || order.Again.Before(next.Again):
		next.Again = order.Again
	}
	return next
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

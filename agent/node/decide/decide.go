package decide

import (
	"fmt"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Built-in limits.
const (
	// RepairFloor is the remaining lifetime below which a leaf is renewed at once and the node's health is red.
	RepairFloor = 21 * 24 * time.Hour
	// MaxSkew is the most that this host's clock may differ from the controllers'.
	MaxSkew = 10 * time.Minute
)

// View is the whole input of Decide for one store.
type View struct {
	Now time.Time
	// Mode is the most that agent.yaml allows. Hold is the reason in the HOLD file. Copied is true if the state folder
	// was copied from another machine.
	Mode   agentv1.Mode
	Hold   string
	Copied bool
	// Suspended is why the controllers suspended this identity. Frozen is the freeze in force, if any.
	Suspended string
	Frozen    *agentv1.Frozen
	// Connected is true while a stream is open. Skew is the controller's clock minus ours.
	Connected bool
	Skew      time.Duration
	// Unreported is true until the outcome of the previous move has reached the controllers.
	Unreported bool
	// Running is true if any Cassandra port listens. Settled is true if all expected ports listen, or none does.
	Running, Settled bool
	// Store is the actual state and Target the desired one. Target is nil until a controller sends it.
	Store  StoreView
	Target *agentv1.StoreTarget
	// Anchors are the fingerprints that the target wants trusted.
	Anchors [][]byte
	// Released is why the controllers stopped managing the cluster; empty while they manage it.
	Released string
	// Last is how the last attempt ended, if it did not succeed.
	Last *Attempt
	// NextProof is when the store must be proved again; zero when it need not.
	NextProof time.Time
	// OrderKeyLost is true if the agent lacks the key of the target's order. PlacedTicket is that of its last order.
	OrderKeyLost bool
	PlacedTicket string
	// ClientLost is true if the agent has no client certificate from CSM for a CQL port that another CA signs for.
	ClientLost bool
	// AwaitsCQL is true while another store of the node waits to be taken over with a certificate of another CA.
	AwaitsCQL bool
}

// StoreView is the actual state of one keystore and truststore.
type StoreView struct {
	Name       string
	Manageable bool
	// Blocked is why the store is not manageable.
	Blocked    string
	State      agentv1.InstallState
	Generation uint64
	Leaf       []byte
	NotBefore  time.Time
	NotAfter   time.Time
	Anchors    [][]byte
	// Changed: the files are not as CSM left them. Unsettled: an install was interrupted and must be settled first.
	Changed, Unsettled bool
	// Password is set while a person has to finish a change of the store's password or format.
	Password *agentv1.Finding
	// Acknowledged is the leaf that the controllers have recorded as proven.
	Acknowledged []byte
}

// Attempt is a step that did not succeed: a claim not granted, a move refused or rolled back, a restore that failed.
type Attempt struct {
	Do         Do
	Generation uint64
	// Reason is a stable word; Message is for people.
	Reason, Message string
	// Again is the earliest time for a retry. A newer generation is tried at once.
	Again time.Time
}

// Do is the kind of an Action.
type Do string

// The kinds of action.
const (
	Rest    Do = "rest"    // nothing is needed, or nothing can be done
	Wait    Do = "wait"    // a gate blocks the needed action
	Settle  Do = "settle"  // finish an interrupted install
	Restore Do = "restore" // undo another program's change to the files
	Install Do = "install" // claim, key, certificate, install
	Prove   Do = "prove"   // claim, proof by neighbours, report
	Reprove Do = "reprove" // periodic proof, without a claim
)

// Action is a decision and its explanation.
type Action struct {
	Do Do `json:"do"`
	// Move is the kind of claim that Install and Prove need.
	Move agentv1.MoveKind `json:"-"`
	// Wants is the action that a gate blocks. It equals Do if no gate blocks.
	Wants Do `json:"wants,omitempty"`
	// Reason is a stable kebab-case word.
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Again is when to decide again even if nothing changes. Zero means only after a change.
	Again time.Time `json:"again,omitzero"`
}

// Next returns the next action for one store, and why. It is pure. The log, the status and `csm-agent plan` all show
// the same explanation.
func Next(v View) Action {
	if v.Target.GetSigning() != nil {
		return withOrders(v)
	}
	return gated(v, need(v))
}

// gated returns want, or the wait for the first gate that blocks it.
func gated(v View, want Action) Action {
	want.Wants = want.Do
	if want.Do == Rest || want.Do == Wait {
		return want
	}
	for _, g := range Gates {
		if reason, message, again, closed := g(v, want); closed {
			return Action{Do: Wait, Move: want.Move, Wants: want.Do, Reason: reason,
				Message: fmt.Sprintf("%s (to do: %s)", message, want.Message), Again: again}
		}
	}
	return want
}

// need returns the action that the store needs, ignoring the gates.
func need(v View) Action {
	s, t := v.Store, v.Target
	act := func(do Do, kind agentv1.MoveKind, reason, format string, args ...any) Action {
		return Action{Do: do, Move: kind, Reason: reason, Message: fmt.Sprintf(format, args...)}
	}
	const none = agentv1.MoveKind_MOVE_KIND_UNSPECIFIED
	switch {
	case s.Password != nil && v.Released == "":
		return act(Wait, none, s.Password.Code, "%s; %s", s.Password.Message, s.Password.Remedy)
	case s.Unsettled:
		return act(Settle, none, "interrupted-install", "an interrupted install is brought to its end")
	case v.Released != "":
		return act(Rest, none, "released", "the cluster was %s; its files stay as they are", v.Released)
	case s.State == agentv1.InstallState_INSTALL_STATE_CONTESTED:
		return act(Rest, none, "store-contested",
			"another tool puts its own files back; nothing is written until an operator runs `csm-agent release`")
	case s.Changed:
		return act(Restore, none, "store-changed", "the files are not as CSM left them")
	case t != nil && t.TrustOnly:
		return trustFirst(v)
	case s.State == agentv1.InstallState_INSTALL_STATE_FOREIGN && !given(v):
		return act(Rest, none, "store-foreign", "the files were not written by CSM; they are observed")
	case t == nil:
		if a := due(v); a.Do == Reprove {
			return a
		}
		return act(Rest, none, "no-target", "no controller has said yet what this store should hold")
	}
	if kind, reason, message := move(v); kind != none {
		return act(Install, kind, reason, "%s", message)
	}
	if awaitsProof(v) {
		return act(Prove, agentv1.MoveKind_MOVE_KIND_FIRST, "unproven", "Cassandra is up and its certificate is not proved yet")
	}
	return due(v)
}

// awaitsProof reports whether Cassandra runs with a store whose proof the controllers have not recorded.
func awaitsProof(v View) bool {
	switch s := v.Store; {
	case !v.Running: // a proof is a handshake
		return false
	case s.Generation == 0: // no move has written these files
		return false
	case len(s.Leaf) == 0: // a proof names the leaf that it expects
		return false
	}
	return string(v.Store.Acknowledged) != string(v.Store.Leaf)
}

// given reports whether the controllers issued the leaf on disk for this store. The agent may have no record of it,
// because its state folder was lost or an operator released the store.
func given(v View) bool {
	return len(v.Store.Leaf) > 0 && string(v.Target.GetLeafSha256()) == string(v.Store.Leaf)
}

// trustFirst decides for a store that holds another CA's leaf. It adds our anchors beside the existing ones and proves
// them. It replaces the leaf only for an explicit take-over, and only once our anchors are in place.
func trustFirst(v View) Action {
	s, trust := v.Store, agentv1.MoveKind_MOVE_KIND_TRUST
	t := v.Target
	raised := t.Generation > s.Generation
	takesOver := raised && mayTakeOver(v)
	switch {
	case takesOver && v.AwaitsCQL:
		// Until Cassandra restarts, its CQL port may read this keystore, whatever cassandra.yaml says. Only a proof rules that out.
		return Action{Do: Wait, Reason: "cql-first", Message: "the CQL port must first serve its new certificate from a keystore of its own"}
	case takesOver:
		return Action{Do: Install, Move: t.Move, Reason: "take-over",
			Message: "a certificate of our CA takes the place of another CA's (" + t.Reason + ")"}
	case raised && (t.Move == trust || t.Move == agentv1.MoveKind_MOVE_KIND_SHRINK):
		return Action{Do: Install, Move: t.Move, Reason: "new-generation",
			Message: "the truststore is to change (" + t.Reason + "); the certificate of another CA stays in service"}
	case raised && missing(v.Anchors, s.Anchors):
		return Action{Do: Install, Move: trust, Reason: "trust-first",
			Message: "our CA is added to the truststore; the certificate of another CA stays in service"}
	case raised && s.Generation == 0: // our anchors are there without a record (lost state folder, or added by hand), so they are not guarded or proved
		return Action{Do: Install, Move: trust, Reason: "trust-first",
			Message: "the truststore holds our CA, and this agent has no record of it; the certificate of another CA stays in service"}
	case awaitsProof(v):
		return Action{Do: Prove, Move: trust, Reason: "unproven", Message: "Cassandra is up and its new truststore is not proved yet"}
	}
	a := due(v) // Cassandra polls a foreign truststore too
	if a.Do == Reprove {
		return a
	}
	return Action{Do: Rest, Reason: "store-foreign",
		Message: "the truststore holds our CA; the certificate is another CA's and is observed", Again: a.Again}
}

// mayTakeOver reports whether the target asks for a take-over, and the truststore is ready for our leaf.
func mayTakeOver(v View) bool {
	return v.Target.Move == agentv1.MoveKind_MOVE_KIND_TAKE_OVER && !missing(v.Anchors, v.Store.Anchors)
}

// move returns the kind of move that the store needs, with a reason and a message. The first matching cause wins.
func move(v View) (agentv1.MoveKind, string, string) {
	s, t, kind := v.Store, v.Target, moveKind(v)
	switch {
	case s.State == agentv1.InstallState_INSTALL_STATE_ABSENT:
		return kind, "first-install", "there is no store yet"
	case s.Generation < t.Generation:
		return kind, "new-generation", fmt.Sprintf("generation %d is wanted (%s), %d is installed", t.Generation, t.Reason, s.Generation)
	case isRenewalDue(v):
		return kind, "renewal-due", "the certificate is due for renewal"
	case hasOrderedLeaf(v):
		return kind, "order-issued", "another CA has signed the next certificate"
	case v.ClientLost:
		return kind, "client-lost", "the agent's client certificate for the CQL port is lost"
	case isPostdated(v):
		return kind, "not-yet-valid", fmt.Sprintf("the certificate is valid only from %s", s.NotBefore.UTC().Format(time.RFC3339))
	case expiresSoon(v):
		return kind, "expires-soon", fmt.Sprintf("the certificate expires on %s", s.NotAfter.UTC().Format(time.DateOnly))
	}
	return agentv1.MoveKind_MOVE_KIND_UNSPECIFIED, "", ""
}

// moveKind returns the kind of claim that the store's next move needs.
func moveKind(v View) agentv1.MoveKind {
	switch s, t := v.Store, v.Target; {
	case s.State == agentv1.InstallState_INSTALL_STATE_ABSENT: // whatever is requested, the store must exist first
		return agentv1.MoveKind_MOVE_KIND_FIRST
	case t.Move != agentv1.MoveKind_MOVE_KIND_UNSPECIFIED && s.Generation < t.Generation:
		return t.Move
	case s.State == agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN && !v.Running: // Cassandra has not served it yet
		return agentv1.MoveKind_MOVE_KIND_FIRST
	}
	return agentv1.MoveKind_MOVE_KIND_RENEW
}

func isRenewalDue(v View) bool {
	switch t := v.Target; {
	case t.RenewAt == nil:
		return false
	case len(t.LeafSha256) > 0 && string(t.LeafSha256) != string(v.Store.Leaf): // the time belongs to another leaf
		return false
	}
	return !v.Now.Before(v.Target.RenewAt.AsTime())
}

// isPostdated reports whether a clock that was ahead dated the leaf. Peers refuse it as they would an expired one.
func isPostdated(v View) bool {
	if signing := v.Target.Signing; signing != nil && !signing.OwnLeaf { // only an order can renew it
		return false
	}
	return v.Now.Before(v.Store.NotBefore)
}

func expiresSoon(v View) bool {
	switch signing := v.Target.Signing; {
	case len(v.Store.Leaf) == 0: // its dates are unknown
		return false
	case signing != nil && !signing.OwnLeaf: // only an order can renew it
		return false
	}
	return v.Store.NotAfter.Sub(v.Now) < Floor(v.Store)
}

// Floor returns RepairFloor, or a third of the leaf's lifetime if that is shorter.
func Floor(s StoreView) time.Duration {
	if s.NotBefore.IsZero() {
		return 0
	}
	return min(RepairFloor, s.NotAfter.Sub(s.NotBefore)/3)
}

func missing(want, have [][]byte) bool {
	known := map[string]bool{}
	for _, h := range have {
		known[string(h)] = true
	}
	for _, w := range want {
		if !known[string(w)] {
			return true
		}
	}
	return false
}

// due decides whether a periodic proof is due.
func due(v View) Action {
	switch {
	case v.NextProof.IsZero():
		return Action{Do: Rest, Reason: "as-wanted", Message: "nothing of ours to prove"}
	case v.Mode != agentv1.Mode_MODE_MANAGE:
		// A proof may write: it rolls back after a failure and restores changed files.
		return Action{Do: Rest, Reason: "not-managed",
			Message: "the mode in agent.yaml is not manage: what CSM installed earlier is left alone and not proved again"}
	case !v.Running:
		return Action{Do: Rest, Reason: "cassandra-down", Message: "Cassandra does not run; its store is in place"}
	case !v.Now.Before(v.NextProof):
		return Action{Do: Reprove, Reason: "proof-due", Message: "the store is proved again"}
	}
	return Action{Do: Rest, Reason: "as-wanted", Message: "the store is as it should be", Again: v.NextProof}
}

// gate reports whether it blocks an action, why, and when to check again (zero: after a change).
type gate func(v View, want Action) (reason, message string, again time.Time, closed bool)

// Gates are checked in order, and the first closed one is reported. Gates that only block changes let Reprove pass.
var Gates = []gate{
	func(v View, w Action) (string, string, time.Time, bool) {
		return "observe", "mode is observe: nothing is changed", time.Time{}, v.Mode != agentv1.Mode_MODE_MANAGE &&
			v.Mode != agentv1.Mode_MODE_STAGE
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "stage", "mode is stage: it is shown, not done", time.Time{}, v.Mode == agentv1.Mode_MODE_STAGE
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "copied-state", "the state folder was copied from another machine", time.Time{}, v.Copied && effect(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "suspended", "the controllers suspended this agent: " + v.Suspended, time.Time{}, v.Suspended != "" && effect(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "held", "held by the HOLD file: " + v.Hold, time.Time{}, v.Hold != "" && effect(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "unmanageable", "the store may only be observed: " + v.Store.Blocked, time.Time{}, !v.Store.Manageable && effect(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		f := v.Frozen
		// Finish an interrupted install even in a freeze: a half-written store is worse than a change.
		if !f.GetActive() || !effect(w) || w.Do == Settle {
			return "", "", time.Time{}, false
		}
		again := time.Time{}
		if f.Until != nil {
			again = f.Until.AsTime()
		}
		return "frozen", FreezeWords(f), again, true
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "offline", "no controller can be reached", time.Time{}, !v.Connected && needsController(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "clock-skew", fmt.Sprintf("this host's clock differs by %s from the controllers'",
			v.Skew.Abs().Round(time.Second)), v.Now.Add(5 * time.Minute), v.Skew.Abs() > MaxSkew && Claimed(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		// After a newer claim the controllers refuse that report, and would never learn which leaf is in place.
		return "unreported", "the result of the last change has not reached the controllers yet", v.Now.Add(time.Second), v.Unreported &&
			Claimed(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		return "node-not-normal", "only some of Cassandra's ports listen: it is starting, joining, leaving or draining", v.Now.Add(2 * time.Second),
			isInTransition(v) && needsPorts(w)
	},
	func(v View, w Action) (string, string, time.Time, bool) {
		if !awaitsRetry(v, w) {
			return "", "", time.Time{}, false
		}
		return v.Last.Reason, v.Last.Message, v.Last.Again, true
	},
}

// awaitsRetry reports whether the action has failed too recently to be tried again.
func awaitsRetry(v View, w Action) bool {
	switch l := v.Last; {
	case l == nil:
		return false
	case l.Do != w.Do: // a failure delays only its own kind of action
		return false
	case Claimed(w) && v.Target.GetGeneration() > l.Generation: // a newer target may have removed the cause
		return false
	}
	return v.Now.Before(v.Last.Again)
}

func isInTransition(v View) bool { return v.Running && !v.Settled }

func needsController(w Action) bool { return Claimed(w) || w.Do == Order }

// needsPorts reports whether the action ends with a handshake on each port.
func needsPorts(w Action) bool { return Claimed(w) || w.Do == Reprove }

// effect reports whether the action may change the node.
func effect(w Action) bool { return w.Do != Reprove }

// Claimed reports whether the action needs a claim.
func Claimed(w Action) bool { return w.Do == Install || w.Do == Prove }

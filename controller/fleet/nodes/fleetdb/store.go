package fleetdb

import (
	"bytes"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Foreign reports whether the installed leaf belongs to another CA. Either the agent reported the files as foreign, or
// they hold a leaf and CSM never issued one. A leaf that CSM issued is always ours, even if an agent that lost its
// state folder reports it as foreign.
func (s Store) Foreign() bool {
	return !s.given && (s.State == agentv1.InstallState_INSTALL_STATE_FOREIGN ||
		len(s.Leaf) > 0 && len(s.Wanted) == 0 && (s.Installed > 0 || s.State == agentv1.InstallState_INSTALL_STATE_FAILED))
}

// MustRestoreLeaf reports whether the store still has to restore the leaf that it had before a take-over.
func (s Store) MustRestoreLeaf() bool {
	return s.Move == agentv1.MoveKind_MOVE_KIND_GIVE_BACK && len(s.Kept) > 0 && !s.KeptDone && s.Installed < s.Generation && !s.Foreign()
}

// HasRestoredLeaf reports whether the previous leaf is already installed, although no move has reported that.
func (s Store) HasRestoredLeaf() bool {
	return s.Move == agentv1.MoveKind_MOVE_KIND_GIVE_BACK && len(s.Kept) > 0 && !s.KeptDone && s.Installed < s.Generation &&
		bytes.Equal(s.Leaf, s.Kept)
}

// Store is the desired and the actual state of a store, as Apply reads it.
type Store struct {
	Name, Store           string
	Generation, Installed uint64
	State                 agentv1.InstallState
	Keystore, Truststore  []byte
	Wanted, Leaf, Proven  []byte
	Unproved              bool
	// given is true if the installed leaf was issued for this store, possibly to an earlier incarnation of the node.
	given bool
	Move  agentv1.MoveKind // kind of move that the newest generation requests
	Plan  []byte           // plan hash of the rollout that requested it
	facts []byte           // as the agent encoded them
	Kept  []byte           // another CA's leaf that ours replaced
	// KeptDone is true once that leaf is no longer needed.
	KeptDone bool
}

// Expired reports whether the installed certificate has expired.
func (s Store) Expired(now time.Time) bool {
	var f agentv1.StoreFacts
	return proto.Unmarshal(s.facts, &f) == nil && f.NotAfter.IsValid() && f.NotAfter.AsTime().Before(now)
}

// Age returns the Age of the stored facts, or 0 if there are none.
func (s Store) Age() uint64 {
	var f agentv1.StoreFacts
	if proto.Unmarshal(s.facts, &f) != nil {
		return 0
	}
	return f.Age
}

// GivenLeaf is the SQL condition that a store's leaf was issued under a claim for that store. Moves are kept for 90
// days after they end, which is the lifetime of a node's certificate.
const GivenLeaf = `EXISTS (SELECT 1 FROM moves m WHERE m.node = stores.node AND m.store = stores.store AND m.issued_sha256 = stores.leaf_sha256)`

// ReadStore returns a store of a node. It returns false if there is none.
func ReadStore(a *state.Apply, node, store string) (s Store, ok bool, err error) {
	ok, err = state.Found(a.QueryRow(`SELECT name, store, generation, installed, state, keystore_sha256, truststore_sha256, wanted_sha256, leaf_sha256, proven_sha256, unproved, wish_move, plan_hash, facts, kept_sha256, kept_done, `+
		GivenLeaf+`
		FROM stores WHERE name = ?`, resource.Store(node, store)).
		Scan(&s.Name, &s.Store, &s.Generation, &s.Installed, &s.State, &s.Keystore, &s.Truststore, &s.Wanted, &s.Leaf,
			&s.Proven, &s.Unproved, &s.Move, &s.Plan, &s.facts, &s.Kept, &s.KeptDone, &s.given))
	return s, ok, err
}

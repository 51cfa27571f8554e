package consensus

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Phases of an upgrade.
const (
	// UpgradeNone means that the state has the schema of the newest binary.
	UpgradeNone = "none"
	// UpgradeRolling means that some controllers do not know the newest schema or are unreachable.
	UpgradeRolling = "rolling"
	// UpgradeWaiting means that all controllers know it, so an administrator may finalize the upgrade.
	UpgradeWaiting = "waiting"
	// UpgradeFinalizing means that the upgrade was finalized and the leader is changing the schema.
	UpgradeFinalizing = "finalizing"
)

// Upgrade describes the controllers' progress towards the newest schema that any of them knows.
type Upgrade struct {
	Phase string
	// Pending are the migrations and alterations that are not in force yet.
	Pending []int
	// Since is when the first controller knew all pending changes (UpgradeRolling), or when the last one did (later
	// phases).
	Since time.Time
	// Behind names the controllers that do not know them all, Silent those that do not answer.
	Behind, Silent []string
	// Spare maps each controller to the bytes it may still write before its disk is too full to lead. Controllers that
	// do not report free space are omitted.
	Spare map[string]int64
}

// Upgrade returns the progress of the upgrade, based on the other controllers' latest ping responses.
func (n *Node) Upgrade(ctx context.Context) (Upgrade, error) {
	pending, err := n.store.Pending(ctx)
	if err != nil {
		return Upgrade{}, err
	}
	finalized, err := n.store.Finalized(ctx)
	if err != nil {
		return Upgrade{}, err
	}
	begun, err := n.store.Begun(ctx)
	if err != nil {
		return Upgrade{}, err
	}
	u := Upgrade{Phase: UpgradeNone, Pending: pending, Spare: map[string]int64{}}
	known, answers := n.store.Known(), map[string]*clusterv1.PingResponse{n.cfg.Name: n.self()}
	for _, m := range n.dir.trusted() {
		if m.ID == n.cfg.NodeID {
			continue
		}
		if !n.contacts.fresh(m.ID) {
			u.Silent = append(u.Silent, m.Name)
			continue
		}
		answer := n.contacts.get(m.ID).answer
		answers[m.Name] = answer
		for _, x := range answer.GetSchema() { // include changes that only a newer binary knows
			if number := int(x); !slices.Contains(known, number) && !slices.Contains(u.Pending, number) {
				u.Pending = append(u.Pending, number)
			}
		}
	}
	var first, last time.Time
	for name, a := range answers {
		if a.GetDiskFreeBytes() > 0 {
			u.Spare[name] = spare(a.GetDiskFreeBytes(), a.GetDiskFree(), n.diskLimit(a))
		}
		if slices.ContainsFunc(u.Pending, func(x int) bool { return !slices.Contains(a.GetSchema(), uint32(x)) }) {
			u.Behind = append(u.Behind, name)
		} else if since := a.GetSchemaSince(); since != nil {
			if at := since.AsTime(); first.IsZero() || at.Before(first) {
				first = at
			}
			if at := since.AsTime(); at.After(last) {
				last = at
			}
		}
	}
	slices.Sort(u.Behind)
	slices.Sort(u.Silent)
	switch {
	case len(u.Pending) == 0:
	case begun != 0 || len(finalized) > 0:
		u.Phase, u.Since = UpgradeFinalizing, last
	case len(u.Behind)+len(u.Silent) > 0:
		u.Phase, u.Since = UpgradeRolling, first
	default:
		u.Phase, u.Since = UpgradeWaiting, last
	}
	return u, nil
}

// FinalizeUpgrade allows all pending changes to come into force. It refuses if a controller does not know them, is
// unreachable, or lacks disk space. It is idempotent. In a state.OnlyTry context it only runs the checks.
func (n *Node) FinalizeUpgrade(ctx context.Context, actor, reason string) (Upgrade, error) {
	if err := n.Linearize(ctx); err != nil {
		return Upgrade{}, err
	}
	n.pingAll(ctx)
	u, err := n.Upgrade(ctx)
	if err != nil || u.Phase == UpgradeNone {
		return u, err
	}
	if finalized, err := n.store.Finalized(ctx); err != nil || len(finalized) == len(u.Pending) {
		return u, err
	}
	if err := n.mayFinalize(ctx, u); err != nil || state.OnlyTries(ctx) {
		return u, err
	}
	word := &clusterv1.FinalizeUpgrade{}
	for _, x := range u.Pending {
		word.Numbers = append(word.Numbers, uint32(x))
	}
	if _, err := n.Propose(ctx, state.Proposal{Command: word, Actor: actor, Reason: reason}); err != nil {
		return u, err
	}
	return n.Upgrade(ctx)
}

// mayFinalize refuses changes that would stop a controller because its binary lacks them or its disk is too small.
func (n *Node) mayFinalize(ctx context.Context, u Upgrade) error {
	if len(u.Behind)+len(u.Silent) > 0 {
		var why []string
		if len(u.Behind) > 0 {
			why = append(why, "an older release runs on "+strings.Join(u.Behind, ", "))
		}
		if len(u.Silent) > 0 {
			why = append(why, "no answer from "+strings.Join(u.Silent, ", "))
		}
		return fault.New(fault.Refused, "controllers-behind", "the upgrade cannot be finalized: %s", strings.Join(why, "; ")).
			Do("install and start the new release there (see `csm system plan-upgrade`); remove a lost controller with `csm system remove`")
	}
	copies, err := n.store.Copies(ctx, u.Pending)
	if err != nil {
		return err
	}
	var largest int64
	for _, c := range copies {
		largest = max(largest, c.Bytes)
	}
	for name, left := range u.Spare {
		if left < largest {
			return fault.New(fault.Refused, "disk-space",
				"the upgrade cannot be finalized: copying a table takes about %s, and the disk of %s has %s before it is too full to lead",
				megabytes(largest), name, megabytes(left)).
				Do("free or add disk space under data_dir of %s", name)
		}
	}
	return nil
}

// spare returns how many bytes may be written before the disk's free fraction drops from share to smallest. free is the
// current free space in bytes.
func spare(free uint64, share, smallest float64) int64 {
	if share <= smallest {
		return 0
	}
	return int64(float64(free) * (1 - smallest/share))
}

func megabytes(n int64) string { return fmt.Sprintf("%d MB", (n+999_999)/1_000_000) }

// completeNew brings the whole schema into force in a new system, which has no older binary to roll back to.
func (n *Node) completeNew(ctx context.Context) error {
	for again := time.NewTicker(10 * time.Millisecond); ; {
		u, err := n.Upgrade(ctx)
		if err == nil && u.Phase == UpgradeNone {
			return nil
		}
		if err == nil && u.Phase == UpgradeWaiting {
			_, err = n.FinalizeUpgrade(ctx, "system", "a new system begins with the newest schema")
		}
		if err != nil {
			return err
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// HandOver transfers leadership before this controller stops. It does nothing on a follower or a sole controller.
func (n *Node) HandOver(ctx context.Context) error {
	if !n.IsLeader() || len(n.peerAddresses()) == 0 {
		return nil
	}
	if err := n.TransferLeadership(ctx, ""); err != nil {
		return err
	}
	return n.awaitOtherLeader(ctx, n.cfg.Name)
}

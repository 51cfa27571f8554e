// Package localkek maintains a running controller's key encryption key. It opens the key with the custodians' shares,
// seals it to new custodians, replaces it on request, tests its seals, and reports its status to the state.
//
// It refuses a share of other custodians, and a second share from the same person. A share is only in memory, for at
// most shamir.GatherFor, and it is audited before it counts.
package localkek

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Quorum is the part of consensus that Keeper uses.
type Quorum interface {
	state.Log
	IsLeader() bool
	Status(ctx context.Context) (consensus.Status, error)
	TransferLeadership(ctx context.Context, name string) error
}

// Store is the replicated state.
type Store interface {
	state.Viewer
	Watch(names ...string) *state.Watch
}

// Keeper maintains the key encryption key of one controller.
type Keeper struct {
	// Controller is the controller's name.
	Controller string
	KEK        *keyring.KEK
	Ring       *keyring.Keyring
	Quorum     Quorum
	Store      Store
	Clock      clockwork.Clock
	Logger     *slog.Logger
	// Outside lists the kinds of seal that may be unreachable at startup, such as Vault and HSMs. Keeper retries them.
	Outside []string
	// FilePlace, if set, returns the kind to report for the seal "file", whose key may be a credential of systemd.
	FilePlace func() string
	// refused is the error with which an outside seal refused to open. There is no retry after that, because an HSM locks
	// after a few wrong PINs.
	refused error

	// giving is held while a share is checked, audited and counted, and while the count is reported.
	giving sync.Mutex
	shares shamir.Gathering

	seals atomic.Pointer[SealStatus]
}

// Progress says how many of the required shares a controller has received.
type Progress struct {
	Have, Need int
	// Open is true if the key can be used.
	Open bool
}

// Give accepts a share from the custodian actor. The last required share opens the key. A dry run only checks the
// share, and also works on an open key.
func (k *Keeper) Give(ctx context.Context, actor, line string, dryRun bool) (Progress, error) {
	k.giving.Lock()
	defer k.giving.Unlock()
	share, p, err := k.checkShare(actor, line, dryRun)
	if dryRun {
		return p, err
	}
	entry := &clusterv1.GiveCustodianShare{Controller: k.Controller, Share: uint32(share.Number), Have: uint32(p.Have + 1),
		Need: uint32(p.Need)}
	if share.Number > 0 {
		entry.Set = share.Set()
	}
	if err != nil {
		f := fault.From(err)
		entry.RefusedReason, entry.RefusedMessage = f.Reason, f.Message
		if _, lost := k.Quorum.Propose(ctx,
			state.Proposal{Command: entry, Actor: actor, Reason: k.Controller + " refused a share"}); !fault.HasReason(lost, f.Reason) {
			k.Logger.Warn("a refused share is not in the audit log", "actor", actor, "refused", err, "error", lost)
		}
		return p, err
	}
	if _, err := k.Quorum.Propose(ctx, state.Proposal{Command: entry, Actor: actor,
		Reason: fmt.Sprintf("share %d, %d of %d to open %s", share.Number, p.Have+1, p.Need, k.Controller)}); err != nil {
		return p, err
	}
	have, secret, err := k.shares.Add(k.Clock.Now(), actor, share)
	if err != nil {
		return p, err
	}
	p.Have = have
	if secret == nil {
		return p, nil
	}
	own := keyring.NewSecret(secret)
	defer own.Zero()
	if err := k.KEK.OpenWithSecret(own); err != nil {
		k.tryReport(ctx, "system", "the shares did not open "+k.Controller, err)
		return p, err
	}
	p.Open = true
	return p, k.unsealAndReport(ctx, "system", fmt.Sprintf("%d custodians opened %s", have, k.Controller))
}

// checkShare parses a share and returns an error if it cannot be accepted.
func (k *Keeper) checkShare(actor, line string, dryRun bool) (share shamir.Share, p Progress, err error) {
	c, ok := k.KEK.Custodians()
	p = Progress{Have: k.shares.Have(k.Clock.Now()), Need: c.Need, Open: !k.KEK.Sealed()}
	switch {
	case !ok:
		return share, p, fault.New(fault.Refused, "no-custodians", "the key encryption key of %s is not sealed to custodians",
			k.Controller).
			Do("`csm key kek list` shows what opens each controller")
	case p.Open && !dryRun:
		return share, p, errAlreadyOpen(k.Controller)
	}
	if share, err = shamir.Parse(line); err != nil {
		return share, p, err
	}
	if err := c.CheckShare(share); err != nil {
		return share, p, err
	}
	return share, p, k.shares.Check(k.Clock.Now(), actor, share)
}

// OpenHere accepts all shares at once from a local administrator, who could open the key file directly. It needs
// neither a quorum nor a valid identity.
func (k *Keeper) OpenHere(ctx context.Context, actor string, lines []string) error {
	k.giving.Lock()
	defer k.giving.Unlock()
	if !k.KEK.Sealed() {
		return errAlreadyOpen(k.Controller)
	}
	if err := k.KEK.OpenByShares(lines); err != nil {
		return err
	}
	return k.unsealAndReport(ctx, actor, fmt.Sprintf("%d shares opened %s on its host", len(lines), k.Controller))
}

func (k *Keeper) unsealAndReport(ctx context.Context, actor, reason string) error {
	k.Logger.Info("the key encryption key is open", "how", reason)
	err := k.Ring.Unseal(ctx)
	k.tryReport(ctx, actor, reason, nil)
	return err
}

func errAlreadyOpen(controller string) error {
	return fault.New(fault.Conflict, "kek-open", "%s is open", controller).Do("keep the share for the next start; --dry-run checks it")
}

// tryReport reports the key's status and only logs a failure, because Run retries.
func (k *Keeper) tryReport(ctx context.Context, actor, reason string, problem error) {
	if err := k.reportStatus(ctx, actor, reason, problem); err != nil {
		k.Logger.Debug("the state of the key encryption key is not reported yet", "error", err)
	}
}

// orphanedAfter is the age at which the leader finishes an interrupted replacement of the recovery share.
const orphanedAfter = 30 * time.Second

// The pauses of Run: when idle, and before a retry.
const (
	idlePause  = time.Minute
	retryPause = 5 * time.Second
)

// Run maintains the key until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	w := k.Store.Watch(keyring.KEKs, keyring.CustodiansName)
	defer w.Close()
	for {
		pause := idlePause
		if err := k.reconcile(ctx); err != nil || k.KEK.Sealed() {
			pause = retryPause
		}
		select {
		case <-ctx.Done():
			return nil
		case <-w.C():
		case <-k.Clock.After(pause):
		}
	}
}

// reconcile opens or maintains the key, and reports the result.
func (k *Keeper) reconcile(ctx context.Context) error {
	var problem error
	if k.KEK.Sealed() {
		problem = k.retryOutsideSeals(ctx)
	}
	if k.KEK.Sealed() {
		k.yieldLeadership(ctx)
	} else {
		problem = k.maintainOpenKey(ctx)
	}
	k.giving.Lock() // a share is counted only after the state has recorded it
	defer k.giving.Unlock()
	if err := k.reportStatus(ctx, "system", "", problem); err != nil {
		return err
	}
	return problem
}

// maintainOpenKey reseals the key if its seals or custodians have changed, and carries out requested replacements.
func (k *Keeper) maintainOpenKey(ctx context.Context) error {
	c, _, err := k.Ring.NamedCustodians(ctx)
	if err != nil {
		return err
	}
	if c.Set != "" {
		err = k.KEK.SealToCustodians(c)
	} else {
		err = k.KEK.Reseal()
	}
	if err != nil {
		return err
	}
	if err := k.Ring.RenewKEK(ctx); err != nil {
		return err
	}
	if k.Quorum.IsLeader() && k.Ring.Unsealed() {
		return k.Ring.FinishRecovery(ctx, k.Clock.Now().Add(-orphanedAfter))
	}
	return nil
}

// retryOutsideSeals tries to open the key with a seal that was unreachable.
func (k *Keeper) retryOutsideSeals(ctx context.Context) error {
	if len(k.Outside) == 0 || k.refused != nil {
		return k.refused
	}
	err := k.KEK.OpenBy(k.Outside...)
	if !k.KEK.Sealed() {
		return k.Ring.Unseal(ctx)
	}
	if !fault.Is(err, fault.Unavailable) {
		k.refused = err
	}
	return err
}

// yieldLeadership transfers leadership to an unsealed controller, because a sealed leader cannot sign revocation lists.
func (k *Keeper) yieldLeadership(ctx context.Context) {
	if !k.Quorum.IsLeader() {
		return
	}
	all, err := k.Ring.KEKStatuses(ctx)
	if err != nil {
		return
	}
	now, err := k.Quorum.Status(ctx)
	if err != nil {
		return
	}
	for _, m := range now.Members {
		open := slices.ContainsFunc(all, func(s keyring.KEKStatus) bool {
			return s.Name == m.Name && len(s.Seals) > 0 && s.SealedSince.IsZero()
		})
		if !open || !m.Voter || !m.Reachable || m.Name == k.Controller {
			continue
		}
		if k.Quorum.TransferLeadership(ctx, m.Name) == nil {
			k.Logger.Info("leadership went to a controller whose keys are open", "to", m.Name)
			return
		}
	}
}

// reportStatus records the key's status in the state if it has changed.
func (k *Keeper) reportStatus(ctx context.Context, actor, reason string, problem error) error {
	now := &clusterv1.ReportKek{Controller: k.Controller, Seals: k.reportedSeals(), Sealed: k.KEK.Sealed()}
	now.Custodians = k.KEK.Set()
	if c, ok := k.KEK.Custodians(); ok && now.Sealed {
		now.Have, now.Need = uint32(k.shares.Have(k.Clock.Now())), uint32(c.Need)
	}
	if problem != nil {
		text := fault.From(problem).Message // omit the cause, which may name a different port each time
		now.Problem = clip.Bytes(text, 500)
	}
	all, err := k.Ring.KEKStatuses(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(s keyring.KEKStatus) bool { return s.Name == k.Controller })
	if i < 0 { // this controller is not admitted yet
		return nil
	}
	s := all[i]
	if slices.Equal(s.Seals, now.Seals) && s.Custodians == now.Custodians && s.SealedSince.IsZero() != now.Sealed &&
		s.Have == int(now.Have) && s.Need == int(now.Need) && s.Problem == now.Problem {
		return nil
	}
	if problem != nil {
		k.Logger.Warn("the key encryption key needs attention", "error", problem)
	}
	if reason == "" {
		reason = auditReason(s, now)
	}
	_, err = k.Quorum.Propose(ctx, state.Proposal{Command: now, Actor: actor, Reason: reason})
	return err
}

func (k *Keeper) reportedSeals() []string {
	seals := k.KEK.Seals()
	if i := slices.Index(seals, keyring.FileSealer{}.Kind()); i >= 0 && k.FilePlace != nil {
		seals[i] = k.FilePlace()
	}
	return seals
}

// auditReason returns the audit reason for a report that no operator caused.
func auditReason(before keyring.KEKStatus, now *clusterv1.ReportKek) string {
	switch {
	case now.Sealed && before.SealedSince.IsZero():
		return now.Controller + " started sealed"
	case now.Sealed && before.Have > int(now.Have):
		return "the shares given to " + now.Controller + " expired, or it started again"
	case !now.Sealed && !before.SealedSince.IsZero():
		return now.Controller + " is open"
	case now.Problem != "":
		return "the key encryption key of " + now.Controller + " needs attention"
	}
	return now.Controller + " is opened by " + strings.Join(now.Seals, ", ")
}

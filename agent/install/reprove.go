package install

import (
	"context"
	"crypto/x509"
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// pollSlack is the extra wait after a poll, which may run late and needs time to build TLS contexts.
const pollSlack = 15 * time.Second

// Again is the delay before an inconclusive proof is retried.
const Again = time.Minute

// AtRest is the interval between proofs of an unchanged store.
const AtRest = time.Hour

// Schedule returns when to prove a store again after its files were written at installed. There is one proof after each
// poll in which Cassandra may drop its caches and reread the files. Cassandra handles one changed file per poll, so it
// is stable after files + 1 polls. Poll n falls within the n-th interval after the write.
func Schedule(installed time.Time, files int) []time.Time {
	var out []time.Time
	for n := 1; n <= files+1; n++ {
		out = append(out, installed.Add(time.Duration(n)*Poll+pollSlack))
	}
	return out
}

// Next returns when the next proof is due: the first time in Schedule after proved, or else AtRest after proved. A time
// later than now means that the clock was set back. Next then ignores such a proof, and does not wait for the polls
// after such an install.
func Next(installed, proved, now time.Time, files int) time.Time {
	if proved.After(now) {
		return now
	}
	if installed.After(now) {
		return proved.Add(AtRest)
	}
	for _, at := range Schedule(installed, files) {
		if proved.Before(at) {
			return at
		}
	}
	return proved.Add(AtRest)
}

// Settled reports whether a proof has followed the last poll in Schedule. Only then is a reload complete. An install
// dated in the future has an unknown age and counts as settled, so it is never rolled back.
func Settled(installed, proved, now time.Time, files int) bool {
	s := Schedule(installed, files)
	return installed.After(now) || !proved.Before(s[len(s)-1])
}

// trusts reports whether the files are foreign and hold anchors that CSM added.
func (r *record) trusts() bool { return r.Theirs && r.Generation > 0 && len(r.Ours) > 0 }

// NextProof is when Reprove should be called for this store; zero when CSM wrote nothing there. A store that waits for its
// first proof is due at once.
func (i *Installer) NextProof(site Site) (time.Time, error) {
	r, err := i.folder(site).record()
	if err != nil || r == nil || len(r.History) == 0 || r.Contested ||
		r.State == agentv1.InstallState_INSTALL_STATE_FOREIGN && !r.trusts() {
		return time.Time{}, err
	}
	i.mu.Lock()
	tried := i.tried[site.Store.Name]
	i.mu.Unlock()
	due := Next(r.Installed, r.Proved, i.o.Clock.Now(), r.Files)
	switch r.State {
	case agentv1.InstallState_INSTALL_STATE_FAILED:
		due = tried.Add(AtRest) // each refused probe writes an ERROR into Cassandra's log
		if i.o.Poll {
			due = tried.Add(Poll + pollSlack) // Cassandra may have loaded the restored files by then
		}
		if r.Restoring != nil {
			due = tried.Add(Again) // a running node has a broken file
		}
	case agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN:
		due = tried.Add(Again)
	}
	if least := tried.Add(Again); due.Before(least) {
		due = least
	}
	return due, nil
}

// Reprove proves the files that CSM wrote again, and restores them if another program changed them.
//
// If Cassandra no longer serves the pair, Reprove reloads. If that does not help and the install is not yet Settled, it
// rolls back one generation, provided that both have the same CA and anchors. Otherwise the ring may already depend on
// the change. Foreign files are proved while they hold our anchors, and are never rolled back.
//
// A nil outcome means that CSM wrote nothing here or that Cassandra is not running.
func (i *Installer) Reprove(ctx context.Context, site Site) (*Outcome, error) {
	t, end, err := i.begin(site)
	if err != nil {
		return nil, err
	}
	defer end()
	i.mu.Lock()
	i.tried[site.Store.Name] = i.o.Clock.Now()
	i.mu.Unlock()
	if o, err := t.restore(ctx); o != nil || err != nil {
		return o, err
	}
	j, err := t.f.journal()
	if err != nil || j != nil || t.rec == nil || len(t.rec.History) == 0 {
		return nil, err
	}
	p := i.detect(ctx, site)
	if !p.Normal() {
		return nil, nil
	}
	t.plan = Plan{Site: site, Claim: t.rec.Claim, Generation: t.rec.Generation}
	t.running = true
	if t.new, err = t.open(); err != nil {
		return nil, err
	}
	t.old = t.new
	if !t.rec.current().same(t.new.snapshot(0)) {
		if !t.rec.trusts() || t.untrusted(t.new) {
			return nil, nil // their owner removed our anchors; a move handles that
		}
		if err := t.follow(t.new); err != nil {
			return nil, err
		}
	}
	err = t.again(ctx)
	o := t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, nil)
	switch reason := fault.From(err); {
	case err == nil:
		return t.proved(o)
	case reason.Reason == "proof-unknown" || reason.Reason == "proof-down" || stops[reason.Reason] || t.pending(err, t.rec.Installed):
		o.Result, o.Reason, o.Detail = agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, reason.Reason, reason.Error()
		return &o, err
	}
	r := t.rec
	expired := t.new.key != nil && t.i.o.Now().After(t.new.key.Leaf().NotAfter) // an older generation is no better
	if r.Theirs || expired || len(r.History) < 2 || Settled(r.Installed, r.Proved, t.i.o.Clock.Now(), r.Files) {
		o, err := t.failedRestore(err)
		return &o, err
	}
	o, err = t.retreat(context.WithoutCancel(ctx), err)
	return &o, err
}

// again proves the pair. It reloads once if Cassandra serves another leaf or refuses ours.
func (t *transaction) again(ctx context.Context) error {
	t.step = StepProve
	err := t.prove(ctx, t.new)
	if err == nil || t.i.o.Poll || !fault.HasReason(err, "proof-wrong-leaf") && !fault.HasReason(err, "proof-refused") {
		return err
	}
	if err := t.i.stopped(); err != nil {
		return err
	}
	if t.budget() != nil {
		if err := t.budget().Take(); err != nil {
			return err
		}
	}
	t.proofs = nil
	t.step = StepReload
	t.doReload(ctx, t.new)
	t.step = StepProve
	return t.prove(ctx, t.new)
}

func (t *transaction) proved(o Outcome) (*Outcome, error) {
	r := t.rec
	r.Proved = t.i.o.Clock.Now()
	switch r.State {
	case agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN, agentv1.InstallState_INSTALL_STATE_FAILED:
		r.State, r.Detail = agentv1.InstallState_INSTALL_STATE_PROVEN, ""
	}
	if r.Theirs {
		r.State = agentv1.InstallState_INSTALL_STATE_FOREIGN
	}
	o.State = r.State
	t.exempt = true
	if err := t.f.saveRecord(r); err != nil {
		return &o, unwritable(err, t.f.dir)
	}
	t.f.prune(r)
	return &o, nil
}

// retreat rolls back to the previous generation. It has no claim, so it only swaps leaves of the same CA, which every
// member treats alike. A change of anchors or CA stays in place, marked as failed, for a ring-wide decision.
func (t *transaction) retreat(ctx context.Context, cause error) (Outcome, error) {
	if err := t.i.stopped(); err != nil {
		return t.failedRestore(err)
	}
	previous, err := t.fromKept(t.rec.History[1])
	if err == nil {
		t.old = previous
		err = fatal("old", t.checkNow(previous))
	}
	if err != nil {
		return t.failedRestore(cause)
	}
	if !alike(t.new, previous) {
		return t.failedRestore(fault.Wrap(cause, fault.Refused, "retreat-unasked",
			"a later verification failed, and the agent keeps the new keystore because other nodes may depend on its CAs").
			Do("find out what blocks the port; `csm rotation rollback` or `csm rollout abort` restores the old certificate"))
	}
	t.j = &journal{Claim: t.rec.Claim, Generation: t.rec.Generation, Old: t.rec.History[1], New: t.rec.History[0],
		Ours: t.rec.Ours, Withdrawn: t.rec.Withdrawn, Back: fault.From(cause).Reason, Begun: t.begun}
	t.proofs = nil
	return t.back(ctx, cause, false)
}

// alike reports whether two pairs have the same anchors and their leaves chain to the same one. If so, they are
// interchangeable for every peer.
func alike(a, b pair) bool {
	ids := func(p pair) (out []string) {
		for _, c := range p.anchors {
			out = append(out, anchorID(c))
		}
		slices.Sort(out)
		return slices.Compact(out)
	}
	root := a.root()
	return root != "" && root == b.root() && slices.Equal(ids(a), ids(b))
}

// root is the anchor in its own truststore that signed the highest certificate of the chain; empty when none did. The chain may
// continue above it, with a cross-certificate.
func (p pair) root() string {
	if p.key == nil {
		return ""
	}

	for _, sent := range slices.Backward(p.key.Chain) {
		for _, c := range p.anchors {
			if sent.Equal(c) || sent.CheckSignatureFrom(c) == nil {
				return anchorID(c)
			}
		}
	}
	return ""
}

// untrusted reports whether the pair's truststore holds none of our anchors.
func (t *transaction) untrusted(p pair) bool {
	return !slices.ContainsFunc(p.anchors, func(c *x509.Certificate) bool { return slices.Contains(t.rec.Ours, anchorID(c)) })
}

// follow records foreign files that their owner changed and that still hold our anchors. Cassandra polls them too, so
// the proof schedule restarts.
func (t *transaction) follow(disk pair) error {
	s := disk.snapshot(t.rec.Generation)
	if err := t.f.keep(&s, disk.keystore.Data, disk.truststore.Data); err != nil {
		return unwritable(err, t.f.path("generations"))
	}
	t.changed = 2
	r := t.recordFor(agentv1.InstallState_INSTALL_STATE_FOREIGN, t.i.o.Clock.Now())
	r.succeed(s, true)
	if err := t.f.saveRecord(r); err != nil {
		return unwritable(err, t.f.dir)
	}
	t.rec = r
	return t.f.prune(r)
}

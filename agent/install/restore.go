package install

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Restore checks whether the files are still as CSM left them. After the first change within ContestWindow it puts its
// copy back, reloads and proves. After the second it marks the store as contested and stops. Call it at startup and
// after each change in the store folder. A nil outcome means that there was nothing to do.
func (i *Installer) Restore(ctx context.Context, site Site) (*Outcome, error) {
	t, end, err := i.begin(site)
	if err != nil {
		return nil, err
	}
	defer end()
	return t.restore(ctx)
}

func (t *transaction) restore(ctx context.Context) (*Outcome, error) {
	j, err := t.f.journal()
	if err != nil {
		return nil, err
	}
	if t.rec, err = t.f.record(); err != nil || t.rec == nil || t.rec.Theirs || len(t.rec.History) == 0 || j != nil {
		return nil, err // CSM wrote nothing here, or Recover must run first
	}
	disk, err := t.open()
	if fault.HasReason(err, "store-unreadable") {
		return nil, err
	}
	if t.rec.current().same(disk.snapshot(0)) {
		if t.rec.Restoring != nil {
			t.rec.Restoring = nil
			return nil, t.f.saveRecord(t.rec)
		}
		return nil, nil
	}
	path := t.site.Store.KeystorePath
	t.plan = Plan{Site: t.site, Claim: t.rec.Claim, Generation: t.rec.Generation}
	t.old = disk
	if t.rec.Contested {
		err := contested(path)
		o := t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, err)
		return &o, err
	}
	if err := t.i.stopped(); err != nil {
		o := t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, err)
		return &o, err
	}
	t.exempt = true
	if ours, err := t.fromKept(t.rec.current()); err == nil {
		if t.reencoded(t.rec, disk, ours) {
			return nil, t.acceptReencoded(disk)
		}
		if err := t.unrestorable(disk, ours); err != nil {
			o := t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, err)
			return &o, err
		}
		if grown, err := t.grown(disk, ours); grown || err != nil {
			return nil, err
		}
	}
	if !t.rec.interrupted(disk) {
		if disk.keystore.Exists || disk.truststore.Exists { // a deleted folder shows no rival
			t.rec.countForeign(t.i.o.Clock.Now())
		} else {
			t.countDeletion(ctx)
		}
		foreign := disk.snapshot(0)
		t.rec.Restoring = &foreign
		if err := t.f.saveRecord(t.rec); err != nil {
			return nil, unwritable(err, t.f.dir)
		}
	}
	if t.rec.Contested {
		t.i.o.Logger.Error("store contested: another program keeps replacing its files", "store", t.site.Store.Name, "keystore", path)
		err := contested(path)
		o := t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, err)
		return &o, err
	}
	o, err := t.rewrite(context.WithoutCancel(ctx), disk)
	return &o, err
}

// interrupted reports whether an unfinished restore left these files: each is either ours or the one that it found.
func (r *record) interrupted(disk pair) bool {
	if r.Restoring == nil {
		return false
	}
	ours, found := r.current(), *r.Restoring
	return (disk.keystore.Sum == ours.Keystore || disk.keystore.Sum == found.Keystore) &&
		(disk.truststore.Sum == ours.Truststore || disk.truststore.Sum == found.Truststore)
}

// countForeign records a foreign change. The second one within ContestWindow marks the store as contested.
func (r *record) countForeign(now time.Time) {
	r.Foreign = slices.DeleteFunc(r.Foreign, func(at time.Time) bool { return now.Sub(at).Abs() >= ContestWindow })
	r.Foreign = append(r.Foreign, now)
	if len(r.Foreign) >= 2 {
		r.Contested, r.State = true, agentv1.InstallState_INSTALL_STATE_CONTESTED
	}
}

// rewrite writes the recorded pair over the files on disk, keeping anchors that others added. It writes the truststore
// first, because extra trust breaks no connection.
func (t *transaction) rewrite(ctx context.Context, disk pair) (Outcome, error) {
	ours, err := t.fromKept(t.rec.current())
	if err == nil {
		ours, err = t.withAdded(disk, ours)
	}
	if err != nil {
		return t.failedRestore(err)
	}
	t.i.o.Logger.Warn("another program changed the store; restoring it", "store", t.site.Store.Name, "keystore", t.site.Store.KeystorePath)
	t.running = t.i.detect(ctx, t.site).Normal()
	t.new = ours
	s := t.site.Store
	for _, f := range []struct {
		step      Step
		path      string
		now, ours storefs.File
	}{{StepTruststore, s.TruststorePath, disk.truststore, ours.truststore}, {StepKeystore, s.KeystorePath, disk.keystore, ours.keystore}} {
		if err := t.at(f.step, true); err != nil {
			return t.failedRestore(err)
		}
		if err := t.replace(f.path, f.now, f.ours); err != nil {
			return t.failedRestore(err)
		}
	}
	result, state := agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	if t.running {
		if err := t.at(StepReload, true); err != nil {
			return t.failedRestore(err)
		}
		t.doReload(ctx, ours)
		if err := t.at(StepProve, true); err != nil {
			return t.failedRestore(err)
		}
		switch err := t.prove(ctx, ours); {
		case err == nil:
			result, state = agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, agentv1.InstallState_INSTALL_STATE_PROVEN
		case !t.pending(err, t.i.o.Clock.Now()):
			return t.failedRestore(err)
		}
	}
	now := t.i.o.Clock.Now()
	r := t.recordFor(state, now)
	if result == agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN {
		r.Proved = now
	}
	o := t.outcome(result, nil)
	o.State, o.Reason, o.Detail = state, "store-restored", "restored files that another program had changed"
	r.Last, r.Detail, r.Restoring = &o, o.Detail, nil
	if err := t.f.saveRecord(r); err != nil {
		return o, unwritable(err, t.f.dir)
	}
	t.rec = r
	return o, nil
}

// replace stages a file and renames it over the one on disk, unless they are equal.
func (t *transaction) replace(path string, now, next storefs.File) error {
	if now.Sum == next.Sum || !next.Exists {
		return nil
	}
	if err := t.f.d.Stage(stagedName(path, "new"), next.Data, next.Meta); err != nil {
		return unwritable(err, path)
	}
	return t.swap(path, now, next)
}

func (t *transaction) failedRestore(err error) (Outcome, error) {
	o := t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_FAILED, err)
	o.State = agentv1.InstallState_INSTALL_STATE_FAILED
	t.rec.State, t.rec.Detail, t.rec.Last = o.State, clip.Bytes(err.Error(), maxDetail), &o
	t.f.saveRecord(t.rec)
	return o, err
}

// Release accepts a contested or changed store at an operator's request. It records changed files as foreign, and the
// next move may replace them.
func (i *Installer) Release(ctx context.Context, site Site) error {
	t, end, err := i.begin(site)
	if err != nil {
		return err
	}
	defer end()
	if t.rec, err = t.f.record(); err != nil || t.rec == nil {
		return err
	}
	if j, err := t.f.journal(); err != nil || j != nil {
		return fault.New(fault.Conflict, "unfinished-move", "an install was interrupted and is not settled").
			Do("start the agent, which settles it")
	}
	disk, err := t.open()
	if err != nil {
		return err
	}
	t.exempt = true // the HOLD file still exists, so that the agent does not restore the files first
	t.rec.Contested, t.rec.Foreign = false, nil
	if t.rec.current().same(disk.snapshot(0)) || t.isReencoded(t.rec, disk) {
		t.rec.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
		return t.f.saveRecord(t.rec)
	}
	_, err = t.adopt(disk, fault.New(fault.Conflict, "adopted", "an operator adopted the files as they are"))
	if fault.HasReason(err, "adopted") {
		return nil
	}
	return err
}

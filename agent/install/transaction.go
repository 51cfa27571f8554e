package install

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/filelock"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// pair is a keystore and truststore in memory, with what they hold.
type pair struct {
	keystore, truststore storefs.File
	key                  *keystore.KeyStore
	anchors              []*x509.Certificate
}

func (p pair) certificate() *tls.Certificate {
	if p.key == nil {
		return nil
	}
	c := &tls.Certificate{PrivateKey: p.key.Key, Leaf: p.key.Leaf()}
	for _, x := range p.key.Chain {
		c.Certificate = append(c.Certificate, x.Raw)
	}
	return c
}

func (p pair) leaf() (sum [32]byte) {
	if p.key == nil || p.key.Leaf() == nil {
		return sum
	}
	return fingerprint(p.key.Leaf())
}

// leafOrNil returns nil if the keystore has no certificate.
func (p pair) leafOrNil() *x509.Certificate {
	if p.key == nil {
		return nil
	}
	return p.key.Leaf()
}

func (p pair) snapshot(generation uint64) snapshot {
	s := snapshot{Generation: generation, Keystore: p.keystore.Sum, Truststore: p.truststore.Sum,
		KeystoreMeta: p.keystore.Meta, TruststoreMeta: p.truststore.Meta}
	if l := p.leaf(); l != ([32]byte{}) {
		s.Leaf = hex.EncodeToString(l[:])
	}
	return s
}

// transaction is one run over one store, forward or back.
type transaction struct {
	i     *Installer
	site  Site
	plan  Plan
	f     folder
	begun time.Time

	// stay is cancelled when the agent stops. It is nil if the transaction does not wait for Cassandra's poll.
	stay context.Context

	step   Step
	steps  []StepStart
	exempt bool // ignore HOLD and freezes: set for a rollback, and from the reload on
	rec    *record
	j      *journal

	old, new pair
	running  bool
	served   [32]byte
	changed  int // files renamed
	proofs   []*agentv1.Proof
	reload   *reload.Output
	note     string
	// reloadErr is the error of the last reload command.
	reloadErr error
}

func (i *Installer) begin(site Site) (*transaction, func(), error) {
	if site.Instance == nil || site.Store == nil {
		return nil, nil, fault.New(fault.Internal, "no-site", "a transaction needs an instance and a store")
	}
	i.turn <- struct{}{}
	t := &transaction{i: i, site: site, begun: i.o.Clock.Now()}
	t.f = folder{dir: filepath.Join(i.o.StateDir, site.Store.Name), d: storefs.Disk{Gate: t.gate}}
	if err := t.at(StepLock, true); err != nil {
		<-i.turn
		return nil, nil, err
	}
	unlock, err := storefs.LockFolder(filepath.Dir(site.Store.KeystorePath))
	if err != nil {
		<-i.turn
		if errors.Is(err, filelock.ErrLocked) {
			return nil, nil, fault.New(fault.Conflict, "store-locked", "another program is at work in %s",
				filepath.Dir(site.Store.KeystorePath)).
				Do("look for a second agent with the same store folder")
		}
		return nil, nil, fault.Wrap(err, fault.Unavailable, "store-folder", "the store folder cannot be opened").
			Do("check that it exists and belongs to the agent's user")
	}
	return t, func() { unlock(); <-i.turn }, nil
}

// at enters a step. A free step runs even under HOLD or a freeze.
func (t *transaction) at(s Step, free bool) error {
	t.step, t.steps = s, append(t.steps, StepStart{s, t.i.o.Clock.Now()})
	if !free && !t.exempt {
		if err := t.i.stopped(); err != nil {
			return err
		}
	}
	return t.i.o.Before(Op{Step: s, Do: "begin"})
}

// gate is called before each change.
func (t *transaction) gate(do, path string) error {
	if !t.exempt {
		if err := t.i.stopped(); err != nil {
			return err
		}
	}
	return t.i.o.Before(Op{Step: t.step, Do: do, Path: path})
}

// Run performs one install, from the first check to the proof. It always returns a complete outcome. The error is nil
// if the new pair is in place: proven, or unproven because Cassandra is not running. Otherwise it is the cause of the
// outcome REFUSED (nothing changed), ROLLED_BACK or FAILED.
func (i *Installer) Run(ctx context.Context, p Plan) (Outcome, error) {
	t, end, err := i.begin(p.Site)
	if err != nil {
		return refused(p, err), err
	}
	defer end()
	t.plan, t.stay = p, ctx
	if err := t.prepare(ctx); err != nil {
		if t.j != nil { // otherwise nothing was staged, and an open journal belongs to another transaction
			t.sweep()
		}
		return t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, err), err
	}
	// Ignore cancellation from the first rename on, so that the caller cannot leave the transaction half done.
	work := context.WithoutCancel(ctx)
	switch err := t.within(work, HoldGrace, t.forward); {
	case Left(err):
		return t.left()
	case err != nil:
		return t.rollback(work, err)
	}
	return t.commit(work)
}

// within runs do, and cancels it grace after a HOLD file or a freeze appears.
func (t *transaction) within(ctx context.Context, grace time.Duration, do func(context.Context) error) error {
	var watcher sync.WaitGroup
	defer watcher.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	watcher.Go(func() { t.shortenWhenStopped(ctx, grace, cancel) })
	return do(ctx)
}

// shortenWhenStopped calls cancel grace after it sees HOLD or a freeze. A running transaction thus finishes or rolls
// back within 30 s.
func (t *transaction) shortenWhenStopped(ctx context.Context, grace time.Duration, cancel context.CancelFunc) {
	for t.i.stopped() == nil {
		if !t.wait(ctx, time.Second) {
			return
		}
	}
	if t.wait(ctx, grace) {
		cancel()
	}
}

// wait sleeps for d. It returns false if ctx ends first.
func (t *transaction) wait(ctx context.Context, d time.Duration) bool {
	timer := t.i.o.Clock.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.Chan():
		return true
	}
}

func refused(p Plan, err error) Outcome {
	f := fault.From(err)
	o := Outcome{Result: agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, Claim: p.Claim, Generation: p.Generation,
		Reason: f.Reason, Detail: f.Error()}
	if p.Store != nil {
		o.Store = p.Store.Name
	}
	return o
}

// prepare does everything before the first change to a store file.
func (t *transaction) prepare(ctx context.Context) error {
	for _, s := range []struct {
		step Step
		free bool
		do   func(context.Context) error
	}{
		{StepCompare, false, t.compare},
		{StepPreflightNew, true, t.preflightNew},
		{StepPreflightOld, true, t.preflightOld},
		{StepBaseline, true, t.baseline},
		{StepKeep, false, t.keep},
		{StepStage, false, t.stage},
		{StepJournal, false, t.writeJournal},
	} {
		if err := t.at(s.step, s.free); err != nil {
			return err
		}
		if err := s.do(ctx); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return fault.From(err)
		}
	}
	return nil
}

// forward replaces the files, reloads and proves. After an error the caller must roll back.
func (t *transaction) forward(ctx context.Context) error {
	if err := t.at(StepTruststore, false); err != nil {
		return err
	}
	if err := t.swap(t.site.Store.TruststorePath, t.old.truststore, t.new.truststore); err != nil {
		return err
	}
	if err := t.at(StepKeystore, false); err != nil {
		return err
	}
	if err := t.swap(t.site.Store.KeystorePath, t.old.keystore, t.new.keystore); err != nil {
		return err
	}
	if !t.running || t.old.keystore.Sum == "" {
		return nil
	}
	if err := t.at(StepReload, false); err != nil {
		return err
	}
	t.exempt = true // the files are in place: finish the transaction even under HOLD
	if err := t.doReload(ctx, t.new); err != nil && (t.trustOnly() || Left(err)) {
		return err
	}
	if err := t.at(StepProve, true); err != nil {
		return err
	}
	if err := t.prove(ctx, t.new); err != nil {
		return err
	}
	if err := t.at(StepNeighbour, true); err != nil {
		return err
	}
	return t.askNeighbour(ctx)
}

// theirs reports whether the move only adds anchors to a store with a foreign leaf. The store then stays foreign.
func (t *transaction) theirs() bool {
	return t.j != nil && t.j.TrustOnly && !t.j.Given && (t.rec == nil || t.rec.Theirs || len(t.rec.History) == 0)
}

func (t *transaction) trustOnly() bool { return t.old.keystore.Sum == t.new.keystore.Sum }

func stagedName(path, kind string) string {
	return filepath.Join(filepath.Dir(path), ".csm-"+filepath.Base(path)+"."+kind)
}

// swap renames a staged file over its target, unless they are equal. It fails if the target changed after compare.
func (t *transaction) swap(path string, old, new storefs.File) error {
	if old.Sum == new.Sum {
		return nil
	}
	now, err := storefs.Read(path)
	if err != nil {
		return fault.Wrap(err, fault.Unavailable, "store-unreadable", "%s", path)
	}
	if now.Sum != old.Sum {
		return fault.New(fault.Conflict, "store-changed", "another program changed %s during the install", path).
			Do("find the program that writes this file")
	}
	if err := t.f.d.Place(stagedName(path, "new"), path, storefs.NextModTime(t.i.o.Clock.Now(), now.ModTime)); err != nil {
		// The rename may have happened and only its fsync failed.
		if after, e := storefs.Read(path); e == nil && after.Sum == new.Sum {
			t.changed++
		}
		return unwritable(err, path)
	}
	t.changed++
	return nil
}

func unwritable(err error, path string) error {
	if f := fault.From(err); f.Code != fault.Internal {
		return err
	}
	return fault.Wrap(err, fault.Unavailable, "store-unwritable", "%s cannot be written", filepath.Dir(path)).
		Do("free space on that disk and check that the folder belongs to the agent's user")
}

// keep copies both pairs into the state folder.
func (t *transaction) keep(context.Context) error {
	if err := t.f.d.Mkdir(t.f.dir); err != nil {
		return unwritable(err, t.f.path("record.json"))
	}
	if err := t.keepOriginal(); err != nil {
		return err
	}
	oldGen := t.rec.current().Generation
	old, next := t.old.snapshot(oldGen), t.new.snapshot(t.plan.Generation)
	if t.old.keystore.Sum != "" || t.old.truststore.Sum != "" {
		if err := t.f.keep(&old, t.old.keystore.Data, t.old.truststore.Data); err != nil {
			return unwritable(err, t.f.path("generations"))
		}
	}
	if err := t.f.keep(&next, t.new.keystore.Data, t.new.truststore.Data); err != nil {
		return unwritable(err, t.f.path("generations"))
	}
	t.j = &journal{Claim: t.plan.Claim, Generation: t.plan.Generation, Old: old, New: next, Ours: t.ours(), Withdrawn: t.withdrawnNow(),
		NoWayBack: t.plan.NoWayBack && t.oldBroken() != nil, TrustOnly: t.trustOnly(), Given: t.plan.Given,
		GiveBack: t.plan.givesBack(), Begun: t.begun}
	if t.served != ([32]byte{}) {
		t.j.Served = hex.EncodeToString(t.served[:])
	}
	return nil
}

// stage writes the new files and copies of the old ones beside their targets. After that, neither the install nor its
// rollback needs disk space.
func (t *transaction) stage(context.Context) error {
	s := t.site.Store
	for _, f := range []struct {
		path     string
		old, new storefs.File
	}{{s.TruststorePath, t.old.truststore, t.new.truststore}, {s.KeystorePath, t.old.keystore, t.new.keystore}} {
		if f.old.Sum == f.new.Sum {
			continue
		}
		if err := t.f.d.Stage(stagedName(f.path, "new"), f.new.Data, f.new.Meta); err != nil {
			return unwritable(err, f.path)
		}
		if f.old.Exists {
			if err := t.f.d.Stage(stagedName(f.path, "old"), f.old.Data, f.old.Meta); err != nil {
				return unwritable(err, f.path)
			}
		}
		back, err := storefs.Read(stagedName(f.path, "new"))
		if err != nil || !bytes.Equal(back.Data, f.new.Data) {
			return fault.New(fault.Internal, "bad-disk", "what was written to %s does not read back", filepath.Dir(f.path)).
				Do("check the disk")
		}
	}
	if err := t.f.d.SyncFolder(filepath.Dir(s.TruststorePath)); err != nil {
		return unwritable(err, s.TruststorePath)
	}
	if filepath.Dir(s.KeystorePath) != filepath.Dir(s.TruststorePath) {
		if err := t.f.d.SyncFolder(filepath.Dir(s.KeystorePath)); err != nil {
			return unwritable(err, s.KeystorePath)
		}
	}
	return nil
}

func (t *transaction) writeJournal(context.Context) error {
	if err := unwritableOrNil(t.f.saveJournal(t.j), t.f.path("journal.json")); err != nil {
		return err
	}
	if t.running && t.old.keystore.Exists && t.budget() != nil {
		return t.takeReload()
	}
	return nil
}

func unwritableOrNil(err error, path string) error {
	if err == nil {
		return nil
	}
	return unwritable(err, path)
}

// sweep removes the staged files and closes the journal. The next Recover removes whatever is left.
func (t *transaction) sweep() {
	t.exempt = true
	for _, p := range []string{t.site.Store.TruststorePath, t.site.Store.KeystorePath} {
		t.f.d.Remove(stagedName(p, "new"))
		t.f.d.Remove(stagedName(p, "old"))
	}
	t.f.closeJournal()
}

// commit records the new pair and removes the files staged for a rollback.
func (t *transaction) commit(context.Context) (Outcome, error) {
	t.exempt = true
	proved := t.running && t.old.keystore.Sum != ""
	result, state := agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	if proved {
		result, state = agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, agentv1.InstallState_INSTALL_STATE_PROVEN
	}
	now := t.i.o.Clock.Now()
	r := t.recordFor(state, now)
	r.Generation, r.Claim, r.Ours, r.Withdrawn, r.Theirs, r.Restoring = t.j.Generation, t.j.Claim, t.j.Ours, t.j.Withdrawn, t.theirs() ||
		t.j.GiveBack, nil
	if r.Theirs {
		r.State = agentv1.InstallState_INSTALL_STATE_FOREIGN
		state = r.State
	}
	if t.j.Old.Dir != "" && !r.current().same(t.j.Old) {
		r.succeed(t.j.Old, false)
	}
	r.succeed(t.j.New, proved)
	if proved {
		r.Proved = now
	}
	o := t.outcome(result, nil)
	o.State = state
	r.Last = &o
	err := t.at(StepCommit, true)
	if err == nil {
		err = t.f.saveRecord(r)
	}
	if err != nil {
		// Served and proved, but not recorded: the journal stays, and Recover decides by what is served.
		f := fault.Wrap(err, fault.Unavailable, "state-unwritable", "the new pair is in place, but the state folder cannot record it").
			Do("free space in %s", t.f.dir)
		o.Result, o.State, o.Reason, o.Detail = agentv1.MoveOutcome_MOVE_OUTCOME_FAILED, agentv1.InstallState_INSTALL_STATE_MOVING, f.Reason, f.Error()
		return o, f
	}
	t.rec = r
	if t.at(StepClean, true) == nil {
		t.sweep()
		t.f.prune(r)
	}
	t.i.o.Logger.Info("store installed", "store", o.Store, "state", state.String(), "generation", r.Generation, "after",
		hex.EncodeToString(o.After[:6]))
	return o, nil
}

// recordFor returns a copy of the current record with a new state.
func (t *transaction) recordFor(state agentv1.InstallState, now time.Time) *record {
	r := &record{}
	if t.rec != nil {
		*r = *t.rec
	}
	r.State, r.Installed, r.Files, r.Detail = state, now, max(t.changed, 1), t.note
	return r
}

func (t *transaction) outcome(result agentv1.MoveOutcome, err error) Outcome {
	o := Outcome{Result: result, Claim: t.plan.Claim, Store: t.site.Store.Name, Generation: t.plan.Generation,
		Before: t.served, Proofs: t.proofs, Took: t.i.o.Clock.Now().Sub(t.begun), Reload: t.reload, Detail: t.note, Steps: t.steps}
	if o.Before == ([32]byte{}) {
		o.Before = t.old.leaf()
	}
	switch result {
	case agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN:
		o.After = t.new.leaf()
	default:
		o.After = t.old.leaf()
	}
	if t.j != nil && o.Claim == "" {
		o.Claim, o.Generation = t.j.Claim, t.j.Generation
	}
	if t.rec != nil {
		o.State = t.rec.State
	} else if t.old.keystore.Exists {
		o.State = agentv1.InstallState_INSTALL_STATE_FOREIGN
	} else {
		o.State = agentv1.InstallState_INSTALL_STATE_ABSENT
	}
	if err != nil {
		f := fault.From(err)
		o.Reason, o.Detail = f.Reason, f.Error()
	}
	return o
}

func (t *transaction) ports() []cassandra.Port { return t.site.Store.Ports }

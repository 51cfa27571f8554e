//go:build unix

package securing

import (
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const operatorName = "ada"

// An operator wants the run's goal, or the way back. She knows only what CSM shows her, and acts only when CSM calls her.
type operator struct {
	actor string
	spec  securing.Spec
	// wantsBack is true once she has decided to undo all runs. isAway keeps her from acting.
	wantsBack, isAway bool
	// logins is her passwords file.
	logins securing.RingLogins

	// runs are the migrations that she has started and not undone, and status shows the one that she follows.
	runs    []string
	started int
	status  securing.Migration
	// acceptsOutage is true if CSM has told her of an outage, and she has gone on.
	acceptsOutage, acceptsLoginOutage bool
	// halts counts how often she has resumed a halted run.
	halts int
	// uncalled is since when a wait has needed her without a condition that calls her.
	uncalled time.Time
	// manifests holds each pod's cassandra.yaml, and patched the turn of the last patch.
	manifests map[*host]string
	patched   int
	isDone    bool
}

func newOperator(w *world) operator {
	o := operator{actor: operatorName, spec: w.run.spec, manifests: map[*host]string{}}
	o.spec.Cluster = w.cluster
	o.logins.Superuser = &securing.RingLogin{Role: "admin", Password: "the password in the file"}
	return o
}

// operate is the operator's part of a turn.
func (w *world) operate() {
	if w.status.Name != "" {
		w.readStatus()
	}

	switch {
	case w.isAway || w.isDone:
	case w.status.State == securing.Halted:
		w.resumeHalted()
	case w.status.State == securing.Paused:
		w.set(securing.Resume)
	case w.status.State == securing.Running:
		w.followRemedies(w.status.Awaits, w.isCalled)
	case w.wantsBack:
		w.undoNext()
	case w.status.State == securing.Done && w.status.Goal == w.operator.spec.Goal:
		w.judgeDone()
		w.isDone = true
	case !w.isRestarting():
		w.begin(w.operator.spec)
	}
}

func (w *world) readStatus() {
	status, err := w.migrations.Get(w.ctx, w.status.Name)
	if fault.Is(err, fault.NotFound) { // it began after the backup
		w.runs = slices.DeleteFunc(w.runs, func(name string) bool { return name == w.status.Name })
	} else {
		w.must(err)
	}
	w.status = status
}

// isCalled reports whether a condition calls for an operator. A wait that needs one must raise it before long.
func (w *world) isCalled() bool {
	conditions, err := w.migrations.Waits(w.ctx)
	w.must(err)

	switch {
	case len(conditions) > 0 || w.isFrozen:
		w.uncalled = time.Time{}
	case w.uncalled.IsZero():
		w.uncalled = w.now()
	case w.now().Sub(w.uncalled) > rollout.StalledAfter+longestJump:
		w.failf("the run has needed a person since %s, and no condition says so", w.uncalled.Format(time.TimeOnly))
	}
	return len(conditions) > 0
}

// begin starts a migration, or follows the remedies of its plan.
func (w *world) begin(spec securing.Spec) {
	plan, err := w.migrations.Plan(w.ctx, spec)
	w.must(err)
	if len(plan.Blockers) > 0 {
		w.status = securing.Migration{Awaits: plan.Blockers}
		w.followRemedies(plan.Blockers, func() bool { return w.idle > idleTurns })
		return
	}

	isNeedless := plan.Secure == nil && len(plan.Passes) == 0 || plan.Secure != nil && plan.Secure.SecuredBy != ""
	if isNeedless {
		w.judgeDone()
		w.isDone = true
		return
	}

	w.status.Name, err = w.startPlan(spec, plan, w.actor)
	w.must(err)
	w.logf("the operator starts %s", resource.Last(w.status.Name))

	// An outage that is unknown yet is none: the plan promises to ask first.
	named := slices.DeleteFunc(slices.Clone(plan.Outages), func(text string) bool { return strings.HasPrefix(text, "unknown until") })
	w.acceptsOutage, w.lastRestarted = len(named) > 0, nil
	w.acceptsLoginOutage = slices.ContainsFunc(named, func(text string) bool { return strings.Contains(text, "logins") })
	w.runs, w.started = append(w.runs, w.status.Name), w.started+1
	w.readStatus()
}

func (w *world) startPlan(spec securing.Spec, plan securing.MigrationPlan, actor string) (string, error) {
	hash, err := hex.DecodeString(plan.Hash)
	w.must(err)
	return w.migrations.Start(w.ctx, spec, hash, "sweep", actor)
}

// undoNext rolls back the newest run that has changed settings.
func (w *world) undoNext() {
	for len(w.runs) > 0 {
		w.status.Name = w.runs[len(w.runs)-1]
		w.readStatus()

		hasPasses := slices.ContainsFunc(w.status.Passes, func(p securing.MigrationPass) bool { return p.Number > 0 })
		if hasPasses && w.status.Goal != securing.Restart && w.status.State != securing.RolledBack {
			w.set(securing.Back)
			return
		}
		w.runs = slices.DeleteFunc(w.runs, func(name string) bool { return name == w.status.Name })
	}

	w.judgeRolledBack()
	w.isDone = true
}

// set gives a command of `csm migration`.
func (w *world) set(verb string) { w.send(&clusterv1.SetMigration{Verb: verb}) }

func (w *world) send(c *clusterv1.SetMigration) {
	c.Migration, c.Reason = w.status.Name, "sweep"
	w.logf("the operator sends %s %v %v", c.Verb, c.AllowClients, c.Restart)
	w.must(w.migrations.Set(w.ctx, c, w.actor))

	w.readStatus()
	w.idle, w.uncalled = 0, time.Time{}
}

// sendLogins is `csm cluster secure` on a run that has begun.
func (w *world) sendLogins() error {
	err := w.migrations.SetLogins(w.ctx, w.status.Name, w.logins, w.writeRoles, w.actor)
	if fault.HasReason(err, "not-creator") {
		w.must(w.migrations.TakeOver(w.ctx, w.status.Name, "sweep", w.actor))
		err = w.migrations.SetLogins(w.ctx, w.status.Name, w.logins, w.writeRoles, w.actor)
	}

	w.logf("the operator sends the passwords: %v", err)
	return err
}

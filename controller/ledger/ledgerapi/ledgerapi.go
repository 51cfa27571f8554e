// Package ledgerapi serves the kind of the ledger and its migration over REST, and runs the outbox's loops.
package ledgerapi

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/cassandra"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	permissionGet     = "ledger:get"
	permissionMigrate = "ledger:migrate"
)

// Deps are the packages behind the routes.
type Deps struct {
	Keyspace *keyspace.Keyspace
	Keyring  *keyring.Keyring
	// MoveHistory is cassandra.Migrator.MoveHistory.
	MoveHistory func(ctx context.Context, report func(done, total int64), giveUp func(error) bool) error
}

type service struct {
	env      feature.Env
	config   keyspace.Config
	migrator cassandra.Migrator
}

// Feature returns the routes, loops, job, conditions and metrics of the ledger's kind.
func Feature(env feature.Env, d Deps) feature.Feature {
	store := &cassandra.Store{Keyspace: d.Keyspace, State: env.Store, Log: env.Log, Keys: d.Keyring, Clock: env.Clock}
	s := service{env, d.Keyspace.Config, cassandra.Migrator{Store: store, MoveHistory: d.MoveHistory}}
	return feature.Feature{
		Permissions: rest.Permissions{permissionGet: rest.Readers, permissionMigrate: rest.Operator},
		Events:      outbox.Events(),
		Routes:      s.routes,
		Jobs:        []jobs.Kind{{Name: cassandra.JobKind, Permission: permissionMigrate, Run: s.migrator.Run, CanRun: s.canRun}},
		Loops: []feature.Loop{
			{Name: "report access to the ledger", AfterRestore: feature.Live, Every: 2 * time.Second, Run: s.reportAccess},
			{Name: "drain the ledger's outbox", AfterRestore: feature.Live, Leader: true, Every: time.Second, Run: s.drain},
			{Name: "delete expired certificates from Cassandra", Prunes: true, AfterRestore: feature.Held, Leader: true, Every: 6 * time.Hour,
				Run: s.deleteExpired},
		},
		Conditions: s.conditions,
		Metrics:    []feature.Metrics{s.metrics()},
	}
}

func (s service) canRun(job jobs.Job) bool {
	var task cassandra.Task
	return s.migrator.Keys.Unsealed() && (s.config.Configured() || job.Params(&task) == nil && task.RingLost)
}

func (s service) status(ctx context.Context) (outbox.Status, error) {
	return state.Read(ctx, s.env.Store, outbox.ReadStatus)
}

func (s service) access(ctx context.Context, controllers ...string) ([]outbox.Access, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) ([]outbox.Access, error) {
		return outbox.ReadAccess(ctx, q, controllers...)
	})
}

func (s service) controllers() []string {
	return slices.Sorted(slices.Values(append(s.env.Quorum.Peers(), s.env.Controller)))
}

// reportAccess proposes only when the result changes.
func (s service) reportAccess(ctx context.Context) error {
	problem := outbox.NotConfigured
	if s.config.Configured() {
		problem = ""
		if err := s.migrator.Check(ctx); err != nil {
			problem = fault.From(err).Reason
		}
	}
	reported, err := s.access(ctx, s.env.Controller)
	if err != nil || reported[0].Problem == problem {
		return err
	}
	cmd := &clusterv1.ReportLedgerAccess{Controller: s.env.Controller, Problem: problem}
	_, err = s.env.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: "system"})
	return err
}

// drain leaves the outbox to the job during a migration. It is silent about problems that the conditions report.
func (s service) drain(ctx context.Context) error {
	if !s.config.Configured() {
		return nil
	}
	status, err := s.status(ctx)
	if err != nil {
		return err
	}
	if status.Since.IsZero() {
		return s.startFirstMigration(ctx)
	}
	if int64(s.config.OutboxLimit) != status.Limit {
		cmd := &clusterv1.SetOutboxLimit{Certificates: uint32(s.config.OutboxLimit)}
		if _, err := s.env.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: "system"}); err != nil {
			return err
		}
	}
	if status.Phase != outbox.Cassandra || s.migrator.Keyspace.Ready() != nil || !s.migrator.Keys.Unsealed() {
		return nil
	}
	switch err = s.migrator.Drain(ctx, nil); {
	case fault.HasReason(err, cassandra.ReasonIncomplete):
		return nil
	case fault.HasReason(err, cassandra.ReasonRevocationMissing): // the job fails in the same way, which raises a condition
		_, err = s.start(ctx, cassandra.Task{}, "the state was restored")
	}
	return err
}

// startFirstMigration follows `kind: cassandra` in a system whose ledger was never migrated, once all controllers can
// reach Cassandra. After that only an administrator changes the kind.
func (s service) startFirstMigration(ctx context.Context) error {
	if s.config.Kind != string(outbox.Cassandra) || s.checkAllHaveAccess(ctx) != nil {
		return nil
	}
	last, found, err := s.lastJob(ctx)
	if err != nil || found && (!last.State.Finished() || s.env.Clock.Since(last.EndTime) < time.Minute) {
		return err
	}
	_, err = s.start(ctx, cassandra.Task{To: outbox.Cassandra}, "ledger.kind is cassandra in controller.yaml")
	return err
}

// checkAllHaveAccess refuses while a controller could not read the bodies that leave the state.
func (s service) checkAllHaveAccess(ctx context.Context) error {
	all, err := s.access(ctx, s.controllers()...)
	if err != nil {
		return err
	}
	for _, a := range all {
		if a.Problem != "" {
			return fault.New(fault.Refused, "ledger-not-ready", "the controller %s cannot use Cassandra (%s)", a.Controller, a.Problem).
				Do("give every controller the same section `ledger` in controller.yaml, restart it, and check `csm system ledger status`")
		}
	}
	return nil
}

func (s service) start(ctx context.Context, task cassandra.Task, reason string) (jobs.Job, error) {
	title := "Verify the certificates on Cassandra"
	if task.To != "" {
		title = "Migrate the ledger to the kind " + string(task.To)
	}
	job, _, err := s.env.Jobs.Start(ctx, jobs.Request{Kind: cassandra.JobKind, Target: outbox.Name, Title: title, Params: task,
		Actor: "system", Reason: reason, Exclusive: true})
	return job, err
}

// lastJob returns the unfinished job, or else the one that ended last.
func (s service) lastJob(ctx context.Context) (last jobs.Job, found bool, err error) {
	all, err := s.env.Jobs.List(ctx, "")
	for _, j := range all {
		if j.Kind == cassandra.JobKind && j.Revision > last.Revision {
			last, found = j, true
		}
	}
	return last, found, err
}

func (s service) deleteExpired(ctx context.Context) error {
	status, err := s.status(ctx)
	if err != nil || status.Phase != outbox.Cassandra {
		return err
	}
	deleted, err := s.migrator.DeleteExpired(ctx)
	if deleted > 0 {
		s.env.Logger.Info("deleted certificates from Cassandra after their retention period", "certificates", deleted)
	}
	return err
}

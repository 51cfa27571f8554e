// Package auditapi serves the audit log over REST, and runs the loops that record, seal and sign it.
package auditapi

import (
	"context"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

const (
	// sealEvery is the shortest time between two checkpoints.
	sealEvery = 3 * time.Second
	// unsignedTooLong is how long an event may wait for a signed checkpoint before the status warns.
	unsignedTooLong = 10 * time.Minute
)

var permissions = rest.Permissions{
	"auditEntry:list auditCheckpoint:list": rest.SecurityOfficer | rest.Auditor | rest.Viewer,
	"auditEntry:export":                    rest.SecurityOfficer | rest.Auditor,
}

var tags = []string{"audit"}

// Deps are the parts of other features that the audit log uses.
type Deps struct {
	Ledger ledger.Ledger
	Audit  audit.Log
	// Keyring seals the key that signs checkpoints.
	Keyring audit.Keyring
}

type api struct {
	*rest.API
	env    feature.Env
	log    audit.Log
	ledger ledger.Ledger
}

// Feature returns the routes, loops and metrics of the audit log.
func Feature(env feature.Env, d Deps) feature.Feature {
	sealer := audit.Sealer{Store: env.Store, Log: env.Log, Origin: audit.Origin(env.SystemID)}
	witness := audit.Witness{Audit: d.Audit, Log: env.Log, Events: env.Events, Controller: env.Controller,
		Keyring: d.Keyring, Dir: filepath.Join(env.DataDir, "audit")}
	clock := &audit.ClockWatch{Events: env.Events, Controller: env.Controller}
	return feature.Feature{
		Permissions: permissions,
		Events:      append(audit.Types(), rest.RequestDenied, rest.RequestRefused, rest.RequestFailed),
		Routes: func(a *rest.API) {
			s := &api{API: a, env: env, log: d.Audit, ledger: d.Ledger}
			s.entryRoutes()
			s.proofRoutes()
		},
		Loops: []feature.Loop{
			{Name: "record audit events", AfterRestore: feature.Local, Run: env.Events.Run},
			{Name: "seal the audit log", AfterRestore: feature.Local, Leader: true, Every: sealEvery, Run: sealer.Seal},
			{Name: "sign audit checkpoints", AfterRestore: feature.Local, Every: 10 * time.Second, Wake: []string{audit.Checkpoints},
				Run: witness.Cosign},
			{Name: "watch the clock", AfterRestore: feature.Local, Every: time.Second, Run: func(ctx context.Context) error {
				clock.Observe(ctx, env.Clock.Now(), time.Now())
				return nil
			}},
		},
		Conditions: func(ctx context.Context) ([]health.Condition, error) { return conditions(ctx, env) },
		Metrics:    []feature.Metrics{metrics(env)},
	}
}

// backlog returns the log's progress, and the time of the oldest event that no signed checkpoint covers. That time is
// zero if there is no such event, and before the first checkpoint.
func backlog(ctx context.Context, store *state.Store) (p audit.Progress, since time.Time, err error) {
	err = store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if p, err = audit.ReadProgress(ctx, q); err != nil || p.Checkpointed == 0 {
			return err
		}
		oldest := max(p.Signed, p.First)
		entries, err := state.ReadEntries(ctx, q, oldest, oldest+1)
		if len(entries) > 0 {
			since = entries[0].Time
		}
		return err
	})
	return p, since, err
}

var auditUnsigned = health.Define(health.Kind{Type: "audit-unsigned", Scope: health.System, Severity: health.Warning,
	Check: health.CheckControllers, Doc: "No signed checkpoint covers the newest audit events."})

func conditions(ctx context.Context, env feature.Env) ([]health.Condition, error) {
	p, since, err := backlog(ctx, env.Store)
	if err != nil || since.IsZero() || env.Clock.Since(since) < unsignedTooLong {
		return nil, err
	}
	return []health.Condition{auditUnsigned.On(events.Name, "no signed checkpoint covers the newest %d audit events", p.Next-p.Signed).
		From(since).Do(`look for "sign audit checkpoints" and "seal the audit log" in the controllers' logs`)}, nil
}

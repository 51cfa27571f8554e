// Package archiveapi serves retention periods, legal holds and the catalog of segments over REST, and runs the
// archive's loops.
package archiveapi

import (
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
)

var permissions = rest.Permissions{
	"retention:get archiveSegment:list":    rest.Readers,
	"retention:set archiveSegment:abandon": rest.SecurityOfficer,
	"retention:run":                        rest.SecurityOfficer | rest.Operator,
	"legalHold:list":                       rest.SecurityOfficer | rest.Auditor,
	"legalHold:place legalHold:release":    rest.SecurityOfficer,
}

// Deps are the packages behind the routes.
type Deps struct {
	Archive *archive.Archive
	// Sources must be those of archive.Module.
	Sources []archive.Source
	// FromBackups is archive.Checker.FromBackups. It may be nil.
	FromBackups func(ctx context.Context, ids []string, into archive.Store) error
	// Bucket is the archive's further copy, or nil.
	Bucket *archivebucket.Store
}

type service struct {
	env     feature.Env
	archive *archive.Archive
	mover   archive.Mover
	bucket  *archivebucket.Store
}

type api struct {
	*rest.API
	service
}

// Feature returns the routes, loops, job and metrics of the archive.
func Feature(env feature.Env, d Deps) feature.Feature {
	s := service{env, d.Archive, archive.Mover{Archive: d.Archive, Sources: d.Sources, Jobs: env.Jobs}, d.Bucket}
	checker := &archive.Checker{Archive: d.Archive, Controller: env.Controller, FromBackups: d.FromBackups,
		Linearize: func(ctx context.Context) error { return env.Quorum.Linearize(ctx) }, Record: env.Events.Record, Logger: env.Logger}
	f := feature.Feature{
		Permissions: permissions,
		Events:      archive.Events(),
		Routes: func(a *rest.API) {
			routes := api{a, s}
			routes.retentionRoutes()
			routes.holdRoutes()
			routes.segmentRoutes()
		},
		Peers: func(r grpc.ServiceRegistrar) {
			archive.FolderIn(env.DataDir).Serve(r)
			d.Archive.ServeEncoder(r)
		},
		Jobs: []jobs.Kind{s.mover.JobKind()},
		Loops: []feature.Loop{
			{Name: "archive old records", Prunes: true, AfterRestore: feature.Live, Leader: true, Every: 30 * time.Minute, Run: s.maintain},
			{Name: "check the archive", AfterRestore: feature.Local, Every: 10 * time.Second, Sparing: true, Run: checker.Check},
		},
		Conditions: s.conditions,
		Metrics:    []feature.Metrics{s.metrics()},
	}
	if d.Bucket != nil {
		copier := archivebucket.Copier{Archive: d.Archive, Store: d.Bucket}
		f.Diagnose = copier.Diagnose
		f.Loops = append(f.Loops,
			feature.Loop{Name: "copy the archive to its bucket", AfterRestore: feature.Live, Leader: true, Every: time.Minute,
				Run: copier.Copy},
			feature.Loop{Name: "delete unlocked archive segments", Prunes: true, AfterRestore: feature.Held, Leader: true, Every: time.Hour,
				Run: copier.Purge})
	}
	return f
}

func (s service) maintain(ctx context.Context) error {
	held, err := restored.IsHeld(ctx, s.env.Store)
	if err == nil && !held {
		err = s.archive.PruneHistory(ctx)
	}
	if err != nil {
		return err
	}

	_, err = s.mover.StartIfDue(ctx)
	return err
}

func (s service) controllers() []string { return append(s.env.Quorum.Peers(), s.env.Controller) }

var archivingFailed = health.Define(health.Kind{Type: "archiving-failed", Scope: health.System,
	Severity: health.Warning, Check: health.CheckControllers,
	Doc: "The last run of archiving failed, so old records stay in the state."})

func (s service) conditions(ctx context.Context) ([]health.Condition, error) {
	controllers := s.controllers()
	reports, err := s.archive.Reports(ctx, controllers...)
	if err != nil {
		return nil, err
	}
	all := archive.Conditions(reports, len(controllers))
	last, found, err := s.mover.LastFinished(ctx)
	if found && last.State == jobs.Failed {
		all = append(all, archivingFailed.On(archive.Retention{}.Name(), "old records stay in the state because archiving failed: %s",
			last.Fault.Message).From(last.EndTime).Fix("correct that, then run {}", "csm audit retention run --wait"))
	}
	return all, err
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{"retention"}}
}

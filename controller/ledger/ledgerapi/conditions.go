package ledgerapi

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/cassandra"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
)

// behindAfter is how long a certificate may wait without a warning. It outlasts the restart of a node.
const behindAfter = 5 * time.Minute

func (s service) conditions(ctx context.Context) ([]health.Condition, error) {
	l, err := s.describe(ctx)
	return l.Conditions, err
}

var (
	kindDiffers = health.Define(health.Kind{Type: "ledger-kind-differs", Scope: health.System,
		Severity: health.Warning, Check: health.CheckControllers, OfRecords: true,
		Doc: "controller.yaml asks for the ledger on Cassandra, but it is embedded."})
	ledgerIncomplete = health.Define(health.Kind{Type: cassandra.ReasonIncomplete, Scope: health.System,
		Severity: health.Error, Check: health.CheckControllers, OfRecords: true,
		Doc: "The ledger on Cassandra has lost rows."})
	revocationMissing = health.Define(health.Kind{Type: cassandra.ReasonRevocationMissing, Scope: health.System,
		Severity: health.Error, Check: health.CheckControllers, OfRecords: true,
		Doc: "The ledger on Cassandra has a revocation that the state lacks."})
	controllerUnconfigured = health.Define(health.Kind{Type: "ledger-controller-unconfigured", Scope: health.System,
		Severity: health.Error, Check: health.CheckControllers, OfRecords: true,
		Doc: "A controller has no address of the ledger's ring."})
	migrationStopped = health.Define(health.Kind{Type: "ledger-migration-stopped", Scope: health.System,
		Severity: health.Warning, Check: health.CheckControllers, OfRecords: true, WaitsFor: "ledger:migrate",
		Doc: "A migration of the ledger stopped before its end."})
	outboxFull = health.Define(health.Kind{Type: outbox.ReasonFull, Scope: health.System, Severity: health.Error,
		Check: health.CheckControllers, Doc: "So many certificates wait for Cassandra that applications get no more."})
	outboxBehind = health.Define(health.Kind{Type: "outbox-behind", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Doc: "Certificates wait to be written to Cassandra."})
)

// judge returns what is wrong with a ledger. configured is the kind in controller.yaml, and last may be the zero job.
// The connection itself has conditions of its own, in package keyspace.
func judge(l Ledger, configured string, last jobs.Job, now time.Time) []health.Condition {
	all := []health.Condition{}
	with := func(problem string) int {
		return slices.IndexFunc(l.Controllers, func(a LedgerAccess) bool { return a.Problem == problem })
	}
	phase, waiting := outbox.Phase(l.Phase), l.Outbox
	if phase == outbox.Embedded {
		if configured == string(outbox.Cassandra) && l.Job == "" {
			all = append(all, kindDiffers.On(l.Name, "controller.yaml asks for the ledger on Cassandra, but it is embedded").
				From(l.SinceTime).Fix("run {}, or remove ledger.kind", "csm system ledger migrate --to cassandra"))
		}
		return all
	}

	const restore, verify = "restore the table certificates from a snapshot, then run {}", "csm system ledger verify --wait"
	if i := with(cassandra.ReasonIncomplete); i >= 0 {
		all = append(all, ledgerIncomplete.On(l.Name,
			"the table certificates on Cassandra has lost rows, so new certificates stay in the outbox").
			From(l.Controllers[i].SinceTime).Fix(restore, verify))
	} else if last.State == jobs.Failed && last.Fault.Reason == cassandra.ReasonIncomplete {
		all = append(all, ledgerIncomplete.On(l.Name, "%s", last.Fault.Message).From(last.EndTime).Fix(restore, verify))
	}
	if last.State == jobs.Failed && last.Fault.Reason == cassandra.ReasonRevocationMissing {
		all = append(all, revocationMissing.On(l.Name, "%s", last.Fault.Message).From(last.EndTime).Do(last.Fault.Remedy))
	}
	if i := with(outbox.NotConfigured); i >= 0 {
		all = append(all, controllerUnconfigured.On(l.Name,
			"the controller %s has no address of Cassandra, and cannot read certificates", l.Controllers[i].Controller).
			From(l.Controllers[i].SinceTime).Do("copy the section `ledger` into its controller.yaml, and restart it"))
	}

	const drain, status = "find the cause with {}; the leader must be unsealed and reach Cassandra", "csm system ledger status"
	switch {
	case phase != outbox.Cassandra && l.Job == "":
		all = append(all, migrationStopped.On(l.Name, "the migration of the ledger stopped before its end").From(l.SinceTime).
			Fix("see `csm job list`, then run {}", "csm system ledger migrate --to "+string(phase.Target())))
	case phase != outbox.Cassandra:
	case waiting.Certificates >= waiting.Limit:
		all = append(all, outboxFull.On(l.Name, "%d certificates wait for Cassandra, so application certificates are refused",
			waiting.Certificates).From(waiting.OldestTime).Fix(drain, status))
	case !waiting.OldestTime.IsZero() && now.Sub(waiting.OldestTime) > behindAfter:
		all = append(all, outboxBehind.On(l.Name, "%d certificates wait for Cassandra; at %d, applications get no more",
			waiting.Certificates, waiting.Limit).From(waiting.OldestTime).Fix(drain, status))
	}
	return all
}

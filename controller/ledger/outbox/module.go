// Package outbox owns the kind of the ledger, and the record of which certificates Cassandra holds.
//
// The outbox is no table of its own: it is the rows of the ledger after a cursor. Those rows are always complete, and a
// body leaves the state only in the command that moves the cursor past it. The package never talks to Cassandra.
package outbox

import (
	"context"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Name is the ledger's resource name.
const Name = "system/ledger"

// initialLimit applies until the leader has set the limit from its configuration.
const initialLimit = 100_000

// outbox has no row until the first migration. outbox_tenants lists the tenants of which a body has left the state.
const schema = `
CREATE TABLE outbox (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  phase TEXT NOT NULL,
  since_ms INTEGER NOT NULL,
  certificates_through INTEGER NOT NULL,
  revocations_through INTEGER NOT NULL,
  waiting INTEGER NOT NULL,
  max_waiting INTEGER NOT NULL
) STRICT;
CREATE TABLE outbox_tenants (
  tenant TEXT PRIMARY KEY
) STRICT, WITHOUT ROWID;
CREATE TABLE ledger_access (
  controller TEXT PRIMARY KEY,
  problem TEXT NOT NULL,
  since_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

// Phase is the kind of the ledger, or a migration between the kinds. Reads are correct in every phase.
type Phase string

// The phases.
const (
	Embedded             Phase = "embedded"
	MigratingToCassandra Phase = "migrating-to-cassandra"
	Cassandra            Phase = "cassandra"
	MigratingToEmbedded  Phase = "migrating-to-embedded"
)

// Target returns the kind that p is or leads to.
func (p Phase) Target() Phase {
	if p == Cassandra || p == MigratingToCassandra {
		return Cassandra
	}
	return Embedded
}

// Migrating returns the phase that leads to the kind p.
func (p Phase) Migrating() Phase {
	if p.Target() == Cassandra {
		return MigratingToCassandra
	}
	return MigratingToEmbedded
}

var (
	phaseSet = events.Type{Name: "ledger.migrate", Severity: events.Medium, Security: true,
		Doc: "A migration of the ledger to or from Cassandra began or ended."}
	limitSet = events.Type{Name: "ledger.set-outbox-limit", Severity: events.Info,
		Doc: "The number of certificates that may wait for Cassandra changed."}
	bodiesAbandoned = events.Type{Name: "ledger.abandon-bodies", Severity: events.High, Security: true,
		Doc: "Certificate bodies that Cassandra had lost were given up."}
)

// Events returns the types of the outbox's audit events.
func Events() []events.Type { return []events.Type{phaseSet, limitSet, bodiesAbandoned} }

// Module returns the tables and commands. It needs the ledger's tables in the same state.
func Module() state.Module {
	return state.Module{
		Name:        "outbox",
		Migrations:  []state.Migration{{Number: 1310, SQL: schema}},
		Alterations: []state.Alteration{{Number: 9662}},
		Commands: func(r *state.Registry) {
			state.Handle(r, setPhase)
			state.Handle(r, setLimit)
			state.Handle(r, acknowledgeCertificates)
			state.Handle(r, acknowledgeRevocations)
			state.Handle(r, restoreBodies)
			state.Handle(r, reportAccess)
			r.Audit(&clusterv1.SetLedgerPhase{}, phaseSet)
			r.Routine(&clusterv1.AcknowledgeCertificates{}, &clusterv1.AcknowledgeRevocations{},
				&clusterv1.RestoreCertificateBodies{}, &clusterv1.ReportLedgerAccess{})
		},
		TenantData: []state.TenantData{{Tables: "outbox_tenants", Readable: "Whether the tenant has certificates on Cassandra",
			Kept: "its certificates stay there"}},
		SystemTables: "outbox ledger_access",
	}
}

// Status is the state of the outbox.
type Status struct {
	Phase Phase
	// Since is when the phase began. It is zero if the ledger was never migrated.
	Since time.Time
	// Cassandra holds the certificates up to this seq, and the revocations up to this revision.
	CertificatesThrough, RevocationsThrough uint64
	// Waiting counts the certificates in the outbox, and Limit bounds it. Both apply only in the phase Cassandra.
	Waiting, Limit int64
}

// ReadStatus may be called in Apply.
func ReadStatus(ctx context.Context, q state.Querier) (Status, error) {
	s, since := Status{Phase: Embedded, Limit: initialLimit}, int64(0)
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT phase, since_ms, certificates_through, revocations_through, waiting,
		max_waiting FROM outbox`).Scan(&s.Phase, &since, &s.CertificatesThrough, &s.RevocationsThrough, &s.Waiting, &s.Limit))
	s.Since = state.Time(since)
	return s, err
}

// ToCassandra reports whether new records go to Cassandra. It may be called in Apply.
func ToCassandra(ctx context.Context, q state.Querier) (bool, error) {
	s, err := ReadStatus(ctx, q)
	return s.Phase.Target() == Cassandra, err
}

// InUse reports whether the state may count on records in the keyspace.
func InUse(ctx context.Context, q state.Querier) (bool, error) {
	s, err := ReadStatus(ctx, q)
	return s.Phase != Embedded, err
}

// setPhase lets a migration begin in any phase, and end only from its own.
func setPhase(a *state.Apply, c *clusterv1.SetLedgerPhase) (*clusterv1.Empty, error) {
	if err := jobs.CheckLease(a, c.Lease); err != nil {
		return nil, err
	}
	s, err := ReadStatus(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	next, waiting := Phase(c.Phase), int64(0)
	switch {
	case next == MigratingToCassandra || next == MigratingToEmbedded:
	case next == Cassandra && s.Phase == MigratingToCassandra:
		waiting, err = CountAfter(a.Context(), a.Querier(), s.CertificatesThrough)
	case next == Embedded && s.Phase == MigratingToEmbedded && s.CertificatesThrough == 0:
		s.RevocationsThrough = 0
		_, err = a.Exec(`DELETE FROM outbox_tenants`)
	default:
		return nil, fault.New(fault.Refused, "ledger-phase", "the ledger cannot go from %s to %.40s", s.Phase, next).
			Do("run `csm system ledger migrate` again")
	}
	if err != nil {
		return nil, err
	}
	a.Touch(state.Updated, Name)
	a.Record(phaseSet.On(Name).Changed(events.Values{"phase": string(s.Phase)}, events.Values{"phase": string(next)}))
	_, err = a.Exec(`INSERT OR REPLACE INTO outbox (id, phase, since_ms, certificates_through, revocations_through, waiting, max_waiting)
		VALUES (1,?,?,?,?,?,?)`, string(next), a.Now.UnixMilli(), int64(s.CertificatesThrough), int64(s.RevocationsThrough),
		waiting, s.Limit)
	return &clusterv1.Empty{}, err
}

func setLimit(a *state.Apply, c *clusterv1.SetOutboxLimit) (*clusterv1.Empty, error) {
	if c.Certificates == 0 {
		return nil, fault.New(fault.Invalid, "bad-outbox-limit", "the outbox must hold at least one certificate")
	}
	a.Record(limitSet.On(Name).With("certificates", strconv.FormatUint(uint64(c.Certificates), 10)))
	_, err := a.Exec(`UPDATE outbox SET max_waiting = ?`, c.Certificates)
	return &clusterv1.Empty{}, err
}

// Package scan finds certificates on the network. It owns the allowed ranges, the scans, their runs and their results.
//
// It connects only to addresses inside a range that the system's administrator allowed for the scan's tenant, and it
// checks that before each connection. It does not connect to the Cassandra ports of managed nodes.
package scan

import (
	"crypto/sha256"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The bounds of the tables: for each tenant, except maxRuns, which is for each scan.
const (
	maxRanges    = 256
	maxEndpoints = 50_000
	maxRuns      = 10
)

const schema = `
CREATE TABLE scan_ranges (
	tenant TEXT NOT NULL,
	prefix TEXT NOT NULL,
	max_rate INTEGER NOT NULL,
	actor TEXT NOT NULL,
	update_ms INTEGER NOT NULL,
	PRIMARY KEY (tenant, prefix)
) STRICT, WITHOUT ROWID;
CREATE TABLE scans (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	spec BLOB NOT NULL,
	owner TEXT NOT NULL,
	create_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE scan_runs (
	scan TEXT NOT NULL,
	job TEXT NOT NULL,
	tally BLOB NOT NULL,
	first_index INTEGER NOT NULL,
	start_ms INTEGER NOT NULL,
	update_ms INTEGER NOT NULL,
	PRIMARY KEY (scan, job)
) STRICT, WITHOUT ROWID;
CREATE TABLE scan_endpoints (
	scan TEXT NOT NULL,
	host TEXT NOT NULL,
	address TEXT NOT NULL,
	tenant TEXT NOT NULL,
	job TEXT NOT NULL,
	result BLOB NOT NULL,
	since_ms INTEGER NOT NULL,
	seen_ms INTEGER NOT NULL,
	PRIMARY KEY (scan, host, address)
) STRICT, WITHOUT ROWID;
CREATE INDEX scan_endpoints_tenant ON scan_endpoints (tenant);
CREATE TABLE served_certificates (
	scan TEXT NOT NULL,
	host TEXT NOT NULL,
	address TEXT NOT NULL,
	sha256 BLOB NOT NULL,
	position INTEGER NOT NULL,
	tenant TEXT NOT NULL,
	not_after INTEGER NOT NULL,
	since_ms INTEGER NOT NULL,
	PRIMARY KEY (scan, host, address, sha256)
) STRICT, WITHOUT ROWID;
CREATE INDEX served_certificates_expiry ON served_certificates (not_after, sha256, tenant);
CREATE INDEX served_certificates_body ON served_certificates (sha256);
CREATE TABLE served_bodies (sha256 BLOB PRIMARY KEY, der BLOB NOT NULL) STRICT;`

var (
	rangeAllowed = events.Type{Name: "scan-range.allow", Severity: events.Medium, Security: true,
		Doc: "A tenant was allowed to scan an address range."}
	rangeDisallowed = events.Type{Name: "scan-range.disallow", Severity: events.Low, Security: true,
		Doc: "A tenant may no longer scan an address range."}
	scanCreated = events.Type{Name: "scan.create", Severity: events.Low, Doc: "A network scan was defined."}
	scanUpdated = events.Type{Name: "scan.update", Severity: events.Low, Doc: "The settings of a network scan were replaced."}
	scanDeleted = events.Type{Name: "scan.delete", Severity: events.Low, Doc: "A network scan was deleted with its results."}

	resultsForgotten = events.Type{Name: "scan.forget", Severity: events.Low, Doc: "Unconfirmed results of a scan were deleted."}
)

// Events returns the types of this package's audit events. The job of a run records its start and its end.
func Events() []events.Type {
	return []events.Type{rangeAllowed, rangeDisallowed, scanCreated, scanUpdated, scanDeleted, resultsForgotten}
}

// Scans declares scans.
var Scans = &stored.Kind[Scan]{
	Noun: "scan", Collection: "scans", Hint: "`csm inventory scan list` shows them",
	Table: "scans", Max: 100, Readable: "Network scans and their hosts",
	Columns: func(s *Scan) stored.Columns {
		return stored.Columns{"name": &s.Name, "tenant": &s.Tenant, "owner": &s.Owner, "spec": state.JSON((*storedSpec)(&s.Spec)),
			"create_ms": state.Millis(&s.CreateTime), "revision": &s.Revision}
	},
	OnDelete: deleteResults,
	Created:  scanCreated, Updated: scanUpdated, Deleted: scanDeleted,
	Reasons: stored.Reasons{Missing: "no-scan", Exists: "scan-exists", TooMany: "scan-limit"},
}

// Module returns the tables and commands of this package.
func Module() state.Module {
	return Scans.AddTo(state.Module{
		Name:        "scan",
		Redate:      []string{state.Redate("scan_runs", "start_ms")},
		Migrations:  []state.Migration{{Number: 1000, SQL: schema}},
		Alterations: []state.Alteration{{Number: 9401}, {Number: 9630}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, rangeAllowed, allowRange)
			stored.Handle(r, rangeDisallowed, disallowRange)
			stored.Handle(r, scanCreated, createScan)
			stored.Handle(r, scanUpdated, updateScan)
			stored.Handle(r, scanDeleted, stored.Deleter[*clusterv1.DeleteScan](Scans))
			stored.Handle(r, resultsForgotten, forgetEndpoints)
			state.Handle(r, recordScan)
			r.Routine(&clusterv1.RecordScan{})
		},
		TenantData: []state.TenantData{{Tables: "scan_ranges.tenant scan_runs scan_endpoints served_certificates served_bodies",
			Readable: "The ranges and results of scans, with whole certificates, even if CSM issued them"}},
	})
}

// checkLimit refuses a command that has left a tenant with more than limit rows in a table.
func checkLimit(a *state.Apply, table, what, tenant string, limit int) error {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM `+table+` WHERE tenant = ?`, tenant).Scan(&n); err != nil || n <= limit {
		return err
	}
	return fault.New(fault.Exhausted, "scan-limit", "a tenant can have at most %d %s", limit, what).Do("remove some first")
}

func allowRange(a *state.Apply, c *clusterv1.AllowScanRange) error {
	if _, err := a.Exec(`INSERT OR REPLACE INTO scan_ranges VALUES (?,?,?,?,?)`,
		c.Tenant, c.Prefix, c.MaxRate, a.Envelope.Actor, a.Now.UnixMilli()); err != nil {
		return err
	}
	a.Touch(state.Created, rangeName(c.Tenant, c.Prefix))
	a.Record(rangeAllowed.On(rangeName(c.Tenant, c.Prefix)))
	return checkLimit(a, "scan_ranges", "allowed ranges", c.Tenant, maxRanges)
}

func disallowRange(a *state.Apply, c *clusterv1.DisallowScanRange) error {
	n, err := state.Affected(a.Exec(`DELETE FROM scan_ranges WHERE tenant = ? AND prefix = ?`, c.Tenant, c.Prefix))
	if err == nil && n == 0 {
		err = fault.New(fault.NotFound, "no-scan-range", "%s is not an allowed range of tenant %s", c.Prefix, c.Tenant).
			Do("`csm inventory scan ranges` lists them")
	}
	a.Touch(state.Deleted, rangeName(c.Tenant, c.Prefix))
	a.Record(rangeDisallowed.On(rangeName(c.Tenant, c.Prefix)))
	return err
}

func createScan(a *state.Apply, c *clusterv1.CreateScan) error {
	return Scans.Create(a, stored.Change{Name: c.Name, Set: stored.Columns{"spec": c.Spec, "owner": c.Owner}})
}

func updateScan(a *state.Apply, c *clusterv1.UpdateScan) error {
	job, err := state.Text(a.QueryRow(`SELECT name FROM jobs WHERE target = ? AND end_ms = 0 ORDER BY name`, c.Name))
	if running, err := state.Found(err); err != nil {
		return err
	} else if running {
		return fault.New(fault.Conflict, "scan-running", "the scan %s is running", resource.Last(c.Name)).
			Do("wait for its end, or run `csm job abort %s`", resource.Last(job))
	}
	return Scans.Update(a, stored.Change{Name: c.Name, Revision: c.Revision, Set: stored.Columns{"spec": c.Spec, "owner": c.Owner},
		Details: events.Values{"settings": string(c.Spec), "owner": c.Owner}})
}

func deleteResults(a *state.Apply, scan string) error {
	for _, table := range []string{"scan_runs", "scan_endpoints"} {
		if _, err := a.Exec(`DELETE FROM `+table+` WHERE scan = ?`, scan); err != nil {
			return err
		}
	}
	return deleteServed(a, `scan = ?`, scan)
}

// deleteServed deletes rows of served_certificates, and the bodies that only they referred to.
func deleteServed(a *state.Apply, where string, args ...any) error {
	sums, err := state.Collect(a.Context(), a.Querier(), state.Bytes,
		`SELECT DISTINCT +sha256 FROM served_certificates WHERE `+where+` ORDER BY 1`, args...)
	if err != nil || len(sums) == 0 {
		return err
	}
	if _, err := a.Exec(`DELETE FROM served_certificates WHERE `+where, args...); err != nil {
		return err
	}
	for _, sum := range sums {
		if _, err := a.Exec(`DELETE FROM served_bodies WHERE sha256 = ?1
			AND NOT EXISTS (SELECT 1 FROM served_certificates WHERE sha256 = ?1)`, sum); err != nil {
			return err
		}
	}
	return nil
}

func recordScan(a *state.Apply, c *clusterv1.RecordScan) (*clusterv1.Empty, error) {
	if err := jobs.CheckLease(a, c.Lease); err != nil {
		return nil, err
	}
	tenant, err := state.Text(a.QueryRow(`SELECT tenant FROM scans WHERE name = ? AND revision = ?`, c.Scan, int64(c.Revision)))
	if found, err := state.Found(err); err != nil {
		return nil, err
	} else if !found {
		return nil, Scans.NotFound(c.Scan)
	}
	for _, e := range c.Endpoints {
		if err := storeEndpoint(a, c, tenant, e); err != nil {
			return nil, err
		}
	}
	for _, host := range c.FinishedHosts {
		if err := deleteClosedPorts(a, c, host); err != nil {
			return nil, err
		}
	}
	if err := storeMissed(a, c); err != nil {
		return nil, err
	}
	if len(c.Tally) > 0 {
		if err := storeRun(a, c); err != nil {
			return nil, err
		}
	}
	if len(c.Endpoints) == 0 {
		return &clusterv1.Empty{}, nil
	}
	return &clusterv1.Empty{}, checkLimit(a, "scan_endpoints", "open ports in its scans", tenant, maxEndpoints)
}

// storeEndpoint replaces an endpoint. The port and each certificate keep the time at which they were first seen.
func storeEndpoint(a *state.Apply, c *clusterv1.RecordScan, tenant string, e *clusterv1.ScannedEndpoint) error {
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO scan_endpoints VALUES (?,?,?,?,?,?,?,?)
		ON CONFLICT DO UPDATE SET job = excluded.job, result = excluded.result, seen_ms = excluded.seen_ms`,
		c.Scan, e.Host, e.Address, tenant, c.Lease.Job, e.Result, now, now); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE served_certificates SET position = -1 WHERE `+sameEndpoint, c.Scan, e.Host, e.Address); err != nil {
		return err
	}
	for position, served := range e.Chain {
		sum := sha256.Sum256(served.Der)
		if _, err := a.Exec(`INSERT OR IGNORE INTO served_bodies VALUES (?,?)`, sum[:], served.Der); err != nil {
			return err
		}
		if _, err := a.Exec(`INSERT INTO served_certificates VALUES (?,?,?,?,?,?,?,?)
			ON CONFLICT DO UPDATE SET position = excluded.position WHERE position < 0`,
			c.Scan, e.Host, e.Address, sum[:], position, tenant, served.NotAfterMs, now); err != nil {
			return err
		}
	}
	return deleteServed(a, sameEndpoint+` AND position < 0`, c.Scan, e.Host, e.Address)
}

func storeMissed(a *state.Apply, c *clusterv1.RecordScan) error {
	for _, e := range c.Missed {
		if _, err := a.Exec(`UPDATE scan_endpoints SET result = ? WHERE `+sameEndpoint, e.Result, c.Scan, e.Host, e.Address); err != nil {
			return err
		}
	}
	return deleteEndpoints(a, c.Scan, c.Ended)
}

// deleteClosedPorts deletes the endpoints of a host in FinishedHosts that the run did not find.
func deleteClosedPorts(a *state.Apply, c *clusterv1.RecordScan, host string) error {
	n, err := state.Affected(a.Exec(`DELETE FROM scan_endpoints WHERE scan = ? AND host = ? AND job <> ?`, c.Scan, host, c.Lease.Job))
	if err != nil || n == 0 {
		return err
	}
	return deleteServed(a, `scan = ?1 AND host = ?2
		AND address NOT IN (SELECT address FROM scan_endpoints WHERE scan = ?1 AND host = ?2)`, c.Scan, host)
}

func storeRun(a *state.Apply, c *clusterv1.RecordScan) error {
	if _, err := a.Exec(`INSERT INTO scan_runs VALUES (?1,?2,?3,?4,?5,?5)
		ON CONFLICT DO UPDATE SET tally = excluded.tally, update_ms = excluded.update_ms`,
		c.Scan, c.Lease.Job, c.Tally, int64(a.Index), a.Now.UnixMilli()); err != nil {
		return err
	}
	a.Touch(state.Updated, c.Scan)
	_, err := a.Exec(`DELETE FROM scan_runs WHERE scan = ?1
		AND job NOT IN (SELECT job FROM scan_runs WHERE scan = ?1 ORDER BY first_index DESC LIMIT ?2)`, c.Scan, maxRuns)
	return err
}

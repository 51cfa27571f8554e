package state

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"math"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/internal/clip"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Until AuditEvents is in force, every command leaves one row in the table audit, as in earlier releases. Afterwards the
// leader converts these rows into events, newest first, so that the events stay one range without gaps.

// MissingRow stands in for a row that was deleted from the table audit.
var MissingRow = events.Type{Name: "audit.row-missing", Severity: events.High, Security: true,
	Doc: "An audit row of an earlier release was missing when the rows were converted. CSM never deletes one."}

func (b *batch) writeLegacyRow(a *Apply, refusal *fault.Error) error {
	var code, reason, message string
	if refusal != nil {
		code, reason, message = refusal.Code.String(), clip.Bytes(refusal.Reason, maxFaultText), clip.Bytes(refusal.Message, maxFaultText)
	}
	e := a.Envelope
	sum := sha256.Sum256(e.Command)
	return b.exec(`INSERT INTO audit (idx, time, actor, tenant, kind, id, correlation_id, reason, command_sha256, touched,
		fault_code, fault_reason, fault_message) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
		a.Index, b.head.clock, e.Actor, e.Tenant, e.Kind, e.Id, e.CorrelationId, e.Reason, sum[:],
		strings.Join(touchedLines(a.touched), "\n"), code, reason, message)
}

const selectLegacy = `SELECT idx, time, actor, tenant, kind, id, correlation_id, reason, command_sha256, touched,
	fault_code,
	fault_reason, fault_message FROM audit `

// scanLegacy reads a row as an event without a position.
func (r *Registry) scanLegacy(row Scanner) (events.Event, error) {
	var envelope clusterv1.Envelope
	var origin events.Origin
	var revision uint64
	var at int64
	var sum []byte
	var touched, code, reason, message string
	if err := row.Scan(&revision, &at, &origin.Actor, &envelope.Tenant, &envelope.Kind, &envelope.Id, &origin.Correlation,
		&origin.Reason, &sum, &touched, &code, &reason, &message); err != nil {
		return events.Event{}, err
	}
	lines := touchedLines(parseTouched(touched, revision))
	all := perTenant(r.ruleOf(envelope.Kind).eventType, &envelope, lines)
	e := all[0].From(origin)
	if len(all) > 1 { // a row has one position, and only the system's auditors may see several tenants
		e.Tenant, e.Touched = "", lines
	}
	e.Revision, e.Time, e.ID, e.Command = revision, time.UnixMilli(at).UTC(), eventID(envelope.Id, revision, 0), envelope.Kind
	e.Details = events.Values{"commandId": envelope.Id, "commandSha256": hex.EncodeToString(sum)}
	if code != "" {
		e.Result, e.Code, e.Message = events.ResultOf(&fault.Error{Code: fault.ParseCode(code), Reason: reason}), reason, message
	}
	return e, nil
}

// LegacyEvents is SearchEvents for the rows that are not yet converted. They have no position, so before and next are
// revisions. next is 0 at the end.
func (s *Store) LegacyEvents(ctx context.Context, q Querier, f events.Filter, before uint64, limit int) (
	found []events.Event, next uint64, err error,
) {
	const effort = 20_000 // rows that one call decodes
	to := int64(math.MaxInt64)
	if !f.To.IsZero() {
		to = f.To.UnixMilli()
	}
	rows, err := q.QueryContext(ctx, selectLegacy+`WHERE idx < ?1 AND time >= ?2 AND time <= ?3 AND instr(actor, ?4) > 0
		AND instr(tenant || touched, ?5) > 0 AND instr(kind, ?6) > 0 AND instr(touched, ?7) > 0 AND (fault_code <> '' OR NOT ?8)
		ORDER BY idx DESC`, min(before, math.MaxInt64), f.From.UnixMilli(), to, f.ActorPart(), f.Tenant, f.Command, f.Resource,
		f.Unsuccessful || f.Result != "" && f.Result != events.OK)
	if err != nil {
		return nil, 0, err
	}
	defer rows.Close()
	for n := 0; rows.Next(); n++ {
		e, err := s.registry.scanLegacy(rows)
		if err != nil {
			return nil, 0, err
		}
		matches := f.Match(e)
		if n == effort || matches && len(found) == limit {
			return found, e.Revision + 1, nil
		}
		if matches {
			found = append(found, e)
		}
	}
	return found, 0, rows.Err()
}

// convertAuditRows handles ConvertAuditRows.
func convertAuditRows(a *Apply, c *clusterv1.ConvertAuditRows) (*clusterv1.Empty, error) {
	a.Routine()
	b, err := ReadEventBounds(a.ctx, a.q)
	if err != nil || !b.Converting {
		return &clusterv1.Empty{}, err
	}
	n := min(uint64(piece(c.Rows)), b.First)
	rows, err := Collect(a.ctx, a.q, a.registry.scanLegacy, selectLegacy+"ORDER BY idx DESC LIMIT ?", n)
	if err != nil {
		return nil, err
	}
	var block openBlock
	for i := range n {
		e := MissingRow.On(events.Name)
		e.Actor, e.Time = "system", time.UnixMilli(1)
		if i < uint64(len(rows)) {
			e = rows[i]
			if err := retireLegacyRow(a, e); err != nil {
				return nil, err
			}
		}
		b.First--
		e.Seq = b.First
		if err := insertEvent(a.q, e, ""); err != nil {
			return nil, err
		}
		if block.collect(e); e.Seq%EventBlock == 0 || i == n-1 {
			if err := block.write(a.q, e.Seq/EventBlock); err != nil {
				return nil, err
			}
			block.forget()
		}
	}
	_, err = a.Exec("UPDATE audit_bounds SET first = ?, converting = ?", b.First, Flag(b.First > 0))
	return &clusterv1.Empty{}, err
}

// retireLegacyRow deletes a row, and keeps what the change feed and AppliedAt still need of it.
func retireLegacyRow(a *Apply, e events.Event) error {
	changes := parseTouched(strings.Join(e.Touched, "\n"), e.Revision)
	if len(changes) > 0 && e.Revision > a.head.changesAfter {
		if _, err := a.Exec("INSERT INTO local_changes (idx, lines) VALUES (?, ?)", e.Revision,
			string(appendChanges(nil, changes))); err != nil {
			return err
		}
	}
	if wouldKeepTime(e.Command, changes) {
		if _, err := a.Exec("INSERT INTO revision_times (idx, time) VALUES (?, ?)", e.Revision, e.Time.UnixMilli()); err != nil {
			return err
		}
	}
	_, err := a.Exec("DELETE FROM audit WHERE idx = ?", e.Revision)
	return err
}

// wouldKeepTime reports whether a command of an earlier release may be one that calls KeepTime today: a revocation or a
// restore.
func wouldKeepTime(kind string, changes []Change) bool {
	for _, c := range changes {
		if c.Verb == Updated && strings.Contains(c.Resource, "/certificates/") {
			return true
		}
	}
	return kind == Kind(&clusterv1.InheritRevocations{}) || kind == Kind(&clusterv1.BeginEra{})
}

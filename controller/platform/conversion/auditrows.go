package conversion

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Below the floor, each command left one row in the table audit. The rows become the events before audit_bounds.first,
// newest first, so that the log is one range without gaps.

// MissingRow stands in for a row that was deleted from the table audit.
var MissingRow = events.Type{Name: "audit.row-missing", Severity: events.High, Security: true,
	Doc: "An audit row of an earlier release was missing when the rows were converted. CSM never deletes one."}

func convertAuditRows(ctx context.Context, f *state.OfflineFile) error {
	var first, changesAfter uint64
	var isConverting bool
	if err := f.QueryRowContext(ctx, "SELECT first, converting, changes_after FROM audit_bounds, meta").
		Scan(&first, &isConverting, &changesAfter); err != nil || !isConverting {
		return err
	}

	for first > 0 {
		size := (first-1)%state.EventBlock + 1
		block, err := state.Collect(ctx, f, scanRow, `SELECT idx, time, actor, tenant, kind, id, correlation_id, reason, command_sha256,
			touched, fault_code, fault_reason, fault_message FROM audit ORDER BY idx DESC LIMIT ?`, size)
		if err != nil {
			return fmt.Errorf("read the audit rows: %w", err)
		}
		for _, e := range block {
			if err := retireRow(ctx, f, e, changesAfter); err != nil {
				return fmt.Errorf("delete audit row %d: %w", e.Revision, err)
			}
		}

		for uint64(len(block)) < size {
			missing := MissingRow.On(events.Name)
			missing.Actor, missing.Time = "system", time.UnixMilli(1)
			block = append(block, missing)
		}
		for i := range block {
			first--
			block[i].Seq = first
		}
		if err := f.InsertBlock(block); err != nil {
			return fmt.Errorf("store the audit events from %d: %w", first, err)
		}
	}

	_, err := f.ExecContext(ctx, "UPDATE audit_bounds SET first = 0, converting = 0")
	return err
}

// scanRow reads a row as an event without a position.
func scanRow(row state.Scanner) (events.Event, error) {
	var origin events.Origin
	var revision uint64
	var at int64
	var sum []byte
	var tenant, kind, id, touched, code, reason, message string
	if err := row.Scan(&revision, &at, &origin.Actor, &tenant, &kind, &id, &origin.Correlation, &origin.Reason, &sum, &touched,
		&code, &reason, &message); err != nil {
		return events.Event{}, err
	}

	e := eventAbout(typeOf(kind), tenant, touched).From(origin)
	eventID := sha256.Sum256(fmt.Appendf(nil, "%s %d 0", id, revision))
	e.Revision, e.Time, e.ID, e.Command = revision, time.UnixMilli(at).UTC(), hex.EncodeToString(eventID[:16]), kind
	e.Details = events.Values{"commandId": id, "commandSha256": hex.EncodeToString(sum)}
	if code != "" {
		e.Result, e.Code, e.Message = events.ResultOf(&fault.Error{Code: fault.ParseCode(code), Reason: reason}), reason, message
	}
	return e, nil
}

// eventAbout chooses the event's resource and tenant. touched has a line "VERB name" for each resource.
func eventAbout(t events.Type, tenant, touched string) events.Event {
	var lines, tenants []string
	firstOf := map[string]string{}
	for line := range strings.SplitSeq(touched, "\n") {
		verb, name, _ := strings.Cut(line, " ")
		if verb == "" || name == "" {
			continue
		}
		lines = append(lines, line)
		if owner := events.TenantOf(name); firstOf[owner] == "" {
			firstOf[owner], tenants = name, append(tenants, owner)
		}
	}
	slices.Sort(tenants)

	e := t.On("")
	switch {
	case len(slices.DeleteFunc(slices.Clone(tenants), func(owner string) bool { return owner == "" })) > 1:
		e = t.On(firstOf[tenants[0]])
		e.Tenant, tenant = "", "" // only the system's auditors may see several tenants
	case len(tenants) > 0:
		e = t.On(firstOf[tenants[len(tenants)-1]])
	}
	e.Tenant, e.Touched = cmp.Or(e.Tenant, tenant), lines
	return e
}

//go:embed commands.txt
var commandsFile string

var commandTypes = sync.OnceValue(func() map[string]events.Type {
	types := map[string]events.Type{}
	for line := range strings.Lines(commandsFile) {
		if fields := strings.Fields(line); fields[0] != "#" {
			severity, _ := events.ParseSeverity(fields[2]) // a test reads each line
			types[fields[0]] = events.Type{Name: fields[1], Severity: severity, Security: fields[3] == "true"}
		}
	}
	return types
})

var wordStart = regexp.MustCompile(`([a-z])([A-Z])`)

// typeOf names a command that commands.txt lacks after its words: AskHealth gives "health.ask".
func typeOf(kind string) events.Type {
	command := kind[strings.LastIndexByte(kind, '.')+1:]
	if t, ok := commandTypes()[command]; ok {
		return t
	}

	verb, noun, _ := strings.Cut(strings.ToLower(wordStart.ReplaceAllString(command, "$1-$2")), "-")
	return events.Type{Name: cmp.Or(noun, "command") + "." + cmp.Or(verb, "unknown")}
}

// retireRow deletes a row, and keeps what the change feed and state.AppliedAt still need of it.
func retireRow(ctx context.Context, f *state.OfflineFile, e events.Event, changesAfter uint64) error {
	if len(e.Touched) > 0 && e.Revision > changesAfter {
		var feed strings.Builder
		for _, line := range e.Touched {
			fmt.Fprintln(&feed, e.Revision, line)
		}
		if _, err := f.ExecContext(ctx, "INSERT INTO local_changes (idx, lines) VALUES (?, ?)", e.Revision, feed.String()); err != nil {
			return err
		}
	}
	if isRevocationOrRestore(e) {
		if _, err := f.ExecContext(ctx, "INSERT INTO revision_times (idx, time) VALUES (?, ?)", e.Revision, e.Time.UnixMilli()); err != nil {
			return err
		}
	}
	_, err := f.ExecContext(ctx, "DELETE FROM audit WHERE idx = ?", e.Revision)
	return err
}

func isRevocationOrRestore(e events.Event) bool {
	changesCertificate := slices.ContainsFunc(e.Touched, func(line string) bool {
		return strings.HasPrefix(line, "MODIFIED ") && strings.Contains(line, "/certificates/")
	})
	return changesCertificate || strings.HasSuffix(e.Command, ".InheritRevocations") || strings.HasSuffix(e.Command, ".BeginEra")
}

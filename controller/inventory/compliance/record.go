package compliance

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// maxPart is the size at which a command is sent. An envelope holds 128 KiB, and one row is smaller than the rest.
	maxPart = 48 << 10
	// maxSingleEvents is how many changed findings of one command get an event each. More get one summary.
	maxSingleEvents = 3
)

// FindingChanges are the changes to the findings of one rule. The fields are those of clusterv1.RecordAssessment.
type FindingChanges struct {
	Rule              string
	Put               []RiskFinding
	Resolved, Dropped []string
}

// Record stores an assessment. It sends only the results that differ from those of previous.
func Record(ctx context.Context, log state.Log, tenant string, previous, next Assessment, changes []FindingChanges) error {
	part := &clusterv1.RecordAssessment{}
	var err error
	sendAbove := func(size int) {
		if err != nil || proto.Size(part) <= size {
			return
		}
		rule := part.Rule
		part.Tenant, part.StartMs = tenant, next.Time.UnixMilli()
		_, err = log.Propose(ctx, state.Proposal{Actor: "system", Tenant: tenant, Command: part})
		part = &clusterv1.RecordAssessment{Rule: rule}
	}
	for _, c := range changes {
		part.Rule, part.Resolved, part.Dropped = c.Rule, c.Resolved, c.Dropped
		for _, f := range c.Put {
			sendAbove(maxPart)
			part.Findings = append(part.Findings,
				&clusterv1.AssessedFinding{Name: f.Name, Resource: f.Resource, Risk: uint32(f.Risk), Body: encode(f.Violation)})
		}
		sendAbove(0)
	}
	before, after := rowsOf(previous), rowsOf(next)
	for key := range before {
		if after[key] == nil {
			after[key] = nil
		}
	}
	for _, key := range slices.Sorted(maps.Keys(after)) {
		if !bytes.Equal(before[key], after[key]) {
			sendAbove(maxPart - len(after[key]))
			part.Rows = append(part.Rows, &clusterv1.AssessmentRow{Key: key, Body: after[key]})
		}
	}
	part.Last = true
	sendAbove(0)
	return err
}

func rowsOf(a Assessment) map[string][]byte {
	rows := map[string][]byte{}
	for _, r := range a.Rules {
		rows[ruleKey+r.ID] = encode(r)
	}
	for _, p := range a.Profiles {
		rows[profileKey+p.ID] = encode(p)
	}
	return rows
}

// Equal reports whether two violations would be stored alike.
func (v Violation) Equal(other Violation) bool { return bytes.Equal(encode(v), encode(other)) }

// encode does not escape HTML, which would make text up to six times as large.
func encode(v any) []byte {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // the types hold only strings, integers, booleans and times
	return out.Bytes()
}

func recordAssessment(a *state.Apply, c *clusterv1.RecordAssessment) (*clusterv1.Empty, error) {
	a.Routine()
	var started int64
	known, err := state.Found(a.QueryRow(`SELECT started_ms FROM compliance_runs WHERE tenant = ?`, c.Tenant).Scan(&started))
	if err != nil {
		return nil, err
	}
	if started > c.StartMs && started <= a.Now.UnixMilli() {
		return nil, fault.New(fault.Stale, "assessment-overtaken", "a newer assessment has been recorded")
	}
	if !known { // the checks of creations refuse this if the tenant has been deleted meanwhile
		a.Touch(state.Created, AssessmentName(c.Tenant)+"/results")
	}
	if c.Last {
		a.Touch(state.Updated, AssessmentName(c.Tenant))
	}
	if _, err := a.Exec(`INSERT INTO compliance_runs VALUES (?1, ?2, iif(?3, ?2, 0))
		ON CONFLICT DO UPDATE SET started_ms = ?2, finished_ms = iif(?3, ?2, finished_ms)`, c.Tenant, c.StartMs, c.Last); err != nil {
		return nil, err
	}
	for _, step := range []func(*state.Apply, *clusterv1.RecordAssessment) error{putRows, putFindings, deleteFindings, reopen} {
		if err := step(a, c); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

func putRows(a *state.Apply, c *clusterv1.RecordAssessment) (err error) {
	for _, row := range c.Rows {
		if len(row.Body) == 0 {
			_, err = a.Exec(`DELETE FROM compliance_results WHERE tenant = ? AND key = ?`, c.Tenant, row.Key)
		} else {
			_, err = a.Exec(`INSERT OR REPLACE INTO compliance_results VALUES (?,?,?)`, c.Tenant, row.Key, row.Body)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func putFindings(a *state.Apply, c *clusterv1.RecordAssessment) error {
	var opened []RiskFinding
	for _, f := range c.Findings {
		n, err := state.Affected(a.Exec(`UPDATE compliance_findings SET risk = ?, body = ?, revision = ? WHERE name = ?`,
			f.Risk, f.Body, a.Index, f.Name))
		if err != nil {
			return err
		}
		if n > 0 {
			a.Touch(state.Updated, f.Name)
			continue
		}
		if _, err := a.Exec(`INSERT INTO compliance_findings (name, tenant, rule, resource, risk, body, create_ms, revision)
			VALUES (?,?,?,?,?,?,?,?)`, f.Name, c.Tenant, c.Rule, f.Resource, f.Risk, f.Body, a.Now.UnixMilli(), a.Index); err != nil {
			return err
		}
		added, err := ReadFinding(a.Context(), a.Querier(), f.Name, a.Now)
		if err != nil {
			return err
		}
		opened = append(opened, added)
		a.Touch(state.Created, f.Name)
	}
	announce(a, eventOpen, c.Tenant, c.Rule, "not met", opened)
	return nil
}

func deleteFindings(a *state.Apply, c *clusterv1.RecordAssessment) error {
	var resolved []RiskFinding
	for i, name := range slices.Concat(c.Resolved, c.Dropped) {
		f, err := ReadFinding(a.Context(), a.Querier(), name, a.Now)
		switch {
		case fault.Is(err, fault.NotFound):
			continue
		case err != nil:
			return err
		case i < len(c.Resolved):
			resolved = append(resolved, f)
		case f.Pinned() && len(c.Findings) > 0:
			continue // a person pinned it while the assessment was making room for a higher risk
		}
		if _, err := a.Exec(`DELETE FROM compliance_findings WHERE name = ?`, name); err != nil {
			return err
		}
		a.Touch(state.Deleted, name)
	}
	announce(a, eventResolve, c.Tenant, c.Rule, "resolved", resolved)
	return nil
}

// reopen announces each expired exception once. Readers compare the time themselves.
func reopen(a *state.Apply, c *clusterv1.RecordAssessment) error {
	if !c.Last {
		return nil
	}
	const where = `WHERE tenant = ? AND accepted_until_ms BETWEEN 1 AND ? AND NOT expiry_recorded`
	expired, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (RiskFinding, error) { return scanFinding(r, a.Now) },
		findingColumns+where+` ORDER BY name`, c.Tenant, a.Now.UnixMilli())
	if err != nil || len(expired) == 0 {
		return err
	}
	for _, f := range expired {
		a.Touch(state.Updated, f.Name)
	}
	announce(a, eventReopen, c.Tenant, "", "exception expired", expired)
	_, err = a.Exec(`UPDATE compliance_findings SET expiry_recorded = 1, revision = ? `+where, a.Index, c.Tenant, a.Now.UnixMilli())
	return err
}

// announce records an event for each of a few findings, or one event for many.
func announce(a *state.Apply, t events.Type, tenant, rule, what string, all []RiskFinding) {
	record := func(e events.Event, risk int) {
		if t != eventResolve {
			e.Severity, _ = events.ParseSeverity(LevelOf(risk))
		}
		a.Record(e.With("risk", strconv.Itoa(risk)))
	}
	if len(all) > maxSingleEvents {
		e := t.On(resource.Tenant(tenant)+"/findings").With("rule", rule)
		e.Count, e.Message = len(all), fmt.Sprintf("%s: %d findings", what, len(all))
		record(e, slices.MaxFunc(all, func(x, y RiskFinding) int { return x.Risk - y.Risk }).Risk)
		return
	}
	for _, f := range all {
		e := f.event(t)
		if e.Message = fmt.Sprintf("%s (%s)", f.Problem, f.Label); t != eventOpen {
			e.Message = what + ": " + e.Message
		}
		record(e, f.Risk)
	}
}

package compliance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The states of a remediation.
const (
	Running   = "running"
	Succeeded = "succeeded"
	Failed    = "failed"
)

const (
	budgetPeriod = 24 * time.Hour
	// remediationsKept bounds a tenant's finished remediations, besides those that still count against the budget.
	remediationsKept = 200
)

// Remediation is one run of a finding's remedy.
type Remediation struct {
	Name    string `json:"name" example:"tenants/default/remediations/renew-1842"`
	Finding string `json:"finding"`
	Rule    string `json:"rule"`
	ProposedStep
	Automatic bool      `json:"automatic"`
	Actor     string    `json:"actor"`
	State     string    `json:"state" enum:"running,succeeded,failed"`
	Reference string    `json:"reference,omitempty" doc:"the store's generation, or the rollout"`
	Detail    string    `json:"detail,omitempty" doc:"why it failed"`
	StartTime time.Time `json:"startTime"`
	EndTime   time.Time `json:"endTime,omitzero"`
}

const remediationColumns = `SELECT name, finding, rule, action, target, automatic, actor, state, reference, detail, start_ms, end_ms
	FROM compliance_remediations `

func scanRemediation(s state.Scanner) (r Remediation, err error) {
	err = s.Scan(&r.Name, &r.Finding, &r.Rule, &r.Action, &r.Target, &r.Automatic, &r.Actor, &r.State, &r.Reference, &r.Detail,
		state.Millis(&r.StartTime), state.Millis(&r.EndTime))
	return r, err
}

// ReadRemediations returns the remediations of a tenant, or of all tenants for "-", newest first.
func ReadRemediations(ctx context.Context, q state.Querier, tenant string) ([]Remediation, error) {
	return state.Collect(ctx, q, scanRemediation,
		remediationColumns+`WHERE tenant = ?1 OR ?1 = '-' ORDER BY start_ms DESC, name`, tenant)
}

// ReadRunning returns the running remediations of all tenants.
func ReadRunning(ctx context.Context, q state.Querier) ([]Remediation, error) {
	return state.Collect(ctx, q, scanRemediation, remediationColumns+`WHERE state = ? ORDER BY name`, Running)
}

// ReadRemediation returns one remediation by its full name.
func ReadRemediation(ctx context.Context, q state.Querier, name string) (Remediation, error) {
	r, err := scanRemediation(q.QueryRowContext(ctx, remediationColumns+`WHERE name = ?`, name))
	if found, err := state.Found(err); err != nil || found {
		return r, err
	}
	return r, fault.New(fault.NotFound, "no-remediation", "there is no remediation %.80q", resource.Last(name)).
		Do("see `csm compliance finding remediations`")
}

// AutomaticTenants returns the IDs of the tenants that have automatic actions and are not stopped.
func AutomaticTenants(ctx context.Context, q state.Querier) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT tenant FROM compliance_settings WHERE automatic <> '' AND stopped_by = ''`)
}

// CheckRemediation returns why a remediation may not start now, or nil. Apply decides by it, and the leader asks it
// first so that it proposes nothing in vain.
func CheckRemediation(ctx context.Context, q state.Querier, c *clusterv1.StartRemediation, now time.Time) error {
	tenant := events.TenantOf(c.Finding)
	frozen, err := freeze.At(ctx, q, c.Scope, now)
	if err != nil {
		return err
	}
	if frozen != nil {
		return fault.New(fault.Refused, "frozen", "%s is frozen: %s", frozen.Scope, frozen.Reason).Do("wait until the freeze is lifted")
	}
	history, err := ReadRemediations(ctx, q, tenant)
	if err != nil {
		return err
	}
	for _, r := range history {
		if r.State == Running && (r.Target == c.Target || c.Automatic) {
			return fault.New(fault.Conflict, "remediation-running", "remediation %s is still running", resource.Last(r.Name)).
				Do("see `csm compliance finding remediations`")
		}
	}
	if !c.Automatic {
		return nil
	}
	settings, err := ReadSettings(ctx, q, tenant)
	if err != nil {
		return err
	}
	return settings.checkAutomatic(c, history, now)
}

func (s Settings) checkAutomatic(c *clusterv1.StartRemediation, history []Remediation, now time.Time) error {
	if s.StoppedBy != "" || !slices.Contains(s.Automatic, c.Action) {
		return fault.New(fault.Refused, "not-automatic", "%s does not run automatically", c.Action)
	}
	spent := 0
	for _, r := range history {
		if now.Sub(r.StartTime) >= budgetPeriod {
			continue
		}
		if r.Target == c.Target { // the remedy did not help, or no assessment has seen its effect yet
			return fault.New(fault.Refused, "remediated-recently", "%s was remediated within the last 24 hours", c.Target)
		}
		if r.Automatic {
			spent++
		}
	}
	if spent >= s.Budget {
		return fault.New(fault.Exhausted, "budget-spent", "%d automatic remediations started within the last 24 hours", spent)
	}
	return nil
}

func startRemediation(a *state.Apply, c *clusterv1.StartRemediation) (*clusterv1.StartedRemediation, error) {
	f, err := ReadFinding(a.Context(), a.Querier(), c.Finding, a.Now)
	if err != nil {
		return nil, err
	}
	if f.Remedy == nil || *f.Remedy != (ProposedStep{c.Action, c.Target}) || c.Automatic && f.State != Open {
		return nil, fault.New(fault.Stale, "finding-changed", "the finding has changed").Do("look at it again")
	}
	if err := CheckRemediation(a.Context(), a.Querier(), c, a.Now); err != nil {
		return nil, err
	}
	tenant := events.TenantOf(c.Finding)
	name := fmt.Sprintf("%s/remediations/%s-%d", resource.Tenant(tenant), c.Action, a.Index)
	if _, err := a.Exec(`INSERT INTO compliance_remediations (name, tenant, finding, rule, action, target, automatic, actor, state,
		start_ms) VALUES (?,?,?,?,?,?,?,?,?,?)`, name, tenant, c.Finding, f.Rule, c.Action, c.Target, state.Flag(c.Automatic),
		a.Envelope.GetActor(), Running, a.Now.UnixMilli()); err != nil {
		return nil, err
	}
	a.Record(Remediation{Name: name, Finding: f.Name, Rule: f.Rule, ProposedStep: *f.Remedy}.event(eventStart))
	a.Touch(state.Created, name)
	_, err = a.Exec(`DELETE FROM compliance_remediations WHERE state <> ?1 AND (NOT automatic OR start_ms < ?2) AND name IN
		(SELECT name FROM compliance_remediations WHERE tenant = ?3 ORDER BY start_ms DESC, name LIMIT -1 OFFSET ?4)`,
		Running, a.SteadyNow().Add(-budgetPeriod).UnixMilli(), tenant, remediationsKept)
	return &clusterv1.StartedRemediation{Name: name}, err
}

func (r Remediation) event(t events.Type) events.Event {
	e := t.On(r.Name).With("action", r.Action).With("rule", r.Rule)
	e.Related = []string{r.Finding, r.Target}
	return e
}

func updateRemediation(a *state.Apply, c *clusterv1.UpdateRemediation) (*clusterv1.Empty, error) {
	a.Routine()
	r, err := ReadRemediation(a.Context(), a.Querier(), c.Name)
	if err != nil || r.State != Running {
		return &clusterv1.Empty{}, err
	}
	switch c.State {
	case Succeeded:
		a.Record(r.event(eventComplete))
	case Failed:
		a.Record(r.event(eventFail).With("detail", c.Detail))
		if _, err := changeSettings(a, events.TenantOf(c.Name), func(s *Settings) { s.StoppedBy = c.Name }); err != nil {
			return nil, err
		}
	}
	a.Touch(state.Updated, c.Name)
	_, err = a.Exec(`UPDATE compliance_remediations SET state = ?1, reference = ?2, detail = ?3, end_ms = iif(?1 = ?4, 0, ?5)
		WHERE name = ?6`, c.State, c.Reference, c.Detail, Running, a.Now.UnixMilli(), c.Name)
	return &clusterv1.Empty{}, err
}

func resumeRemediation(a *state.Apply, c *clusterv1.ResumeRemediation) (*clusterv1.Empty, error) {
	old, err := changeSettings(a, c.Tenant, func(s *Settings) { s.StoppedBy = "" })
	a.Record(eventResume.On(SettingsName(c.Tenant)).With("stoppedBy", old.StoppedBy))
	return &clusterv1.Empty{}, err
}

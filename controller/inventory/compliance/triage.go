package compliance

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	maxException = 366 * 24 * time.Hour
	// maxPinned bounds a tenant's findings that have an exception or an assigned owner.
	maxPinned = 1000
)

// Pinned reports whether a person has worked on the finding. It then stays listed until it is resolved.
func (f RiskFinding) Pinned() bool { return f.Assigned || f.Exception != nil }

// pin returns the finding that a person is about to change.
func pin(a *state.Apply, name string) (RiskFinding, error) {
	f, err := ReadFinding(a.Context(), a.Querier(), name, a.Now)
	if err != nil {
		return f, err
	}
	var n int
	err = a.QueryRow(`SELECT count(*) FROM compliance_findings WHERE tenant = ? AND (owner <> '' OR accepted_until_ms > 0)`,
		events.TenantOf(name)).Scan(&n)
	if err == nil && n >= maxPinned && !f.Pinned() {
		err = fault.New(fault.Exhausted, "too-many-exceptions", "%d findings already have an exception or an assigned owner", n).
			Do("resolve some, or change the rule")
	}
	a.Touch(state.Updated, name)
	return f, err
}

func assignFinding(a *state.Apply, c *clusterv1.AssignFinding) (*clusterv1.Empty, error) {
	f, err := pin(a, c.Name)
	if err != nil {
		return nil, err
	}
	a.Record(f.event(eventAssign).Changed(events.Values{"owner": f.Owner}, events.Values{"owner": c.Owner}))
	_, err = a.Exec(`UPDATE compliance_findings SET owner = ?, revision = ? WHERE name = ?`, c.Owner, a.Index, c.Name)
	return &clusterv1.Empty{}, err
}

func acceptFinding(a *state.Apply, c *clusterv1.AcceptFinding) (*clusterv1.Empty, error) {
	until, shown := state.Time(c.UntilMs), "withdrawn"
	if c.UntilMs != 0 {
		if shown = until.Format(time.RFC3339); !until.After(a.Now) || until.Sub(a.Now) > maxException {
			return nil, fault.New(fault.Invalid, "bad-expiry", "an exception cannot expire at %s", shown).
				Do("choose a time within the next 366 days")
		}
	}
	f, err := pin(a, c.Name)
	if err != nil {
		return nil, err
	}
	e := f.event(eventAccept).With("until", shown)
	e.Reason = c.Reason
	a.Record(e)
	_, err = a.Exec(`UPDATE compliance_findings SET accepted_by = ?, accepted_reason = ?, accepted_until_ms = ?, expiry_recorded = 0,
		revision = ? WHERE name = ?`, a.Envelope.GetActor(), c.Reason, c.UntilMs, a.Index, c.Name)
	return &clusterv1.Empty{}, err
}

// closeFinding refuses a finding whose subject is still observed, because the next assessment would open it again.
func closeFinding(a *state.Apply, c *clusterv1.CloseFinding) error {
	f, err := ReadFinding(a.Context(), a.Querier(), c.Name, a.Now)
	if err != nil {
		return err
	}
	if f.MissingSince.IsZero() {
		return fault.New(fault.Refused, "finding-observed", "the subject of this finding is still assessed").
			Do("repair it; if it is retired, remove it from its scan or cluster and run `csm compliance assess`")
	}
	e := f.event(eventClose)
	e.Reason = c.Reason
	a.Record(e)
	a.Touch(state.Deleted, c.Name)
	_, err = a.Exec(`DELETE FROM compliance_findings WHERE name = ?`, c.Name)
	return err
}

// event returns an event that also appears in the history of the finding's subject.
func (f RiskFinding) event(t events.Type) events.Event {
	e := t.On(f.Name).With("rule", f.Rule).With("subject", f.Label).With("owner", f.Owner)
	e.Related = []string{f.Resource}
	return e
}

package compliance

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// MaxFindings is how many findings of one rule are listed, besides those that have an exception or an assigned owner.
const MaxFindings = 100

// The states of a finding. A resolved finding is deleted, and its event remains.
const (
	Open     = "open"
	Accepted = "accepted"
)

// RiskFinding is a subject that does not meet an enforced rule.
type RiskFinding struct {
	Name string `json:"name" example:"tenants/default/findings/5f0c9a7e41d2b386"`
	Violation
	// Command is not stored. The routes derive it from the rule.
	Command    *health.RemedyCommand `json:"command,omitempty" doc:"the command of the advice; only for a built-in rule"`
	State      string                `json:"state" enum:"open,accepted"`
	Assigned   bool                  `json:"assigned,omitempty" doc:"a person has set the owner"`
	Exception  *FindingException     `json:"exception,omitempty" doc:"the exception, also after it has expired"`
	CreateTime time.Time             `json:"createTime"`
	Revision   uint64                `json:"revision"`
}

// Violation is the part of a finding that an assessment computes.
type Violation struct {
	Rule     string        `json:"rule" example:"certificate-key-strength"`
	Title    string        `json:"title" doc:"what the rule requires"`
	Problem  string        `json:"problem" doc:"what is wrong" example:"A certificate has a weak key"`
	Resource string        `json:"resource" doc:"the subject"`
	Label    string        `json:"label" doc:"the subject's name for people" example:"CN=db1.example.net"`
	Evidence string        `json:"evidence" doc:"the values that the rule read" example:"key size: 1024 bits"`
	Risk     int           `json:"risk" doc:"from 1 to 100: the sum of the reasons' points"`
	Level    string        `json:"level" enum:"low,medium,high,critical" doc:"medium from 25, high from 50, critical from 75"`
	Reasons  []RiskReason  `json:"reasons"`
	Owner    string        `json:"owner,omitempty"`
	Advice   string        `json:"advice,omitempty" doc:"what a person can do"`
	Remedy   *ProposedStep `json:"remedy,omitempty" doc:"what CSM can do"`

	Source       string    `json:"source,omitempty" doc:"the origin of the evidence" example:"scan dmz"`
	ObserveTime  time.Time `json:"observeTime,omitzero" doc:"when the source last confirmed it, within an hour"`
	Unconfirmed  string    `json:"unconfirmed,omitempty" doc:"why the latest assessment could not confirm the evidence"`
	MissingSince time.Time `json:"missingSince,omitzero" doc:"since when no source reports the subject; the finding can then be closed"`
	Places       []string  `json:"places,omitempty" doc:"some places of the certificate; its successor there inherits the finding"`
}

// RiskReason is one part of a risk score.
type RiskReason struct {
	Points int    `json:"points"`
	Reason string `json:"reason" example:"it is served on the network"`
}

// The actions of remedies.
const (
	Renew   = verdict.Renew
	Rollout = verdict.Rollout
	Revoke  = verdict.Revoke
)

// Actions lists all actions.
var Actions = []string{Renew, Rollout, Revoke}

// ProposedStep is a remedy that CSM can carry out.
type ProposedStep struct {
	Action string `json:"action" enum:"renew,rollout,revoke"`
	Target string `json:"target" doc:"the store to renew, the cluster to roll out, or the certificate to revoke"`
}

// FindingException accepts the risk of a finding for a limited time. The rule remains not met.
type FindingException struct {
	Actor      string    `json:"actor"`
	Reason     string    `json:"reason"`
	ExpireTime time.Time `json:"expireTime"`
}

// LevelOf returns the level of a risk score.
func LevelOf(risk int) string { return verdict.Levels[min(risk/25, len(verdict.Levels)-1)] }

// FindingName returns the name of a new finding of a rule about a subject.
func FindingName(tenant, rule, subject string) string {
	sum := sha256.Sum256([]byte(rule + "\x00" + subject))
	return resource.Tenant(tenant) + "/findings/" + hex.EncodeToString(sum[:8])
}

const findingColumns = `SELECT name, body, owner, accepted_by, accepted_reason, accepted_until_ms, create_ms, revision
	FROM compliance_findings `

// ReadFindings returns the findings of a tenant, given by its ID, or of all tenants for "-". The highest risk comes
// first. now decides which exceptions have expired.
func ReadFindings(ctx context.Context, q state.Querier, tenant string, now time.Time) ([]RiskFinding, error) {
	scan := func(r state.Scanner) (RiskFinding, error) { return scanFinding(r, now) }
	return state.Collect(ctx, q, scan, findingColumns+`WHERE tenant = ?1 OR ?1 = '-' ORDER BY risk DESC, name`, tenant)
}

// ReadFinding returns one finding by its full name.
func ReadFinding(ctx context.Context, q state.Querier, name string, now time.Time) (RiskFinding, error) {
	f, err := scanFinding(q.QueryRowContext(ctx, findingColumns+`WHERE name = ?`, name), now)
	if found, err := state.Found(err); err != nil || found {
		return f, err
	}
	return f, fault.New(fault.NotFound, "no-finding", "there is no finding %.100q", resource.Last(name)).
		Do("it may be resolved; see `csm compliance finding list`")
}

func scanFinding(r state.Scanner, now time.Time) (RiskFinding, error) {
	f := RiskFinding{State: Open}
	var e FindingException
	var body []byte
	var owner string
	var until, created int64
	if err := r.Scan(&f.Name, &body, &owner, &e.Actor, &e.Reason, &until, &created, &f.Revision); err != nil {
		return f, err
	}
	err := json.Unmarshal(body, &f.Violation)
	f.Problem = cmp.Or(f.Problem, verdict.DefaultProblem(f.Title))
	f.Owner, f.Assigned, f.CreateTime = cmp.Or(owner, f.Owner), owner != "", state.Time(created)
	if e.ExpireTime = state.Time(until); until != 0 {
		f.Exception = &e
	}
	if now.Before(e.ExpireTime) {
		f.State = Accepted
	}
	return f, err
}

// CountOpen counts the findings without a valid exception, by tenant and level. It includes those beyond MaxFindings.
func CountOpen(ctx context.Context, q state.Querier, now time.Time) (map[[2]string]int, error) {
	counts := map[[2]string]int{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (tenant string, err error) {
		var risk, n int
		err = r.Scan(&tenant, &risk, &n)
		counts[[2]string{tenant, LevelOf(risk)}] += n
		return tenant, err
	}, `SELECT tenant, risk, count(*) FROM compliance_findings WHERE accepted_until_ms <= ? GROUP BY tenant, risk`, now.UnixMilli())
	if err != nil {
		return nil, err
	}
	_, err = state.Collect(ctx, q, func(r state.Scanner) (tenant string, err error) {
		var rule RuleResult
		err = r.Scan(&tenant, state.JSON(&rule))
		for level, n := range CountOpenIn(Assessment{Rules: []RuleResult{rule}}, nil) {
			counts[[2]string{tenant, level}] += n
		}
		return tenant, err
	}, `SELECT tenant, body FROM compliance_results WHERE CAST(body AS TEXT) ->> 'unlisted' > 0`)
	return counts, err
}

// ResourcesFailing returns the resources of all tenants that have a finding of a rule, with or without an exception.
func ResourcesFailing(ctx context.Context, store *state.Store, rule string) ([]string, error) {
	return state.Select(ctx, store, state.Text, `SELECT resource FROM compliance_findings WHERE rule = ?`, rule)
}

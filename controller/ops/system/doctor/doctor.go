// Package doctor ranks what is wrong with a system, and names the next command and the runbook for each finding.
//
// It only judges facts; it reads nothing. A controller gathers the facts for its diagnosis route. csm uses the same
// rules on what it can read itself when a controller does not offer that route.
package doctor

import (
	"cmp"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// The severities of a finding, worst first.
const (
	Critical = "critical"
	Warning  = "warning"
	Info     = "info"
)

// CheckRestart is the check of the warning against a restart, which only the doctor prints. health.Checks has the others.
const CheckRestart = "restart"

var (
	severityOrder = []string{Critical, Warning, Info}
	checkOrder    = append([]string{CheckRestart}, health.Checks...)
)

// DoctorFinding is one thing that an operator should know. Its name is unique among the schemas of the REST API.
type DoctorFinding struct {
	Severity string `json:"severity" enum:"critical,warning,info"`
	Code     string `json:"code" example:"leaf-expires" doc:"stable word for the kind of finding"`
	Check    string `json:"check" example:"expiry" doc:"the part of csm check that it belongs to"`
	Resource string `json:"resource,omitempty" example:"tenants/default/clusters/prod-eu/nodes/n7" doc:"full name"`
	Subject  string `json:"subject,omitempty" example:"prod-eu/n7" doc:"the resource as csm shows it"`
	Message  string `json:"message" example:"the certificate of store node expires in 6d"`
	Next     string `json:"next,omitempty" example:"csm node renew prod-eu/n7 --wait" doc:"what to do next"`
	Runbook  string `json:"runbook,omitempty" format:"uri"`

	Headline string                `json:"headline,omitempty" doc:"a short form of a message that holds a list of keys or a raw error"`
	Type     string                `json:"type,omitempty" example:"leaf-expires" doc:"type of the condition; it differs from code only for controllers"`
	Command  *health.RemedyCommand `json:"command,omitempty" doc:"the command of next, if it has one"`
	CausedBy string                `json:"causedBy,omitempty" example:"held" doc:"type of its root cause, on the same node, on the cluster or on its nodes"`
	WaitsFor string                `json:"waitsFor,omitempty" example:"restore:resume" doc:"work waits for a person with this permission"`
	Advice   bool                  `json:"advice,omitempty" doc:"it does not make the system degraded"`
}

// Finding is the short name of DoctorFinding.
type Finding = DoctorFinding

// Diagnosis is the result of all rules.
type Diagnosis struct {
	Findings       []Finding `json:"findings" doc:"worst first"`
	Nodes          int       `json:"nodes" example:"12" doc:"nodes that were examined"`
	ConnectedNodes int       `json:"connectedNodes" example:"12" doc:"nodes whose agent is connected"`
	FirstExpiry    time.Time `json:"firstExpiry,omitzero" doc:"when the first certificate in the nodes' stores expires"`

	Lacks   []Finding         `json:"lacks,omitempty" doc:"what a system in production should still get; only for callers with a system-wide role, and not in a trial"`
	Omitted []OmittedFindings `json:"omitted,omitempty" doc:"only in a brief diagnosis: one entry for each finding"`
}

// Facts are all that the rules read.
type Facts struct {
	Now    time.Time
	Status api.Status
	Nodes  []api.Node
	// Diagnosed holds the conditions from the features' slower checks, which the status does not show.
	Diagnosed []api.Condition
	// Problems holds the conditions behind Status.Problems. Only a controller knows them; csm leaves it empty.
	Problems []health.Condition
}

// Limits are the remaining lifetimes at which a node's certificate is a warning, or critical.
type Limits struct{ Warning, Critical time.Duration }

// DefaultLimits warn at 21 days, when renewal has failed for about a week.
var DefaultLimits = Limits{Warning: health.LeafWarning, Critical: health.LeafError}

var rules = []func(Facts, Limits) []Finding{
	doNotRestart, noQuorum, controllerProblems, mixedVersions, expiringLeaves, systemConditions, freezes, nodeConditions,
	gracePeriod,
}

// Diagnose runs all rules.
func Diagnose(f Facts, l Limits) Diagnosis {
	d := Diagnosis{Findings: []Finding{}, Nodes: len(f.Nodes)}
	for _, rule := range rules {
		d.Findings = append(d.Findings, rule(f, l)...)
	}
	foldOpenNodes(d.Findings)
	for i, x := range d.Findings {
		d.Findings[i].Headline = headlines[x.Type]
	}
	Sort(d.Findings)

	for _, n := range f.Nodes {
		if n.Agent.Connected {
			d.ConnectedNodes++
		}
		if _, first := n.WorstStore(); !first.IsZero() && (d.FirstExpiry.IsZero() || first.Before(d.FirstExpiry)) {
			d.FirstExpiry = first
		}
	}
	return d
}

// Sort orders findings by severity, root causes before consequences, outages first, and then by check. It is stable.
func Sort(findings []Finding) {
	slices.SortStableFunc(findings, func(a, b Finding) int {
		return cmp.Or(slices.Index(severityOrder, a.Severity)-slices.Index(severityOrder, b.Severity),
			cmp.Compare(a.CausedBy, b.CausedBy), outageRank(a)-outageRank(b),
			slices.Index(checkOrder, a.Check)-slices.Index(checkOrder, b.Check))
	})
}

// Runbook returns the URL of a page in docs/runbooks, or "" for an empty name.
func Runbook(name string) string {
	if name == "" {
		return ""
	}
	return "https://github.com/cassandra-security-manager/csm/blob/main/docs/runbooks/" + name + ".md"
}

func outageRank(f Finding) int {
	if health.KindOf(f.Type).Outage {
		return 0
	}
	return 1
}

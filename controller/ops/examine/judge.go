package examine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

const (
	source     = "csm examine"
	cisProfile = "cis-cassandra"
)

// Report is the result of an examination. Its JSON form is the output of `csm examine -o json`.
type Report struct {
	Verdict string `json:"verdict"`
	// Level is that of package safety.
	Level string    `json:"level"`
	Time  time.Time `json:"time"`
	// Problems are sorted worst first.
	Problems []*Problem `json:"problems"`
	// Obstacles say which nodes could not be examined in full.
	Obstacles []string              `json:"obstacles"`
	Unknown   []Unknown             `json:"unknown"`
	CIS       verdict.ProfileResult `json:"cis"`
	// Rules holds the result of every subject as evidence.
	Rules   []verdict.RuleResult `json:"rules"`
	Cluster *Cluster             `json:"cluster"`

	// undecided means that a rule which decides the verdict is unknown.
	undecided bool
}

// Unknown lists what could not be seen for one reason.
type Unknown struct {
	Topics []string `json:"topics"`
	Reason string   `json:"reason"`
}

// failure is a subject that does not meet a rule.
type failure struct {
	subject
	rule     *catalog.Rule
	evidence string
}

// Judge applies the built-in rules to what was observed.
func Judge(ctx context.Context, c *Cluster, now time.Time) *Report {
	r := &Report{Time: now.UTC().Truncate(time.Second), Cluster: c, Obstacles: c.nodeObstacles()}
	r.noteUnexamined()

	var failures []failure
	subjects, profiles := c.subjects(ctx, now), catalog.BuiltIn()
	for _, rule := range profiles[0].Rules {
		if rule.Examine != nil {
			failures = append(failures, r.apply(ctx, &rule, subjects)...)
		}
	}
	r.CIS = profiles[slices.Index(catalog.BuiltInIDs, cisProfile)].Decide(&verdict.Assessment{Time: now, Rules: r.Rules})

	r.Problems = append(c.groupByCause(failures), slices.Concat(r.judgeManagementAPI(), c.replicationProblems(), c.differences())...)
	slices.SortStableFunc(r.Problems, func(a, b *Problem) int {
		return cmp.Or(Rank(b.Severity)-Rank(a.Severity), len(b.Includes)-len(a.Includes))
	})
	v := r.decide()
	r.Verdict, r.Level = v.Text, v.Level
	return r
}

// Rank orders severities from 0 for low. It returns -1 for any other word.
func Rank(severity string) int { return slices.Index(verdict.Levels, severity) }

// Complete reports whether every node in scope was found, and nothing stood in the way of examining it.
func (r *Report) Complete() bool {
	return len(r.Obstacles) == 0 && (r.Cluster.datacenters != nil || r.Cluster.confined)
}

// Conclusive reports whether all that a good verdict needs was seen, on every node of the cluster.
func (r *Report) Conclusive() bool {
	isPartlyHidden := slices.ContainsFunc(r.Cluster.Nodes, func(n *Node) bool { return n.partlyHidden })
	sawAll := r.Complete() && r.Cluster.Roles != nil
	return sawAll && !r.undecided && !isPartlyHidden
}

// apply records the result of one rule, and returns its failures.
func (r *Report) apply(ctx context.Context, rule *catalog.Rule, subjects []subject) (failures []failure) {
	out := verdict.RuleResult{ID: rule.ID, Title: rule.Title, Subject: rule.Subject, Severity: rule.Severity, Problem: rule.Problem,
		Result: verdict.NotApplicable, Evidence: []verdict.RuleEvidence{}}

	for _, s := range subjects {
		if s.kind != rule.Subject {
			continue
		}

		result, _, cause := rule.Evaluate(ctx, s.facts)
		e := verdict.RuleEvidence{Resource: s.label, Label: s.label, Result: result, Detail: rule.Evidence(s.facts, cause),
			Source: source, ObserveTime: r.Time}
		switch result {
		case verdict.NotApplicable:
			continue
		case verdict.NotMet:
			e.Detail = cmp.Or(r.Cluster.describeFailure(rule.ID, s), e.Detail)
			failures = append(failures, failure{s, rule, e.Detail})
		case verdict.Unknown:
			e.Detail, e.ObserveTime = cmp.Or(rule.WhyMissing(s.facts, s.missing), s.otherwise), time.Time{}
			if out.Reason = cmp.Or(out.Reason, e.Detail); !s.gap {
				r.addUnknown(rule.Examine.Topic, e.Detail)
			}
			r.undecided = r.undecided || decidesVerdict(rule, s)
		}

		out.Tally.Add(result)
		out.Result, out.Evidence = out.Tally.Result(), append(out.Evidence, e)
	}

	r.Rules = append(r.Rules, out)
	return failures
}

// noteUnexamined lists the unknowns that belong to no rule.
func (r *Report) noteUnexamined() {
	c := r.Cluster
	noSession := c.reached()[0].whyNoSession

	if c.datacenters == nil {
		r.addUnknown("other nodes", cmp.Or(c.whyNoPeers, noSession))
	}
	if len(c.Skipped) > 0 {
		r.addUnknown("other nodes", "--no-peers leaves out "+few.Join(c.Skipped, shownNodes))
	}
	if c.datacenters == nil || c.AuthReplication == nil {
		r.addUnknown("replication of roles", cmp.Or(c.whyNoPeers, noSession, "system_schema.keyspaces cannot be read"))
	}
	for _, n := range c.reached() {
		if p := n.port(probe.CQL); p.Address != "" && !p.Confirmed && !n.member && n.Anonymous == nil {
			r.addUnknown("whether this is Cassandra", n.whyNoSession)
		}
		if slices.ContainsFunc(n.Ports, func(p Port) bool { return p.Problem != "" }) {
			r.addUnknown("further suites and certificates", "a probe ended early; -o json says why, and --probe-timeout may help")
		}
		if n.whyNoInternode != "" {
			r.addUnknown("internode port", n.whyNoInternode)
		}
		if n.Settings[auditSetting] == "true" && !n.logsNothing {
			r.addUnknown("audit log", "it is on in the settings, but `nodetool disableauditlog` leaves no trace there")
		}
		if others := c.unexamined(n.otherAddresses); len(others) > 0 {
			r.addUnknown("other addresses", n.cql.Host+" also stands for "+few.Join(others, shownNodes)+"; give each as a host")
		}
	}
}

func (r *Report) addUnknown(topic, reason string) {
	if i := slices.IndexFunc(r.Unknown, func(u Unknown) bool { return u.Reason == reason }); i >= 0 {
		r.Unknown[i].Topics = appendNew(r.Unknown[i].Topics, topic)
		return
	}
	r.Unknown = append(r.Unknown, Unknown{[]string{topic}, reason})
}

// nodeObstacles returns one line for each kind of obstacle.
func (c *Cluster) nodeObstacles() []string {
	var byText groups
	for _, n := range c.Nodes {
		for _, text := range n.obstacles {
			byText.add(text, n.Name)
		}
	}

	lines := []string{}
	for _, g := range byText {
		lines = append(lines, few.Join(g.members, shownNodes)+": "+g.key)
	}
	return lines
}

// decidesVerdict reports whether a good verdict needs this result. A port that is closed from here lets no stranger in from here.
func decidesVerdict(rule *catalog.Rule, s subject) bool {
	if !slices.ContainsFunc(safety.Rules, func(r *safety.Rule) bool { return r.ID == rule.ID }) {
		return false
	}
	if s.gap {
		return s.kind == catalog.Node
	}

	needsAgent := s.kind == catalog.Node && rule.WhyMissing(s.facts, s.missing) == ""
	isClosedJMX := rule.ID == "node-jmx-protected" && s.node.port(probe.JMX).Address == ""
	return !needsAgent && !isClosedJMX
}

func (r *Report) decide() safety.Verdict {
	c := r.Cluster
	name := cmp.Or(c.Name, "The cluster at "+c.reached()[0].Name)

	e := safety.Evidence{LetsAnyoneIn: slices.ContainsFunc(c.Nodes, func(n *Node) bool { return n.letsAnyoneIn })}
	e.Incomplete = !r.Conclusive()
	if len(r.Problems) > 0 {
		e.Severity, e.Problem = r.Problems[0].Severity, r.Problems[0].Title
	}

	v := safety.Decide(name, e)
	switch {
	case v.Level != safety.NoSeriousProblem:
	case len(r.Problems) > 0:
		v.Text = fmt.Sprintf("%s shows no serious problem from the network, and %s.", name, count(len(r.Problems), "lesser one"))
	default:
		v.Text = name + " shows no problem from the network."
	}
	return v
}

package safety

import (
	"fmt"
	"slices"
	"strings"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
)

// The levels of a verdict, worst first. None says "safe", because no view sees everything.
const (
	NotSafe          = "not-safe"
	AtRisk           = "at-risk"
	Unknown          = "unknown"
	NoSeriousProblem = "no-serious-problem"
)

// SafetyVerdict says whether strangers can reach the data. Its name is unique among the schemas of the REST API.
type SafetyVerdict struct {
	Level   string   `json:"level" enum:"not-safe,at-risk,unknown,no-serious-problem"`
	Text    string   `json:"text" example:"prod is at risk: a node accepts plaintext CQL."`
	Failed  []string `json:"failed,omitempty" doc:"IDs of the compliance rules that are not met, worst first"`
	Unknown []string `json:"unknown,omitempty" doc:"what CSM cannot tell"`
}

// Verdict is the short name of SafetyVerdict.
type Verdict = SafetyVerdict

// Evidence is all that decides a verdict.
type Evidence struct {
	// LetsAnyoneIn is as in Facts, for any node.
	LetsAnyoneIn bool
	// Severity and Problem are those of the worst rule that failed, or empty.
	Severity, Problem string
	// Incomplete means that a node was left out, or that a rule of this package is unknown.
	Incomplete bool
}

// Decide returns the level and the text of the verdict on the cluster or node with that name.
func Decide(name string, e Evidence) Verdict {
	switch {
	case e.LetsAnyoneIn:
		return Verdict{Level: NotSafe, Text: name + " is not safe: anyone who can reach it can read and change all its data."}
	case e.Severity == Critical:
		return Verdict{Level: NotSafe, Text: fmt.Sprintf("%s is not safe: %s.", name, asClause(e.Problem))}
	case e.Severity == High:
		return Verdict{Level: AtRisk, Text: fmt.Sprintf("%s is at risk: %s.", name, asClause(e.Problem))}
	case e.Incomplete:
		return Verdict{Level: Unknown, Text: name + " shows no serious problem, but too much is unknown for a verdict."}
	}
	return Verdict{Level: NoSeriousProblem, Text: name + " shows no serious problem in its encryption, logins, permissions and ports."}
}

func asClause(sentence string) string { return strings.ToLower(sentence[:1]) + sentence[1:] }

// Node holds the results of one node. The zero value is a node of which nothing is known.
type Node struct {
	// Observed means that the results describe a running Cassandra. Files can fail a rule, but meet none.
	Observed bool
	// ServesNoCertificate means that both ports answered without TLS.
	ServesNoCertificate bool

	letsAnyoneIn bool
	// keepsLogins is true if `csm cluster secure` cannot write the roles.
	keepsLogins bool
	ports       portList
	// accepted has the numbers of the ports that Accepting has left out.
	accepted []uint32
	// results has the order of Rules.
	results []Result
}

// OfNode applies the rules to the report of an agent.
func OfNode(i *agentv1.InstanceFacts, now time.Time) Node {
	f, ports := Facts{}, unpackPorts(i.GetObservation())
	f.addNode(i, ports)
	if works, known := readiness.DefaultPasswordProof(i, now); known {
		f.Note("default_password", works)
	}
	cql := OfPort(ports[probe.CQL].address, ports[probe.CQL].Result)
	internode := OfPort(ports[probe.Internode].address, ports[probe.Internode].Result)

	n := Node{Observed: isObserved(i), letsAnyoneIn: f.LetsAnyoneIn(), ports: portsOf(i)}
	n.keepsLogins = nodeconfig.KeepsLogins(i.GetAuthenticator(), i.GetCassandraVersion())
	n.ServesNoCertificate = cql["tls"] == false && internode["tls"] == false
	for _, r := range Rules {
		if r.Subject == endpoint {
			n.results = append(n.results, max(r.Apply(cql), r.Apply(internode)))
		} else {
			n.results = append(n.results, r.Apply(f))
		}
	}
	return n
}

func (n Node) result(rule int) Result {
	if n.results == nil {
		return NotKnown
	}
	return n.results[rule]
}

// ResultOf returns the result of the rule with an ID.
func (n Node) ResultOf(id string) Result {
	return n.result(slices.IndexFunc(Rules, func(r *Rule) bool { return r.ID == id }))
}

// LetsAnyoneIn is as in Facts.
func (n Node) LetsAnyoneIn() bool { return n.letsAnyoneIn }

// Cluster is what is known about the members of a ring.
type Cluster struct {
	Name  string
	Nodes []Node
	// Failed holds the IDs of rules that failed by other evidence. They count where no node can tell.
	Failed []string
	// Other is a weakness outside the nodes, which compliance does not assess. It decides the verdict if no rule has failed.
	Other *Rule
}

// Judge returns the verdict, and the rule that decides it. That is nil if none failed.
func (c Cluster) Judge() (Verdict, *Rule) {
	var failed []*Rule
	var unknown []string
	for i, r := range Rules {
		worst, isSeenMet := Met, false
		for _, n := range c.Nodes {
			worst = max(worst, n.result(i))
			isSeenMet = isSeenMet || n.Observed && n.result(i) == Met
		}

		if worst == NotMet || worst == NotKnown && !isSeenMet && slices.Contains(c.Failed, r.ID) {
			failed = append(failed, r)
		} else if worst == NotKnown && !slices.Contains(unknown, r.Examine.Topic) {
			unknown = append(unknown, r.Examine.Topic)
		}
	}
	slices.SortStableFunc(failed, func(a, b *Rule) int { return strings.Compare(a.Severity, b.Severity) }) // critical before high

	if slices.ContainsFunc(c.Nodes, func(n Node) bool { return !n.Observed }) {
		unknown = []string{"what a node runs with"}
	}
	e := Evidence{Incomplete: len(unknown) > 0, LetsAnyoneIn: slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.letsAnyoneIn })}

	worst := c.Other
	if len(failed) > 0 {
		worst = c.withUsableRemedy(failed[0])
	}
	if worst != nil {
		e.Severity, e.Problem = worst.Severity, worst.Problem
	}

	v := Decide(c.Name, e)
	v.Text += c.describeAccepted()
	v.Unknown = unknown
	for _, r := range failed {
		v.Failed = append(v.Failed, r.ID)
	}
	return v, worst
}

// withUsableRemedy drops the command of a rule whose stage the plan would refuse. Its Fix remains.
func (c Cluster) withUsableRemedy(r *Rule) *Rule {
	if r.ID != DefaultPassword || !slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.keepsLogins }) {
		return r
	}

	byHand := *r
	byHand.Examine.Command = ""
	return &byHand
}

func (c Cluster) describeAccepted() string {
	var ports []string
	for _, n := range c.Nodes {
		for _, port := range n.accepted {
			ports = append(ports, fmt.Sprint(port))
		}
	}
	if len(ports) == 0 {
		return ""
	}

	slices.Sort(ports)
	return " Accepted as open or unexamined: port " + strings.Join(slices.Compact(ports), ", ") + "."
}

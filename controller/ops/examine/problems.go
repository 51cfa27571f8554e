package examine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/database/replicas"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// Problem is one cause, with everything that follows from it.
type Problem struct {
	// ID is that of a compliance rule, or management-api-open, auth-replication-weak or nodes-differ.
	ID       string `json:"id"`
	Severity string `json:"severity"`
	Title    string `json:"title"`
	// Nodes is empty for a problem of the whole cluster.
	Nodes    []string `json:"nodes,omitempty"`
	Evidence []string `json:"evidence"`
	// Fix cures the problem by hand. Command is empty if CSM has no command that does.
	Fix     string `json:"fix"`
	Command string `json:"command,omitempty"`
	// Includes lists further failed rules that the same fix cures. The problem has the worst severity of all.
	Includes []string `json:"includes,omitempty"`

	staged bool
}

// NeedsStages reports whether applying the fix in one rolling restart would cut off nodes or clients.
func (p *Problem) NeedsStages() bool { return p.staged }

// groupByCause makes one problem of each failed rule, except where a failure follows from another one on the same node.
func (c *Cluster) groupByCause(failures []failure) []*Problem {
	type place struct {
		rule string
		node *Node
	}
	failed := map[place]bool{}
	for _, f := range failures {
		failed[place{f.rule.ID, f.node}], failed[place{f.rule.ID, nil}] = true, true
	}

	// Roles are in use as soon as one node asks for a login, so their problems no longer follow from a node that does not.
	if slices.ContainsFunc(c.Nodes, func(n *Node) bool { return n.Anonymous != nil && !*n.Anonymous }) {
		delete(failed, place{"node-authentication", nil})
	}

	var order []string
	own, following := map[string][]failure{}, map[string][]failure{}
	for _, f := range failures {
		causes := f.rule.Examine.Follows
		if i := slices.IndexFunc(causes, func(id string) bool { return failed[place{id, f.node}] }); i >= 0 {
			following[causes[i]] = append(following[causes[i]], f)
		} else {
			order, own[f.rule.ID] = appendNew(order, f.rule.ID), append(own[f.rule.ID], f)
		}
	}

	problems := []*Problem{}
	for _, id := range order {
		p := newProblem(own[id])
		for _, f := range following[id] {
			if p.Includes = appendNew(p.Includes, f.rule.ID); Rank(f.rule.Severity) > Rank(p.Severity) {
				p.Severity = f.rule.Severity
			}
			if len(p.Nodes) == 0 && f.rule.ID == "ring-own-superuser" { // the other fix needs that superuser
				p.Fix = f.rule.Examine.Fix + "; then, " + p.Fix
			}
		}
		problems = append(problems, p)
	}
	return problems
}

// newProblem merges the failures of one rule. Evidence names its nodes only if it does not hold for all of them.
func newProblem(failures []failure) *Problem {
	rule := failures[0].rule
	p := &Problem{ID: rule.ID, Severity: rule.Severity, Title: rule.Problem, staged: rule.Examine.Staged}
	p.Fix, p.Command = mergeFixes(failures)

	var byEvidence groups
	ports := map[string][]string{}
	for _, f := range failures {
		if f.node == nil {
			p.Evidence = append(p.Evidence, f.evidence)
			continue
		}
		p.Nodes = appendNew(p.Nodes, f.node.Name)
		byEvidence.add(f.evidence, f.node.Name)
		if number := f.port.target.Port; number != 0 {
			ports[f.evidence] = appendNew(ports[f.evidence], strconv.Itoa(int(number)))
		}
	}

	for _, g := range byEvidence {
		text := g.key
		if numbers := ports[g.key]; len(numbers) > 0 {
			text = "port " + strings.Join(numbers, ", ") + ": " + text
		}
		if len(g.members) < len(p.Nodes) {
			text += " (" + few.Join(g.members, shownNodes) + ")"
		}
		p.Evidence = append(p.Evidence, text)
	}
	return p
}

// mergeFixes names each different fix once, and the rule's command if it replaces one of them.
func mergeFixes(failures []failure) (fix, command string) {
	var fixes []string
	var ofJMX string
	for _, f := range failures {
		text, byHand := fixFor(f)
		if !byHand {
			command = f.rule.Examine.Command
		}

		if f.port.Service == probe.JMX {
			ofJMX = text
		} else {
			fixes = appendNew(fixes, text)
		}
	}

	fix = strings.Join(fixes, "; on other nodes, ")
	if fix != "" && ofJMX != "" {
		return fix + "; for JMX, " + ofJMX, command
	}
	return cmp.Or(fix, ofJMX), command
}

func (c *Cluster) replicationProblems() []*Problem {
	p := &Problem{ID: "auth-replication-weak", Severity: "medium", Title: "One node that is down can stop logins", Command: "csm cluster secure",
		Fix: "ALTER KEYSPACE system_auth: NetworkTopologyStrategy, up to 3 replicas; add one at a time, and repair"}

	l := replicas.Layout{Options: c.AuthReplication, Nodes: c.datacenters}
	switch failures, shortages := l.Failures(true), l.Shortages(); {
	case len(failures) > 0:
		p.Title, p.Evidence = "The replicas of the roles do not match the data centres", failures
	case len(shortages) > 0:
		p.Evidence = []string{"system_auth has too few replicas: " + few.Join(shortages, 5)}
	default:
		return nil
	}
	return []*Problem{p}
}

// differences names the nodes whose version, settings or ports differ from those of most nodes.
func (c *Cluster) differences() []*Problem {
	values := map[string]groups{}
	for _, n := range c.reached() {
		traits := map[string]string{"the version": n.Version}
		if n.Anonymous != nil {
			traits["a login"] = map[bool]string{true: "not required", false: "required"}[*n.Anonymous]
		}
		for _, service := range []probe.Service{probe.CQL, probe.Internode} {
			if p := n.port(service); p.Address != "" && p.Problem == "" {
				traits["the "+serviceNames[service]+" port"] = p.describeTLS()
			}
		}
		maps.Copy(traits, n.Settings)

		for trait, value := range traits {
			if g := values[trait]; value != "" {
				g.add(value, n.Name)
				values[trait] = g
			}
		}
	}

	p := &Problem{ID: "nodes-differ", Severity: "medium", Title: "Nodes differ from the others",
		Fix: "give all nodes the same release and settings, and restart them one at a time"}
	for _, trait := range slices.Sorted(maps.Keys(values)) {
		byValue := values[trait].largestFirst()
		for _, g := range byValue[1:] {
			most := byValue[0]
			odd, others := g.members, count(len(most.members), "node")
			if len(most.members) == len(odd) { // without a majority, either side may be the wrong one
				odd, others = slices.Concat(most.members, odd), few.Join(most.members, shownNodes)
			}

			p.Evidence = append(p.Evidence, fmt.Sprintf("%s is %s on %s, and %s on %s", trait, g.key, few.Join(g.members, shownNodes), most.key, others))
			for _, name := range odd {
				p.Nodes = appendNew(p.Nodes, name)
			}
		}
	}

	if len(p.Nodes) == 0 {
		return nil
	}
	return []*Problem{p}
}

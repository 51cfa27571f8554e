package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// cause holds findings of one kind on the nodes of one cluster, or a single other finding.
type cause struct {
	findings     []api.DoctorFinding
	consequences []*cause
}

// FindingsText returns one paragraph for each finding.
func FindingsText(findings []api.DoctorFinding) string {
	var b strings.Builder
	for i := range findings {
		b.WriteString((&cause{findings: findings[i : i+1]}).paragraph())
	}
	return b.String()
}

// CauseParagraphs returns one paragraph for each root cause, however many nodes have it. The worst findings must come first.
func CauseParagraphs(findings []api.DoctorFinding) (out []string) {
	type key struct{ owner, kind, causedBy, message string }
	keyOf := func(f api.DoctorFinding) key {
		owner, _, ofNode := strings.Cut(f.Resource, "/nodes/")
		if ofNode {
			return key{owner, cmp.Or(f.Type, f.Code), f.CausedBy, ""}
		}
		return key{owner, cmp.Or(f.Type, f.Code), f.CausedBy, f.Subject + f.Message}
	}

	var order []key
	causes, byKind := map[key]*cause{}, map[key]*cause{}
	for _, f := range findings {
		k := keyOf(f)
		if causes[k] == nil {
			order, causes[k] = append(order, k), &cause{}
		}
		if kind := (key{owner: k.owner, kind: k.kind}); byKind[kind] == nil && k.causedBy == "" {
			byKind[kind] = causes[k]
		}
		causes[k].findings = append(causes[k].findings, f)
	}

	var roots []*cause
	for _, k := range order {
		c := causes[k]
		cluster := resource.Cluster(resource.Segment(k.owner, "tenants"), resource.Segment(k.owner, "clusters"))

		// A critical finding keeps its own paragraph, with its remedy. That of a lost protection cures all its consequences.
		standsAlone := c.findings[0].Severity == "critical" && k.causedBy != "protection-lost"
		if root := byKind[key{owner: cluster, kind: k.causedBy}]; root != nil && root != c && !standsAlone {
			root.consequences = append(root.consequences, c)
		} else {
			roots = append(roots, c)
		}
	}

	for _, c := range roots {
		out = append(out, c.paragraph())
	}
	return out
}

func (c *cause) paragraph() string {
	first := c.findings[0]
	text := fmt.Sprintf("%-8s %s\n", first.Severity, term.OneLine(c.sentence()))
	add := func(label, value string) {
		if value != "" {
			text += fmt.Sprintf("         %s: %s\n", label, term.OneLine(value))
		}
	}

	relation := "result"
	if first.Type == "cluster-unsafe" { // a verdict follows from the findings that it gathers
		relation = "because"
	}
	for _, consequence := range c.consequences {
		for i, f := range consequence.findings {
			consequence.findings[i].Message = cmp.Or(f.Headline, f.Message)
		}
		add(relation, consequence.sentence())
	}
	add("next", first.Next)
	add("read", first.Runbook)
	return text
}

// sentence gives the first finding's message. It names that node if the others' messages differ.
func (c *cause) sentence() string {
	first := c.findings[0]
	var nodes []string
	example := ""
	for _, f := range c.findings {
		nodes = append(nodes, f.Resource)
		if f.Message != first.Message {
			example = ", such as " + resource.Last(first.Resource)
		}
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)

	switch {
	case len(nodes) > 1:
		return fmt.Sprintf("%d nodes of %s (%s)%s: %s", len(nodes), resource.Segment(first.Resource, "clusters"), NodesCell(nodes), example,
			first.Message)
	case example != "":
		return fmt.Sprintf("%s: %s (and %d more of this kind)", first.Subject, first.Message, len(c.findings)-1)
	}
	return strings.TrimPrefix(first.Subject+": "+first.Message, ": ")
}

package template

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Variables are what a pattern may name, as {tenant}. Cluster and Node are empty for what is not a node's.
type Variables struct{ Tenant, Authority, Cluster, Node string }

// VariablesOf reads them from full names. authority may be the name of one of its issuers.
func VariablesOf(tenant, authority, node string) Variables {
	return Variables{Tenant: tenant, Authority: resource.Segment(authority, "authorities"),
		Cluster: resource.Segment(node, "clusters"), Node: resource.Segment(node, "nodes")}
}

// longest is the most bytes that a variable can have: they are all segments of names.
const longest = 63

var variable = regexp.MustCompile(`\{[^}]*\}?`)

// Expand replaces the variables of a pattern. Apply does it too, so what it gives must stay the same from release to release.
func (v Variables) Expand(pattern string) string {
	if !strings.Contains(pattern, "{") {
		return pattern
	}
	return strings.NewReplacer("{tenant}", v.Tenant, "{authority}", v.Authority, "{cluster}", v.Cluster, "{node}", v.Node).Replace(pattern)
}

func (v Variables) expandAll(patterns []string) []string {
	out := make([]string, len(patterns))
	for i, p := range patterns {
		out[i] = v.Expand(p)
	}
	return out
}

// unknown is the first variable of a pattern that does not exist for this kind of certificate.
func unknown(pattern string, node bool) string {
	known := []string{"{tenant}", "{authority}"}
	if node {
		known = append(known, "{cluster}", "{node}")
	}
	for _, v := range variable.FindAllString(pattern, -1) {
		if !slices.Contains(known, v) {
			return v
		}
	}
	return ""
}

// size is the most characters that a pattern can give.
func size(pattern string) int {
	rest := variable.ReplaceAllString(pattern, "")
	return utf8.RuneCountInString(rest) + longest*len(variable.FindAllString(pattern, -1))
}

// NamesOf returns the names of a certificate: those of the request without the sorts that are left out, and the template's own.
func (t *Template) NamesOf(n certificate.Names, v Variables) (certificate.Names, error) {
	for _, sort := range t.Names.LeaveOut {
		switch sort {
		case "dns":
			n.DNS = nil
		case "ips":
			n.IPs = nil
		case "uris":
			n.URIs = nil
		}
	}
	if len(t.Names.DNS)+len(t.Names.URIs) == 0 {
		return n, nil
	}
	n.DNS = append(slices.Clone(n.DNS), v.expandAll(t.Names.DNS)...)
	n.URIs = append(slices.Clone(n.URIs), v.expandAll(t.Names.URIs)...)
	return n.Normalise()
}

// Grants are the patterns of names that a node gets by the template, beyond its own: "dns {node}.example". Apply compares with them.
func (t *Template) Grants() (out []string) {
	if !t.On.Node {
		return nil
	}
	for _, d := range t.Names.DNS {
		out = append(out, "dns "+strings.ToLower(strings.TrimSuffix(d, ".")))
	}
	for _, u := range t.Names.URIs {
		out = append(out, "uri "+u)
	}
	if t.Subject.CommonName != "" {
		out = append(out, "cn "+t.Subject.CommonName)
	}
	return out
}

// KeepGrants makes a stored template give a node the names that were stored with it, one grant in each line. Apply accepts no
// others, and an earlier release stored "cn 34" for "common_name: 0042". The error says how they differ from the text.
func (t *Template) KeepGrants(stored string) error {
	if stored == strings.Join(t.Grants(), "\n") {
		return nil
	}
	t.Names.DNS, t.Names.URIs, t.Subject.CommonName = nil, nil, ""
	for grant := range strings.SplitSeq(stored, "\n") {
		switch kind, value, _ := strings.Cut(grant, " "); kind {
		case "dns":
			t.Names.DNS = append(t.Names.DNS, value)
		case "uri":
			t.Names.URIs = append(t.Names.URIs, value)
		case "cn":
			t.Subject.CommonName = value
		}
	}
	return fmt.Errorf("an earlier release took a name for a number, a date or a boolean, so nodes get %.200q; put the name into quotes",
		strings.ReplaceAll(stored, "\n", ", "))
}

// Asked are the names of a certificate without those that the template added.
func (t *Template) Asked(n certificate.Names, v Variables) certificate.Names {
	added, err := certificate.Names{DNS: v.expandAll(t.Names.DNS), URIs: v.expandAll(t.Names.URIs)}.Normalise()
	if err != nil {
		return n
	}
	return added.Missing(n)
}

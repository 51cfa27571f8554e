package template

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Variables holds the values for placeholders such as {tenant}. Cluster and Node are empty unless the certificate is a node's.
type Variables struct{ Tenant, Authority, Cluster, Node string }

// VariablesOf extracts the variables from full names. authority may also be the name of one of the authority's issuers.
func VariablesOf(tenant, authority, node string) Variables {
	return Variables{Tenant: tenant, Authority: resource.Segment(authority, "authorities"),
		Cluster: resource.Segment(node, "clusters"), Node: resource.Segment(node, "nodes")}
}

// maxVariableLen is the maximum length of a variable's value in bytes. Each is one segment of a resource name.
const maxVariableLen = 63

var variable = regexp.MustCompile(`\{[^}]*\}?`)

// Expand replaces the variables in a pattern. Apply calls it too, so its result must not change between releases.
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

// firstUnknownVariable returns the first variable in a pattern that does not exist for this kind of certificate, or "".
func firstUnknownVariable(pattern string, node bool) string {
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

// maxExpandedLen returns the maximum number of characters that a pattern can expand to.
func maxExpandedLen(pattern string) int {
	rest := variable.ReplaceAllString(pattern, "")
	return utf8.RuneCountInString(rest) + maxVariableLen*len(variable.FindAllString(pattern, -1))
}

// NamesOf returns the names for a certificate: the requested names n, minus the kinds in LeaveOut, plus the template's own.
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

// Grants returns the patterns of the names that the template gives a node beyond its own, such as "dns {node}.example".
// Apply checks a certificate's names against them.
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

// KeepGrants makes a stored template give a node exactly the grants that were stored with it, one per line, because
// Apply accepts no others. They can differ from the text: a stored version may have "cn 34" for "common_name: 0042".
// The error describes such a difference.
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

// Asked returns the names of a certificate without those that the template added.
func (t *Template) Asked(n certificate.Names, v Variables) certificate.Names {
	added, err := certificate.Names{DNS: v.expandAll(t.Names.DNS), URIs: v.expandAll(t.Names.URIs)}.Normalise()
	if err != nil {
		return n
	}
	return added.Missing(n)
}

package template

import (
	"crypto/x509/pkix"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/shared/config"
)

const (
	maxCommonName = 64 // ub-common-name, in characters (RFC 5280, A.1)
	// maxValues limits the values of one attribute.
	maxValues = 3
)

var (
	countryCode = regexp.MustCompile(`^[A-Za-z]{2}$`)
	// legalForm matches the second item that YAML reads from [Example, Inc.].
	legalForm = regexp.MustCompile(`(?i)^(inc|ltd|llc|llp|l\.l\.c|l\.p|plc|corp|co|s\.a|s\.l|n\.a|s\.r\.o|a\.s)\.?$`)
)

func (t *Template) checkSubject(p *config.Problems) {
	s := t.Subject
	// A variable rarely has its full length, so only the text around the variables must fit.
	if cn := s.CommonName; cn != "" && t.checkAttribute(p, "subject.common_name", cn, 4*maxCommonName) && !p.Stored() {
		if n := utf8.RuneCountInString(Variables{"t", "a", "c", "n"}.Expand(cn)); n > maxCommonName {
			p.Add("subject.common_name", fmt.Sprintf("a common name has at most %d characters, and this has %d", maxCommonName, n),
				"shorten it; a long host name belongs in names.dns")
		}
	}
	for _, a := range []struct {
		key  string
		list Values
		most int
	}{
		{"organization", s.Organization, 64}, {"organizational_unit", s.OrganizationalUnit, 64},
		{"country", s.Country, 2}, {"state", s.State, 128}, {"locality", s.Locality, 128},
	} {
		if len(a.list) > maxValues {
			p.Add("subject."+a.key, fmt.Sprintf("an attribute has at most %d values", maxValues), "leave some out")
		}
		for i, text := range a.list {
			switch key := fmt.Sprintf("subject.%s[%d]", a.key, i); {
			case a.key == "country" && !countryCode.MatchString(text) && !p.Stored():
				p.Add(key, fmt.Sprintf("%.40q is not a country code of two letters", text), "use the code of ISO 3166, like DE")
			case a.key == "organization" && i > 0 && legalForm.MatchString(text) && !p.Stored():
				p.Add(key, fmt.Sprintf("the comma makes %s an organization of its own", text), "put the whole name into quotes")
			default:
				t.checkAttribute(p, key, text, a.most)
			}
		}
	}
}

// checkAttribute is like checkPattern, but also refuses the invisible characters in text copied from a web page. No
// rule that compares names would match them.
func (t *Template) checkAttribute(p *config.Problems, key, text string, most int) bool {
	if strings.ContainsAny(text, "\u00a0\u00ad\u200b\u2060\ufeff") && !p.Stored() {
		p.Add(key, fmt.Sprintf("%.80q holds a no-break space or an invisible character", text), "type the value again")
		return false
	}
	return t.checkPattern(p, key, text, most)
}

// SubjectOf returns the subject for a certificate. Attributes that the template does not set keep their value from base.
func (t *Template) SubjectOf(base pkix.Name, v Variables) pkix.Name {
	s := t.Subject
	out := base
	// Ignore a common name that is too long, so that a node with a long name can still renew.
	if cn := v.Expand(s.CommonName); cn != "" && utf8.RuneCountInString(cn) <= maxCommonName {
		out.CommonName = cn
	}
	replaced := map[string]bool{"2.5.4.3": out.CommonName != base.CommonName}
	for _, a := range []struct {
		id   string
		from Values
		to   *[]string
	}{
		{"2.5.4.10", s.Organization, &out.Organization}, {"2.5.4.11", s.OrganizationalUnit, &out.OrganizationalUnit},
		{"2.5.4.6", s.Country, &out.Country}, {"2.5.4.8", s.State, &out.Province}, {"2.5.4.7", s.Locality, &out.Locality},
	} {
		if len(a.from) > 0 {
			*a.to, replaced[a.id] = v.expandAll(a.from), true
		}
	}
	out.ExtraNames = nil
	for _, a := range base.ExtraNames { // the request's attributes, in their original order
		if !replaced[a.Type.String()] {
			out.ExtraNames = append(out.ExtraNames, a)
		}
	}
	// pkix joins the values of a field into one RDN, which DER sorts. In ExtraNames, each value gets its own RDN.
	out.ExtraNames = slices.Concat(out.ToRDNSequence()...)
	return out
}

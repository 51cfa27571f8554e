package issuance

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// namesUnder returns the names for the certificate. own is the tenant's template, or nil. A wildcard stands for hosts whose
// names no policy sees, so it needs a dns-01 challenge or a template that allows it.
func (r *Request) namesUnder(own *template.Template, requested certificate.Names) (certificate.Names, error) {
	allowed, templateName := r.Names, r.Template
	if own != nil {
		allowed.Wildcards, templateName = allowed.Wildcards || r.FromCSR && own.AllowsWildcards(), own.Name
	}
	for _, name := range slices.Concat(requested.DNS, allowed.DNS) {
		if strings.HasPrefix(name, "*.") && !allowed.Wildcards {
			return certificate.Names{}, fault.New(fault.Invalid, "bad-name", "template %s allows no wildcard such as %.80q",
				templateName, name).Do("list each host, or use a template with 'names: {wildcards: true}'")
		}
	}
	requested.Wildcards = allowed.Wildcards
	return grantNames(requested, allowed, r.FromCSR)
}

package issuance

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// contents describes, for an approver, all that buildLeaf takes from an order besides its key.
func (o order) contents() []string {
	list := func(values []string) string { return cmp.Or(strings.Join(values, ", "), "none") }
	var usages []string
	for _, u := range o.template.Usages {
		usages = append(usages, certificate.UsageName(u))
	}
	out := []string{
		fmt.Sprintf("CA %s, template %s", resource.Last(o.authority), o.template.Name),
		"subject: " + o.subject.String(),
		"names: " + list(slices.Concat(o.names.DNS, o.names.IPStrings(), o.names.URIs)),
		"usages: " + list(usages),
		fmt.Sprintf("validity: %.4g days", cmp.Or(o.validity, o.template.Validity).Hours()/24),
	}
	for _, e := range o.extensions {
		out = append(out, fmt.Sprintf("extension %s, critical %t: %q", e.Id, e.Critical, e.Value))
	}
	if o.template.Classical {
		out = append(out, "no post-quantum signature")
	}
	return out
}

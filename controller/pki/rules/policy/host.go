package policy

import (
	"net/netip"
	"slices"
	"strings"
)

// withCommonName returns the input with its common name among the names, or nil if no client takes that for a host.
//
// OpenSSL and Java match a server's host against the common name when the certificate has no DNS name (RFC 6125, 6.4.4), and
// some clients always do. Beside DNS names, a single label such as "billing" is only a title. The common name of a node is its
// ID or comes from a template, so no requester chooses it.
func (in *Input) withCommonName() *Input {
	host := strings.ToLower(strings.TrimSuffix(in.Subject.CommonName, "."))
	if host == "" || in.Node.Name != "" || !slices.Contains(in.Template.Usages, "serverAuth") {
		return nil
	}
	out := *in
	list := &out.Names.DNS
	if a, err := netip.ParseAddr(host); err == nil {
		host, list = a.Unmap().String(), &out.Names.IPs
	} else if strings.ContainsAny(host, " /:@,=") || len(in.Names.DNS) > 0 && !strings.Contains(host, ".") {
		return nil
	}
	if slices.Contains(*list, host) {
		return nil
	}
	*list = append(slices.Clone(*list), host)
	return &out
}

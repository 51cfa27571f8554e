package policy

import (
	"net/netip"
	"slices"
	"strings"
)

// withCommonName returns a copy of the input with its common name added to the names. It returns nil if that adds
// nothing, or if no client would treat the common name as a host.
// OpenSSL and Java match a server's host against the common name if the certificate has no DNS name (RFC 6125, 6.4.4),
// and some clients always do. If there are DNS names, a single label such as "billing" counts only as a title. A node's
// common name is its ID or comes from a template, so no requester chooses it.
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

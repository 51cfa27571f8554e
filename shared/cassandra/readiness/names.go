package readiness

import (
	"crypto/x509"
	"net/netip"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// HostNames are subject alternative names: DNS names in lower case and addresses in canonical form.
type HostNames struct {
	DNS []string `json:"dns,omitempty" doc:"DNS names"`
	IPs []string `json:"ips,omitempty" doc:"IP addresses"`
}

// String lists the names, separated by commas.
func (n HostNames) String() string { return strings.Join(slices.Concat(n.DNS, n.IPs), ", ") }

func (n HostNames) empty() bool { return len(n.DNS)+len(n.IPs) == 0 }

func (n HostNames) with(o HostNames) HostNames {
	union := func(a, b []string) []string {
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
	}
	return HostNames{union(n.DNS, o.DNS), union(n.IPs, o.IPs)}
}

func (n HostNames) without(o HostNames) HostNames {
	minus := func(a, b []string) []string {
		return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
	}
	return HostNames{minus(n.DNS, o.DNS), minus(n.IPs, o.IPs)}
}

// nextNames compares the names that each store serves and needs today with those of the node's next certificate.
func (j *judge) nextNames() {
	if j.node.Names == nil {
		return
	}
	for _, s := range j.node.Stores {
		required := HostNames{s.GetRequired().GetDns(), s.GetRequired().GetIps()}
		j.missing(s, Blocker, "names-required", required.without(*j.node.Names),
			"the next certificate would lack addresses or host names from cassandra.yaml, so the agent would refuse to install it")
		covered := j.node.Names.with(required)
		leaf := j.node.leaf(s)
		var lost HostNames
		if leaf != nil {
			lost = j.served(s, leaf.X).without(covered)
		}
		if s.Store != "client" {
			lost = j.linkAddresses(s, lost, covered, leaf != nil)
		}
		j.missing(s, Warning, "names-lost", lost,
			"the next certificate would lack names of the current one, and clients that verify them would fail")
	}
}

// linkAddresses reports the addresses that peers compare with the certificate, and returns the other lost names.
// Cassandra does not bind outgoing links, so they can come from any address of the host, or from that of a NAT gateway.
func (j *judge) linkAddresses(s *agentv1.StoreFacts, lost, covered HostNames, serves bool) HostNames {
	i := j.node.Instance
	sources := HostNames{IPs: i.GetLinkSources()}.without(covered)
	if !i.GetInternode().GetEndpointVerification() {
		j.missing(s, Warning, "link-address-missing", sources,
			"links to other nodes come from addresses that the next certificate would lack, so require_endpoint_verification could not be turned on")
		return lost.without(sources)
	}
	addresses := HostNames{IPs: lost.IPs}
	if !serves {
		addresses = sources
	}
	j.missing(s, Blocker, "link-address-lost", addresses,
		"endpoint verification is on, and other nodes would refuse links from addresses that the next certificate would lack")
	return HostNames{DNS: lost.DNS}
}

// missing reports names that `csm cluster keep-names` can add.
func (j *judge) missing(s *agentv1.StoreFacts, severity Severity, code string, names HostNames, message string) {
	if names.empty() {
		return
	}
	j.add(Concern{Severity: severity, Code: code, Store: s.Store, Message: message + ": " + names.String(),
		Evidence: "it would carry " + first(j.node.Names.String(), "no names"),
		Remedy:   "add them with `csm cluster keep-names " + resource.Segment(j.node.Name, "clusters") + "`"})
	if j.report.MissingNames == nil {
		j.report.MissingNames = &HostNames{}
	}
	*j.report.MissingNames = j.report.MissingNames.with(names)
}

// served returns the names under which clients accept a leaf, and reports those that CSM cannot issue.
func (j *judge) served(s *agentv1.StoreFacts, leaf *x509.Certificate) (out HostNames) {
	names := certificate.OfCertificate(leaf)
	switch cn := leaf.Subject.CommonName; {
	case s.State != agentv1.InstallState_INSTALL_STATE_FOREIGN:
		names.DNS, names.URIs = nil, nil // the next certificate gets these from the same node names and template
	case len(names.DNS) == 0 && isHostName(cn):
		names.DNS = []string{cn} // Java and OpenSSL match the common name when there is no DNS name (RFC 6125, 6.4.4)
	}
	unusable := names.URIs
	for _, name := range names.DNS {
		if n, err := certificate.ParseNames([]string{name}, nil, nil); err == nil {
			out.DNS = append(out.DNS, n.DNS...)
		} else {
			unusable = append(unusable, name)
		}
	}
	for _, ip := range names.IPs {
		// A certificate that all nodes share has the addresses of all. A node must not keep those of its peers.
		ofPeer := j.ring.addresses[ip.String()] && !slices.Contains(j.node.Instance.GetLinkSources(), ip.String()) &&
			!ip.IsLoopback() && !j.node.requires(ip)
		if !ofPeer && !ip.IsUnspecified() && !ip.IsMulticast() {
			out.IPs = append(out.IPs, ip.String())
		}
	}
	if len(unusable) > 0 {
		j.add(Concern{Severity: Warning, Code: "names-not-keepable", Store: s.Store, Evidence: s.KeystorePath,
			Message: "the current certificate has names that a node certificate of CSM cannot carry: " + few.Join(unusable, shownItems),
			Remedy: "for a wildcard, list each host name that clients use with `csm node set-names`; " +
				"for a URI, let clients accept the node's SPIFFE ID"})
	}
	return out.with(HostNames{})
}

func (n *Node) requires(ip netip.Addr) bool {
	return slices.ContainsFunc(n.Stores, func(s *agentv1.StoreFacts) bool {
		return slices.Contains(s.GetRequired().GetIps(), ip.String())
	})
}

// isHostName excludes common names such as "Unknown", keytool's default, and "Cassandra node 1".
func isHostName(commonName string) bool {
	_, err := certificate.ParseNames([]string{strings.TrimPrefix(commonName, "*.")}, nil, nil)
	return err == nil && (strings.Contains(commonName, ".") || commonName == "localhost")
}

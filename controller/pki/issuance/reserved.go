package issuance

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// checkIdentities stops a tenant's leaf from carrying a CSM identity other than its own.
// Cassandra's mutual TLS authenticators accept a peer by its SPIFFE URI alone. The check sees the final names, so it
// covers requests, flags and templates alike. It uses an allow list, so no other spelling of a reserved identity
// passes.
func (s *Issuance) checkIdentities(ctx context.Context, o *order, reserved string) error {
	for _, name := range append(slices.Clip(o.names.URIs), o.subject.CommonName) {
		if name == reserved || !inCSMTrustDomain(name) {
			continue
		}
		domain, err := s.authorities.TrustDomain(ctx)
		if err != nil {
			return err
		}
		if !ownsIdentity(domain, o.record.Tenant, o.record.Node, name) {
			own := identity.ApplicationID(domain, o.record.Tenant, "NAME")
			if o.record.Node != "" {
				own = nodeID(domain, o.record.Node)
			}
			return fault.New(fault.Refused, "reserved-identity", "%.300q is reserved: CSM names nodes, agents, controllers and "+
				"administrators in trust domains that end in .csm", name).Do("use %s, or a trust domain of your own", own)
		}
	}
	return nil
}

// inCSMTrustDomain also matches the trust domains of other CSM systems, because two systems can share a root.
func inCSMTrustDomain(name string) bool {
	u, err := url.Parse(strings.TrimSpace(name))
	return err == nil && u.Scheme == "spiffe" && strings.HasSuffix(strings.TrimRight(strings.ToLower(u.Hostname()), "."), ".csm")
}

// ownsIdentity reports whether uri is exactly the identity of the node or, without a node, of an application of the tenant.
func ownsIdentity(domain, tenant, node, uri string) bool {
	if node != "" {
		return uri == nodeID(domain, node).String()
	}
	id, err := identity.Parse(uri)
	return err == nil && id.TrustDomain == domain && id.Kind == identity.Application && strings.HasPrefix(id.Path, tenant+"/")
}

func nodeID(domain, node string) identity.ID {
	return identity.NodeID(domain, resource.Segment(node, "tenants"), resource.Segment(node, "clusters"), resource.Last(node))
}

// addNodeIdentity adds the node's SPIFFE ID to a certificate from a hand-made request, as in `csm certificate issue-offline`. Peers
// with MutualTlsInternodeAuthenticator refuse a certificate without it.
func (s *Issuance) addNodeIdentity(ctx context.Context, o *order) error {
	if o.record.Node == "" || slices.ContainsFunc(o.names.URIs, func(u string) bool { return strings.HasPrefix(u, "spiffe:") }) {
		return nil
	}
	domain, err := s.authorities.TrustDomain(ctx)
	if err != nil {
		return err
	}
	o.names.URIs = append(slices.Clip(o.names.URIs), nodeID(domain, o.record.Node).String())
	o.names, err = o.names.Normalise()
	return err
}

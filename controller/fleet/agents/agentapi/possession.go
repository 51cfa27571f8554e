package agentapi

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/possession"
)

// joinByPossession checks that the caller holds Cassandra's current key. The chain must verify against an anchor registered
// for the cluster, and the leaf's key must have signed this connection and the new key. Package joining decides the
// rest.
func (s *Server) joinByPossession(ctx context.Context, r *agentv1.JoinRequest,
	csr *x509.CertificateRequest) (joining.Joined, string, error) {
	none := joining.Joined{}
	p := r.GetPossession()
	if len(p.GetChain()) == 0 || len(p.GetSignature()) == 0 {
		return none, "", fault.New(fault.Invalid, "no-evidence", "the request carries no proof of possession").
			Do("compare the versions of agent and controller")
	}
	host, info := s.peerOf(ctx)
	binding, err := possession.BindingOf(info.State)
	if err != nil {
		return none, "", err
	}
	chain, err := certificate.ParseChain(p.Chain)
	if err != nil {
		return none, "", err
	}
	leaf := chain[0]
	if err := possession.Verify(leaf, possession.Statement(binding, csr.RawSubjectPublicKeyInfo, r.Cluster), p.Signature); err != nil {
		return none, "", err
	}
	anchor, err := s.anchorFor(ctx, r.Cluster, chain)
	if err != nil {
		return none, "", err
	}
	attested := certificate.OfCertificate(leaf)
	key, inUse := keyHash(csr), sha256.Sum256(leaf.RawSubjectPublicKeyInfo)
	j, err := s.Joining.JoinByPossession(ctx,
		joining.PossessionSpec{Anchor: anchor, Key: key, CassandraKey: inUse, Challenge: binding.Challenge(), NotAfter: leaf.NotAfter,
			Attested: nodenames.Names{DNS: attested.DNS, IPs: attested.IPStrings()}, Node: r.Node,
			Names: nodenames.Names{DNS: r.GetNames().GetDns(), IPs: r.GetNames().GetIps()},
			Agent: r.Agent, Instance: r.Instance, Peer: host})
	return j, joinID(inUse, key), err
}

// anchorFor finds the registered anchor that the chain verifies against. If the cluster has none, it catches up with
// the leader first, because another controller may have just registered one.
func (s *Server) anchorFor(ctx context.Context, cluster string, chain []*x509.Certificate) (trust.Anchor, error) {
	anchors, err := s.Fleet.JoinAnchors(ctx, cluster)
	if err == nil && len(anchors) == 0 {
		if err = s.Linearize(ctx); err == nil {
			anchors, err = s.Fleet.JoinAnchors(ctx, cluster)
		}
	}
	if err != nil {
		return trust.Anchor{}, err
	}
	return chooseAnchor(anchors, cluster, chain, s.Clock.Now())
}

// chooseAnchor returns the anchor that the chain verifies against. Among several, it picks the one whose registration
// expires last. It is pure.
func chooseAnchor(anchors []trust.Anchor, cluster string, chain []*x509.Certificate, now time.Time) (trust.Anchor, error) {
	leaf := chain[0]
	if !now.Before(leaf.NotAfter) {
		return trust.Anchor{}, fault.New(fault.Refused, "leaf-expired",
			"the certificate that Cassandra uses expired at %s, so it proves nothing", leaf.NotAfter.UTC().Format(time.RFC3339)).
			Do("join this node by a token: `csm cluster join-command`")
	}
	var best trust.Anchor
	for _, a := range anchors {
		if a.Certificate == nil || certificate.VerifyChain(leaf, chain[1:], []*x509.Certificate{a.Certificate}, now) != nil {
			continue
		}
		if best.Cluster != "" && best.Cluster != a.Cluster {
			return trust.Anchor{}, fault.New(fault.Invalid, "cluster-ambiguous",
				"clusters of several tenants are called %.100q and know this CA", cluster).
				Do("write the full name into agent.yaml: cluster: %s", a.Cluster)
		}
		if best.Name == "" || a.Expires.After(best.Expires) {
			best = a
		}
	}
	switch {
	case best.Name == "":
		return best, fault.New(fault.Refused, "anchor-unknown",
			"the certificate of %s chains to no CA that is registered for the cluster %.100q", certificate.Subject(leaf), cluster).
			Do("register its CA with `csm cluster trust add-anchor`, or join by a token")
	case best.State != "active":
		return best, fault.New(fault.Refused, "anchor-expired", "the registration of the CA ended at %s",
			best.Expires.Format(time.RFC3339)).
			Do("register it again with `csm cluster trust add-anchor`, or join by a token")
	}
	return best, nil
}

package cassandra

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

const (
	mutualTLSInternode = "MutualTlsInternodeAuthenticator"
	spiffeValidator    = "SpiffeCertificateValidator"
	trustedPeers       = "trusted_peer_identities"
	// anyNodeIdentity stands for the node's identity until the agent has joined.
	anyNodeIdentity = "spiffe://SYSTEM.csm/node/TENANT/CLUSTER/NODE"
)

// ChecksPeerIdentity reports whether the internode port accepts peers by the SPIFFE identity in their certificate.
func (i *Instance) ChecksPeerIdentity() bool { return i.InternodeAuthenticator == mutualTLSInternode }

// PeerIdentity is the identity that Cassandra's SpiffeCertificateValidator reads from a certificate: its first SPIFFE URI.
// It is empty if there is none.
func PeerIdentity(leaf *x509.Certificate) string {
	for _, u := range leaf.URIs {
		if u.Scheme == "spiffe" {
			return u.String()
		}
	}
	return ""
}

// peers adds findings about which peers the internode port accepts.
func (r *reader) peers(top *snakeyaml.Mapping) {
	switch r.inst.InternodeAuthenticator {
	case mutualTLSInternode:
		r.peerIdentities(top)
	case "", "AllowAllInternodeAuthenticator":
		r.applicationsAsPeers()
	}
}

// peerIdentities blocks the internode store unless the authenticator would accept a certificate of CSM.
func (r *reader) peerIdentities(top *snakeyaml.Mapping) {
	line := top.LineOf("internode_authenticator")
	_, options, _ := top.Class("internode_authenticator")
	parameters := options.Get("parameters")
	if parameters != nil && parameters.Kind == yaml.SequenceNode && len(parameters.Content) > 0 {
		parameters = parameters.Content[0]
	}
	p := snakeyaml.AsMapping(parameters)
	list, listed := p.Scalar(trustedPeers)
	// Cassandra splits at commas and compares byte for byte: it trims nothing.
	trusted := strings.Split(list, ",")
	if n := slices.IndexFunc(trusted, func(id string) bool { return id != strings.TrimSpace(id) }); n >= 0 {
		r.add(Finding{Code: "peer-identity-space", Severity: Error, Line: p.LineOf(trustedPeers),
			Message: fmt.Sprintf("Cassandra does not trim the entries of %s, so %.200q matches no node", trustedPeers, trusted[n]),
			Remedy:  "write the list on one line, with commas and without spaces, and restart Cassandra"})
	}
	server := &r.inst.Internode
	if !server.Unknown && (!server.Enabled || server.ClientAuth != "true") {
		r.add(Finding{Code: "internode-authenticator-needs-tls", Severity: Error, Line: line,
			Message: "Cassandra does not start with " + mutualTLSInternode + " unless peers must present a certificate",
			Remedy:  "remove internode_authenticator until all nodes run with internode_encryption: all and require_client_auth: true"})
	}
	own := cmp.Or(r.o.Identity, anyNodeIdentity)
	var problem string
	switch {
	case strings.TrimPrefix(p.Text("validator_class_name", ""), authPackage) != spiffeValidator:
		problem = "validator_class_name is not " + spiffeValidator + ", so the agent cannot tell whether peers accept a certificate of CSM"
	case !listed:
		problem = "without " + trustedPeers + " all nodes must share one identity, but CSM gives each node its own: " + own
	case !slices.ContainsFunc(trusted, r.mayBeOwnIdentity):
		problem = trustedPeers + " lacks the identity that CSM gives this node: " + own
	default:
		return
	}
	for _, s := range r.inst.Stores {
		if s.Name != StoreClient {
			r.block(s, "internode-identity", line, problem, "on every node, use "+spiffeValidator+" and list in "+trustedPeers+
				" the identities in use and that of each node in CSM; then restart node by node (docs/guides/authenticators.md)")
		}
	}
}

// mayBeOwnIdentity reports whether uri is this node's identity. Before the agent has joined, any node identity matches.
func (r *reader) mayBeOwnIdentity(uri string) bool {
	if r.o.Identity != "" {
		return uri == r.o.Identity
	}
	id, err := identity.Parse(uri)
	return err == nil && id.Kind == identity.Node
}

// applicationsAsPeers warns that a certificate of an application opens the internode port, which asks for no login.
func (r *reader) applicationsAsPeers() {
	server, client := &r.inst.Internode, &r.inst.Client
	if !server.Enabled || server.ClientAuth != "true" || r.inst.PeerTrust() == nodeconfig.OnlyPeerCA || r.applicationsHaveOwnCA() {
		return
	}
	f := Finding{Code: "internode-accepts-applications", Severity: Warning, Line: server.Line,
		Message: fmt.Sprintf("port %d accepts the certificate of an application as that of a node, if a trusted CA issued it",
			r.inst.StoragePort),
		Remedy: "run `csm cluster secure` (docs/guides/doors.md). Without CSM, list the nodes in " + mutualTLSInternode +
			", or give applications a CA of their own that only the CQL port trusts"}
	if server.EndpointVerification {
		f.Message += " and it names the application's address"
		if !client.Active() || client.ClientAuth == "false" {
			f.Severity = Info // nothing shows that applications have certificates
		}
	}
	r.add(f)
}

// applicationsHaveOwnCA reports whether the CQL port trusts a CA that the internode port does not. That is not enough once a CA of
// CSM signs for the internode port, because it also signs bundles.
func (r *reader) applicationsHaveOwnCA() bool {
	internode, client := r.inst.Store(StoreInternode), r.inst.Store(StoreClient)
	if internode == nil || client == nil || client.TrustUnused {
		return false
	}
	if internode.hasNodeIdentity() {
		return false
	}

	forNodes := internode.anchors()
	return len(forNodes) > 0 && slices.ContainsFunc(client.anchors(), func(c *x509.Certificate) bool {
		return !slices.ContainsFunc(forNodes, c.Equal)
	})
}

// hasNodeIdentity reports whether CSM has issued the certificate of the keystore.
func (s *Store) hasNodeIdentity() bool {
	data, _ := readBounded(s.KeystorePath) // a store that cannot be read has a finding of its own
	keys, err := keystore.DecodeKeyStore(s.Format, data, s.KeystorePassword)
	if err != nil {
		return false
	}

	id, err := identity.Parse(PeerIdentity(keys.Chain[0]))
	return err == nil && id.Kind == identity.Node
}

// anchors are those of the truststore; none if it cannot be read.
func (s *Store) anchors() []*x509.Certificate {
	data, _ := readBounded(s.TruststorePath)
	anchors, _ := keystore.DecodeTrustStore(s.Format, data, s.TruststorePassword)
	return anchors
}

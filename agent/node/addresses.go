package node

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// cachedLeaf holds a store's certificate, because opening a keystore is slow.
type cachedLeaf struct {
	sum  string
	leaf *x509.Certificate
}

// leafOf returns nil if the store has no certificate that can be read. The store's facts report that.
func (in *instance) leafOf(s *cassandra.Store) *x509.Certificate {
	sum := string(in.factsOf(s.Name).GetLeafSha256())
	if sum == "" {
		return nil
	}

	if in.certified[s.Name].sum != sum {
		c, err := install.Certificate(s)
		if err != nil || c.Leaf == nil {
			return nil
		}
		in.certified[s.Name] = cachedLeaf{sum, c.Leaf}
	}
	return in.certified[s.Name].leaf
}

// leafWithAddresses returns the certificate of a store if CSM has put it there for the node's addresses, or nil.
func (in *instance) leafWithAddresses(s *cassandra.Store) *x509.Certificate {
	facts, target := in.factsOf(s.Name), in.targetOf(s.Name)
	if target == nil || target.TrustOnly || facts.Generation == 0 || len(facts.LeafSha256) == 0 {
		return nil
	}

	if g := target.Signing; g != nil && len(g.Ips) == 0 { // the operator chose certificates without addresses
		return nil
	}
	return in.leafOf(s)
}

// uncertifiedAddresses returns the addresses that the node has taken since CSM issued the certificate of a store.
func (in *instance) uncertifiedAddresses(s *cassandra.Store) []string {
	leaf := in.leafWithAddresses(s)
	if leaf == nil {
		return nil
	}

	certified := certificate.OfCertificate(leaf).IPStrings()
	return slices.DeleteFunc(slices.Clone(in.factsOf(s.Name).GetRequired().GetIps()), func(ip string) bool { return slices.Contains(certified, ip) })
}

// clientNameFindings reports a reverse name that is newer than the certificate, or that the controllers could not confirm.
func (n *Node) clientNameFindings(s *cassandra.Store) []*agentv1.Finding {
	if !slices.Contains(s.Ports, n.inst.CQLPort()) || n.config.followsManifest() { // a pod has the names of its rule
		return nil
	}

	n.mu.Lock()
	names := n.checked.reverse.clientNames(n.inst)
	n.mu.Unlock()
	if len(names) == 0 {
		return nil
	}
	return uncertifiedClientName(s.Name, n.leafWithAddresses(s), names)
}

func uncertifiedClientName(store string, leaf *x509.Certificate, names []cassandra.HostName) []*agentv1.Finding {
	for _, h := range names {
		if leaf != nil && h.Name != "localhost" && !cassandra.Certifies(leaf, h.Name) {
			return []*agentv1.Finding{{Code: "client-name-not-certified", Severity: string(cassandra.Error), Store: store,
				Message: fmt.Sprintf("Java clients refuse the node: %s resolves back to %s, which its certificate lacks", h.Addresses[0], h.Name),
				Remedy:  "run `csm cluster keep-names`"}}
		}
	}
	return nil
}

// addressFindings says who refuses a store whose certificate lacks addresses. Peers that do so keep the node down, so that pages.
func addressFindings(inst *cassandra.Instance, s *cassandra.Store, missing []string) []*agentv1.Finding {
	if len(missing) == 0 {
		return nil
	}
	lack := fmt.Sprintf("the certificate of store %s lacks the address %s", s.Name, strings.Join(missing, ", "))
	uncertified := &agentv1.Finding{Code: "address-not-certified", Severity: string(cassandra.Error), Store: s.Name,
		Message: lack, Remedy: "run `csm cluster keep-names`"}
	if slices.Contains(s.Ports, inst.CQLPort()) {
		uncertified.Message += ", so clients that check names refuse the node"
	}

	isVerified := inst.Internode.Enabled && inst.Internode.EndpointVerification && slices.Contains(s.Ports, inst.InternodePort())
	lacksOwn := slices.Contains(missing, inst.Listen.String()) || slices.Contains(missing, inst.Broadcast.String())
	if !isVerified || !lacksOwn {
		return []*agentv1.Finding{uncertified}
	}

	return []*agentv1.Finding{uncertified, {Code: "address-refused", Severity: string(cassandra.Error), Store: s.Name,
		Message: "the other nodes refuse this one, so Cassandra cannot join its ring: they verify endpoints, and " + lack,
		Remedy:  "run `csm cluster keep-names`; start Cassandra when this problem has ended"}}
}

package node

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

// cachedLeaf holds a store's certificate, because opening a keystore is slow.
type cachedLeaf struct {
	sum  string
	leaf *x509.Certificate
}

// leafOf returns nil if the store has no certificate that can be read. The store's facts report that.
func (n *Node) leafOf(s *cassandra.Store) *x509.Certificate {
	sum := string(n.factsOf(s.Name).GetLeafSha256())
	if sum == "" {
		return nil
	}

	if n.certified[s.Name].sum != sum {
		c, err := install.Certificate(s)
		if err != nil || c.Leaf == nil {
			return nil
		}
		n.certified[s.Name] = cachedLeaf{sum, c.Leaf}
	}
	return n.certified[s.Name].leaf
}

// uncertifiedAddresses returns the addresses that the node has taken since CSM issued the certificate of a store.
func (n *Node) uncertifiedAddresses(s *cassandra.Store) []string {
	facts, target := n.factsOf(s.Name), n.targetOf(s.Name)
	if target == nil || target.TrustOnly || facts.Generation == 0 || len(facts.LeafSha256) == 0 {
		return nil
	}

	if g := target.Signing; g != nil && len(g.Ips) == 0 { // the operator chose certificates without addresses
		return nil
	}

	leaf := n.leafOf(s)
	if leaf == nil {
		return nil
	}

	certified := certificate.OfCertificate(leaf).IPStrings()
	return slices.DeleteFunc(slices.Clone(facts.GetRequired().GetIps()), func(ip string) bool { return slices.Contains(certified, ip) })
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

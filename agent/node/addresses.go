package node

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

// leafAddresses caches the addresses in a store's certificate, because opening a keystore is slow.
type leafAddresses struct {
	leaf string
	ips  []string
}

// addressFinding reports a certificate from CSM that lacks an address which the node has taken since. It returns nil otherwise.
func (n *Node) addressFinding(s *cassandra.Store) *agentv1.Finding {
	facts, target := n.factsOf(s.Name), n.targetOf(s.Name)
	if target == nil || target.TrustOnly || facts.Generation == 0 || len(facts.LeafSha256) == 0 {
		return nil
	}

	if g := target.Signing; g != nil && len(g.Ips) == 0 { // the operator chose certificates without addresses
		return nil
	}

	if n.certified[s.Name].leaf != string(facts.LeafSha256) {
		c, err := install.Certificate(s)
		if err != nil || c.Leaf == nil {
			return nil // the store's facts report it
		}
		n.certified[s.Name] = leafAddresses{string(facts.LeafSha256), certificate.OfCertificate(c.Leaf).IPStrings()}
	}

	missing := slices.DeleteFunc(slices.Clone(facts.GetRequired().GetIps()), func(ip string) bool {
		return slices.Contains(n.certified[s.Name].ips, ip)
	})
	if len(missing) == 0 {
		return nil
	}
	return &agentv1.Finding{Code: "address-not-certified", Severity: string(cassandra.Error), Store: s.Name,
		Message: fmt.Sprintf("the certificate of store %s lacks the address %s, so clients that check names refuse the node",
			s.Name, strings.Join(missing, ", ")),
		Remedy: "run `csm cluster keep-names`"}
}

package readiness

import (
	"crypto/sha256"
	"net/url"
	"slices"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// servesOnlyClients reports whether the internode port uses another store.
func (n *Node) servesOnlyClients(s *agentv1.StoreFacts) bool {
	isPeerStore := func(s *agentv1.StoreFacts) bool { return nodeconfig.PeerTrustOfStore(s.Store) != nodeconfig.NoPeerCA }
	return s.Store == "client" || !isPeerStore(s) && slices.ContainsFunc(n.Stores, isPeerStore)
}

// siblings warns if CSM's certificate for the internode port stands under a root that also has CAs outside CSM.
func (j *judge) siblings(s *agentv1.StoreFacts, leaf *Found) {
	own := j.ring.leafOf(j.node, s.Store)
	isOpen := slices.ContainsFunc(j.node.Instance.GetFindings(), func(f *agentv1.Finding) bool { return f.Code == "internode-accepts-applications" })
	if own == nil || !isOpen || !slices.ContainsFunc(leaf.X.URIs, isNodeIdentity) {
		return
	}

	for _, sum := range s.Anchors {
		if len(sum) != sha256.Size || !own.anchors[[sha256.Size]byte(sum)] {
			continue
		}
		if root := j.ring.certificates[[sha256.Size]byte(sum)]; root != nil && !slices.Contains(root.X.Subject.Organization, "Cassandra Security Manager") {
			j.add(Concern{Severity: Warning, Code: "internode-accepts-siblings", Store: s.Store, Evidence: certificate.Subject(root.X),
				Message: "the internode port accepts the certificates of every CA under your company's root, and asks for no login",
				Remedy:  "run `csm cluster secure`"})
		}
	}
}

func isNodeIdentity(u *url.URL) bool {
	id, err := identity.Parse(u.String())
	return err == nil && id.Kind == identity.Node
}

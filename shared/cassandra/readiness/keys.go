package readiness

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// nextKey reports a next key that the node's template forbids, or that some peers could not use. Nothing else catches
// the latter: an agent chooses the key from its own cipher_suites, and a neighbour's proof does not use that
// neighbour's list.
func (j *judge) nextKey() {
	i := j.node.Instance
	getsRSA := false
	for _, f := range i.GetFindings() {
		if f.Code != "rsa-only-suites" {
			continue
		}
		getsRSA = getsRSA || f.Store != "client"
		if allowed := j.node.AllowedKeys; len(allowed) > 0 && !slices.Contains(allowed, algorithm.RSA4096) {
			j.add(Concern{Severity: Blocker, Code: "key-not-allowed", Store: f.Store,
				Message: "cipher_suites needs an RSA key, and the template for this node does not allow RSA-4096",
				Remedy:  "add RSA-4096 to key.algorithms of that template (`csm certificate template list`)"})
		}
	}
	if len(j.ring.rsaOnly) == 0 || !i.GetInternode().GetEnabled() || i.Internode.RsaOnly || getsRSA {
		return
	}
	j.add(Concern{Severity: Blocker, Code: "peer-needs-rsa",
		Message: "this node would get an elliptic-curve key, and the cipher_suites of these nodes could not connect to it: " +
			few.Join(j.ring.rsaOnly, shownItems),
		Remedy: "use the same cipher_suites in server_encryption_options on all nodes, and restart Cassandra on one node at a time"})
}

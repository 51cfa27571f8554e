package readiness

import (
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// checks returns the checks that apply to the node. A Cassandra-compatible product that CSM does not manage gets only
// the agent's findings and the expiry check, because all other advice assumes Apache Cassandra.
func (j *judge) checks() []check {
	if slices.ContainsFunc(j.node.Instance.GetFindings(), func(f *agentv1.Finding) bool { return f.Code == "other-product" }) {
		return []check{(*judge).configuration, (*judge).expiries}
	}
	return checks
}

func (j *judge) expiries() {
	for _, s := range j.node.Stores {
		if leaf := j.node.leaf(s); leaf != nil {
			j.expires(s, "leaf", leaf.Parsed, s.KeystorePath)
			if leaf.X.NotAfter.Sub(j.now) < Soon {
				j.add(Concern{Severity: Error, Code: "near-expiry", Store: s.Store, Evidence: s.KeystorePath, Remedy: "replace it",
					Message: "the certificate is valid only until " + leaf.X.NotAfter.UTC().Format(time.DateOnly)})
			}
		}
	}
}

package readiness

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Risk is a finding about what new certificates would break or change, with the nodes that have it.
type Risk struct {
	readiness.Concern
	Nodes []string `json:"nodes,omitempty" doc:"full names"`
}

// Codes of the findings that apply to every new certificate, and of those that apply only if the CA changes.
var (
	newCertificateCodes = []string{"names-required", "names-lost", "names-not-keepable", "link-address-lost", "link-address-missing",
		"rsa-only-suites", "key-not-allowed", "peer-needs-rsa", "store-read-at-start", "jmx-node-keystore"}
	newCACodes = []string{"jmx-restart-needed", "jmx-node-truststore"}
)

// Change describes the certificates that a plan would issue.
type Change struct {
	Cluster string
	// Authority signs the new certificates. Empty selects the cluster's authority.
	Authority string
	// Nodes are the full names of the nodes that get new certificates.
	Nodes []string
	// NewCA is true if the new certificates chain to a different root.
	NewCA bool
}

// Risks compares what the nodes serve and need with what a change would give them. It never fails, because an emergency
// rotation needs a plan even if the inventory is unavailable. Anything that it cannot compare is reported as a risk.
func (s Sources) Risks(ctx context.Context, c Change, now time.Time) (out []Risk) {
	notCompared := func(why string) readiness.Concern {
		return readiness.Concern{Severity: readiness.Warning, Code: "not-compared", Message: "the current names were not compared: " + why,
			Remedy: "plan again, or see `csm cluster readiness " + resource.Short(c.Cluster) + "`"}
	}
	report, err := s.buildReport(ctx, c.Cluster, c.Authority, now)
	if err != nil {
		return []Risk{{Concern: notCompared(fault.From(err).Message)}}
	}
	index := map[readiness.Concern]int{}
	add := func(f readiness.Concern, node string) {
		f.Evidence = "" // it differs from node to node
		if _, known := index[f]; !known {
			index[f] = len(out)
			out = append(out, Risk{Concern: f})
		}
		if r := &out[index[f]]; !slices.Contains(r.Nodes, node) {
			r.Nodes = append(r.Nodes, node)
		}
	}
	for _, n := range report.Nodes {
		if !slices.Contains(c.Nodes, n.Node) {
			continue
		}
		for _, f := range n.Findings {
			if slices.Contains(newCertificateCodes, f.Code) || c.NewCA && slices.Contains(newCACodes, f.Code) {
				add(f, n.Node)
			}
		}
		for _, u := range n.Unseen {
			if u.What == "certificates" {
				add(notCompared(u.Why), n.Node)
			}
		}
	}
	return out
}

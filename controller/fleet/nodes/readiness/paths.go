package readiness

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxClosedPaths limits the closed paths that a plan names.
const maxClosedPaths = 5

// ClosedPaths returns a warning for each internode port that agents cannot reach, with the nodes of those agents. It reads
// the whole cluster, because a node outside a plan may have to verify one inside it. Like Risks, it never fails.
func (s Sources) ClosedPaths(ctx context.Context, cluster string) (out []Risk) {
	const code = "peer-unreachable"
	warn := func(message string, nodes []string) Risk {
		return Risk{Nodes: nodes, Concern: readiness.Concern{Severity: readiness.Warning, Code: code, Message: message,
			Remedy: "open the internode port between the nodes; a change fails on a node that its neighbours cannot verify"}}
	}

	nodes, err := s.Fleet.Facts(ctx, cluster)
	if err != nil {
		return []Risk{{Concern: readiness.Concern{Severity: readiness.Warning, Code: "paths-unknown",
			Message: "the internode paths were not checked: " + fault.From(err).Message, Remedy: "plan again"}}}
	}

	reporters := map[string][]string{}
	for _, n := range nodes {
		for _, f := range n.Instance.GetFindings() {
			if f.Code == code && n.State == fleetdb.Active {
				reporters[f.Message] = append(reporters[f.Message], n.Name)
			}
		}
	}

	for _, message := range slices.Sorted(maps.Keys(reporters)) {
		if len(out) == maxClosedPaths {
			return append(out, warn(fmt.Sprintf("at least %d more paths to internode ports are closed", len(reporters)-len(out)), nil))
		}
		out = append(out, warn(message, reporters[message]))
	}
	return out
}

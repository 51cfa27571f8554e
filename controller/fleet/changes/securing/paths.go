package securing

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// maxClosedPaths limits the lines of each kind in a plan.
const maxClosedPaths = 5

// A PortTrier describes the CQL ports of a cluster that this controller cannot reach.
type PortTrier func(ctx context.Context, cluster string) ([]string, error)

// tryCQLPorts tries the ports that the stages on roles will need.
func (d *draft) tryCQLPorts(ctx context.Context, try PortTrier) (err error) {
	if try == nil || d.Secure == nil || d.isLive() {
		return nil
	}
	if len(d.roleStages()) == 0 {
		return nil
	}

	if d.closedCQLPorts, err = try(ctx, d.Spec.Cluster); err != nil {
		return fmt.Errorf("try the CQL ports of %s: %w", d.Spec.Cluster, err)
	}
	return nil
}

// closedPaths names the paths that the run needs, and that an agent or this controller has found closed.
func (d *draft) closedPaths() []string {
	var internode, cql []string
	for _, line := range d.describeFindings("peer-unreachable") {
		internode = append(internode, line+"; open that internode port, or the run will wait for it")
	}
	for _, failure := range d.closedCQLPorts {
		cql = append(cql, "the controller "+failure+"; open that CQL port to the controllers, which write the roles")
	}
	return slices.Concat(limitPaths(internode, "internode"), limitPaths(cql, "CQL"))
}

func limitPaths(lines []string, kind string) []string {
	if len(lines) <= maxClosedPaths {
		return lines
	}
	return append(lines[:maxClosedPaths], fmt.Sprintf("at least %d more paths to %s ports are closed", len(lines)-maxClosedPaths, kind))
}

// failedProofs gives the cause for each node whose certificate its neighbours have failed to verify. Several gates wait for that.
func failedProofs(ctx context.Context, q state.Querier, nodes []storeupdate.NodeStatus) (out []Reason, err error) {
	for _, n := range nodes {
		for _, s := range n.Stores {
			if s.Proven || !n.Running {
				continue
			}

			why, err := storeupdate.WhyUnproved(ctx, q, n.Node, s.Store)
			if err != nil {
				return nil, fmt.Errorf("read the proofs of %s: %w", n.Node, err)
			}
			if why != "" {
				out = append(out, rollout.NodeReason("proof-fails", n.Node, cause.Cause{Code: cause.StoreUnproved, Store: s.Store, Detail: why}))
			}
		}
	}
	return out, nil
}

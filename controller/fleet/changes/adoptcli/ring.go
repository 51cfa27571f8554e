package adoptcli

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

// ring is what the controllers report of one cluster. Every decision of the package is a function of it.
type ring struct {
	Cluster api.Cluster
	Nodes   []api.Node
	Report  api.Readiness
	// Rotation is the one that has not ended, or the zero value.
	Rotation api.Rotation
	// Plan is that of a rotation to the cluster's own CA. It is read only while no rotation runs.
	Plan api.RotationPlan
	// CQLCA is the ID of the CA outside CSM that signs for the CQL ports, or empty.
	CQLCA string
}

// reason is something that stops or delays the adoption, or that the operator should know.
type reason struct {
	Code    string `json:"code"`
	Node    string `json:"node,omitempty"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// planReasons converts the reasons of a rotation plan.
func planReasons(all ...[]api.Reason) (out []reason) {
	for _, x := range slices.Concat(all...) {
		out = append(out, reason{x.Code, x.Node, x.Message, x.Remedy})
	}
	return out
}

// takeover reports whether a node serves a certificate of another CA.
func (r ring) takeover() bool { return r.Plan.Kind == "takeover" }

// isForeign reports whether the store holds a certificate that CSM did not ask for.
func isForeign(s api.Store) bool { return s.LeafSHA256 != "" && s.WantedSHA256 == "" }

func isAbsent(s api.Store) bool { return s.State == "absent" }

func hasStore(n api.Node, is func(api.Store) bool) bool { return slices.ContainsFunc(n.Stores, is) }

func readRing(ctx context.Context, s *cli.Session, name string) (r ring, err error) {
	if r.Cluster, _, err = cli.Do(ctx, s, op.GetCluster(name).With(op.Linearizable())); err != nil {
		return r, err
	}
	if r.Nodes, _, _, err = cli.List(s, op.ListNodes(name), 0); err != nil {
		return r, err
	}
	if r.Report, _, err = cli.Do(ctx, s, op.CheckClusterReadiness(name).With(op.Linearizable())); err != nil {
		return r, err
	}
	if r.CQLCA, err = readCQLCA(ctx, s, name); err != nil {
		return r, err
	}
	rotations, _, _, err := cli.List(s, op.ListRotations(r.Cluster.TrustDomain), 0)
	if err != nil {
		return r, err
	}
	if i := slices.IndexFunc(rotations, func(x api.Rotation) bool { return x.EndTime.IsZero() }); i >= 0 {
		r.Rotation = rotations[i]
		return r, nil
	}
	r.Plan, _, err = cli.Do(ctx, s, op.PlanRotation(r.Cluster.TrustDomain, api.RotationBody{Authority: r.Cluster.Authority}))
	return r, err
}

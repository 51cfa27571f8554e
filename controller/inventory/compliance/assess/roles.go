package assess

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	ringreadiness "github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// RoleReader reads the roles of a cluster, given by its full name.
type RoleReader func(ctx context.Context, cluster string) (systemauth.Summary, error)

// addFacts adds what the roles and the agents' attempts show to the subject of a ring. A default password that works anywhere counts.
func (read RoleReader) addFacts(ctx context.Context, s *Subject, nodes []registry.Reported, now time.Time) {
	why := "the hash of the password cannot be checked"
	if summary, err := read.ifRunning(ctx, s.Resource, nodes); err != nil {
		why = fault.From(err).Message + "; CSM reads roles through `csm db connect`"
	} else {
		facts.AddRoles(s.Facts, summary)
	}

	s.Missing = map[string]string{}
	for _, name := range facts.RoleFacts {
		s.Missing[name] = why
	}

	for _, n := range nodes {
		works, known := readiness.DefaultPasswordProof(n.Instance, now)
		if known && n.State == "active" && (works || s.Facts["default_password"] == nil) {
			s.Facts["default_password"] = works
		}
	}
}

// ifRunning spares the timeouts of a cluster that is known to be down.
func (read RoleReader) ifRunning(ctx context.Context, cluster string, nodes []registry.Reported) (systemauth.Summary, error) {
	if !slices.ContainsFunc(nodes, func(n registry.Reported) bool { return n.Instance.GetRunning() }) {
		return systemauth.Summary{}, fault.New(fault.Unavailable, "ring-unreachable", "no agent reports a running node")
	}
	return read(ctx, cluster)
}

// NodesWithRoles gives the readiness report the facts of nodes, and what the roles prove about the default password.
// Agents try that password only in secured clusters.
type NodesWithRoles struct {
	Nodes ringreadiness.Facts
	Roles RoleReader
}

// Facts implements readiness.Facts. Roles that cannot be read add nothing; the condition database-unreachable reports that.
func (w NodesWithRoles) Facts(ctx context.Context, cluster string) ([]registry.Reported, error) {
	nodes, err := w.Nodes.Facts(ctx, cluster)
	if err != nil {
		return nil, err
	}

	if s, err := w.Roles.ifRunning(ctx, cluster, nodes); err == nil && s.DefaultPassword != nil && *s.DefaultPassword {
		lost := &agentv1.ProtectionProof{Name: nodeconfig.NoDefaultPassword, Result: agentv1.ProtectionResult_PROTECTION_RESULT_LOST}
		for i, n := range nodes {
			if n.Instance != nil {
				nodes[i].Instance = &agentv1.InstanceFacts{Migration: &agentv1.MigrationFacts{
					Proofs: &agentv1.ProtectionProofs{Proofs: []*agentv1.ProtectionProof{lost}}}}
				proto.Merge(nodes[i].Instance, n.Instance) // the agent's own proofs follow, and the first one counts
			}
		}
	}
	return nodes, nil
}

package assess

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
)

type fixedNodes []registry.Reported

func (n fixedNodes) Facts(context.Context, string) ([]registry.Reported, error) { return n, nil }

func TestADefaultPasswordCountsFromRolesOrFromAnAgent(t *testing.T) {
	const kept, lost = agentv1.ProtectionResult_PROTECTION_RESULT_KEPT, agentv1.ProtectionResult_PROTECTION_RESULT_LOST
	now := time.Now()

	for name, c := range map[string]struct {
		stored *bool
		proof  agentv1.ProtectionResult
		age    time.Duration
		want   any
	}{
		"nothing observed": {},
		"stored":           {stored: new(true), proof: kept, want: true},
		"changed":          {stored: new(false), want: false},
		"agent logged in":  {stored: new(false), proof: lost, want: true},
		"agent refused":    {proof: kept, want: false},
		"old refusal":      {proof: kept, age: 2 * day},
	} {
		read := RoleReader(func(context.Context, string) (systemauth.Summary, error) {
			return systemauth.Summary{DefaultPassword: c.stored}, nil
		})
		proof := &agentv1.ProtectionProof{Name: nodeconfig.NoDefaultPassword, Result: c.proof, Time: timestamppb.New(now.Add(-c.age))}
		nodes := make(fixedNodes, 1)
		nodes[0].State, nodes[0].Instance = "active", &agentv1.InstanceFacts{Running: true,
			Migration: &agentv1.MigrationFacts{Proofs: &agentv1.ProtectionProofs{Proofs: []*agentv1.ProtectionProof{proof}}}}

		s := &Subject{Facts: catalog.Facts{}}
		if read.addFacts(t.Context(), s, nodes, now); s.Facts["default_password"] != c.want {
			t.Errorf("%s: got the fact %v, want %v", name, s.Facts["default_password"], c.want)
		}

		joined, err := NodesWithRoles{nodes, read}.Facts(t.Context(), "prod")
		if err != nil {
			t.Fatal(err)
		}
		if got := readiness.Judge([]readiness.Node{{Instance: joined[0].Instance}}, now).Errors; (got == 1) != (c.want == true) {
			t.Errorf("%s: got %d readiness errors, want one exactly if the password works", name, got)
		}
	}
}

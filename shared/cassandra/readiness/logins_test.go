package readiness_test

import (
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
)

func TestOnlyLoginsThatLetStrangersInAreErrors(t *testing.T) {
	lost := &agentv1.ProtectionProof{Name: nodeconfig.NoDefaultPassword, Result: agentv1.ProtectionResult_PROTECTION_RESULT_LOST}
	instance := &agentv1.InstanceFacts{Migration: &agentv1.MigrationFacts{
		Proofs: &agentv1.ProtectionProofs{Proofs: []*agentv1.ProtectionProof{lost}}}}

	got := map[string]readiness.Concern{}
	for _, authenticator := range []string{"AllowAllAuthenticator", "PasswordAuthenticator"} {
		file := &agentv1.SecuritySettings{Authenticator: authenticator, Authorizer: nodeconfig.NoPermissions}
		for _, f := range readiness.Judge([]readiness.Node{{Name: "n1", Instance: instance, File: file}}, now).Nodes[0].Findings {
			got[f.Code] = f
		}
	}

	for _, want := range []readiness.Concern{{Code: "no-login", Severity: readiness.Error},
		{Code: "default-password-accepted", Severity: readiness.Error}, {Code: "no-permissions", Severity: readiness.Warning}} {
		if severity := got[want.Code].Severity; severity != want.Severity {
			t.Errorf("%s: got %q, want %q", want.Code, severity, want.Severity)
		}
	}
}

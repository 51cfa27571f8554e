package readiness_test

import (
	"crypto/x509"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
)

func TestWhatAPortAcceptsIsReportedDespiteASoundFile(t *testing.T) {
	root := ca(t, "root", now.AddDate(5, 0, 0))
	n := member(1, leafOf(t, root, key(t), nil, "10.0.0.1"), root)
	n.Instance.Observation = &agentv1.Observation{AnonymousSession: proto.Bool(true), Ports: []*agentv1.ObservedPort{{
		Result: probe.Pack(probe.Result{Service: probe.CQL, Encryption: probe.Optional, Protocols: []string{"TLS 1.2", "SSLv3"},
			WeakSuites: []string{"TLS_RSA_WITH_RC4_128_SHA"}})}}}
	want := []string{"error port-plaintext", "error port-old-protocol", "warning port-weak-suites", "warning no-login", "info key-below-floor"}
	if got := codes(readiness.Judge([]readiness.Node{n}, now).Nodes[0]); !slices.Equal(got, want) {
		t.Error(got)
	}
}

func TestAPublicCertificateIsReportedOnlyAsAClientCertificate(t *testing.T) {
	root := ca(t, "root", now.AddDate(5, 0, 0))
	for _, c := range []struct {
		policy, store, clientAuth string
		want                      bool
	}{
		{"2.23.140.1.2.1", "node", "true", true},
		{"2.23.140.1.2.1", "node", "false", false},
		{"2.23.140.1.2.1", "client", "true", false},
		{"1.3.6.1.4.1.32473.1", "node", "true", false},
	} {
		policy, _ := x509.ParseOID(c.policy)
		n := member(1, leafOf(t, root, key(t), func(x *x509.Certificate) { x.Policies = []x509.OID{policy} }, "10.0.0.1"), root)
		n.Stores[0].Store, n.Instance.Internode.ClientAuth = c.store, c.clientAuth
		if got := codes(readiness.Judge([]readiness.Node{n}, now).Nodes[0]); slices.Contains(got, "warning public-ca-client") != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

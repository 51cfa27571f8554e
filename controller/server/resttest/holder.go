package resttest

import (
	"context"
	"crypto/tls"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Holder creates the subject certificate:NAME with one role in each of the scopes, or with no role at all. It returns the
// client certificate and the paths of its files.
func (w *World) Holder(name, role string, scopes ...string) (c tls.Certificate, cert, key string) {
	w.t.Helper()
	c = w.Identity(identity.AdminID(TrustDomain, name))
	leaf, err := certificate.Parse(c.Certificate[0])
	w.must(err)
	w.must(w.People.Reissue(context.Background(), name, leaf, "test"))
	for _, scope := range scopes {
		grant := &clusterv1.GrantRole{Subject: rest.CertificateSubject(name), Role: role, Scope: scope}
		_, err := w.Log.Propose(context.Background(), state.Proposal{Actor: "test", Command: grant})
		w.must(err)
	}
	cert, key = w.files(name, c)
	return c, cert, key
}

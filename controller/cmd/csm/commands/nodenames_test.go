//go:build components

package commands_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestAnApplicationGetsANodesNameOnlyByAnException(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.w.Cluster("prod")
	ada.prints(0, "cluster join-command prod/n1 --dns n1.db.example --ip 10.0.0.1")
	ada.file("wild.yaml", "{base: server, names: {wildcards: true}}")
	ada.prints(0, "certificate template set wild -f ~/wild.yaml")
	dana := ada.holding("dana", "developer", "tenants/default")
	ada.prints(0, "app create orders --owner certificate:dana --dns *.db.example --ip 10.0.0.1,10.0.0.11")

	issue := "certificate issue --ca internal --template wild --csr " + ada.requestFile("ok.db.example") + " --dns ok.db.example "
	ofNode := []string{"--dns N1.db.example", "--ip 10.0.0.1", "--dns *.db.example", "--dns web.db.example --subject N1.db.example."}
	for _, names := range ofNode {
		dana.prints(3, issue+names, "could pose as a Cassandra node", "csm app update orders --allow-node-names")
		ada.prints(3, issue+names, "could pose as a Cassandra node")
	}
	for _, names := range []string{"--dns 1.db.example", "--ip 10.0.0.11", "--dns *.n1.db.example"} {
		dana.prints(0, issue+names)
	}
	ada.prints(0, issue+"--dns n1.db.example --dns of.no.application")

	dana.prints(3, "app update orders --allow-node-names")
	ada.prints(0, "app update orders --allow-node-names")
	ada.prints(0, "app update orders --description kept")
	for _, names := range ofNode {
		dana.prints(0, issue+names)
	}

	ada.prints(0, "app update orders --allow-node-names=false")
	dana.prints(3, issue+ofNode[0], "could pose as a Cassandra node")
}

func TestACertificateStopsRenewingItselfWhileANodeHasItsName(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "app create sidecar --dns n1.example --ca internal --self-renewal")
	u.prints(0, "certificate issue --app sidecar --profile server --server-key P-384 --out ~/https.pem")

	u.w.Join(u.w.Cluster("prod"), "n1")
	u.refreshes(3, "~/https.pem --force", "true", "csm app update sidecar --allow-node-names")

	u.ok(u.byPlan("node", "remove", "prod/n1", "--reason", "retired"))
	u.refreshes(0, "~/https.pem --force", "true", "ran the hook")

	u.w.Cluster("next")
	u.prints(0, "cluster join-command next/n1 --dns n1.example")
	u.prints(0, "app update sidecar --allow-node-names")
	u.refreshes(0, "~/https.pem --force", "true", "ran the hook")
}

func TestACommonNameGivesAnApplicationNoNodesName(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.prints(0, "cluster join-command prod/n1 --dns n1.db.example")
	u.prints(0, "app create orders --ca internal")

	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	u.must(err)
	csr, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: "n1.db.example"}}, key)
	u.must(err)

	u.file("orders.csr", string(certificate.EncodeRequest(csr)))
	u.prints(3, "certificate issue --app orders --profile server --csr ~/orders.csr", "could pose as a Cassandra node")
}

func TestTheNodesOfAnotherTenantTakeNoName(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Join(u.w.Cluster("prod"), "n1")
	u.prints(0, "tenant create def")
	u.prints(0, "ca create main -T def --region eu")
	u.prints(0, "app create orders -T def --ip 10.0.0.1 --ca main")

	u.prints(0, "certificate issue -T def --app orders --server-key P-384 --out ~/orders.pem")
}

func TestTheExceptionWaitsForAFinalizedUpgrade(t *testing.T) {
	t.Parallel()
	u := newUserOf(t, resttest.Start(t, resttest.Options{Unfinalized: true}))

	u.prints(5, "app create sidecar --allow-node-names", "finalize")
}

func TestTheDoctorReportsACertificateWithTheNameOfALaterNode(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const kind = "node-name-issued"
	admin := u.w.Client(&u.w.Ada)
	r := &remedyCase{user: u}
	wantNone := func(when string) {
		t.Helper()
		if f, found := r.findingOfType(admin, kind); found {
			t.Errorf("%s: got %q, want no finding", when, f.Message)
		}
	}

	u.prints(0, "app create sidecar --dns n1.example --ca internal")
	issue := "certificate issue --app sidecar --ttl 2d --profile server --server-key P-384 --out ~/"
	u.prints(0, issue+"first.pem")
	u.prints(0, "certificate issue --ca internal --csr "+u.requestFile("n1.example")+" --dns n1.example --dns of.no.application")
	u.w.Join(u.w.Cluster("staging"), "n2").Install()
	wantNone("before the node joins")

	u.w.Join(u.w.Cluster("prod"), "n1").Install()
	f, _ := r.findingOfType(admin, kind)
	u.wantText(f.Message, "a certificate has the name of a node", "of the application sidecar, for n1.example")
	u.wantText(f.Resource, "clusters/prod")
	u.wantText(f.Next, "`csm app update sidecar --allow-node-names")

	r.obey(u.find("`(csm app update[^`]+)`", f.Next))
	u.prints(0, issue+"second.pem")
	wantNone("with the exception")

	u.prints(0, "app update sidecar --allow-node-names=false")
	f, _ = r.findingOfType(admin, kind)
	u.wantText(f.Message, "2 certificates have")

	u.w.Log.Clock.Advance(3 * remedyDay)
	wantNone("after they have expired")
}

func TestACertificateOfADeletedApplicationIsReportedUntilItIsRevoked(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "app create sidecar --dns n1.example --ca internal")
	u.prints(0, "certificate issue --app sidecar --profile server --server-key P-384 --out ~/first.pem")
	u.w.Join(u.w.Cluster("prod"), "n1").Install()
	admin, r := u.w.Client(&u.w.Ada), &remedyCase{user: u}

	u.confirms("app delete sidecar")
	f, _ := r.findingOfType(admin, "node-name-issued")
	u.wantText(f.Message, "of the former application sidecar")

	u.w.RunLoop("revoke the certificates of deleted applications")
	if f, found := r.findingOfType(admin, "node-name-issued"); found {
		t.Errorf("got %q, want no finding", f.Message)
	}
}

func TestAChangeOfNamesWarnsOfTheCertificatesThatItTakes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "app create orders --dns old.example")
	u.prints(0, "certificate issue --ca internal --csr "+u.requestFile("old.example")+" --dns old.example")

	u.prints(0, "app update orders --dns new.example", "no longer belong to the application")
}

package securing_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const clientCertificates = securing.StageClientCertificates

// onlyTLS are the stages that a test of the two ports leaves out.
var onlyTLS = []string{"audit", "logins", "replication", "superuser"}

func withoutCertificates() nodeconfig.Settings {
	s := stock.After(nodeconfig.Require, false)
	s.Client.ClientAuth = "false"
	return s
}

func (r *ring) requires(name string) bool {
	target, _, err := r.w.Fleet.Target(r.t.Context(), r.nodes[0].Node)
	r.must(err)
	return slices.Contains(target.Protection.GetRequired(), name)
}

func (r *ring) firstRemedy() string { return r.status().Awaits[0].Remedy }

func TestClientCertificatesAreLeftOutUntilTheOperatorAddsThem(t *testing.T) {
	r := toSecure(t, 3, stock, append(onlyTLS, clientCertificates)...)
	r.nodes[0].accepts = nodeconfig.TryNoCertificate
	r.start()
	r.until(securing.Done)
	r.restarted("n1 n2 n3 n1 n2 n3 n1 n2 n3")
	r.allRun(withoutCertificates())
	if r.requires(clientCertificates) || !r.requires(nodeconfig.ClientTLS) {
		t.Fatal("want TLS required, and no client certificates")
	}

	r.spec.Skip = onlyTLS
	if got := r.plan().Secure.SecuredBy; got != r.name {
		t.Fatalf("a repeat is covered by %q, want %q", got, r.name)
	}

	r.spec.Add, r.nodes[1].clients = []string{clientCertificates}, sessions("anonymous", 1)
	if got, want := r.plan().Passes[0].Title, "enforce client-certificates"; got != want {
		t.Errorf("got the pass %q, want %q", got, want)
	}
	r.start()
	r.stuckOn(cause.Cause{Code: cause.TLSClient}, "")
	wantText(t, "remedy", r.firstRemedy(), "leave out --add client-certificates")

	r.must(r.set(securing.Resume, []string{"10.4.0.17"}, nil))
	r.stuckOn(cause.Cause{Code: cause.NotRefused, Node: "n1", Name: "a connection without a certificate"}, "n1 n2 n3")
	r.nodes[0].accepts = ""
	r.until(securing.Done)
	if !r.requires(clientCertificates) {
		t.Error("got no client certificates required after --add")
	}

	r.must(r.set(securing.Back, nil, nil))
	r.until(securing.RolledBack)
	r.allRun(withoutCertificates())
	if r.requires(clientCertificates) {
		t.Error("got client certificates required after the rollback")
	}
}

func TestAClientWithoutACertificateIsOfferedTheOtherGoal(t *testing.T) {
	r := toSecure(t, 3, stock, onlyTLS...)
	app := &agentv1.SeenClient{Address: []byte{10, 4, 0, 17}, Driver: "java", Connections: 1}
	r.nodes[1].clients = []*agentv1.SeenClient{app}
	r.start()
	r.stuckAt("connects in plaintext", "n1 n2 n3 n1 n2 n3")

	_, offer, _ := strings.Cut(r.firstRemedy(), "--skip ")
	skip := strings.Fields(offer)[0]
	r.must(r.set(securing.Abort, nil, nil))
	r.spec.Skip = strings.Split(skip, ",")
	r.start()

	// The first run has made the port ask for certificates, so the client could not move before this pass.
	r.stuckAt("connects in plaintext", "n1 n2 n3")
	if got := r.nodes[0].running.Client; got.ClientAuth != "false" || !got.Optional {
		t.Errorf("got %+v, want optional TLS without certificates", got)
	}
	if got := r.firstRemedy(); strings.Contains(got, "certificate") {
		t.Errorf("got the remedy %q, want none that speaks of a certificate", got)
	}

	app.Tls = "TLSv1.3"
	r.until(securing.Done)
	r.allRun(withoutCertificates())
}

func TestSkippingClientCertificatesWeakensNoPortThatRequiresThem(t *testing.T) {
	byCertificate := stock.After(nodeconfig.Accept, false)
	byCertificate.Authenticator = nodeconfig.Certificates

	for name, origin := range map[string]nodeconfig.Settings{"required": stock.After(nodeconfig.Require, false), "login": byCertificate} {
		t.Run(name, func(t *testing.T) {
			r := toSecure(t, 2, origin, append(onlyTLS, "permissions", "retire", clientCertificates)...)
			r.nodes[1].file.Client.ClientAuth, r.nodes[1].running.Client.ClientAuth = "false", "false"
			r.turn()
			r.start()
			r.until(securing.Done)

			if got := r.nodes[0].running.Client.ClientAuth; got != "true" {
				t.Errorf("got require_client_auth %s, want true", got)
			}
		})
	}
}

func TestARingThatNobodyHasChosenForGetsClientCertificates(t *testing.T) {
	r := toSecure(t, 2, withoutCertificates(), onlyTLS...)
	r.start()
	r.until(securing.Done)
	r.allRun(stock.After(nodeconfig.Require, false))
}

func TestClientCertificatesCannotBeAddedWithoutEncryption(t *testing.T) {
	r := toSecure(t, 1, stock, securing.StageEncryption)
	r.spec.Add = []string{clientCertificates}

	if _, err := r.Plan(t.Context(), r.spec); !fault.HasReason(err, "migration-blocked") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestThePlanOfARingWithLoginsNamesNoClientFromBefore(t *testing.T) {
	origin := withoutCertificates()
	origin.Authenticator = nodeconfig.Passwords
	r := toSecure(t, 1, origin)
	r.nodes[0].clients = append(sessions("anonymous", 1), sessions("shop", 1)...)
	r.stop()

	if got := r.plan().Secure.Clients; len(got) != 1 || got[0].User != "shop" {
		t.Errorf("got %+v, want only shop", got)
	}
}

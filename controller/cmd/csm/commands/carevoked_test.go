//go:build components

package commands_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// caCertificate returns the fingerprint and the key hash of the issuer CA/ISSUER of the tenant default.
func (u user) caCertificate(ca, issuer string) (sum, key string) {
	u.t.Helper()
	i, err := u.w.Authorities.Issuer(u.t.Context(), resource.Issuer(resource.Authority("default", ca), issuer))
	u.must(err)
	return fmt.Sprintf("%x", sha256.Sum256(i.Certificate.Raw)), fmt.Sprintf("%x", sha256.Sum256(i.Certificate.RawSubjectPublicKeyInfo))
}

func (u user) revokeCA(ca, issuer, why string) {
	u.t.Helper()
	sum, _ := u.caCertificate(ca, issuer)
	u.confirms("certificate revoke " + sum + " --why " + why)
}

// follow runs the command that the doctor advises.
func (u user) follow(command string) {
	u.t.Helper()
	u.confirms(u.find(`csm (`+command+` .*?) --dry-run`, u.run("doctor", "-o", "json").out))
}

func TestRevokingACAIsAsGuardedAsRetiringIt(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "retire-root")
	otto := ada.holding("otto", "operator", "tenants/default")
	sum, key := ada.caCertificate("internal", "eu-1")
	otto.prints(3, "certificate revoke --dry-run "+sum, "issuer:retire")
	otto.prints(3, "certificate revoke --dry-run --public-key "+key, "issuer:retire")
	revoke := "tenants/default/certificates/" + sum + ":revoke"
	otto.prints(3, "api POST /v1/"+revoke+" -d {} --plan "+ada.planOf(revoke, "{}").Hash, "issuer:retire")
	sam.prints(3, "certificate revoke --yes "+sum, "--plan")
	sam.revokeCA("internal", "eu-1", "superseded")
	ada.oneAuditEntry("--action", "issuer.revoke")

	sum, key = ada.caCertificate("internal", "root")
	ada.pending(ada.byPlan("certificate", "revoke", "--public-key", key))
	id := ada.pending(ada.byPlan("certificate", "revoke", sum))
	sam.prints(0, "approval get "+id, "the root CA internal/root and all CAs below it")
	sam.prints(0, "approval approve --yes "+id)
	ada.prints(0, "approval fetch "+id)
	ada.prints(0, "ca list", "revoked")
	ada.prints(3, "ca create-issuer internal --region us", "internal/root is revoked", "csm ca create NEW")
	ada.wantText(ada.run("status", "-o", "wide").out, "the root CA internal/root is revoked")
}

func TestARevokedCASignsNothingAndItsRemedyWorks(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.issueIn("default", "internal"))
	u.revokeCA("internal", "eu-1", "keyCompromise")
	u.says(3, u.issueIn("default", "internal"), "internal/eu-1 is revoked", "csm ca rekey")
	u.prints(3, "ca renew internal/eu-1 --reason again --dry-run", "is revoked")
	u.prints(0, "ca get internal", "revoked")
	u.follow("ca rekey")
	u.ok(u.issueIn("default", "internal"))
	u.follow("certificate revoke")
	if out := u.run("doctor", "-o", "json").out; strings.Contains(out, "authority-revoked") {
		t.Errorf("the remedies leave the condition:\n%s", out)
	}
}

func TestARevocationStopsTheCAsBelowAndThoseWithItsCompromisedKey(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.confirms("ca renew internal/eu-1 --reason due")
	u.revokeCA("internal", "eu-1", "superseded")
	u.ok(u.issueIn("default", "internal"))
	u.revokeCA("internal", "eu-1", "keyCompromise")
	u.says(3, u.issueIn("default", "internal"), "internal/eu-1-r2 is revoked")

	u.prints(0, "ca create corp --region=", "cannot issue certificates yet", "csm ca create-issuer corp -T default --region eu")
	u.prints(0, "tenant create acme")
	u.prints(0, "ca create prod -T acme --region eu --parent ca:tenants/default/authorities/corp")
	u.ok(u.issueIn("acme", "prod"))
	u.revokeCA("corp", "root", "cessationOfOperation")
	u.says(3, u.issueIn("acme", "prod"), "is revoked")

	// A controller that has not applied the revocation yet would still sign.
	i, err := u.w.Authorities.Issuer(t.Context(), "tenants/acme/authorities/prod/issuers/eu-1")
	u.must(err)
	sum := sha256.Sum256(i.Certificate.Raw)
	_, err = u.w.Log.Propose(t.Context(), state.Proposal{Actor: "test", Command: &clusterv1.CertifyCA{Issuer: i.Name, IssuerSha256: sum[:]}})
	if !fault.HasReason(err, "issuer-not-active") {
		t.Errorf("Apply accepts a signature of the revoked CA: %v", err)
	}
}

func TestATenantCannotStopAnotherByRevokingTheirExternalRoot(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	elsewhere := newUser(t)
	u.prints(0, "tenant create acme")
	for _, tenant := range []string{"default", "acme"} {
		csr := u.file(tenant+".csr", u.prints(0, "ca csr ext --region eu -T "+tenant))
		u.prints(0, "ca install ext -T "+tenant+" --chain "+u.file(tenant+".pem", elsewhere.prints(0, "ca sign internal --yes --csr "+csr)))
	}
	u.revokeCA("ext", u.find(`(external-\w+)`, u.prints(0, "ca get ext")), "keyCompromise")
	u.says(3, u.issueIn("default", "ext"), "is revoked")
	u.ok(u.issueIn("acme", "ext"))
}

func TestASuspendedTenantSilencesAndReplacesARevokedCA(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.confirms("tenant suspend default --reason unpaid")
	u.revokeCA("internal", "eu-1", "keyCompromise")
	u.prints(0, "notify silence create known --alert authority-revoked --until 4h --reason known")
	u.follow("ca rekey")
	u.prints(0, "ca get internal", "eu-2 issuing eu active")
}

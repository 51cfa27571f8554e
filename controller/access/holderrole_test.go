package access_test

import (
	"context"
	"crypto/x509"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// leaf returns a certificate with only the fields that People reads.
func leaf(key, certificate string) *x509.Certificate {
	return &x509.Certificate{Raw: []byte(certificate), RawSubjectPublicKeyInfo: []byte(key)}
}

func TestAKeyIsNeverAnAdministrator(t *testing.T) {
	ctx, p := context.Background(), open(t)
	if _, err := p.AddPerson(ctx, "nagios", access.Viewer, leaf("k", "c"), "local"); err != nil {
		t.Fatal(err)
	}
	if _, err := p.AddPerson(ctx, "eve", access.Administrator, leaf("e", "e"), "local"); !fault.Is(err, fault.Invalid) {
		t.Errorf("an administrator without a fixed certificate: %v", err)
	}
	if _, err := p.AddPerson(ctx, "eve", "owner", leaf("e", "e"), "local"); !fault.Is(err, fault.Invalid) {
		t.Errorf("an unknown role: %v", err)
	}
}

func TestAViewersKeyOpensWithEachCertificateUntilItIsRevokedOrReplaced(t *testing.T) {
	ctx, p := context.Background(), open(t)
	id := identity.AdminID(td, "nagios")
	in := func(c *x509.Certificate) error { _, err := p.Authenticate(ctx, c, id); return err }
	want := func(reason string, err error) {
		t.Helper()
		if reason == "" && err != nil || reason != "" && !fault.HasReason(err, reason) {
			t.Fatalf("%v, want %q", err, reason)
		}
	}
	add := func(key string) error {
		_, err := p.AddPerson(ctx, "nagios", access.Viewer, leaf(key, key+" first"), "local")
		return err
	}
	want("", add("k1"))
	want("", p.Renewed(ctx, "nagios", leaf("k1", "first"), leaf("k1", "second"), "nagios"))
	want("", in(leaf("k1", "k1 first")))
	want("", in(leaf("k1", "second")))
	want("admin-certificate-replaced", in(leaf("k2", "second")))
	want("admin-certificate-replaced", p.Renewed(ctx, "nagios", leaf("k2", "first"), leaf("k2", "third"), "nagios"))

	want("", add("k2"))
	want("admin-certificate-replaced", in(leaf("k1", "second")))
	want("admin-revoked", add("k1"))

	want("", p.RevokeAdmin(ctx, "nagios", "local", "lost"))
	want("admin-revoked", in(leaf("k2", "k2 first")))
	want("admin-revoked", p.Renewed(ctx, "nagios", leaf("k2", "first"), leaf("k2", "third"), "nagios"))
	want("admin-revoked", add("k2"))
}

func TestARoleChangesOnlyWithACertificate(t *testing.T) {
	ctx, p := context.Background(), open(t)
	id := identity.AdminID(td, "ada")
	if _, err := p.AddPerson(ctx, "ada", access.Viewer, leaf("k", "c"), "local"); err != nil {
		t.Fatal(err)
	}
	if _, err := p.AddAdmin(ctx, "ada", nil, "local"); !fault.HasReason(err, "fingerprint-needed") {
		t.Fatalf("the viewer's certificate would open everything: %v", err)
	}
	a, err := p.AddAdmin(ctx, "ada", sum("new"), "local")
	if err != nil || a.Role != access.Administrator || a.Key != "" {
		t.Fatal(a, err)
	}
	if _, err := p.Authenticate(ctx, leaf("k", "c"), id); err == nil {
		t.Fatal("the viewer's certificate is an administrator's now")
	}
	if a, err = p.AddPerson(ctx, "ada", access.Viewer, leaf("k2", "c2"), "local"); err != nil || a.Role != access.Viewer {
		t.Fatal(a, err)
	}
	if _, err := p.Authenticate(ctx, leaf("k3", "new"), id); err == nil {
		t.Fatal("the administrator's certificate is still let in")
	}
}

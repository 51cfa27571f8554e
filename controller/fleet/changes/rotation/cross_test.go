package rotation

import (
	"crypto/ed25519"
	"crypto/x509"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
)

func TestARotationKeepsTheClientsOfACompanyRoot(t *testing.T) {
	now, before, after := time.Unix(2e9, 0), authority.Name("default", "old"), authority.Name("default", "new")
	cross := func(name, signer string) authority.CrossCertificate {
		return authority.CrossCertificate{Name: name + "/crossCertificates/a",
			Chain: []*x509.Certificate{{NotAfter: now.Add(time.Hour), PublicKey: ed25519.PublicKey(signer)}}}
	}

	for name, c := range map[string]struct {
		next            authority.CrossCertificate
		emergency       bool
		blockers, notes int
	}{
		"the same signer":      {cross(after, "company"), false, 0, 1},
		"another signer":       {cross(after, "partner"), false, 1, 1},
		"none":                 {cross(before, "company"), false, 1, 1},
		"none in an emergency": {cross(before, "company"), true, 0, 2},
	} {
		served := []authority.CrossCertificate{cross(before, "company"), c.next}
		blockers, notes := judgeCross(served, before, Wanted{Authority: after, Emergency: c.emergency}, now)
		if len(blockers) != c.blockers || len(notes) != c.notes {
			t.Errorf("%s: got %v and %q, want %d blockers and %d notes", name, blockers, notes, c.blockers, c.notes)
		}
	}
}

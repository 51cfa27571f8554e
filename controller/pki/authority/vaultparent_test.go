package authority

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestWhenVaultRenewsAnIssuingCA(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Unix(2e9, 0)
	for name, c := range map[string]struct {
		parent             string
		age, left, rootFor time.Duration
		due                bool
	}{
		"young":                     {"vault:pki", 100 * day, 995 * day, 3000 * day, false},
		"would cut leaves short":    {"vault:pki", 700 * day, 395 * day, 3000 * day, true},
		"cut by Vault, young":       {"vault:pki", 10 * day, 22 * day, 3000 * day, false},
		"cut by Vault, half over":   {"vault:pki", 17 * day, 15 * day, 3000 * day, true},
		"the root expires as early": {"vault:pki", 700 * day, 395 * day, 400 * day, false},
		"signed by hand":            {"", 700 * day, 395 * day, 3000 * day, false},
	} {
		a := Authority{State: Active, Issuers: []Issuer{
			{Name: "root", Kind: Root, State: Active, Certificate: &x509.Certificate{NotAfter: now.Add(c.rootFor)}},
			{Name: "eu-1", Kind: Issuing, State: Active, VaultParent: c.parent,
				Certificate: &x509.Certificate{NotBefore: now.Add(-c.age), NotAfter: now.Add(c.left)}},
		}}
		if due := len(a.dueInVault(now)) == 1; due != c.due {
			t.Errorf("%s: due is %v", name, due)
		}
	}
}

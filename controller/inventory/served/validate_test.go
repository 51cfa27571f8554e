package served

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

type pair struct {
	*x509.Certificate
	key crypto.Signer
}

func issue(t *testing.T, name string, by *pair, change func(*pair)) *pair {
	_, key, _ := ed25519.GenerateKey(rand.Reader)
	p := &pair{&x509.Certificate{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: now.Add(-time.Hour),
		NotAfter: now.Add(time.Hour), BasicConstraintsValid: true, IsCA: name != "db"}, key}
	if change != nil {
		change(p)
	}
	if by == nil {
		by = p
	}
	der, err := x509.CreateCertificate(rand.Reader, p.Certificate, by.Certificate, p.key.Public(), by.key)
	if err != nil {
		t.Fatal(err)
	}
	p.Raw = der
	return p
}

func TestEachFaultOfEachChainIsNamedWhetherOrNotItsRootIsTrusted(t *testing.T) {
	root := issue(t, "root", nil, nil)
	sound := [][]byte{issue(t, "db", root, nil).Raw}
	for want, change := range map[string]struct{ ca, leaf func(*pair) }{
		"[] []":           {},
		"CN=ca expired":   {ca: func(p *pair) { p.NotAfter = now.Add(-time.Minute) }},
		"CN=ca is short":  {ca: func(p *pair) { p.key, _ = rsa.GenerateKey(rand.Reader, 1024) }},
		"is not a CA":     {ca: func(p *pair) { p.IsCA = false }},
		"valid only from": {leaf: func(p *pair) { p.NotBefore = now.Add(time.Minute) }},
		"CN=db expired":   {leaf: func(p *pair) { p.IsCA, p.NotAfter = true, now.Add(-time.Minute) }},
		"extKeyUsage":     {leaf: func(p *pair) { p.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }},
		"is not for db":   {leaf: func(p *pair) { p.DNSNames = nil }},
	} {
		ca := issue(t, "ca", root, change.ca)
		chains := [][][]byte{sound, {issue(t, "db", ca, change.leaf).Raw, ca.Raw}}
		for _, anchor := range []*pair{root, issue(t, "root", nil, nil), issue(t, "other", nil, nil)} {
			v := (&Validator{now: now}).Trusting([][]byte{anchor.Raw}).Validate(t.Context(), "db", chains)
			if !strings.Contains(fmt.Sprint(v.Invalid, v.WrongName), want) || (v.Untrusted == nil) != (anchor == root) {
				t.Errorf("%s, trusting %s: %+v", want, anchor.Subject, v)
			}
		}
	}
}

func TestAnAddressSaysNothingAboutTheNameThatClientsUse(t *testing.T) {
	v := (&Validator{now: now}).Trusting(nil).Validate(t.Context(), "192.0.2.1", [][][]byte{{issue(t, "db", nil, nil).Raw}})
	if !v.Unnamed || v.WrongName != nil || v.Untrusted == nil {
		t.Errorf("%+v", v)
	}
}

package signer

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

type chain = []*x509.Certificate

func request(t *testing.T) *x509.CertificateRequest {
	return &x509.CertificateRequest{Subject: pkix.Name{CommonName: "n1.shop.example"}, DNSNames: []string{"n1.shop.example"},
		IPAddresses: []net.IP{{10, 0, 0, 1}}, PublicKey: signertest.NewKey(t).Public()}
}

func TestEachWrongAnswerIsNamed(t *testing.T) {
	now, csr := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), request(t)
	root, other := signertest.NewRoot(t, "Root", now), signertest.NewRoot(t, "Other", now)
	issuing, known := root.Below("Issuing", nil), root.Below("Known", nil)
	ending := root.Below("Ending", func(c *x509.Certificate) { c.NotAfter = now.Add(time.Hour) })
	changed := func(change func(*x509.Certificate)) chain {
		return chain{issuing.Certificate, issuing.Sign(csr, now, change)}
	}
	sha256 := changed(func(c *x509.Certificate) { c.SignatureAlgorithm = x509.ECDSAWithSHA256 })

	for name, c := range map[string]struct {
		answer    chain
		allowWeak bool
		want      string
	}{
		"a new intermediate":   {answer: changed(nil)},
		"a known intermediate": {answer: chain{known.Sign(csr, now, nil)}},
		"the root signs":       {answer: chain{root.Sign(csr, now, nil), other.Certificate}},
		"one day":              {answer: changed(func(c *x509.Certificate) { c.NotAfter = now.Add(24 * time.Hour) })},
		"allowed SHA-256":      {answer: sha256, allowWeak: true},
		"SHA-256":              {answer: sha256, want: "below CSM's minimum"},
		"another key":          {answer: chain{root.Sign(request(t), now, nil)}, want: "key of the request"},
		"no address":           {answer: changed(func(c *x509.Certificate) { c.IPAddresses = nil }), want: "lacks the names"},
		"a further name":       {answer: changed(func(c *x509.Certificate) { c.DNSNames = []string{"n1.shop.example", "x.example"} }), want: "not requested"},
		"a client":             {answer: changed(func(c *x509.Certificate) { c.ExtKeyUsage[0] = x509.ExtKeyUsageClientAuth }), want: "not for servers"},
		"no signatures":        {answer: changed(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyAgreement }), want: "handshakes"},
		"a CA":                 {answer: changed(func(c *x509.Certificate) { c.IsCA, c.BasicConstraintsValid = true, true }), want: "that of a CA"},
		"one hour":             {answer: changed(func(c *x509.Certificate) { c.NotAfter = now.Add(time.Hour) }), want: "valid only until"},
		"tomorrow":             {answer: changed(func(c *x509.Certificate) { c.NotBefore = now.Add(24 * time.Hour) }), want: "valid only from"},
		"a CA that ends":       {answer: chain{ending.Sign(csr, now, nil), ending.Certificate}, want: "a CA of the chain"},
		"no intermediate":      {answer: chain{issuing.Sign(csr, now, nil)}, want: "CN=Issuing is missing"},
		"another root":         {answer: chain{other.Sign(csr, now, nil), other.Certificate}, want: "not the pinned one"},
	} {
		v := Check(c.answer, Terms{CSR: csr, Root: root.Certificate, Known: chain{known.Certificate}, AllowWeak: c.allowWeak, Now: now})
		switch {
		case c.want == "" && len(v.Problems) > 0:
			t.Errorf("%s: got %v, want no problem", name, v.Problems)
		case c.want != "" && (len(v.Problems) != 1 || !strings.Contains(v.Problems[0].Message, c.want)):
			t.Errorf("%s: got %v, want only %q", name, v.Problems, c.want)
		}
	}
}

func TestTheNextOrderLeavesTimeForItsSigner(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Unix(0, 0)
	for _, c := range []struct {
		signer     string
		life, left time.Duration
	}{{"command:x", day, 8 * time.Hour}, {"command:x", 90 * day, 30 * day}, {Person, 90 * day, 45 * day}, {Person, 365 * day, 60 * day}} {
		if got := now.Add(c.life).Sub(OrderAt(c.signer, now, now.Add(c.life), 0)); got != c.left {
			t.Errorf("%s, for %s: got %s left, want %s", c.signer, c.life, got, c.left)
		}
	}
}

func TestEachMissingSettingOfARoleIsNamed(t *testing.T) {
	role := vault.RoleSettings{KeyType: "rsa", KeyBits: 2048, SignatureBits: 256, AllowedDomains: []string{"web.example"}, TTL: 3600}
	var got []string
	for _, p := range missingSettings(role, certificate.OfRequest(request(t)), algorithm.P384, false) {
		got = append(got, p.Remedy)
	}

	want := []string{"key_type=ec key_bits=384", "signature_bits=384", "allowed_domains=shop.example,web.example allow_subdomains=true",
		"allow_ip_sans=true", "server_flag=true", "ttl=720h max_ttl=720h"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestACommandAnswersByItsExitCode(t *testing.T) {
	t.Setenv("VAULT_TOKEN", "secret")
	for script, want := range map[string]Answer{
		"echo T-1; exit 1":                      {Outcome: Pending, Cookie: "T-1"},
		"echo 60; echo T-1; exit 5":             {Outcome: Pending, Cookie: "T-1", Delay: time.Minute},
		`echo "x${VAULT_TOKEN:-}"; exit 1`:      {Outcome: Pending, Cookie: "x"},
		"exit 2":                                {Outcome: Rejected},
		"echo 3600; exit 3":                     {Outcome: Unreachable, Delay: time.Hour},
		"echo the script has failed; false":     {Outcome: Unknown},
		"head -c 1000000 /dev/zero; echo words": {Outcome: Unknown},
		"sleep 60":                              {Outcome: Unknown},
	} {
		c := CommandConfig{Path: filepath.Join(t.TempDir(), "signer")}
		if script == "sleep 60" {
			c.Timeout = 50 * time.Millisecond
		}
		if err := os.WriteFile(c.Path, []byte("#!/bin/sh\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}

		got := command{c}.Sign(t.Context(), Request{CSR: request(t)})
		got.Problem, got.Remedy = "", ""
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", script, diff)
		}
	}
}

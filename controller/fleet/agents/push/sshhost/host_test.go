package sshhost

import (
	"crypto/ed25519"
	"crypto/rand"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

func newKey(t *testing.T) (ssh.Signer, string) {
	_, key, _ := ed25519.GenerateKey(nil)
	signer, err := ssh.NewSignerFromKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return signer, string(ssh.MarshalAuthorizedKey(signer.PublicKey()))
}

func TestOnlyAKnownKeyOrAValidHostCertificateIsAccepted(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	host, hostLine := newKey(t)
	ca, caLine := newKey(t)
	other, otherLine := newKey(t)
	certify := func(by ssh.Signer, kind uint32, name string, lifetime time.Duration) ssh.PublicKey {
		c := &ssh.Certificate{Key: host.PublicKey(), CertType: kind, ValidPrincipals: []string{name}, ValidBefore: uint64(now.Add(lifetime).Unix())}
		if err := c.SignCert(rand.Reader, by); err != nil {
			t.Fatal(err)
		}
		return c
	}
	byCA, good := []string{"@cert-authority " + caLine}, certify(ca, ssh.HostCert, "db1", time.Hour)
	for name, c := range map[string]struct {
		keys   []string
		shown  ssh.PublicKey
		reason string
	}{
		"known key":              {[]string{otherLine, hostLine}, host.PublicKey(), ""},
		"changed key":            {[]string{otherLine}, host.PublicKey(), "host-key-changed"},
		"the CA's own key":       {byCA, ca.PublicKey(), "host-key-changed"},
		"certificate":            {byCA, good, ""},
		"of another CA":          {byCA, certify(other, ssh.HostCert, "db1", time.Hour), "host-certificate"},
		"a host key is no CA":    {[]string{caLine}, good, "host-certificate"},
		"for another host":       {byCA, certify(ca, ssh.HostCert, "db2", time.Hour), "host-certificate"},
		"for a user":             {byCA, certify(ca, ssh.UserCert, "db1", time.Hour), "host-certificate"},
		"expired":                {byCA, certify(ca, ssh.HostCert, "db1", -time.Hour), "host-certificate"},
		"certified, but revoked": {append(byCA, "@revoked "+hostLine), good, "host-key-revoked"},
		"of a revoked CA":        {append(byCA, "@revoked "+caLine), good, "host-key-revoked"},
	} {
		known, err := Host{Address: "db1:22", Keys: c.keys}.parseKeys()
		if err == nil {
			err = known.verify("db1:22", c.shown, now)
		}
		if c.reason == "" && err != nil || c.reason != "" && !fault.HasReason(err, c.reason) {
			t.Errorf("%s: %v, want %q", name, err, c.reason)
		}
	}
}

func TestAHostNeedsAnAddressAndAKey(t *testing.T) {
	_, key := newKey(t)
	for _, h := range []Host{
		{Address: "db1", Keys: []string{key}},
		{Address: "db1:0", Keys: []string{key}},
		{Address: "db 1:22", Keys: []string{key}},
		{Address: "db1:22", User: "-u root", Keys: []string{key}},
		{Address: "db1:22"},
		{Address: "db1:22", Keys: []string{"@revoked " + key}},
		{Address: "db1:22", Keys: []string{key + key}},
		{Address: "db1:22", Keys: []string{"db1 " + key}},
	} {
		if err := h.Check(); !fault.Is(err, fault.Invalid) {
			t.Errorf("%+v: %v", h, err)
		}
	}
}

func TestWordsStayTextInAShell(t *testing.T) {
	words := []string{"a b", "it's", `"$HOME"`, "$(echo x); #", "`echo x`", `\`, "*", ""}
	out, err := exec.Command("sh", "-c", shell.JoinQuoted(Script(`printf '%s|' "$@"`, words...)...)).Output()
	if err != nil || string(out) != strings.Join(words, "|")+"|" {
		t.Errorf("%q, %v", out, err)
	}
}

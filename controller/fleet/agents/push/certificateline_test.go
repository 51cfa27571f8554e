package push

import (
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

func TestAKeyBesideAnSSHCertificateIsNotStored(t *testing.T) {
	key, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	signer, err := parseSigner(key, "")
	if err != nil {
		t.Fatal(err)
	}

	want := strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
	if got := onlyCertificate(string(key.Reveal()) + want + "\n" + string(key.Reveal())); got != want {
		t.Errorf("got %d bytes, want only the public line of %d", len(got), len(want))
	}
}

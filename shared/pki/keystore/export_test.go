//go:build components

package keystore_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// reads runs a program over a file and looks for words in what it prints.
func reads(t *testing.T, data []byte, words []string, program string, args ...string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	args = slices.Clone(args)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "FILE", path)
	}
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		t.Errorf("%s %v: %v: %s", program, args, err, out)
	}
	for _, w := range words {
		if !strings.Contains(string(out), w) {
			t.Errorf("%s %v does not say %q: %s", program, args, w, out)
		}
	}
}

func TestOpensslAndKeytoolReadEachFormat(t *testing.T) {
	p, key := newPKI(t), newKey(t)
	chain := []*x509.Certificate{p.leaf(t, key.Public(), nil), p.issuer}
	encode := func(f keystore.FileFormat, k crypto.Signer, cs ...*x509.Certificate) []byte {
		t.Helper()
		c := keystore.Contents{Certificates: cs, Key: k, Alias: "My App"}
		if f.HasPassword() {
			c.Password = password
		}
		data, err := c.Encode(f)
		if err != nil {
			t.Fatalf("%s: %v", f, err)
		}
		return data
	}
	list := []string{"-J-XX:TieredStopAtLevel=1", "-list", "-v", "-keystore", "FILE", "-storepass", "changeit"}
	entry, names := "PrivateKeyEntry", []string{"CN=n1", "CN=issuer"}
	reads(t, encode("pem", nil, chain...), []string{"subject=CN = n1"}, "openssl", "x509", "-in", "FILE", "-noout", "-subject")
	reads(t, encode("pem", key, chain...), []string{"-----BEGIN PRIVATE KEY-----"}, "openssl", "pkey", "-in", "FILE")
	reads(t, encode("der", nil, chain...), []string{"subject=CN = n1"}, "openssl", "x509", "-inform", "DER", "-in", "FILE",
		"-noout", "-subject")
	reads(t, encode("pkcs7", nil, chain...), []string{"CN = n1", "subject=CN = issuer"}, "openssl", "pkcs7", "-in", "FILE",
		"-print_certs", "-noout")
	reads(t, encode("pkcs7", nil, chain...), names, "keytool", "-printcert", "-file", "FILE")
	for _, f := range []keystore.FileFormat{"pkcs12", "pkcs12-legacy", "jks"} {
		reads(t, encode(f, key, chain...), append(names, "Alias name: my app", entry, "chain length: 2"), "keytool", list...)
	}
	for _, f := range []keystore.FileFormat{"pkcs12", "pkcs12-legacy"} {
		reads(t, encode(f, key, chain...), []string{"friendlyName: My App", "BEGIN PRIVATE KEY", "CN = n1", "CN = issuer"},
			"openssl", "pkcs12", "-in", "FILE", "-passin", "pass:changeit", "-nodes")
	}
	for _, f := range []keystore.FileFormat{"truststore", "truststore-jks"} {
		reads(t, encode(f, nil, p.root, p.issuer),
			[]string{"Alias name: my app", "Alias name: my app-2", "trustedCertEntry", "CN=root"}, "keytool", list...)
	}
}

func TestKeysAreReadInEachFormat(t *testing.T) {
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	ecKey := newKey(t)
	dir := t.TempDir()
	plain := func(k crypto.Signer) string {
		text, err := certificate.EncodeKeyPEM(k)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, "plain.pem")
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	openssl := func(args ...string) []byte {
		t.Helper()
		out := filepath.Join(dir, "out")
		if text, err := exec.Command("openssl", append(args, "-out", out)...).CombinedOutput(); err != nil {
			t.Fatalf("openssl %v: %s", args, text)
		}
		data, err := os.ReadFile(out)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	p := newPKI(t)
	store := func(f keystore.Format) []byte {
		data, err := keystore.EncodeKeyStore(f, ecKey, []*x509.Certificate{p.leaf(t, ecKey.Public(), nil)}, password)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	sec1, err := x509.MarshalECPrivateKey(ecKey.(*ecdsa.PrivateKey))
	if err != nil {
		t.Fatal(err)
	}
	locked := func(args ...string) []byte {
		return openssl(append(args, "-in", plain(ecKey), "-passout", "pass:changeit")...)
	}
	pfx := func(password string, more ...string) []byte {
		return openssl(append([]string{"pkcs12", "-export", "-nocerts", "-inkey", plain(ecKey), "-passout", "pass:" + password},
			more...)...)
	}
	for what, c := range map[string]struct {
		data     []byte
		password []byte
		want     crypto.Signer
	}{
		"PKCS#8":            {openssl("pkey", "-in", plain(ecKey)), nil, ecKey},
		"PKCS#8 in DER":     {openssl("pkey", "-outform", "DER", "-in", plain(rsaKey)), nil, rsaKey},
		"PKCS#1":            {openssl("rsa", "-traditional", "-in", plain(rsaKey)), nil, rsaKey},
		"PKCS#1 in DER":     {x509.MarshalPKCS1PrivateKey(rsaKey), nil, rsaKey},
		"SEC 1":             {append([]byte("text\r\n"), openssl("ec", "-in", plain(ecKey))...), nil, ecKey},
		"SEC 1 with groups": {openssl("ecparam", "-name", "secp384r1", "-genkey"), nil, nil},
		"SEC 1 in DER":      {sec1, nil, ecKey},
		"encrypted":         {openssl("pkcs8", "-topk8", "-in", plain(ecKey), "-passout", "pass:changeit"), password, ecKey},
		"encrypted in DER": {openssl("pkcs8", "-topk8", "-outform", "DER", "-in", plain(ecKey), "-passout", "pass:changeit"),
			password, ecKey},
		"encrypted by 3DES": {openssl("pkcs8", "-topk8", "-v1", "PBE-SHA1-3DES", "-in", plain(ecKey), "-passout", "pass:changeit"),
			password, ecKey},
		"PKCS#12": {store(keystore.PKCS12), password, ecKey},
		"JKS":     {store(keystore.JKS), password, ecKey},

		"PBES2 with 3DES":            {locked("pkcs8", "-topk8", "-v2", "des3"), password, ecKey},
		"PBES2 with AES-192":         {locked("pkcs8", "-topk8", "-v2", "aes-192-cbc"), password, ecKey},
		"traditional with AES":       {locked("ec", "-aes256"), password, ecKey},
		"traditional with 3DES":      {locked("ec", "-des3"), password, ecKey},
		"PFX of a machine store":     {pfx("changeit", "-LMK"), password, ecKey},
		"PFX with PBES2 and 3DES":    {pfx("changeit", "-keypbe", "DES-EDE3-CBC"), password, ecKey},
		"PFX with a plain key":       {pfx("changeit", "-keypbe", "NONE"), password, ecKey},
		"PFX with a German password": {pfx("größer"), []byte("größer"), ecKey},
	} {
		keys, err := keystore.ReadKeys(c.data, c.password)
		if err != nil || len(keys) != 1 || c.want != nil && !certificate.SameKey(keys[0].Public(), c.want.Public()) {
			t.Errorf("%s: %d keys, %v", what, len(keys), err)
		}
		if c.password == nil {
			continue
		}
		for _, wrong := range [][]byte{nil, []byte("another")} {
			if _, err := keystore.ReadKeys(c.data, wrong); !fault.HasReason(err, "wrong-password") {
				t.Errorf("%s with the password %q: %v", what, wrong, err)
			}
		}
	}
	// One of 256 wrong passwords leaves padding that looks right.
	quick := openssl("pkcs8", "-topk8", "-v1", "PBE-SHA1-3DES", "-iter", "1", "-in", plain(ecKey), "-passout", "pass:changeit")
	for i := range 2000 {
		if _, err := keystore.ReadKeys(quick, fmt.Append(nil, "wrong ", i)); !fault.HasReason(err, "wrong-password") {
			t.Errorf("wrong password %d: %v", i, err)
		}
	}
	old := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY",
		Headers: map[string]string{"Proc-Type": "4,ENCRYPTED", "DEK-Info": "AES-256-CBC,00"}, Bytes: []byte{1}})
	for reason, data := range map[string][]byte{"no-key": certificate.EncodePEM(p.root), "bad-key": old} {
		if _, err := keystore.ReadKeys(data, password); !fault.HasReason(err, reason) {
			t.Errorf("%s: %v", reason, err)
		}
	}
}

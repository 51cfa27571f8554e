//go:build components

// Package fips builds a program in FIPS 140-3 mode and checks what such a program says and refuses.
package fips

import (
	"crypto/fips140"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const ring = `cluster_name: ring
endpoint_snitch: SimpleSnitch
listen_address: 127.0.0.1
server_encryption_options:
  internode_encryption: all
  store_type: %s
  keystore: %s/keystore
  keystore_password: changeit
  truststore: %[2]s/truststore
  truststore_password: changeit
`

func TestAFIPSBuildNamesItsModuleAndRefusesJKS(t *testing.T) {
	tier.Full(t)
	dir := t.TempDir()
	c := exec.Command("make", "programs", "FIPS=1", "BIN="+dir, "PROGRAMS=./agent/cmd/csm-agent")
	c.Dir = "../../.."
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	agent := func(args ...string) string {
		out, _ := exec.Command(filepath.Join(dir, "csm-agent"), args...).Output() // findings have an exit code of their own
		return string(out)
	}
	var b term.Build
	if err := json.Unmarshal([]byte(agent("version", "-o", "json")), &b); err != nil || !b.FIPS || !strings.HasPrefix(b.FIPSModule, "v") {
		t.Errorf("%+v, %v: the module is not one with a certificate", b, err)
	}
	for format, refused := range map[string]bool{"JKS": true, "PKCS12": false} {
		config := filepath.Join(dir, format+".yaml")
		if err := os.WriteFile(config, fmt.Appendf(nil, ring, format, dir), 0o600); err != nil {
			t.Fatal(err)
		}
		if out := agent("inspect", config); strings.Contains(out, "jks-fips") != refused || !strings.Contains(out, format) {
			t.Errorf("%s:\n%s", format, out)
		}
	}
}

// TestWhatTheModuleLacksIsRefused runs itself once more in FIPS mode, which a process cannot enter later.
func TestWhatTheModuleLacksIsRefused(t *testing.T) {
	tier.Full(t)
	if !fips140.Enabled() {
		c := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		c.Env = append(os.Environ(), "GODEBUG=fips140=on")
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	_, passphrase := keyring.NewSealer(keyring.SealConfig{Type: "passphrase", Path: "/x"})
	_, recipient := backup.ParseRecipients([]string{"age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"})
	for name, err := range map[string]error{"argon2id": passphrase, "X25519": recipient, "JKS": encode(t, keystore.JKS)} {
		if f := fault.From(err); !fault.HasReason(err, "not-fips") || !strings.Contains(f.Message, name) || f.Remedy == "" {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := encode(t, keystore.PKCS12); err != nil {
		t.Errorf("PKCS#12: %v", err)
	}
}

func encode(t *testing.T, f keystore.Format) error {
	t.Helper()
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	_, err = keystore.EncodeKeyStore(f, key, []*x509.Certificate{c}, []byte("changeit"))
	return err
}

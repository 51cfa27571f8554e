package bundlefile

import (
	"archive/zip"
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func selfSigned(name string) (*x509.Certificate, crypto.Signer) {
	key := must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader))
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Unix(2e9, 0)}
	return must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)))), key
}

// contents is a bundle that was made during a rotation, so it has two anchors.
func contents() (Contents, crypto.Signer) {
	leaf, key := selfSigned("orders")
	oldRoot, _ := selfSigned("old root")
	newRoot, _ := selfSigned("new root")
	return Contents{Chain: []*x509.Certificate{leaf}, Anchors: []*x509.Certificate{oldRoot, newRoot}, Host: "cql.example", Port: 29080,
		Nodes: []Address{{"2001:db8::1", "9042"}, {"n2.example", "9142"}}, Keyspace: "Shop", Datacenter: "dc1",
		Username: "bundle_orders", Password: "secret"}, key
}

func filesOf(archive []byte) map[string][]byte {
	files, _, err := Unpack(archive)
	return must(files, err)
}

func TestTheStoresOpenWithThePasswordsInTheConfiguration(t *testing.T) {
	t.Parallel()
	c, key := contents()
	files := filesOf(must(AddKey(must(Encode(c)), key)))
	var config struct{ KeyStorePassword, TrustStorePassword, PfxCertPassword string }
	if err := json.Unmarshal(files["config.json"], &config); err != nil {
		t.Fatal(err)
	}
	trusted, err := keystore.DecodeTrustStore(keystore.JKS, files["trustStore.jks"], []byte(config.TrustStorePassword))
	if pem := must(certificate.DecodePEM(files["ca.crt"])); err != nil || len(trusted) != 2 || len(pem) != 2 {
		t.Errorf("%d anchors for Java and %d for other drivers, %v", len(trusted), len(pem), err)
	}
	for name, password := range map[string]string{"identity.jks": config.KeyStorePassword, "cert.pfx": config.PfxCertPassword, "key": ""} {
		keys, err := keystore.ReadKeys(files[name], []byte(password))
		if err != nil || len(keys) != 1 || !certificate.SameKey(keys[0].Public(), key.Public()) {
			t.Errorf("%s: %d keys, %v", name, len(keys), err)
		}
	}
}

func TestOnlyAddKeyAddsTheKeyAndEveryFileIsPrivate(t *testing.T) {
	t.Parallel()
	c, key := contents()
	without := must(Encode(c))
	with, before := must(AddKey(without, key)), filesOf(without)
	var added []string
	for _, f := range must(zip.NewReader(bytes.NewReader(with), int64(len(with)))).File {
		if f.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %s", f.Name, f.Mode())
		}
		if !bytes.Equal(before[f.Name], filesOf(with)[f.Name]) {
			added = append(added, f.Name)
		}
	}
	if got := strings.Join(added, " "); got != "cert.pfx identity.jks key" || before["key"] != nil || before["identity.jks"] != nil {
		t.Errorf("AddKey added or changed %s", got)
	}
}

func TestWhatEachClientReads(t *testing.T) {
	t.Parallel()
	full, _ := contents()
	bare := full
	bare.Host, bare.Port, bare.Keyspace, bare.Username, bare.Password = "", 0, "", "", ""
	fullFiles, bareFiles := filesOf(must(Encode(full))), filesOf(must(Encode(bare)))
	for _, c := range []struct {
		file, text     string
		inFull, inBare bool
	}{
		{"config.json", `"host": "cql.example"`, true, false},
		{"config.json", `"port": 29080`, true, false},
		{"config.json", `"localDC": "dc1"`, true, true},
		{"config.json", `"username": "bundle_orders"`, true, false},
		{"config.json", `"password": "secret"`, true, false},
		{"cqlshrc", "hostname = 2001:db8::1\nport = 9042\nssl = true", true, true},
		{"cqlshrc", "validate = true", true, true},
		{"cqlshrc", "keyspace = Shop\n", true, false}, // the driver adds the quotes
		{"spark.properties", "connection.host=n2.example:9142\n", true, true},
		{"spark.properties", "profile.path", false, false},
		{"credentials", "username = bundle_orders\npassword = secret", true, false},
		{"application.conf", `contact-points = ["[2001:db8::1]:9042","n2.example:9142"]`, true, true},
		{"application.conf", `session-keyspace = "\"Shop\""`, true, false},
		{"application.conf", "auth-provider", true, false},
		{"spring.properties", "ssl.enabled=true\n", true, true},
		{"dsbulk.conf", "auth = null", true, false},
		{"README.txt", "no gateway", false, true},
	} {
		if bytes.Contains(fullFiles[c.file], []byte(c.text)) != c.inFull || bytes.Contains(bareFiles[c.file], []byte(c.text)) != c.inBare {
			t.Errorf("%+v:\n%s\n%s", c, fullFiles[c.file], bareFiles[c.file])
		}
	}
}

func TestAddKeyRefusesAFileThatDoesNotFit(t *testing.T) {
	t.Parallel()
	c, key := contents()
	other, _ := contents()
	changed := func(change func(map[string][]byte)) []byte {
		files := filesOf(must(Encode(c)))
		change(files)
		return must(Pack(c.CreateTime, files))
	}
	for name, bad := range map[string]struct {
		archive []byte
		want    string
	}{
		"another key":      {must(Encode(other)), "another key"},
		"no zip file":      {[]byte("<html>"), "read the bundle"},
		"no configuration": {changed(func(f map[string][]byte) { delete(f, "config.json") }), "config.json"},
		"no certificate":   {changed(func(f map[string][]byte) { delete(f, "cert") }), "certificate"},
		"a huge file":      {changed(func(f map[string][]byte) { f["big"] = make([]byte, keystore.MaxSize+1) }), "too large"},
		"too many files": {changed(func(f map[string][]byte) {
			for i := range maxFiles {
				f[fmt.Sprint(i)] = nil
			}
		}), "too large"},
	} {
		if _, err := AddKey(bad.archive, key); err == nil || !strings.Contains(err.Error(), bad.want) {
			t.Errorf("%s: got %v, want %q", name, err, bad.want)
		}
	}
}

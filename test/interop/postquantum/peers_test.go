//go:build linux && components

package postquantum

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// folder is what one side writes and the other reads. list.txt names each file that a peer is to verify, and with which certificate.
type folder struct {
	t    *testing.T
	dir  string
	list []string
}

func (f *folder) write(name string, data []byte, err error) {
	f.t.Helper()
	if err == nil {
		err = os.WriteFile(filepath.Join(f.dir, name), data, 0o600)
	}
	if err != nil {
		f.t.Fatalf("%s: %v", name, err)
	}
}

func (f *folder) add(kind, file, issuer string) {
	f.list = append(f.list, strings.TrimSpace(kind+" "+file+" "+issuer))
}

func generate(t *testing.T, k algorithm.Key) crypto.Signer {
	t.Helper()
	s, err := algorithm.Generate(k, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func template(name string, ca bool) *x509.Certificate {
	c := &x509.Certificate{SerialNumber: big.NewInt(7), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(30 * 24 * time.Hour),
		BasicConstraintsValid: true, IsCA: ca, KeyUsage: x509.KeyUsageDigitalSignature}
	if ca {
		c.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	} else {
		c.DNSNames = []string{"n1.example"}
	}
	return c
}

// root writes a CA.
func (f *folder) root(name string, s certificate.Signing) *x509.Certificate {
	f.t.Helper()
	c := template(name, true)
	if s.Alternative != nil {
		second, err := certificate.AlternativeKeyExtension(s.Alternative.Public())
		if err != nil {
			f.t.Fatal(err)
		}
		c.ExtraExtensions = append(c.ExtraExtensions, second)
	}
	der, err := certificate.Create(c, c, s.Key.Public(), s)
	f.write(name+".crt", der, err)
	root, err := certificate.Parse(der)
	if err != nil {
		f.t.Fatal(err)
	}
	f.add("certificate", name+".crt", name+".crt")
	return root
}

func (f *folder) revocation(name string, root *x509.Certificate, s certificate.Signing) {
	f.t.Helper()
	list, err := certificate.CreateList(&x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(),
		NextUpdate:                time.Now().Add(time.Hour),
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: big.NewInt(9), RevocationTime: time.Now()}}}, root, s)
	f.write(name+".crl", list, err)
	f.add("revocation", name+".crl", name+".crt")
}

func (f *folder) key(name string, key crypto.Signer) {
	f.t.Helper()
	der, err := certificate.EncodeKey(key)
	f.write(name+".key", der, err)
	f.add("key", name+".key", name+".crt")
	k, ok := key.(*algorithm.PrivateKey)
	if !ok || k.Seed() == nil {
		return
	}
	for kind, form := range map[string]certificate.KeyForm{"whole": certificate.ExpandedForm, "both": certificate.BothForms} {
		der, err = certificate.EncodeKeyAs(k, form)
		f.write(name+"."+kind+".key", der, err)
		f.add(kind, name+"."+kind+".key", name+".crt")
	}
}

// ours is one of everything that CSM can make.
func ours(t *testing.T) string {
	t.Helper()
	f := &folder{t: t, dir: t.TempDir()}
	for _, k := range []algorithm.Key{algorithm.MLDSA44, algorithm.MLDSA65, algorithm.MLDSA87, algorithm.SLHDSASHA2192s,
		algorithm.SLHDSASHA2256s, algorithm.SLHDSASHAKE128f, algorithm.CompositeMLDSA65P384} {
		name := string(k)
		if k == algorithm.CompositeMLDSA65P384 {
			name = "composite"
		}
		signer := generate(t, k)
		root := f.root(name, certificate.Signing{Key: signer})
		f.key(name, signer)
		if strings.HasPrefix(name, "SLH-DSA-SHA2") { // half a second for each signature
			continue
		}
		f.revocation(name, root, certificate.Signing{Key: signer})
		request, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: name},
			DNSNames: []string{"app.example"}}, signer)
		f.write(name+".csr", request, err)
		f.add("request", name+".csr", "")
	}
	for _, k := range []algorithm.Key{algorithm.MLKEM768, algorithm.MLKEM1024} {
		receiver := generate(t, k)
		c := template(string(k), false)
		c.KeyUsage = x509.KeyUsageKeyEncipherment
		issuer := generate(t, algorithm.MLDSA65)
		root := f.root("issuer-of-"+string(k), certificate.Signing{Key: issuer})
		der, err := certificate.Create(c, root, receiver.Public(), certificate.Signing{Key: issuer})
		f.write(string(k)+".crt", der, err)
		f.add("certificate", string(k)+".crt", "issuer-of-"+string(k)+".crt")
		f.key(string(k), receiver)
	}
	both := certificate.Signing{Key: generate(t, algorithm.P384), Alternative: generate(t, algorithm.MLDSA65)}
	root := f.root("hybrid", both)
	f.revocation("hybrid", root, both)
	leaf, err := certificate.Create(template("n1", false), root, generate(t, algorithm.P384).Public(), both)
	f.write("leaf.crt", leaf, err)
	f.add("certificate", "leaf.crt", "hybrid.crt")
	f.add("second", "leaf.crt", "hybrid.crt")
	f.add("second", "hybrid.crt", "hybrid.crt")
	f.add("second-revocation", "hybrid.crl", "hybrid.crt")
	f.write("list.txt", []byte(strings.Join(f.list, "\n")+"\n"), nil)
	return f.dir
}

func TestOthersVerifyWhatCSMMakes(t *testing.T) {
	t.Parallel()
	dir := ours(t)
	java, _ := thirdparty.Java(t)
	classes := t.TempDir()
	thirdparty.Run(t, "testdata", strings.TrimSuffix(java, "java")+"javac", "--release", "17", "-d", classes, "Jvm.java")
	for name, check := range map[string]func(*testing.T) string{
		"Bouncy Castle": func(t *testing.T) string { return castle(t, "check", dir) },
		"Node":          func(t *testing.T) string { return nodeRuns(t, "check", dir) },
		"pyca":          func(t *testing.T) string { return pycaRuns(t, "check", dir) },
		"JDK 17":        func(t *testing.T) string { return thirdparty.Run(t, classes, java, "Jvm", dir, "second ") },
		"JDK 25": func(t *testing.T) string {
			return thirdparty.Run(t, classes, java25(t), "Jvm", dir, "second ", "certificate ML-", "revocation ML-DSA", "whole ML-DSA")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			t.Log(check(t))
		})
	}
}

// theirs verifies what a peer wrote: each .crt with its own key, and the files of the same name with it.
func theirs(t *testing.T, dir string, want int) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, "*.crt"))
	if len(files) != want {
		t.Errorf("%d certificates, want %d", len(files), want)
	}
	read := func(file string) []byte {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	for _, file := range files {
		c, err := certificate.Parse(read(file))
		if err != nil {
			t.Fatal(file, err)
		}
		base := strings.TrimSuffix(file, ".crt")
		if !certificate.SelfSigned(c) {
			t.Errorf("%s does not verify", filepath.Base(file))
		}
		list, err := x509.ParseRevocationList(read(base + ".crl"))
		if err == nil {
			err = certificate.CheckSignature(list.Raw, list.SignatureAlgorithm, certificate.KeyOf(c))
		}
		if err != nil {
			t.Errorf("%s.crl: %v", filepath.Base(base), err)
		}
		request, err := certificate.DecodeRequest(read(base + ".csr"))
		if err == nil {
			err = certificate.ProveRequest(request)
		}
		if err != nil || !certificate.SameKey(request.PublicKey, certificate.KeyOf(c)) {
			t.Errorf("%s.csr: %v", filepath.Base(base), err)
		}
		keys, _ := filepath.Glob(base + "*.key")
		if len(keys) == 0 {
			t.Errorf("%s has no private key", filepath.Base(base))
		}
		for _, name := range keys {
			if k, err := certificate.ParseKey(read(name)); err != nil || !certificate.SameKey(k.Public(), certificate.KeyOf(c)) {
				t.Errorf("%s: %v", filepath.Base(name), err)
			}
		}
	}
}

func TestCSMVerifiesWhatBouncyCastleMakes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	names := []string{"ML-DSA-44", "ML-DSA-65", "ML-DSA-87", "SLH-DSA-SHA2-128F", "SLH-DSA-SHAKE-128F", "MLDSA65-ECDSA-P384-SHA512"}
	if tier.IsFull() {
		names = append(names, "SLH-DSA-SHA2-192F", "SLH-DSA-SHA2-256F", "SLH-DSA-SHAKE-192F", "SLH-DSA-SHAKE-256F",
			"SLH-DSA-SHA2-128S", "SLH-DSA-SHA2-192S", "SLH-DSA-SHA2-256S", "SLH-DSA-SHAKE-128S", "SLH-DSA-SHAKE-192S", "SLH-DSA-SHAKE-256S")
	}
	castle(t, append([]string{"make", dir}, names...)...)
	theirs(t, dir, len(names))
	for _, name := range []string{"hybrid", "critical"} {
		der, err := os.ReadFile(filepath.Join(dir, name+".second"))
		if err != nil {
			t.Fatal(err)
		}
		c, err := certificate.Parse(der)
		if err != nil {
			t.Fatal(err)
		}
		if err := certificate.CheckAlternative(c.RawTBSCertificate, c); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCSMVerifiesWhatPycaMakes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	pycaRuns(t, "make", dir)
	theirs(t, dir, 3)
}

func TestCSMReadsKeystoresOfJava25(t *testing.T) {
	t.Parallel()
	dir, java := t.TempDir(), java25(t)
	all := []algorithm.Key{algorithm.MLDSA65}
	if tier.IsFull() {
		all = append(all, algorithm.MLDSA44, algorithm.MLDSA87)
	}
	for _, k := range all {
		name := string(k)
		keytool := func(args ...string) {
			thirdparty.Run(t, dir, java,
				append([]string{"-m", "java.base/sun.security.tools.keytool.Main", "-keystore", name + ".p12", "-storepass",
					"changeit", "-alias", "a"}, args...)...)
		}
		keytool("-genkeypair", "-keyalg", "ML-DSA", "-groupname", name, "-dname", "CN=app")
		keytool("-certreq", "-file", name+".csr")
		store, err := os.ReadFile(filepath.Join(dir, name+".p12"))
		if err != nil {
			t.Fatal(err)
		}
		ks, err := keystore.DecodeKeyStore(keystore.PKCS12, store, []byte("changeit"))
		if err != nil {
			t.Errorf("%s: %v", k, err)
			continue
		}
		if !certificate.SelfSigned(ks.Leaf()) || !certificate.SameKey(ks.Key.Public(), certificate.KeyOf(ks.Leaf())) {
			t.Errorf("%s: the certificate does not verify, or the key is another one", k)
		}
		text, err := os.ReadFile(filepath.Join(dir, name+".csr"))
		if err != nil {
			t.Fatal(err)
		}
		der, err := certificate.FindRequest(text)
		if err == nil {
			_, err = certificate.ParseRequest(der)
		}
		if err != nil {
			t.Errorf("the request of %s: %v", k, err)
		}
	}
}

func TestCSMReadsKeysAndSignaturesOfNode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	all := []algorithm.Key{algorithm.MLDSA44, algorithm.MLDSA65, algorithm.MLDSA87, algorithm.SLHDSASHA2128f,
		algorithm.SLHDSASHA2192f, algorithm.SLHDSASHA2256f, algorithm.SLHDSASHAKE128f,
		algorithm.SLHDSASHAKE192f, algorithm.SLHDSASHAKE256f, algorithm.MLKEM512, algorithm.MLKEM768, algorithm.MLKEM1024}
	if tier.IsFull() {
		all = append(all, algorithm.SLHDSASHA2128s, algorithm.SLHDSASHA2192s, algorithm.SLHDSASHA2256s,
			algorithm.SLHDSASHAKE128s, algorithm.SLHDSASHAKE192s, algorithm.SLHDSASHAKE256s)
	}
	args := []string{"make", dir}
	for _, k := range all {
		args = append(args, string(k))
	}
	nodeRuns(t, args...)
	for _, k := range all {
		read := func(end string) []byte {
			b, err := os.ReadFile(filepath.Join(dir, fmt.Sprintf("%s.%s", k, end)))
			if err != nil {
				t.Fatal(err)
			}
			return b
		}
		pub, err := certificate.ParsePublicKey(read("pub"))
		if err != nil {
			t.Errorf("%s: %v", k, err)
			continue
		}
		if private, err := certificate.ParseKey(read("key")); err != nil || !certificate.SameKey(private.Public(), pub) {
			t.Errorf("the private key of %s: %v", k, err)
		}
		if k.Signs() && !algorithm.Verify(pub, []byte("signed by node"), read("sig"), crypto.Hash(0)) {
			t.Errorf("the signature by %s does not verify", k)
		}
	}
}

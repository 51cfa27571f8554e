package inspect_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/inspect"
)

func findings(i *inspect.Item) string {
	var out []string
	for _, f := range i.Findings {
		out = append(out, f.Code)
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func hybrid(t *testing.T, forged bool) []byte {
	t.Helper()
	keys := certificate.Signing{Key: generate(t, algorithm.P384), Alternative: generate(t, algorithm.MLDSA87)}
	second, err := certificate.AlternativeKeyExtension(keys.Alternative.Public())
	if err != nil {
		t.Fatal(err)
	}
	root := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "root\x1b[31m"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(1000 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, ExtraExtensions: []pkix.Extension{second}}
	ca, err := certificate.Create(root, root, keys.Key.Public(), keys)
	if err != nil {
		t.Fatal(err)
	}
	parent, err := certificate.Parse(ca)
	if err != nil {
		t.Fatal(err)
	}
	if forged {
		keys.Alternative = nil
	}
	leaf, err := certificate.Create(&x509.Certificate{SerialNumber: big.NewInt(2), NotBefore: root.NotBefore,
		NotAfter: root.NotAfter, DNSNames: []string{"n1.example"}}, parent, generate(t, algorithm.P384).Public(), keys)
	if err != nil {
		t.Fatal(err)
	}
	return certificate.EncodeDER(leaf, ca)
}

func generate(t *testing.T, k algorithm.Key) crypto.Signer {
	t.Helper()
	s, err := algorithm.Generate(k, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestBothSignaturesOfAHybridCertificateAreChecked(t *testing.T) {
	items, err := inspect.Read(hybrid(t, false), nil, time.Now())
	if err != nil || items[0].Second == nil || items[0].Second.State != inspect.Verified ||
		items[0].Second.Algorithm != "ML-DSA-87" || findings(items[0]) != "" {
		t.Errorf("%+v %s %v", items[0].Second, findings(items[0]), err)
	}
	if text := items[1].Text(); strings.Contains(text, "\x1b") {
		t.Errorf("a name reaches the terminal as it is: %q", text)
	}
	items, err = inspect.Read(hybrid(t, true), nil, time.Now())
	if err != nil || findings(items[0]) != "no-alternative" {
		t.Errorf("%s %v", findings(items[0]), err)
	}
}

func TestWhatIsNoCertificateNamesItsCause(t *testing.T) {
	for text, reason := range map[string]string{"": "unknown-format", "hello": "unknown-format",
		"\x30\x03\x02\x01\x01": "unknown-format", "\x30\x82\x01\x01\x02": "bad-der"} {
		if _, err := inspect.Read([]byte(text), nil, time.Now()); !fault.HasReason(err, reason) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzInspect(f *testing.F) {
	files, _ := filepath.Glob("../certificate/testdata/postquantum/ML-*")
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		items, err := inspect.Read(data, nil, time.Unix(1800000000, 0))
		if (err == nil) != (len(items) > 0) {
			t.Errorf("%d items, %v", len(items), err)
		}
		for _, i := range items {
			if text := i.Text(); strings.ContainsRune(text, '\x1b') || len(text) > 1<<20 {
				t.Errorf("%q", text)
			}
		}
	})
}

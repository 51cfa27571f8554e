package revocation

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestAListIsEncodedAsTheStandardLibraryDoes(t *testing.T) {
	day := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "Größe", Organization: []string{"a"}},
		SubjectKeyId: []byte{1, 2, 3},
		NotBefore:    day, NotAfter: day.AddDate(40, 0, 0), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCRLSign}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	issuer, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	serial := func(b ...byte) *big.Int { return new(big.Int).SetBytes(b) }
	entries := []x509.RevocationListEntry{
		{SerialNumber: serial(0x7f), RevocationTime: day},
		{SerialNumber: serial(0x80), RevocationTime: day.In(time.FixedZone("", 3600)), ReasonCode: 1},
		{SerialNumber: serial(bytes.Repeat([]byte{0xff}, 20)...), RevocationTime: day.AddDate(30, 0, 0), ReasonCode: 9},
	}
	for name, l := range map[string]*x509.RevocationList{
		"empty": {Number: big.NewInt(0), ThisUpdate: day, NextUpdate: day.AddDate(0, 0, 7)},
		"full": {Number: mark{new(big.Int), 1 << 40, day}.number(), ThisUpdate: day, NextUpdate: day.AddDate(30, 0, 0),
			RevokedCertificateEntries: entries,
			ExtraExtensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 46}, Value: []byte{0x30, 0}},
				{Id: authority.OIDDeltaIndicator, Critical: true, Value: []byte{2, 1, 5}}}},
	} {
		l.SignatureAlgorithm = x509.ECDSAWithSHA384
		want, err := x509.CreateRevocationList(rand.Reader, l, issuer, key)
		if err != nil {
			t.Fatal(name, err)
		}
		got, err := signList(l, issuer, certificate.Signing{Key: key})
		if err != nil {
			t.Fatal(name, err)
		}
		theirs, err := x509.ParseRevocationList(want)
		if err != nil {
			t.Fatal(name, err)
		}
		ours, err := x509.ParseRevocationList(got)
		if err != nil {
			t.Fatal(name, err)
		}
		if !bytes.Equal(ours.RawTBSRevocationList, theirs.RawTBSRevocationList) || ours.CheckSignatureFrom(issuer) != nil {
			t.Errorf("%s:\n%x\nwant\n%x", name, ours.RawTBSRevocationList, theirs.RawTBSRevocationList)
		}
	}
	for _, e := range []x509.RevocationListEntry{{SerialNumber: big.NewInt(-1), RevocationTime: day},
		{SerialNumber: big.NewInt(1), RevocationTime: day, ReasonCode: 300},
		{SerialNumber: big.NewInt(1)}, {SerialNumber: new(big.Int).Lsh(big.NewInt(1), 600), RevocationTime: day}} {
		if b, err := appendEntry(nil, &e); err == nil {
			t.Errorf("%v was encoded as %x", e, b)
		}
	}
}

func TestListsAreDatedAtTheChangeAndAgainAtHalfOfTheirLife(t *testing.T) {
	const day = 24 * time.Hour
	change := time.Date(2026, 3, 1, 12, 0, 0, 500e6, time.UTC)
	second := change.Truncate(time.Second)
	for _, c := range []struct {
		after time.Duration
		want  time.Time
	}{{0, second}, {time.Hour, second}, {84*time.Hour - 1, second}, {84 * time.Hour, second.Add(84 * time.Hour)},
		{30 * day, second.Add(8 * 84 * time.Hour)},
		{-time.Hour, second.Add(-time.Hour)}} {
		if got := dated(change, change.Add(c.after), 7*day); !got.Equal(c.want) {
			t.Errorf("%s after the change a list is dated %s, want %s", c.after, got, c.want)
		}
	}
}

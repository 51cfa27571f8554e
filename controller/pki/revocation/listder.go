package revocation

import (
	"crypto/x509"
	"fmt"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// signList is certificate.CreateList for entries that have a reason and no other extension. Both write what
// x509.CreateRevocationList does (a test compares them), but that one encodes by reflection, which takes most of the
// time that a list of a hundred thousand entries needs.
func signList(t *x509.RevocationList, issuer *x509.Certificate, s certificate.Signing) ([]byte, error) {
	tbs, err := listToBeSigned(t, issuer)
	if err != nil {
		return nil, fmt.Errorf("authority: encode a revocation list: %w", err)
	}
	return s.Sign(tbs, nil)
}

// entrySize is what an entry with a serial of 20 bytes and a reason takes at most.
const entrySize = 2 + 22 + 17 + 14

// listToBeSigned writes the TBSCertList (RFC 5280, 5.1). Its signature algorithm is empty: the signing key names its own.
func listToBeSigned(t *x509.RevocationList, issuer *x509.Certificate) ([]byte, error) {
	entries := make([]byte, 0, len(t.RevokedCertificateEntries)*entrySize)
	var err error
	for i := range t.RevokedCertificateEntries {
		if entries, err = appendEntry(entries, &t.RevokedCertificateEntries[i]); err != nil {
			return nil, err
		}
	}
	b := cryptobyte.NewBuilder(make([]byte, 0, len(entries)+1024))
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1Int64(1) // version 2
		b.AddASN1(cbasn1.SEQUENCE, func(*cryptobyte.Builder) {})
		b.AddBytes(issuer.RawSubject)
		addTime(b, t.ThisUpdate)
		addTime(b, t.NextUpdate)
		if len(entries) > 0 {
			b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddBytes(entries) })
		}
		b.AddASN1(cbasn1.Tag(0).ContextSpecific().Constructed(), func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { addListExtensions(b, t, issuer) })
		})
	})
	return b.Bytes()
}

func addListExtensions(b *cryptobyte.Builder, t *x509.RevocationList, issuer *x509.Certificate) {
	add := func(id []int, critical bool, value cryptobyte.BuilderContinuation) {
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1ObjectIdentifier(id)
			if critical {
				b.AddASN1Boolean(true)
			}
			b.AddASN1(cbasn1.OCTET_STRING, value)
		})
	}
	add([]int{2, 5, 29, 35}, false, func(b *cryptobyte.Builder) { // authority key identifier
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.Tag(0).ContextSpecific(), func(b *cryptobyte.Builder) { b.AddBytes(issuer.SubjectKeyId) })
		})
	})
	add([]int{2, 5, 29, 20}, false, func(b *cryptobyte.Builder) { b.AddASN1BigInt(t.Number) })
	for _, e := range t.ExtraExtensions {
		add(e.Id, e.Critical, func(b *cryptobyte.Builder) { b.AddBytes(e.Value) })
	}
}

// appendEntry writes one entry. Every length in it fits into one byte, because a serial has at most 20.
func appendEntry(to []byte, e *x509.RevocationListEntry) ([]byte, error) {
	serial, at := e.SerialNumber.Bytes(), e.RevocationTime.UTC()
	if e.SerialNumber.Sign() < 0 || len(serial) > 64 || e.ReasonCode < 0 || e.ReasonCode > 10 || at.Year() < 1950 || at.Year() > 9999 {
		return nil, fmt.Errorf("serial %x, revoked at %s for reason %d, cannot stand in a list", serial, at, e.ReasonCode)
	}
	start := len(to)
	to = append(to, 0x30, 0, 0x02, 0)
	if len(serial) == 0 || serial[0] >= 0x80 {
		to = append(to, 0)
	}
	to = append(to, serial...)
	to[start+3] = byte(len(to) - start - 4)
	if at.Year() < 2050 {
		to = at.AppendFormat(append(to, 0x17, 13), "060102150405Z")
	} else {
		to = at.AppendFormat(append(to, 0x18, 15), "20060102150405Z")
	}
	if e.ReasonCode > 0 { // no reason is unspecified (RFC 5280, 5.3.1)
		to = append(to, 0x30, 12, 0x30, 10, 0x06, 3, 0x55, 0x1d, 0x15, 0x04, 3, 0x0a, 1, byte(e.ReasonCode))
	}
	to[start+1] = byte(len(to) - start - 2)
	return to, nil
}

// addTime writes UTCTime until 2049 and GeneralizedTime from then on (RFC 5280, 5.1.2.4).
func addTime(b *cryptobyte.Builder, t time.Time) {
	if t = t.UTC(); t.Year() < 2050 {
		b.AddASN1UTCTime(t)
	} else {
		b.AddASN1GeneralizedTime(t)
	}
}

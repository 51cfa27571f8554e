package inspect

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"math/big"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func ofCertificate(c *x509.Certificate, now time.Time) *Item {
	begin, end := c.NotBefore.UTC(), c.NotAfter.UTC()
	i := &Item{Kind: Certificate, Subject: c.Subject.String(), Issuer: c.Issuer.String(), Serial: serial(c.SerialNumber),
		Version: c.Version, CA: c.IsCA, NotBefore: &begin, NotAfter: &end,
		Signature:  &Signature{Algorithm: certificate.SignatureName(c.Raw, c.SignatureAlgorithm), State: Unchecked},
		Extensions: extensions(c.Extensions),
		SHA256:     certificate.Hex(certificate.Fingerprint(c.Raw)), Size: len(c.Raw), raw: c.Raw, public: certificate.KeyOf(c), cert: c}
	i.Key = keyOf(i.public, c.RawSubjectPublicKeyInfo)
	i.Second = second(c.Extensions)
	i.checkCertificate(c, now)
	return i
}

func ofRequest(r *x509.CertificateRequest, unknown error) *Item {
	i := &Item{Kind: Request, Subject: r.Subject.String(), Version: r.Version + 1,
		Signature:  &Signature{Algorithm: certificate.SignatureName(r.Raw, r.SignatureAlgorithm), State: Unchecked},
		Extensions: extensions(r.Extensions), SHA256: certificate.Hex(certificate.Fingerprint(r.Raw)), Size: len(r.Raw),
		raw: r.Raw, public: r.PublicKey}
	i.Key = keyOf(r.PublicKey, r.RawSubjectPublicKeyInfo)
	i.checkKey()
	if unknown != nil {
		i.Signature.Reason = "its key is not supported: " + i.Key.Algorithm
		return i
	}
	switch err := certificate.ProveRequest(r); {
	case err == nil:
		i.Signature.State, i.Signature.By = Verified, ownKey
	case fault.HasReason(err, "not-fips"):
		i.Signature.Reason = notInFIPSMode
	default:
		i.Signature.State = Wrong
		i.find("bad-csr-signature", failure, "the request is not signed by its own key, so that no CA should answer it")
	}
	return i
}

// parseList parses a revocation list, or returns nil. crypto/x509 refuses version 1 lists, which openssl ca writes
// without a crlnumber, so parseList adds a version to a copy.
func parseList(der []byte) *x509.RevocationList {
	l, err := x509.ParseRevocationList(der)
	if err == nil {
		return l
	}
	var outer, signed, content cryptobyte.String
	whole := cryptobyte.String(der)
	if !whole.ReadASN1(&outer, cbasn1.SEQUENCE) || !outer.ReadASN1Element(&signed, cbasn1.SEQUENCE) {
		return nil
	}
	if inner := signed; !inner.ReadASN1(&content, cbasn1.SEQUENCE) || !content.PeekASN1Tag(cbasn1.SEQUENCE) {
		return nil
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1Int64(1)
			b.AddBytes(content)
		})
		b.AddBytes(outer) // algorithm and signature
	})
	second, err := b.Bytes()
	if err != nil {
		return nil
	}
	if l, err = x509.ParseRevocationList(second); err != nil {
		return nil
	}
	l.Raw, l.RawTBSRevocationList = der, signed
	return l
}

// maxRevoked is how many entries of a list are shown.
const maxRevoked = 100

func ofList(l *x509.RevocationList, now time.Time) *Item {
	begin := l.ThisUpdate.UTC()
	i := &Item{Kind: RevocationList, Issuer: l.Issuer.String(), NotBefore: &begin,
		Signature:  &Signature{Algorithm: certificate.SignatureName(l.Raw, l.SignatureAlgorithm), State: Unchecked},
		Extensions: extensions(l.Extensions), RevokedCount: len(l.RevokedCertificateEntries),
		SHA256: certificate.Hex(certificate.Fingerprint(l.Raw)), Size: len(l.Raw), raw: l.Raw, list: l}
	i.Second = second(l.Extensions)
	for _, e := range l.RevokedCertificateEntries[:min(maxRevoked, len(l.RevokedCertificateEntries))] {
		i.Revoked = append(i.Revoked, Revoked{serial(e.SerialNumber), e.RevocationTime.UTC(), reasonName(e.ReasonCode)})
	}
	switch l.SignatureAlgorithm {
	case x509.MD5WithRSA, x509.SHA1WithRSA, x509.ECDSAWithSHA1:
		i.find("weak-signature", failure, "signed with "+i.Signature.Algorithm)
	}
	switch {
	case l.NextUpdate.IsZero():
		i.find("no-next-update", warning, "the list does not say when the next one comes, so clients cannot tell whether it is current")
	default:
		end := l.NextUpdate.UTC()
		if i.NotAfter = &end; now.After(end) {
			i.find("expired", failure, "the list has expired: software that checks it refuses every certificate of this issuer")
		}
	}
	return i
}

// second describes the post-quantum signature of a hybrid certificate or list, or returns nil.
func second(all []pkix.Extension) *Signature {
	for _, e := range all {
		var id pkix.AlgorithmIdentifier
		if e.Id.Equal(oidAlternativeAlgorithm) {
			if _, err := asn1.Unmarshal(e.Value, &id); err != nil {
				return &Signature{Algorithm: "unknown", State: Unchecked}
			}
			return &Signature{Algorithm: algorithmName(id.Algorithm), State: Unchecked}
		}
	}
	return nil
}

func algorithmName(id asn1.ObjectIdentifier) string {
	if k, ok := algorithm.ByOID(id); ok {
		return string(k)
	}
	return id.String()
}

// serial in whole bytes of hex, as openssl prints it.
func serial(n *big.Int) string {
	if n == nil {
		return ""
	}
	text := hex.EncodeToString(n.Bytes())
	if text == "" {
		text = "00"
	}
	if n.Sign() < 0 {
		return "-" + text
	}
	return text
}

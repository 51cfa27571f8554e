package authority

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"strconv"
)

// CertificateURLs returns the URLs of the issuer's own certificate.
func (i *Issuer) CertificateURLs() []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/ca/"+i.PublicID+".crt")
	}
	return out
}

// CRLURLs returns the URLs of one shard of the issuer's revocation list.
func (i *Issuer) CRLURLs(shard int) []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/crl/"+i.PublicID+"/"+strconv.Itoa(shard)+CRLSuffix)
	}
	return out
}

// DeltaURLs returns the URLs of a shard's delta list.
func (i *Issuer) DeltaURLs(shard int) []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/crl/"+i.PublicID+"/"+strconv.Itoa(shard)+DeltaCRLSuffix)
	}
	return out
}

// ResponderURLs returns the URLs of the issuer's OCSP responder. Certificates name them only if Responder is set.
func (i *Issuer) ResponderURLs() []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/ocsp/"+i.PublicID)
	}
	return out
}

// isUnsharded reports whether each list of this issuer holds all its revocations, without shards. That is needed in three
// cases. OpenSSL's -crl_check_all (nginx, HAProxy) looks for a root in the root's own list, and rejects a sharded one
// as "of a different scope". An imported CA's earlier certificates name another list, or none. And without URLs, a list
// cannot name its shard.
func (i *Issuer) isUnsharded() bool { return i.Kind == Root || i.Imported() || len(i.BaseURLs) == 0 }

// Lists returns the number of distinct revocation lists of an issuer. An external CA has none.
func (i *Issuer) Lists() int {
	switch {
	case i.External():
		return 0
	case i.isUnsharded():
		return 1
	}
	return i.Shards
}

// Shard returns the shard of the revocation list that covers a serial number.
func (i *Issuer) Shard(serial *big.Int) int {
	return int(new(big.Int).Mod(serial, big.NewInt(int64(i.Shards))).Int64())
}

// PointLeaf adds the issuer's URLs to the template of a certificate that it signs (RFC 5280, 4.2.1.13 and 4.2.2.1).
// They lead to the revocation list, the issuer's certificate and, if Responder is set, the OCSP responder.
func (i *Issuer) PointLeaf(tmpl *x509.Certificate) {
	tmpl.CRLDistributionPoints = i.CRLURLs(i.Shard(tmpl.SerialNumber))
	tmpl.IssuingCertificateURL = i.CertificateURLs()
	if i.Responder {
		tmpl.OCSPServer = i.ResponderURLs()
	}
}

// Point is PointLeaf for a template that crypto/x509 will encode.
func (i *Issuer) Point(tmpl *x509.Certificate) {
	i.PointLeaf(tmpl)
	if len(tmpl.CRLDistributionPoints) > 1 {
		tmpl.ExtraExtensions = append(tmpl.ExtraExtensions, singlePointExtension(oidCRLPoints, tmpl.CRLDistributionPoints))
	}
}

var (
	oidCRLPoints   = asn1.ObjectIdentifier{2, 5, 29, 31}
	oidFreshestCRL = asn1.ObjectIdentifier{2, 5, 29, 46}
)

// singlePointExtension returns a CRLDistributionPoints extension with one point that has all URLs. crypto/x509 writes
// one point per URL, and Java 17 does not try the others when the first host is unreachable.
func singlePointExtension(id asn1.ObjectIdentifier, urls []string) pkix.Extension {
	var names []byte
	for _, u := range urls {
		names = append(names, mustMarshal(asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(u)})...)
	}
	for range 2 { // distributionPoint and its fullName
		names = mustMarshal(asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 0, IsCompound: true, Bytes: names})
	}
	for range 2 { // DistributionPoint and the sequence of them
		names = mustMarshal(asn1.RawValue{Tag: asn1.TagSequence, IsCompound: true, Bytes: names})
	}
	return pkix.Extension{Id: id, Value: names}
}

// OIDDeltaIndicator marks a delta list (RFC 5280, 5.2.4).
var OIDDeltaIndicator = asn1.ObjectIdentifier{2, 5, 29, 27}

// ListExtensions returns the extensions that give a list's scope and link it to other lists. A complete list names its
// delta list (RFC 5280, 5.2.6). A delta list names base, the number of the complete list that it continues (5.2.4).
func (i *Issuer) ListExtensions(shard int, base *big.Int) (out []pkix.Extension, err error) {
	if base != nil {
		number, err := asn1.Marshal(base)
		if err != nil {
			return nil, err
		}
		out = append(out, pkix.Extension{Id: OIDDeltaIndicator, Critical: true, Value: number})
	}
	if len(i.BaseURLs) == 0 {
		return out, nil
	}
	if !i.isUnsharded() {
		point, err := distributionPoint(i.CRLURLs(shard))
		if err != nil {
			return nil, err
		}
		out = append(out, point)
	}
	if base == nil {
		out = append(out, singlePointExtension(oidFreshestCRL, i.DeltaURLs(shard)))
	}
	return out, nil
}

// distributionPoint returns the critical issuing distribution point (RFC 5280, 5.2.5) for a shard's URLs. It limits the
// list to the certificates that point at it.
func distributionPoint(urls []string) (pkix.Extension, error) {
	names := make([]asn1.RawValue, 0, len(urls))
	for _, u := range urls {
		names = append(names, asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(u)})
	}
	var full []byte
	for _, n := range names {
		b, err := asn1.Marshal(n)
		if err != nil {
			return pkix.Extension{}, err
		}
		full = append(full, b...)
	}
	value, err := asn1.Marshal(struct {
		Point asn1.RawValue
	}{asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 0, IsCompound: true,
		Bytes: mustMarshal(asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 0, IsCompound: true, Bytes: full})}})
	if err != nil {
		return pkix.Extension{}, err
	}
	return pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 28}, Critical: true, Value: value}, nil
}

func mustMarshal(v asn1.RawValue) []byte {
	b, err := asn1.Marshal(v)
	if err != nil {
		panic(err) // a raw value always encodes
	}
	return b
}

// The path suffixes of complete lists and delta lists.
const (
	CRLSuffix      = ".crl"
	DeltaCRLSuffix = "-delta.crl"
)

package authority

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"strconv"
)

// CertificateURLs are where the issuer's own certificate is served.
func (i *Issuer) CertificateURLs() []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/ca/"+i.PublicID+".crt")
	}
	return out
}

// CRLURLs are where the shard of the issuer's revocation list is served.
func (i *Issuer) CRLURLs(shard int) []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/crl/"+i.PublicID+"/"+strconv.Itoa(shard)+listSuffix)
	}
	return out
}

// DeltaURLs are where the delta list of the shard is served.
func (i *Issuer) DeltaURLs(shard int) []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/crl/"+i.PublicID+"/"+strconv.Itoa(shard)+deltaSuffix)
	}
	return out
}

// ResponderURLs are where OCSP requests about the issuer's certificates are answered. Certificates name them only if Responder is set.
func (i *Issuer) ResponderURLs() []string {
	var out []string
	for _, u := range i.BaseURLs {
		out = append(out, u+"/ocsp/"+i.PublicID)
	}
	return out
}

// unsharded reports whether each list of this issuer holds all its revocations, without shards. That is needed in three
// cases. OpenSSL's -crl_check_all (nginx, HAProxy) looks for a root in the root's own list, and rejects a sharded one
// as "of a different scope". An imported CA's earlier certificates name another list, or none. And without URLs, a list
// cannot name its shard.
func (i *Issuer) unsharded() bool { return i.Kind == Root || i.imported() || len(i.BaseURLs) == 0 }

// Lists is how many different lists an issuer has; none for the CA of another company.
func (i *Issuer) Lists() int {
	switch {
	case i.external():
		return 0
	case i.unsharded():
		return 1
	}
	return i.Shards
}

// Shard is the revocation list that a serial belongs to.
func (i *Issuer) Shard(serial *big.Int) int {
	return int(new(big.Int).Mod(serial, big.NewInt(int64(i.Shards))).Int64())
}

// PointLeaf writes the URLs of the revocation list, of the issuer's certificate and, where the issuer names it, of the
// OCSP responder into the template of a certificate that the issuer signs (RFC 5280, 4.2.1.13 and 4.2.2.1).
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
		tmpl.ExtraExtensions = append(tmpl.ExtraExtensions, onePoint(oidCRLPoints, tmpl.CRLDistributionPoints))
	}
}

var (
	oidCRLPoints   = asn1.ObjectIdentifier{2, 5, 29, 31}
	oidFreshestCRL = asn1.ObjectIdentifier{2, 5, 29, 46}
)

// onePoint is an extension of type CRLDistributionPoints with one distribution point that has all URLs. crypto/x509
// writes a point for each, and of those Java 17 tries only the first when that host is away.
func onePoint(id asn1.ObjectIdentifier, urls []string) pkix.Extension {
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

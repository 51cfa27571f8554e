package inspect

import (
	"bytes"
	"crypto/x509"
	"errors"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// relate verifies signatures with the keys of the file, and finds the certificate of each private key.
func relate(items []*Item) {
	bySubject := map[string][]*Item{}
	byKey := map[string]string{}
	for _, i := range items {
		if i.cert != nil {
			bySubject[string(i.cert.RawSubject)] = append(bySubject[string(i.cert.RawSubject)], i)
			byKey[i.Key.SHA256] = i.Subject
		}
	}
	for _, i := range items {
		switch {
		case i.cert != nil:
			i.verify(i.cert.RawTBSCertificate, i.cert.SignatureAlgorithm, issuersOf(bySubject, i.cert.RawIssuer, i.cert.AuthorityKeyId))
		case i.list != nil:
			i.verify(i.list.RawTBSRevocationList, i.list.SignatureAlgorithm, issuersOf(bySubject, i.list.RawIssuer, i.list.AuthorityKeyId))
		case i.Kind == PrivateKey && i.Key != nil:
			if subject, ok := byKey[i.Key.SHA256]; ok {
				i.Subject = subject
			}
		}
	}
	for _, i := range items {
		if i.Kind == Certificate && !i.CA {
			i.checkChain()
		}
	}
}

// maxIssuers bounds how many keys are tried for one signature: a file may hold thousands of CAs of one name.
const maxIssuers = 8

// issuersOf returns the candidate issuers with the given name. Those with a matching key ID come first.
func issuersOf(bySubject map[string][]*Item, name, keyID []byte) []*Item {
	var first, rest []*Item
	for _, i := range bySubject[string(name)] {
		if len(keyID) > 0 && bytes.Equal(i.cert.SubjectKeyId, keyID) {
			first = append(first, i)
		} else if len(keyID) == 0 || len(i.cert.SubjectKeyId) == 0 {
			rest = append(rest, i)
		}
	}
	all := append(first, rest...)
	return all[:min(len(all), maxIssuers)]
}

// Reasons of a signature that is unchecked although its key is in the file.
const (
	unsupportedAlgorithm = "this algorithm is not supported"
	notInFIPSMode        = "this algorithm is not available in FIPS mode"
)

func (i *Item) verify(signed []byte, by x509.SignatureAlgorithm, issuers []*Item) {
	if i.Second != nil && len(issuers) > 0 {
		i.Second.Reason = "the first signature is not verified"
	}
	for _, above := range issuers {
		if above.public == nil {
			i.Signature.Reason = "the key of its issuer is not supported: " + above.Key.Algorithm
			continue
		}
		err := certificate.CheckSignature(i.raw, by, above.public)
		var insecure x509.InsecureAlgorithmError
		switch {
		case fault.HasReason(err, "not-fips"):
			i.Signature.Reason = notInFIPSMode
			return
		case errors.Is(err, x509.ErrUnsupportedAlgorithm), errors.As(err, &insecure):
			i.Signature.Reason = unsupportedAlgorithm
			return
		}
		if err != nil {
			i.Signature.State, i.Signature.Reason = Wrong, ""
			continue
		}
		i.Signature.State, i.Signature.By, i.Signature.Reason, i.above = Verified, above.Subject, "", above
		if above == i {
			i.Signature.By = ownKey
		}
		i.verifySecond(signed, above)
		return
	}
	if i.Signature.State == Wrong {
		i.find("bad-signature", failure,
			"the signature is not that of "+i.Issuer+
				", whose certificate is in the file: one of them was changed, or another CA has the same name")
	}
}

func (i *Item) verifySecond(signed []byte, above *Item) {
	if i.Second != nil {
		i.Second.Reason = ""
	}
	key, _ := certificate.AlternativeKey(above.cert)
	switch {
	case key == nil && i.Second == nil:
		return
	case i.Second == nil:
		why := "its issuer signs with a post-quantum key too, and that signature is missing: a certificate that was forged with the classical key alone looks like this"
		if i.Kind == Certificate && !i.CA {
			why += ", and one whose template says `signatures: classical`. `csm certificate get` finds the latter"
		}
		i.find("no-alternative", failure, why)
		return
	}
	err := certificate.CheckAlternative(signed, above.cert)
	switch {
	case err == nil:
		i.Second.State, i.Second.By = Verified, above.Subject
	case fault.HasReason(err, "bad-alternative"):
		i.Second.State = Wrong
		i.find("bad-alternative", failure, "the post-quantum signature is wrong: do not trust it")
	default:
		i.Second.Reason = fault.From(err).Message
		i.find("unchecked-alternative", info, "the post-quantum signature cannot be checked: "+fault.From(err).Message)
	}
}

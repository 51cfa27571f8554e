package authority

import (
	"context"
	"crypto"
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// FindKey finds a key in an HSM by its PKCS#11 URI. It must belong to one of the CAs in chain. Use the result as Import.Key.
func (s *Authorities) FindKey(ctx context.Context, name, uri string, chain []*x509.Certificate, actor string) (crypto.Signer, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	var publics []crypto.PublicKey
	for _, c := range chain {
		if public := certificate.KeyOf(c); public != nil {
			publics = append(publics, public)
		}
	}
	key, err := s.keys.FindKey(ctx, name, uri, publics, actor)
	if err != nil {
		return nil, err
	}
	for _, c := range chain {
		if certificate.SameKey(certificate.KeyOf(c), key.Public()) && (&Issuer{Certificate: c}).Signatures() == HybridSignatures {
			return nil, fault.New(fault.Refused, "second-key", "%s is hybrid, and a URI names only one of its two keys",
				certificate.Subject(c)).
				Do("have this CA sign an issuing CA instead: `csm ca csr`, then `csm ca install`")
		}
	}
	return key, nil
}

// Shredded reports whether the key of an issuer was destroyed with its tenant's data encryption key. It never signs again.
func (i *Issuer) Shredded() bool {
	return slices.ContainsFunc(i.Places, func(p keyring.KeyPlace) bool { return p.Shredded })
}

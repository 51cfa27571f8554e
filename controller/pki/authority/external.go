package authority

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// For an authority under an external root, CSM generates the issuing CA's key, sends out a request, and installs the
// returned chain. The chain's roots and intermediates are stored without keys, so they sign nothing here.

// Intermediate is a CA between a foreign root and an issuing CA of ours. Its key is not here.
const Intermediate Kind = "intermediate"

// externalKey begins the name of a key that is not in the keyring.
const externalKey = "external/"

// External reports whether the issuer's key is not in this system.
func (i *Issuer) External() bool { return strings.HasPrefix(i.Key, externalKey) }

// subject of an issuing CA: the request asks for it, and the certificate must carry its common name.
func subject(authority, tenant, region string, n int) pkix.Name {
	return pkix.Name{CommonName: fmt.Sprintf("%s %s %d", resource.Last(authority), region, n), OrganizationalUnit: []string{tenant},
		Organization: []string{"Cassandra Security Manager"}}
}

// CheckRequest says what Request would refuse. It gives the number that the issuing CA will have in its region, and its key algorithm.
func (s *Authorities) CheckRequest(ctx context.Context, name, region string, alg algorithm.Key) (int, algorithm.Key, error) {
	if err := checkName(name); err != nil {
		return 0, "", err
	}
	if err := resource.CheckID("region", region); err != nil {
		return 0, "", err
	}
	n := 1
	a, err := s.Get(ctx, name)
	switch {
	case err == nil:
		if root := newestRoot(a); root != nil && !strings.HasPrefix(root.Key, externalKey) {
			return 0, "", fault.New(fault.Refused, "own-root", "%s has a root of its own", name).
				Do("make issuers with `csm ca create-issuer`, or request for another authority")
		}
		n += a.issuing(region)
		alg = below(a.Algorithm)
	case !fault.Is(err, fault.NotFound):
		return 0, "", err
	}
	alg, err = s.algorithm(alg)
	return n, alg, err
}

// RequestOptions of an issuing CA that a CA elsewhere signs. An authority that exists decides all but the region itself.
type RequestOptions struct {
	Region    string
	Algorithm algorithm.Key
	// KeyProtection says where the key must be.
	KeyProtection keyring.Protection
	// Signatures of the issuing CA: hybrid when the CA elsewhere is, and copies the second key into the certificate. Classical when empty.
	Signatures Signatures
	Actor      string
}

// Request makes a key for an issuing CA of a region and a certificate request (PKCS#10, DER) for it, to be signed by a CA
// elsewhere. The authority need not exist yet. Each call makes another key; Install takes the one that was certified.
func (s *Authorities) Request(ctx context.Context, name string, o RequestOptions) ([]byte, error) {
	n, alg, err := s.CheckRequest(ctx, name, o.Region, o.Algorithm)
	if err != nil {
		return nil, err
	}
	if a, err := s.Get(ctx, name); err == nil {
		o.KeyProtection = a.KeyProtection
		if root := newestRoot(a); o.Signatures == "" && root != nil {
			o.Signatures = root.Signatures()
		}
	}
	key := newKey{resource.Issuer(name, fmt.Sprintf("%s-%d", o.Region, n)), alg, o.KeyProtection, o.Region, o.Actor}
	rec, _, err := s.newKey(ctx, key)
	if err != nil {
		return nil, err
	}
	template := &x509.CertificateRequest{Subject: subject(name, resource.Segment(name, "tenants"), o.Region, n)}
	if o.Signatures == HybridSignatures {
		named, err := s.newSecondKey(ctx, rec.Key, key, second)
		if err != nil {
			return nil, err
		}
		template.ExtraExtensions = append(template.ExtraExtensions, named)
	}
	signer, err := s.keys.Signer(ctx, rec.Key)
	if err != nil {
		return nil, err
	}
	return certificate.CreateRequest(template, keyring.SignerFor(signer, keyring.Purpose{Actor: o.Actor, Object: keyring.Request}))
}

func checkName(name string) error {
	if err := resource.CheckID("tenant", resource.Segment(name, "tenants")); err != nil {
		return err
	}
	return resource.CheckID("authority", resource.Last(name))
}

func (a *Authority) issuing(region string) (n int) {
	for _, i := range a.Issuers {
		if i.Kind == Issuing && i.Region == region {
			n++
		}
	}
	return n
}

package authority

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// For an authority under an external root, CSM generates the issuing CA's key, sends out a request, and installs the
// returned chain. The chain's roots and intermediates are stored without keys, so they sign nothing here.

// Intermediate is a CA between an external root and one of our issuing CAs. CSM does not have its key.
const Intermediate Kind = "intermediate"

// externalKey is the name prefix of a key that is not in the keyring.
const externalKey = "external/"

// External reports whether the issuer's key is not in this system.
func (i *Issuer) External() bool { return strings.HasPrefix(i.Key, externalKey) }

// issuingSubject returns the subject for an issuing CA. An external CA must keep its common name.
func issuingSubject(authority, tenant, region string, n int) pkix.Name {
	return pkix.Name{CommonName: fmt.Sprintf("%s %s %d", resource.Last(authority), region, n), OrganizationalUnit: []string{tenant},
		Organization: []string{"Cassandra Security Manager"}}
}

// CheckRequest is a dry run of Request. It returns the number that the issuing CA will have in its region, and its key
// algorithm.
func (s *Authorities) CheckRequest(ctx context.Context, name, region string, alg algorithm.Key) (int, algorithm.Key, error) {
	if err := checkName(name); err != nil {
		return 0, "", err
	}
	if err := resource.CheckID("region", region); err != nil {
		return 0, "", err
	}
	if err := s.refusePinned(ctx, name); err != nil {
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
		n += a.countIssuing(region)
		alg = childAlgorithm(a.Algorithm)
	case !fault.Is(err, fault.NotFound):
		return 0, "", err
	}
	alg, err = s.parseAlgorithm(alg)
	return n, alg, err
}

// RequestOptions holds the settings of an issuing CA that an external CA signs. An existing authority overrides
// Algorithm and KeyProtection.
type RequestOptions struct {
	Region    string
	Algorithm algorithm.Key
	// KeyProtection says where the key must be stored.
	KeyProtection keyring.Protection
	// Signatures may be hybrid if the external CA is hybrid too and copies the second key into the certificate. The default
	// is that of an existing authority, or else classical.
	Signatures Signatures
	Actor      string
}

// Request generates a key for a region's issuing CA, and returns a certificate request (PKCS#10, DER) for an external
// CA to sign. The authority need not exist yet. Each call generates a new key; Install picks the one that was
// certified.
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
	key := keySpec{resource.Issuer(name, fmt.Sprintf("%s-%d", o.Region, n)), alg, o.KeyProtection, o.Region, o.Actor}
	rec, _, err := s.generateKey(ctx, key)
	if err != nil {
		return nil, err
	}
	template := &x509.CertificateRequest{Subject: issuingSubject(name, resource.Segment(name, "tenants"), o.Region, n)}
	if o.Signatures == HybridSignatures {
		named, err := s.newSecondKey(ctx, rec.Key, key, defaultSecondKey)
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

func (a *Authority) countIssuing(region string) (n int) {
	for _, i := range a.Issuers {
		if i.Kind == Issuing && i.Region == region {
			n++
		}
	}
	return n
}

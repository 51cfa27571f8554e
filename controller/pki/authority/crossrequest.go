package authority

import (
	"context"
	"crypto/x509"
	"encoding/asn1"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// crossExtensions are those of a root that its cross-certificate repeats: key identifier, key usage, basic and name constraints.
var crossExtensions = []asn1.ObjectIdentifier{{2, 5, 29, 14}, {2, 5, 29, 15}, {2, 5, 29, 19}, oidNameConstraints}

// RootToCross returns the root for which RequestCross would sign.
func (s *Authorities) RootToCross(ctx context.Context, name string) (*Issuer, error) {
	a, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}

	root := newestRoot(a)
	if root == nil || root.External() {
		return nil, fault.New(fault.Refused, "no-root-key", "CSM holds no active root key of %s, so it cannot sign a request", name).
			Do("have the name and key certified that `csm ca chain %s --anchors` prints", resource.Last(name))
	}
	return root, nil
}

// RequestCross returns a request (PKCS#10, DER) by which another CA cross-signs the authority's root. It creates no key.
func (s *Authorities) RequestCross(ctx context.Context, name, actor string) ([]byte, error) {
	root, err := s.RootToCross(ctx, name)
	if err != nil {
		return nil, err
	}
	signer, err := s.Signer(ctx, root)
	if err != nil {
		return nil, err
	}

	template := &x509.CertificateRequest{RawSubject: root.Certificate.RawSubject}
	for _, e := range root.Certificate.Extensions {
		if slices.ContainsFunc(crossExtensions, e.Id.Equal) {
			template.ExtraExtensions = append(template.ExtraExtensions, e)
		}
	}
	return certificate.CreateRequest(template, keyring.SignerFor(signer, keyring.Purpose{Actor: actor, Object: keyring.Request}))
}

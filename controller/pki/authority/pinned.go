package authority

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// refusePinned keeps keys out of an authority that has a signer. HasNoKey cannot tell: it is also true after an interrupted install.
func (s *Authorities) refusePinned(ctx context.Context, name string) error {
	return s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		pinned, err := state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM signers WHERE name = ?`, name).Scan(new(int)))
		if err != nil || !pinned {
			return err
		}
		return fault.New(fault.Refused, "ca-pinned", "%s has a signer for CQL ports, so CSM holds no issuing CA in it", resource.Last(name)).
			Do("for the requests of nodes, run `csm ca orders %s`; for an issuing CA under the same root, use a new name", resource.Last(name))
	})
}

// HasNoKey reports whether the authority only pins the certificates of a CA elsewhere.
func (a *Authority) HasNoKey() bool {
	return !slices.ContainsFunc(a.Issuers, func(i Issuer) bool { return !i.External() })
}

// IsOrdinaryKey reports whether a certificate's key meets the minimum of the CA/Browser Forum's Baseline Requirements, 6.1.5.
func IsOrdinaryKey(c *x509.Certificate) bool {
	switch key := c.PublicKey.(type) {
	case *rsa.PublicKey:
		return key.N.BitLen() >= 2048
	case *ecdsa.PublicKey:
		return key.Params().BitSize >= 256
	}
	return false
}

// CheckPin puts a root and any intermediates in order, the root last. It returns an error unless Pin would accept them.
func (s *Authorities) CheckPin(ctx context.Context, name string, certs []*x509.Certificate) ([]*x509.Certificate, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	chain, err := certificate.Order(certs)
	if err != nil {
		return nil, err
	}

	root := chain[len(chain)-1]
	if !certificate.SelfSigned(root) {
		return nil, errBadChain("no-root", "%s is signed by %s, whose certificate is missing", certificate.Subject(root), root.Issuer).
			Do("add the root to the file")
	}
	for _, c := range chain {
		// CSM signs nothing below these CAs, and the check of each answer applies their constraints on directory names.
		// They may be in their last days: the nodes must still renew until they have moved to another root.
		err := cmp.Or(checkOrdinaryKey(c), checkCAFields(c, c == root, s.clock.Now(), 0))
		if err != nil && !fault.HasReason(err, "directory-constraints") {
			return nil, err
		}
	}

	a, err := s.Get(ctx, name)
	switch {
	case fault.Is(err, fault.NotFound):
	case err != nil:
		return nil, err
	case a.withCertificate(root) == nil:
		return nil, fault.New(fault.Refused, "another-root", "%s has another root", resource.Last(name)).
			Do("pin the new root under a new name, then move each cluster with `csm cluster set-cql-ca`")
	}
	return chain, nil
}

// Pin stores a chain, root last, without keys, and creates the authority if necessary. It returns the lowest CA's issuer.
func (s *Authorities) Pin(ctx context.Context, name string, chain []*x509.Certificate, actor string) (string, error) {
	key := keyring.KeyInfo{Algorithm: algorithm.Key(algorithm.Name(chain[len(chain)-1].PublicKey))}
	return s.installAbove(ctx, name, key, chain, actor)
}

// ErrNoKey refuses to use an authority without keys where CSM must sign.
func ErrNoKey(name string) error {
	return fault.New(fault.Refused, "no-key", "CSM has no key of %s, so it can sign only for CQL ports, through its signer", resource.Last(name)).
		Do("use one of CSM's own CAs here, and name this one with `csm cluster set-cql-ca`")
}

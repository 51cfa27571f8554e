package datadir

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Identity supplies the controller's current certificate and the system bundle to every listener. Both can be
// replaced at run time without blocking a handshake.
type Identity struct {
	Dir     Dir
	Key     crypto.Signer
	current atomic.Pointer[credentials]
}

// OpenIdentity reads key, chain and bundle from the data folder.
func OpenIdentity(d Dir) (*Identity, error) {
	key, err := d.ReadKey()
	if err != nil {
		return nil, err
	}
	chain, bundle, err := d.ReadChain()
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "broken-installation", "the controller's certificate").
			Do("remove this controller from the system and join it again")
	}
	cross, err := d.readCross()
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "broken-installation", "the certificates between the roots of the system CA").
			Do("remove identity/cross.pem: it is written again")
	}
	h := &Identity{Dir: d, Key: key}
	h.set(chain, bundle, cross)
	return h, nil
}

func (h *Identity) set(chain, bundle, cross []*x509.Certificate) {
	cert := &tls.Certificate{PrivateKey: h.Key, Leaf: chain[0]}
	for _, c := range chain {
		cert.Certificate = append(cert.Certificate, c.Raw)
	}
	// Append the system CA, so that a joining controller that has only the pin can verify the chain. While there are
	// two roots, it needs the cross-certificates for that.
	for _, root := range slices.Concat(cross, bundle) {
		if !slices.ContainsFunc(chain, root.Equal) {
			cert.Certificate = append(cert.Certificate, root.Raw)
		}
	}
	h.current.Store(&credentials{cert: cert, bundle: bundle, cross: cross})
}

// Replace stores a renewed chain on disk first, then uses it.
func (h *Identity) Replace(chain, bundle [][]byte) error {
	parsedChain, err := ParseCertificates(chain)
	if err != nil {
		return err
	}
	parsedBundle, err := ParseCertificates(bundle)
	if err != nil {
		return err
	}
	if err := h.Dir.WriteChain(chain, bundle); err != nil {
		return err
	}
	h.set(parsedChain, parsedBundle, h.current.Load().cross)
	return nil
}

// Follow stores the currently trusted roots and their cross-certificates on disk, then uses them.
func (h *Identity) Follow(chain, bundle, cross []*x509.Certificate) error {
	if err := h.Dir.writeCross(RawCertificates(cross)); err != nil {
		return err
	}
	if err := h.Dir.WriteChain(RawCertificates(chain), RawCertificates(bundle)); err != nil {
		return err
	}
	h.set(chain, bundle, cross)
	return nil
}

// PinOf is the pin of the root that signed a leaf.
func PinOf(leaf *x509.Certificate, roots []*x509.Certificate) string {
	for _, r := range roots {
		if leaf.CheckSignatureFrom(r) == nil {
			return identity.Pin(r)
		}
	}
	return identity.Pin(roots[0])
}

// ParseCertificates parses one or more certificates.
func ParseCertificates(ders [][]byte) ([]*x509.Certificate, error) {
	if len(ders) == 0 {
		return nil, fault.New(fault.Internal, "empty-chain", "no certificate was returned")
	}
	var out []*x509.Certificate
	for _, der := range ders {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	return out, nil
}

// Certificate returns what the controller presents in a handshake.
func (h *Identity) Certificate() (*tls.Certificate, error) { return h.current.Load().cert, nil }

// Roots returns the system bundle. It returns nil during init and restore, when the node runs without an identity.
func (h *Identity) Roots() []*x509.Certificate {
	if c := h.current.Load(); c != nil {
		return c.bundle
	}
	return nil
}

// Leaf returns the controller's own certificate.
func (h *Identity) Leaf() *x509.Certificate { return h.current.Load().cert.Leaf }

// Follows reports whether bundle and cross are the roots and cross-certificates in use.
func (h *Identity) Follows(bundle, cross []*x509.Certificate) bool {
	now := h.current.Load()
	return slices.EqualFunc(bundle, now.bundle, (*x509.Certificate).Equal) && slices.EqualFunc(cross, now.cross, (*x509.Certificate).Equal)
}

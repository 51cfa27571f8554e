package fileset

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

var errOtherKey = errors.New("its certificate is for another key")

// store is one file: a key, a chain, both, or anchors.
type store struct {
	path   string
	key    crypto.Signer
	certs  []*x509.Certificate
	encode func(crypto.Signer, []*x509.Certificate) ([]byte, error)
	data   []byte
	// encrypted is set for a PEM key with a password.
	encrypted bool
}

func belongsTo(chain []*x509.Certificate, key crypto.Signer) bool {
	return len(chain) > 0 && certificate.SameKey(certificate.KeyOf(chain[0]), key.Public())
}

func openStores(paths []string, password []byte) (*Set, error) {
	s := &Set{}
	var all []store
	for _, path := range paths {
		f, err := readStore(path, password)
		if err != nil {
			return nil, unusable(path, err)
		}
		s.stores = append(s.stores, f)
		if s.Key == nil {
			s.Key = f.key
		}
		if len(f.certs) > 0 {
			all = append(all, f)
		}
	}
	isChain := func(f store) bool { return s.Key != nil && belongsTo(f.certs, s.Key) }
	first := slices.IndexFunc(all, isChain)
	if first < 0 {
		return nil, fault.New(fault.Invalid, "no-key", "the files do not hold a private key and its certificate").Do("name both")
	}
	for _, f := range all {
		if isChain(f) {
			continue
		}
		if f.key != nil || !f.certs[0].IsCA && !certificate.SelfIssued(f.certs[0]) {
			return nil, unusable(f.path, errOtherKey)
		}
		s.trusted = append(s.trusted, f.certs)
	}
	s.Path, s.Chain, s.encode = all[first].path, all[first].certs, s.encodeStores
	return s, nil
}

func (s *Set) encodeStores(key crypto.Signer, chain, anchors []*x509.Certificate) (changes []change, _ error) {
	for _, f := range s.stores {
		var certs []*x509.Certificate
		if belongsTo(f.certs, s.Key) {
			certs = chain
		} else if len(f.certs) > 0 { // a truststore may serve other peers too, so it loses only what is withdrawn
			certs = union(slices.DeleteFunc(slices.Clone(f.certs), s.isWithdrawn), anchors)
		}
		newKey := f.key != nil && belongsTo(s.Chain, f.key) && !belongsTo(chain, f.key)
		if !newKey && slices.EqualFunc(certs, f.certs, (*x509.Certificate).Equal) {
			continue
		}

		data, err := f.encode(key, certs)
		if err != nil {
			return nil, unusable(f.path, err)
		}
		changes = append(changes, change{f.path, f.data, data})
	}
	return changes, nil
}

func readStore(path string, password []byte) (store, error) {
	data, err := read(path)
	if err != nil {
		return store{}, err
	}
	f, err := decodeStore(data, password)
	f.path, f.data = path, data
	return f, err
}

func decodeStore(data, password []byte) (f store, err error) {
	format := keystore.Sniff(data)
	if format != keystore.PKCS12 && format != keystore.JKS {
		return readPEM(data, password)
	}
	if len(password) == 0 {
		return f, fault.New(fault.Invalid, "wrong-password", "it needs a password")
	}
	entries, err := keystore.Entries(data, password)
	if err != nil {
		return f, err
	}
	if !slices.ContainsFunc(entries, func(e keystore.Entry) bool { return e.PrivateKey }) {
		f.encode = func(_ crypto.Signer, anchors []*x509.Certificate) ([]byte, error) {
			return keystore.EncodeTrustStore(format, anchors, password)
		}
		f.certs, err = keystore.DecodeTrustStore(format, data, password)
		return f, err
	}
	ks, err := keystore.DecodeKeyStore(format, data, password)
	if err != nil {
		return f, err
	}
	if len(entries) > 1 {
		return f, errors.New("it has more than one entry, and a renewal would drop the others")
	}
	return store{key: ks.Key, certs: ks.Chain, encode: func(key crypto.Signer, chain []*x509.Certificate) ([]byte, error) {
		return keystore.EncodeNamedKeyStore(format, ks.Alias, key, chain, password)
	}}, nil
}

// readPEM keeps the blocks that a renewal does not replace as they are.
func readPEM(data, password []byte) (f store, err error) {
	var kept []byte
	var keyBlock *pem.Block
	blocks, err := certificate.Pieces(data)
	if err != nil || !strings.Contains(string(data), "-----BEGIN ") {
		return f, errors.New("it is not PEM, PKCS#12 or JKS")
	}
	for _, b := range blocks {
		if keyBlock == nil && isKeyBlock(b) {
			keyBlock, f.encrypted = b, b.Type == "ENCRYPTED PRIVATE KEY" || len(b.Headers) > 0
		}
		if b.Type != "CERTIFICATE" {
			kept = append(kept, pem.EncodeToMemory(b)...)
			continue
		}
		c, err := keystore.ParseCertificate(b.Bytes)
		if err != nil {
			return f, err
		}
		f.certs = append(f.certs, c)
	}
	f.encode = func(key crypto.Signer, certs []*x509.Certificate) ([]byte, error) {
		data := slices.Concat(kept, certificate.EncodePEM(certs...))
		if keyBlock == nil || certificate.SameKey(f.key.Public(), key.Public()) {
			return data, nil
		}
		next, err := encodeKeyLike(keyBlock, key)
		return bytes.Replace(data, pem.EncodeToMemory(keyBlock), next, 1), err
	}
	if kept == nil {
		return f, nil
	}
	keys, err := keystore.ReadKeys(kept, password)
	if err == nil {
		f.key = keys[0]
	}
	return f, err
}

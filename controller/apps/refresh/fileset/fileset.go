// Package fileset reads and rewrites the files that hold one certificate: a bundle, packed or not, or a set of stores.
//
// Each file keeps its format, password, owner, mode and ACL. A write goes through a journal beside the files, so a crash
// never loses a key or its certificate. A writer holds Lock. All paths must be absolute.
package fileset

import (
	"crypto"
	"crypto/x509"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Set is the content of the files.
type Set struct {
	Key   crypto.Signer
	Chain []*x509.Certificate
	// Path is the bundle, or the file that Chain is from.
	Path string
	// Marker is a path near the files at which the caller may keep a note.
	Marker string

	// trusted holds the anchors of each truststore.
	trusted   [][]*x509.Certificate
	withdrawn []string
	paths     []string
	// stores is empty for a bundle.
	stores []store
	encode func(key crypto.Signer, chain, anchors []*x509.Certificate) ([]change, error)
}

// Open reads one bundle, or stores that have the same password.
func Open(paths []string, password []byte) (s *Set, err error) {
	first := paths[0]
	switch {
	case len(paths) > 1 && (slices.ContainsFunc(paths, isFolder) || slices.ContainsFunc(paths, isZip)):
		return nil, fault.New(fault.Invalid, "usage", "a bundle cannot be combined with other files").Do("run one command for each")
	case isFolder(first):
		s, err = openFolder(first)
	case isZip(first):
		s, err = openZip(first)
	default:
		s, err = openStores(paths, password)
	}
	if err != nil {
		return nil, err
	}
	s.Marker, s.paths = findNote(paths, ".csm-reload"), paths
	return s, nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func isZip(path string) bool {
	data, _ := read(path) // openStores reports the error
	return strings.HasPrefix(string(data), "PK\x03\x04")
}

// Trusts reports whether every truststore holds all these anchors.
func (s *Set) Trusts(anchors []*x509.Certificate) bool {
	return !slices.ContainsFunc(s.trusted, func(have []*x509.Certificate) bool { return len(union(have, anchors)) > len(have) })
}

// Withdraw makes the next Write remove the anchors with these SHA-256 sums, in hex. It reports whether a truststore holds any.
func (s *Set) Withdraw(sums []string) bool {
	s.withdrawn = sums
	return slices.ContainsFunc(slices.Concat(s.trusted...), s.isWithdrawn)
}

func (s *Set) isWithdrawn(c *x509.Certificate) bool {
	return slices.Contains(s.withdrawn, certificate.Hex(certificate.Fingerprint(c.Raw)))
}

func union(have, more []*x509.Certificate) []*x509.Certificate {
	for _, c := range more {
		if !slices.ContainsFunc(have, c.Equal) {
			have = append(slices.Clip(have), c)
		}
	}
	return have
}

func read(path string) ([]byte, error) { return readAtMost(path, keystore.MaxSize) }

func readAtMost(path string, limit int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if len(data) > limit {
		return nil, fault.New(fault.Invalid, "too-large", "it has more than %d bytes", limit)
	}
	return data, err
}

func unusable(path string, err error) error {
	f := fault.Wrap(err, fault.Invalid, "bad-file", "%s cannot be used", path)
	if fault.HasReason(err, "wrong-password") {
		return f.Do("name a file with the password of the stores with --password-file")
	}
	return f.Do("name a bundle with its key, as a zip file or a folder; or the files of one certificate in PEM, PKCS#12 or JKS")
}

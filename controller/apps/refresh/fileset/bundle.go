package fileset

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/x509"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// folderFiles are in the order of writing.
var folderFiles = []string{"config.json", "trustStore.jks", "identity.jks", "cert.pfx", "ca.crt", "key", "cert"}

func openZip(path string) (*Set, error) {
	data, err := read(path)
	if err != nil {
		return nil, unusable(path, err)
	}
	files, _, err := bundlefile.Unpack(data)
	if err != nil {
		return nil, unusable(path, err)
	}
	return openBundle(path, files, func(leaf *x509.Certificate) ([]change, error) {
		archive, err := bundlefile.Pack(leaf.NotBefore, files)
		return []change{{path, data, archive}}, err
	})
}

// openFolder rewrites only the files that the folder has.
func openFolder(dir string) (*Set, error) {
	files := map[string][]byte{}
	for _, name := range folderFiles {
		path := filepath.Join(dir, name)
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err == nil && !info.Mode().IsRegular() {
			return nil, unusable(path, errors.New("it is not a regular file"))
		}
		if files[name], err = read(path); err != nil {
			return nil, unusable(path, err)
		}
	}
	before := maps.Clone(files)
	return openBundle(dir, files, func(*x509.Certificate) (changes []change, _ error) {
		for _, name := range folderFiles {
			if old, exists := before[name]; exists && !bytes.Equal(old, files[name]) {
				changes = append(changes, change{filepath.Join(dir, name), old, files[name]})
			}
		}
		return changes, nil
	})
}

// openBundle returns a Set whose Write changes files, and then asks pack what to store.
func openBundle(path string, files map[string][]byte, pack func(leaf *x509.Certificate) ([]change, error)) (*Set, error) {
	for _, name := range []string{"config.json", "key", "cert", "ca.crt"} {
		if len(files[name]) == 0 {
			return nil, unusable(path, errors.New("it lacks the file "+name))
		}
	}
	key, badKey := certificate.DecodeKeyPEM(files["key"])
	chain, badChain := certificate.DecodePEM(files["cert"])
	anchors, badAnchors := certificate.DecodePEM(files["ca.crt"])
	if err := cmp.Or(badKey, badChain, badAnchors); err != nil {
		return nil, unusable(path, err)
	}
	if !belongsTo(chain, key) {
		return nil, unusable(path, errOtherKey)
	}

	encode := func(next crypto.Signer, chain, anchors []*x509.Certificate) (_ []change, err error) {
		if !belongsTo(chain, key) {
			if files["key"], err = certificate.EncodeKeyPEM(next); err != nil {
				return nil, unusable(path, err)
			}
		}
		if err := bundlefile.Recertify(files, chain, anchors); err != nil {
			return nil, unusable(path, err)
		}
		return pack(chain[0])
	}
	return &Set{Path: path, Key: key, Chain: chain, trusted: [][]*x509.Certificate{anchors}, encode: encode}, nil
}

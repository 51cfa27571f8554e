package localadmin

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Certify signs a certificate request and records its holder. The role access.None leaves the roles as they are.
func Certify(ctx context.Context, dom *domain.Domain, trustDomain, name string, role access.Role, csr []byte,
	actor string) (chain, bundle [][]byte, err error) {
	req, err := certificate.ParseTLSRequest(csr)
	if err != nil {
		return nil, nil, err
	}
	key, err := datadir.KeyHash(req.PublicKey)
	if err != nil {
		return nil, nil, err
	}
	id := identity.AdminID(trustDomain, name)
	chain, bundle, err = dom.Issuance.IssueIdentity(ctx, id, csr, actor, "admin-"+name+"-"+hex.EncodeToString(key[:8]))
	if err != nil {
		return nil, nil, err
	}
	return chain, bundle, admit(ctx, dom.People, name, role, chain[0], actor)
}

func admit(ctx context.Context, p *access.People, name string, role access.Role, der []byte, actor string) error {
	leaf, err := certificate.Parse(der)
	if err != nil {
		return err
	}
	if role == access.None {
		return p.Reissue(ctx, name, leaf, actor)
	}
	if role == access.Administrator {
		sum := certificate.Fingerprint(der)
		_, err = p.AddAdmin(ctx, name, sum[:], actor)
		return err
	}
	_, err = p.AddPerson(ctx, name, role, leaf, actor)
	return err
}

// roleOf returns the role to give with a new certificate, and the role that the holder then has. Without a requested
// role, a new name becomes an administrator and a known name keeps its roles.
func roleOf(ctx context.Context, p *access.People, name, asked string) (give, result access.Role, err error) {
	if asked != "" {
		if give, err = access.ParseRole(asked); give == access.None {
			err = p.CheckWithoutRole(ctx, name)
		}
		return give, give, err
	}
	a, err := p.Admin(ctx, name)
	if fault.Is(err, fault.NotFound) {
		return access.Administrator, access.Administrator, nil
	}
	return access.None, a.Role, err
}

// NewCredential makes a key and has its request signed; the key never leaves the caller.
func NewCredential(sign func(csr []byte) (chain, bundle [][]byte, err error)) (key []byte, chain, bundle [][]byte, err error) {
	signer, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return nil, nil, nil, err
	}
	csr, err := certificate.NewRequest(signer, certificate.Names{})
	if err != nil {
		return nil, nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(signer)
	if err != nil {
		return nil, nil, nil, err
	}
	chain, bundle, err = sign(csr)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), chain, bundle, err
}

// RefuseExisting keeps files that hold keys from being overwritten.
func RefuseExisting(path string) error {
	if path == "" {
		return fault.New(fault.Invalid, "no-file", "a file to write to is missing").Do("see --help")
	}
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return fault.New(fault.Conflict, "file-exists", "%s already exists; csm does not overwrite a file that may contain a key", path).
			Do("move it away or name another")
	}
	return nil
}

// WriteCredential writes key, chain and system CA into one file for `csm context set`.
func WriteCredential(path string, key []byte, chain [][]byte, roots []*x509.Certificate) error {
	if err := atomicfile.Replace(path, EncodeCredential(key, chain, roots), 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "admin-file", "cannot write %s", path).
			Do("choose another place; the folder must exist: %s", filepath.Dir(path))
	}
	return nil
}

// EncodeCredential returns the content of the file that WriteCredential writes.
func EncodeCredential(key []byte, chain [][]byte, roots []*x509.Certificate) []byte {
	return slices.Concat(key, datadir.EncodePEM(chain), datadir.EncodePEM(datadir.RawCertificates(roots)))
}

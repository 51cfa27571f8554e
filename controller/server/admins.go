package server

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// addAdmin signs a certificate request and records its holder. The role access.None leaves the roles as they are.
func addAdmin(ctx context.Context, dom *domain, trustDomain, name string, role access.Role, csr []byte,
	actor string) (chain, bundle [][]byte, err error) {
	req, err := certificate.ParseTLSRequest(csr)
	if err != nil {
		return nil, nil, err
	}
	key, err := keyHash(req.PublicKey)
	if err != nil {
		return nil, nil, err
	}
	id := identity.AdminID(trustDomain, name)
	chain, bundle, err = dom.issuance.IssueIdentity(ctx, id, csr, actor, "admin-"+name+"-"+hex.EncodeToString(key[:8]))
	if err != nil {
		return nil, nil, err
	}
	return chain, bundle, admit(ctx, dom.people, name, role, chain[0], actor)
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

// newAdmin makes a key and has its request signed; the key never leaves the caller.
func newAdmin(sign func(csr []byte) (chain, bundle [][]byte, err error)) (key []byte, chain, bundle [][]byte, err error) {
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

// refuseExisting keeps files that hold keys from being overwritten.
func refuseExisting(path string) error {
	if path == "" {
		return fault.New(fault.Invalid, "no-file", "a file to write to is missing").Do("see --help")
	}
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return fault.New(fault.Conflict, "file-exists", "%s already exists; csm does not overwrite a file that may contain a key", path).
			Do("move it away or name another")
	}
	return nil
}

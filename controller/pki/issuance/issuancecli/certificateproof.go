package issuancecli

import (
	"encoding/pem"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/possession"
)

// ownKey is a private key that cannot sign a request. It stays here: only its public half and a proof are sent.
type ownKey struct{ file, passwordFile string }

// addProof asks for a challenge, and puts the public key and the answer into a request for a certificate.
func (k ownKey) addProof(s *cli.Session, body *api.IssueBody) error {
	key, err := k.read(s)
	if err != nil {
		return err
	}
	spki, err := certificate.EncodePublicKey(key.Public())
	if err != nil {
		return err
	}
	body.PublicKey = string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))
	// Also for a dry run: the answer is checked there too.
	c, _, err := cli.Get(s, op.ChallengeKey(s.TenantName(), api.ChallengeKeyRequest{PublicKey: body.PublicKey}))
	if err != nil {
		return err
	}
	body.Challenge = c.Challenge
	body.Answer, err = possession.Answer(key, c.Ciphertext, c.Challenge)
	return err
}

func (k ownKey) read(s *cli.Session) (*algorithm.PrivateKey, error) {
	password, err := s.Password(k.passwordFile)
	if err != nil {
		return nil, err
	}
	data, err := s.ReadInput(k.file)
	if err != nil {
		return nil, err
	}
	defer clear(data)
	keys, err := keystore.ReadKeys(data, password)
	if err != nil {
		return nil, err
	}
	key, ok := keys[0].(*algorithm.PrivateKey)
	if len(keys) > 1 || !ok || key.Algorithm().Signs() {
		return nil, fault.New(fault.Invalid, "needs-request",
			"--key-file is for one key of ML-KEM, and %s holds a key that can sign a request", k.file).
			Do("make a request with it (openssl req -new -key FILE -out app.csr), and send that with --csr")
	}
	return key, nil
}

package issuancecli

import (
	"encoding/pem"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/keystore"
	"github.com/cassandra-security-manager/csm/shared/possession"
)

// ownKey is a private key that cannot sign a request. It stays here: only its public half and a proof are sent.
type ownKey struct{ file, passwordFile string }

// prove asks for a challenge and answers it. It gives the fields of a request for a certificate.
func (k ownKey) prove(s *cli.Session) (map[string]any, error) {
	key, err := k.read(s)
	if err != nil {
		return nil, err
	}
	spki, err := certificate.EncodePublicKey(key.Public())
	if err != nil {
		return nil, err
	}
	public := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	// Also for a dry run: the answer is checked there too.
	ans, err := s.Client.Do(ctx,
		cli.Call{Method: http.MethodPost, Path: "/v1/" + s.TenantName() + "/certificates:challengeKey",
			Body: map[string]any{"publicKey": public}})
	if err != nil {
		return nil, err
	}
	var c struct{ Ciphertext, Challenge []byte }
	if err := cli.Decode(ans.Body, &c); err != nil {
		return nil, err
	}
	answer, err := possession.Answer(key, c.Ciphertext, c.Challenge)
	return map[string]any{"publicKey": public, "challenge": c.Challenge, "answer": answer}, err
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

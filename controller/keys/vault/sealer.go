package vault

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Sealer seals the key-encryption key of a controller by a key of the transit engine, which never leaves Vault (keyring.Sealer). After a
// start the controller's keys open only when Vault answers.
type Sealer struct {
	client *Client
	key    string
}

// Sealer uses the transit key of this name, of type aes256-gcm96 or chacha20-poly1305.
func (c *Client) Sealer(key string) Sealer { return Sealer{c, key} }

// sealingKey encrypts private keys of kinds that the transit engine does not know.
const sealingKey = keyPrefix + "keys"

// KeySealer seals private keys of kinds that the engine does not know, like post-quantum ones.
func (c *Client) KeySealer() Sealer { return c.Sealer(sealingKey) }

// MakeKeySealer is KeySealer before the first key: it makes the key that encrypts, if there is none.
func (c *Client) MakeKeySealer(ctx context.Context) (Sealer, error) {
	path := c.cfg.Transit + "/keys/" + sealingKey
	found, err := c.run(ctx, read(path))
	if err == nil && found == nil {
		_, err = c.run(ctx, write(path, map[string]any{"type": "aes256-gcm96", "exportable": false, "allow_plaintext_backup": false}))
	}
	return c.KeySealer(), err
}

// Kind is "vault".
func (Sealer) Kind() string { return "vault" }

// Seal returns the ciphertext in Vault's form, "vault:v1:…". aad is authenticated with it.
func (s Sealer) Seal(plain keyring.Secret, aad []byte) ([]byte, error) {
	path := s.client.cfg.Transit + "/encrypt/" + s.key
	out, err := s.client.run(context.Background(), write(path, map[string]any{
		"plaintext": base64.StdEncoding.EncodeToString(plain.Reveal()), "associated_data": base64.StdEncoding.EncodeToString(aad)}))
	if err != nil {
		return nil, err
	}
	sealed := text(out, "ciphertext")
	if sealed == "" {
		return nil, nothing(path)
	}
	return []byte(sealed), nil
}

// Open fails with reason "wrong-kek-seal" when Vault's key does not open the bytes, and with a fault of code Unavailable while Vault does
// not answer.
func (s Sealer) Open(sealed, aad []byte) (_ keyring.Secret, err error) {
	defer func() { s.client.noteKey(string(aad), err) }()
	path := s.client.cfg.Transit + "/decrypt/" + s.key
	out, err := s.client.run(context.Background(), write(path, map[string]any{
		"ciphertext": string(sealed), "associated_data": base64.StdEncoding.EncodeToString(aad)}))
	if fault.HasReason(err, Rejected) {
		return keyring.Secret{}, s.explainRejection(sealed, fault.From(err).Message)
	}
	if err != nil {
		return keyring.Secret{}, err
	}
	plain, err := base64.StdEncoding.DecodeString(text(out, "plaintext"))
	if err != nil || len(plain) == 0 {
		return keyring.Secret{}, nothing(path)
	}
	return keyring.NewSecret(plain), nil
}

func (s Sealer) explainRejection(sealed []byte, said string) error {
	what, restore := "the key-encryption key", ", and restore the file if it was changed"
	if s.key == sealingKey {
		what, restore = "a post-quantum key", ""
	}
	f := fault.New(fault.Refused, "wrong-kek-seal", "%s does not open: %s", what, said)
	if strings.Contains(said, "too old") {
		return f.Do("run `vault write %s/config min_decryption_version=%d`, then `csm vault rewrap` before you raise it again",
			s.Path(), KeyVersion(sealed))
	}
	return f.Do("check that the transit key %s is the one that sealed it%s", s.key, restore)
}

// Path is that of the transit key: "transit/keys/csm-seal".
func (s Sealer) Path() string { return s.client.cfg.Transit + "/keys/" + s.key }

// Rewrap encrypts sealed bytes with the newest version of the key. It decrypts and encrypts, so the policy needs no transit/rewrap.
func (s Sealer) Rewrap(sealed, aad []byte) ([]byte, error) {
	plain, err := s.Open(sealed, aad)
	if err != nil {
		return nil, err
	}
	defer plain.Zero()
	return s.Seal(plain, aad)
}

// KeyVersion is the version of the transit key that made a ciphertext: 3 for "vault:v3:…". It is 0 for other bytes.
func KeyVersion(sealed []byte) (version int) {
	_, _ = fmt.Sscanf(string(sealed), "vault:v%d:", &version)
	return version
}

package vault

import (
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

var transitHashes = map[crypto.Hash]string{crypto.SHA256: "sha2-256", crypto.SHA384: "sha2-384", crypto.SHA512: "sha2-512"}

// Sign signs a digest with the key that has this ID. Like crypto.Signer, it returns ASN.1 for ECDSA, and uses PKCS #1
// v1.5 for RSA unless opts is an *rsa.PSSOptions.
func (c *Client) Sign(ctx context.Context, id [sha256.Size]byte, digest []byte, opts crypto.SignerOpts) (_ []byte, err error) {
	hash, ok := transitHashes[opts.HashFunc()]
	if !ok || len(digest) != opts.HashFunc().Size() {
		return nil, fault.New(fault.Invalid, "bad-digest", "Vault signs no digest of %d bytes by %v", len(digest), opts.HashFunc()).
			Do("use SHA-256, SHA-384 or SHA-512")
	}
	defer func() { c.noteKey(string(id[:]), err) }()
	k, err := c.FindKey(ctx, id)
	if err != nil {
		return nil, err
	}
	body := map[string]any{"input": base64.StdEncoding.EncodeToString(digest), "prehashed": true, "hash_algorithm": hash,
		"key_version": k.Version}
	switch k.Public.(type) {
	case *rsa.PublicKey:
		body["signature_algorithm"] = "pkcs1v15"
		if pss, ok := opts.(*rsa.PSSOptions); ok {
			body["signature_algorithm"], body["salt_length"] = "pss", saltLength(pss)
		}
	default:
		body["marshaling_algorithm"] = "asn1"
	}
	path := c.cfg.Transit + "/sign/" + k.Name
	s, err := c.run(ctx, writeCall(path, body))
	if err != nil {
		return nil, err
	}
	// The signature is a prefix such as "vault:v1:" followed by base64.
	encoded := stringField(s, "signature")
	signature, err := base64.StdEncoding.DecodeString(encoded[strings.LastIndexByte(encoded, ':')+1:])
	if err != nil || len(signature) == 0 {
		return nil, fault.New(fault.Unavailable, Failing, "Vault gave no signature at %s", path).Do("see the log of Vault")
	}
	return signature, nil
}

func saltLength(o *rsa.PSSOptions) any {
	switch o.SaltLength {
	case rsa.PSSSaltLengthAuto:
		return "auto"
	case rsa.PSSSaltLengthEqualsHash:
		return "hash"
	}
	return o.SaltLength
}

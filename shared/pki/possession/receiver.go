package possession

import (
	"crypto/hmac"
	"crypto/sha256"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// Answer proves possession of an ML-KEM key, which cannot sign: only its holder can recover the secret from the
// ciphertext. The secret is never sent, so a peer cannot use Answer to decrypt.
func Answer(key *algorithm.PrivateKey, ciphertext, challenge []byte) ([]byte, error) {
	secret, err := key.Decapsulate(ciphertext)
	if err != nil {
		return nil, err
	}
	defer clear(secret)
	return AnswerUnder(secret, challenge), nil
}

// AnswerUnder is the right answer to a challenge: its HMAC-SHA256 under the secret.
func AnswerUnder(secret, challenge []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write(challenge)
	return h.Sum(nil)
}

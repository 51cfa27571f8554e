package keystore

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// ReadKeys reads the private keys of a file in any common format: PEM or DER (PKCS#8, PKCS#1, SEC 1), PKCS#12 or JKS.
// password, nil for none, opens a store or an encrypted key. Reasons: "no-key", "bad-key", "wrong-password".
func ReadKeys(data, password []byte) (keys []crypto.Signer, err error) {
	defer guard(Sniff(data), &err)
	format := Sniff(data)
	switch {
	case format != PKCS12 && format != JKS:
		return readKeyFile(data, password)
	case len(data) > MaxSize:
		return nil, tooLarge(data)
	case password == nil:
		return nil, locked("keystore")
	case format == PKCS12:
		keys, err = keysOfP12(data, password)
	default:
		keys, err = keysOfJKS(data, password)
	}
	if err == nil && len(keys) == 0 {
		err = fault.New(fault.Invalid, "no-key", "the %s keystore holds no private key", format).Do("give the file that has the key")
	}
	return keys, err
}

func readKeyFile(data, password []byte) ([]crypto.Signer, error) {
	text := textfile.DecodeUnchecked(data)
	defer clear(text)

	if bytes.Contains(text, []byte(dekInfo+":")) {
		plain, err := decryptTraditionalPEM(text, password)
		if err != nil {
			return nil, err
		}
		defer clear(plain)
		data = plain
	}
	return certificate.ReadKeys(data, func(der []byte) ([]byte, error) { return openPKCS8(der, password) })
}

// keysOfP12 reads every key, without the limits of a JVM: any password, more ciphers, and keys without a certificate or an id.
func keysOfP12(data, password []byte) (keys []crypto.Signer, _ error) {
	store := &p12{hasPassword: true, opener: opener{password: password, rounds: maxIterations, beyondJVM: true}}
	if err := store.read(data); err != nil {
		return nil, p12Fault(err)
	}
	for _, der := range store.rawKeys {
		found, err := certificate.ReadKeys(der, func(encrypted []byte) ([]byte, error) {
			plain, err := store.openKey(encrypted)
			return plain, encryptedKeyFault(err)
		})
		if err != nil {
			return nil, err
		}
		keys = append(keys, found...)
	}
	return keys, nil
}

func keysOfJKS(data, password []byte) (keys []crypto.Signer, _ error) {
	c, err := readJKS(data, password)
	if err != nil {
		return nil, err
	}
	for _, e := range c.entries {
		if !e.PrivateKey {
			continue
		}
		k, err := c.signer(e)
		if err != nil {
			return nil, err
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// dekInfo is the PEM header of a key that is encrypted by RFC 1423, as `openssl ec -aes256` and OpenSSL 1 write it.
const dekInfo = "DEK-Info"

// decryptTraditionalPEM returns the PEM blocks of a file, with such keys decrypted.
func decryptTraditionalPEM(data, password []byte) ([]byte, error) {
	if password == nil {
		return nil, locked("private key")
	}
	var out []byte
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Headers[dekInfo] != "" {
			//lint:ignore SA1019 the format is weak, but the file exists already and is read from the local disk
			der, err := x509.DecryptPEMBlock(block, password)
			if err != nil && !errors.Is(err, x509.IncorrectPasswordError) {
				return nil, encryptedKeyFault(unsupported(block.Headers[dekInfo]))
			}
			if err != nil || !isOneSequence(der) {
				return nil, encryptedKeyFault(errPassword)
			}
			block = &pem.Block{Type: block.Type, Bytes: der}
		}
		out = append(out, pem.EncodeToMemory(block)...)
	}
	return out, nil
}

func locked(what string) error {
	return fault.New(fault.Invalid, "wrong-password", "the %s is encrypted, and there is no password", what).
		Do("name a file with the password")
}

func openPKCS8(der, password []byte) ([]byte, error) {
	if password == nil {
		return nil, locked("private key")
	}
	store := p12{opener: opener{password: password, rounds: maxIterations, beyondJVM: true}}
	out, err := store.openKey(der)
	return out, encryptedKeyFault(err)
}

func encryptedKeyFault(err error) error {
	var algorithm unsupported
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errPassword):
		return fault.New(fault.Invalid, "wrong-password", "the password does not open the private key")
	case errors.As(err, &algorithm):
		return fault.New(fault.Invalid, "bad-key", "the private key is encrypted by an algorithm that is not supported").
			Do("encrypt it with AES-256: openssl pkcs8 -topk8 -v2 aes-256-cbc -in FILE -out key.pem")
	}
	return fault.Wrap(err, fault.Invalid, "bad-key", "the encrypted private key cannot be read")
}

package datadir

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"

	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// sealedKey is the PEM type of the identity key, and the associated data of its seal. Release 1.2 stored plain PKCS#8.
const sealedKey = "CSM SEALED KEY"

func (d Dir) hostKey() hostkey.Key { return hostkey.Key{DataDir: string(d)} }

func (d Dir) keyFile() string { return d.Path("identity", "key.pem") }

// WriteKey stores the controller's identity key under the host key. Unlike the configured seals, that is at hand at every start.
func (d Dir) WriteKey(key crypto.Signer) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return fmt.Errorf("encode the identity key: %w", err)
	}
	plain := keyring.NewSecret(der)
	defer plain.Zero()

	sealed, err := d.hostKey().Seal(plain, []byte(sealedKey))
	if err != nil {
		return err
	}
	return atomicfile.Replace(d.keyFile(), pem.EncodeToMemory(&pem.Block{Type: sealedKey, Bytes: sealed}), 0o600)
}

// ReadKey reads the controller's identity key.
func (d Dir) ReadKey() (crypto.Signer, error) {
	block, err := d.readKeyBlock()
	if err != nil {
		return nil, err
	}

	der := keyring.NewSecret(block.Bytes)
	if block.Type == sealedKey {
		if der, err = d.hostKey().Open(block.Bytes, []byte(sealedKey)); err != nil {
			return nil, err
		}
	}
	defer der.Zero()

	key, err := x509.ParsePKCS8PrivateKey(der.Reveal())
	if err != nil {
		return nil, d.errBrokenKey(err)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, d.errBrokenKey(errors.New("it cannot sign"))
	}
	return signer, nil
}

func (d Dir) readKeyBlock() (*pem.Block, error) {
	text, err := os.ReadFile(d.keyFile())
	if err != nil {
		return nil, d.errBrokenKey(err)
	}

	block, _ := pem.Decode(text)
	if block == nil {
		return nil, d.errBrokenKey(errors.New("it is not PEM"))
	}
	return block, nil
}

func (d Dir) errBrokenKey(cause error) error {
	return fault.Wrap(cause, fault.Internal, "broken-installation", "%s holds no key of a controller", d.keyFile()).
		Do("remove this controller from the system and join it again")
}

// SealedKey lets the host key seal the identity key again.
func (h *Identity) SealedKey() hostkey.Sealed {
	return hostkey.Sealed{Write: func() error { return h.Dir.WriteKey(h.Key) }, Read: func() ([]byte, []byte, error) {
		block, err := h.Dir.readKeyBlock()
		if err != nil {
			return nil, nil, err
		}
		return block.Bytes, []byte(sealedKey), nil
	}}
}

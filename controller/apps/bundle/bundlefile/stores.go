package bundlefile

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Recertify puts another certificate for the same key, and other anchors, into a bundle's files. All passwords stay.
func Recertify(files map[string][]byte, chain, anchors []*x509.Certificate) error {
	config, err := completeConfig(files)
	if err != nil {
		return err
	}
	files["cert"], files["ca.crt"] = certificate.EncodePEM(chain...), certificate.EncodePEM(anchors...)
	files["trustStore.jks"], err = keystore.EncodeTrustStore(keystore.JKS, anchors, []byte(config.TrustStorePassword))
	return cmp.Or(err, buildKeyStores(files))
}

// buildKeyStores derives the keystores of Java and .NET from the files key and cert.
func buildKeyStores(files map[string][]byte) error {
	config, err := completeConfig(files)
	if err != nil {
		return err
	}
	key, badKey := certificate.DecodeKeyPEM(files["key"])
	chain, badChain := certificate.DecodePEM(files["cert"])
	if err := cmp.Or(badKey, badChain); err != nil {
		return err
	}
	if len(chain) == 0 || !certificate.SameKey(certificate.KeyOf(chain[0]), key.Public()) {
		return errors.New("the certificate in the bundle is for another key")
	}
	format := keystore.JKS
	if keystore.CheckJKS() != nil { // FIPS mode. Java also opens PKCS#12 when it is asked for JKS (JEP 229).
		format = keystore.PKCS12
	}
	if files["identity.jks"], err = keystore.EncodeKeyStore(format, key, chain, []byte(config.KeyStorePassword)); err != nil {
		return err
	}
	files["cert.pfx"], err = keystore.EncodeKeyStore(keystore.PKCS12, key, chain, []byte(config.PFXPassword))
	return err
}

// completeConfig reads config.json, and adds the password of cert.pfx if the file lacks it.
func completeConfig(files map[string][]byte) (config Config, err error) {
	if err := json.Unmarshal(files["config.json"], &config); err != nil {
		return config, fmt.Errorf("read config.json of the bundle: %w", err)
	}
	if config.PFXPassword != "" {
		return config, nil
	}
	config.PFXPassword = config.KeyStorePassword
	files["config.json"], err = json.MarshalIndent(config, "", "  ")
	return config, err
}

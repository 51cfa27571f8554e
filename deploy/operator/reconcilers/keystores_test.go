package reconcilers

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestReaperGetsKeystoresWithItsFixedPasswordUntilTheyAreTurnedOff(t *testing.T) {
	key, template := must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)), &x509.Certificate{}
	leaf := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))})
	private := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})
	secret := map[string][]byte{"tls.crt": leaf, "tls.key": private, "ca.crt": leaf, storePasswordKey: []byte("another")}

	change := map[string][]byte{}
	if err := addReaperKeystores(change, secret, true); err != nil {
		t.Fatal(err)
	}
	if _, _, err := pkcs12.Decode(change["keystore.jks"], "changeit"); err != nil {
		t.Errorf("keystore.jks: %v", err)
	}
	if _, err := pkcs12.DecodeTrustStore(change["truststore.jks"], "changeit"); err != nil {
		t.Errorf("truststore.jks: %v", err)
	}

	maps.Copy(secret, change)
	if err := addReaperKeystores(change, secret, false); err != nil || change["keystore.jks"] != nil {
		t.Errorf("turned off: got %v and %d bytes, want the entry removed", err, len(change["keystore.jks"]))
	}
}

package reconcilers

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	seeded "math/rand/v2"
	"regexp"

	corev1 "k8s.io/api/core/v1"
	"software.sslmate.com/src/go-pkcs12"
)

const (
	keystoreKey      = "keystore.p12"
	truststoreKey    = "truststore.p12"
	storePasswordKey = "keystore-password"
)

// javaPassword matches what every Java release accepts as the password of a PKCS#12 file.
var javaPassword = regexp.MustCompile(`^[ -~]{6,256}$`)

// addKeystores adds the entries for Java to a change of a Secret that holds stored. If they are not wanted, it removes those
// that the operator wrote.
func addKeystores(change, stored map[string][]byte, wanted bool) error {
	if !wanted {
		if ours, _, err := encodeKeystores(stored); err == nil && bytes.Equal(ours, stored[keystoreKey]) {
			change[keystoreKey], change[truststoreKey], change[storePasswordKey] = nil, nil, nil
		}
		return nil
	}
	if !javaPassword.Match(stored[storePasswordKey]) {
		change[storePasswordKey] = []byte(rand.Text())
	}
	next := map[string][]byte{}
	maps.Copy(next, stored)
	maps.Copy(next, change)
	var err error
	change[keystoreKey], change[truststoreKey], err = encodeKeystores(next)
	return err
}

// addReaperKeystores is addKeystores with the names and the password that K8ssandra's Reaper demands for the management API.
// Despite those names, it reads Java's default type, PKCS#12.
func addReaperKeystores(change, stored map[string][]byte, wanted bool) error {
	const keystore, truststore, password = "keystore.jks", "truststore.jks", "changeit"

	entries := map[string][]byte{}
	maps.Copy(entries, stored)
	if wanted {
		maps.Copy(entries, change)
	}
	entries[storePasswordKey] = []byte(password)
	keys, anchors, err := encodeKeystores(entries)

	if wanted {
		change[keystore], change[truststore] = keys, anchors
		return err
	}
	if isOurs := err == nil && bytes.Equal(keys, stored[keystore]); isOurs {
		change[keystore], change[truststore] = nil, nil
	}
	return nil
}

// encodeKeystores converts a Secret's PEM entries. It derives the salts from the key, the chain and the password, so that
// unchanged entries give the same bytes and cause no write.
func encodeKeystores(data map[string][]byte) (keystore, truststore []byte, err error) {
	pair, err := tls.X509KeyPair(data[corev1.TLSCertKey], data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, nil, err
	}
	password := string(data[storePasswordKey])
	encoder := pkcs12.Modern2023.WithRand(seeded.NewChaCha8(sha256.Sum256([]byte(checksum(password, data, keyPair)))))
	var issuers []*x509.Certificate
	for _, der := range pair.Certificate[1:] {
		issuers = append(issuers, &x509.Certificate{Raw: der})
	}
	if keystore, err = encoder.Encode(pair.PrivateKey, pair.Leaf, issuers, password); err != nil {
		return nil, nil, err
	}
	var roots []pkcs12.TrustStoreEntry
	for block, rest := pem.Decode(data[caKey]); block != nil; block, rest = pem.Decode(rest) {
		// Java keeps one entry for each alias, and two roots can have the same subject.
		alias := fmt.Sprintf("csm-%.8x", sha256.Sum256(block.Bytes))
		roots = append(roots, pkcs12.TrustStoreEntry{Cert: &x509.Certificate{Raw: block.Bytes}, FriendlyName: alias})
	}
	truststore, err = encoder.EncodeTrustStoreEntries(roots, password)
	return keystore, truststore, err
}

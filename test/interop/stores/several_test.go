//go:build linux && components

package stores_test

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"

	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/interop/stores"
)

// several is a JKS keystore with keys of random names, all of one kind.
func (m *maker) several(r *rand.Rand, keys int) []byte {
	m.t.Helper()
	s := jks.New()
	der, err := x509.MarshalPKCS8PrivateKey(m.key)
	m.must(err)
	for range keys {
		alias := fmt.Sprintf("%s-%d", []string{"node", "cassandra", "Key", "2024", "prod.example.net"}[r.IntN(5)], r.IntN(1000))
		leaf := m.sign(m.leaf.Subject, false, m.issuer, m.key.Public(), m.issuerKey)
		m.must(s.SetPrivateKeyEntry(alias, jks.PrivateKeyEntry{CreationTime: time.Now(), PrivateKey: bytes.Clone(der),
			CertificateChain: []jks.Certificate{{Type: "X509", Content: leaf.Raw}}}, []byte(password)))
	}
	var b bytes.Buffer
	m.must(s.Store(&b, []byte(password)))
	return b.Bytes()
}

// Of several keys a node presents one, by the order of Java's hash tables. CSM must name that one, or it proves another certificate than
// the node serves.
func TestOfSeveralKeysTheSameIsTaken(t *testing.T) {
	j := stores.Start(t)
	m := newMaker(t, j)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	for n := range 60 {
		keys := 2 + r.IntN(4)
		if n%6 == 0 {
			keys = 8 + r.IntN(20) // the tables grow
		}
		s := sample{name: fmt.Sprintf("%d keys", keys), format: keystore.JKS, data: m.several(r, keys), password: []byte(password)}
		sameKeys(t, j, s)
		if n%20 == 1 {
			out := m.path()
			m.run(j.Keytool, "-importkeystore", "-srckeystore", m.file(s.data), "-srcstorepass", password, "-destkeystore",
				out, "-deststoretype", "PKCS12", "-deststorepass", password)
			sameKeys(t, j, p12(s.name+" as PKCS12", m.read(out)))
		}
	}
}

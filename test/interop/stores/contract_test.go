//go:build linux && components

package stores_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/interop/stores"
)

// sample is one real-world store with its settings in cassandra.yaml.
type sample struct {
	name     string
	format   keystore.Format
	data     []byte
	password []byte
}

func kindOf(c *x509.Certificate) string {
	switch c.PublicKey.(type) {
	case *ecdsa.PublicKey:
		return "EC"
	case *rsa.PublicKey:
		return "RSA"
	case ed25519.PublicKey:
		return "EdDSA"
	}
	return "unknown"
}

// sameKeys compares what a node presents by Cassandra with what CSM reads.
func sameKeys(t *testing.T, j *stores.JVM, s sample) {
	t.Helper()
	want := j.Keystore(t, s.format, s.data, s.password)
	got, err := keystore.DecodeKeyStore(s.format, s.data, s.password)
	t.Logf("%-40s Cassandra: %.90s %d kinds of key; CSM: %v", s.name, want.Refused, len(want.Keys), err)
	switch {
	case want.Refused != "" || len(want.Keys) == 0:
		if err == nil {
			t.Errorf("%s: CSM reads %s, Cassandra has no key: %s", s.name, got.Leaf().Subject, want.Refused)
		} else if want.Refused == "" && !fault.HasReason(err, "no-key") {
			t.Errorf("%s: Cassandra loads it and sees no key, CSM says %v", s.name, err)
		}
		return
	case err != nil:
		t.Errorf("%s: Cassandra reads it, CSM says %v", s.name, err)
		return
	}
	if chain := want.Keys[kindOf(got.Leaf())]; !slices.Equal(chain, stores.Fingerprints(got.Chain...)) {
		t.Errorf("%s: Cassandra presents %v, CSM reads %v", s.name, chain, stores.Fingerprints(got.Chain...))
	}
	kinds := map[string]bool{kindOf(got.Leaf()): true}
	for _, c := range got.MoreKeys {
		if k := kindOf(c); !kinds[k] {
			kinds[k] = true
			if chain := want.Keys[k]; len(chain) == 0 || chain[0] != stores.Fingerprints(c)[0] {
				t.Errorf("%s: for %s Cassandra presents %v, CSM reads %v", s.name, k, chain, stores.Fingerprints(c))
			}
		}
	}
	if len(kinds) != len(want.Keys) {
		t.Errorf("%s: Cassandra has %d kinds of key, CSM %d", s.name, len(want.Keys), len(kinds))
	}
}

// sameAnchors compares whom Cassandra trusts with whom CSM says that it trusts.
func sameAnchors(t *testing.T, j *stores.JVM, s sample) {
	t.Helper()
	want := j.Truststore(t, s.format, s.data, s.password)
	got, err := keystore.DecodeTrustStore(s.format, s.data, s.password)
	t.Logf("%-40s Cassandra: %.90s %d anchors; CSM: %d, %v", s.name, want.Refused, len(want.Anchors), len(got), err)
	switch {
	case want.Refused != "":
		if err == nil {
			t.Errorf("%s: CSM reads it, Cassandra does not: %s", s.name, want.Refused)
		}
	case err != nil && !(len(want.Anchors) == 0 && fault.HasReason(err, "untrusted-entries")):
		t.Errorf("%s: Cassandra reads it, CSM says %v", s.name, err)
	case !slices.Equal(want.Anchors, stores.Sorted(got...)):
		t.Errorf("%s: Cassandra trusts %v, CSM reads %v", s.name, want.Anchors, stores.Sorted(got...))
	}
}

// Each store is read as Cassandra reads it: the same key and chain, the same anchors, or refused by both.
func TestStoresAreReadAsCassandraReadsThem(t *testing.T) {
	j := stores.Start(t)
	m := newMaker(t, j)
	for _, s := range slices.Concat(m.opensslKeystores(), m.keytoolKeystores(), m.ownKeystores(), m.pemKeystores()) {
		sameKeys(t, j, s)
		sameAnchors(t, j, s) // people copy a keystore and call it a truststore
	}
	for _, s := range slices.Concat(m.p12Truststores(), m.jksTruststores(), m.pemTruststores()) {
		sameAnchors(t, j, s)
	}
}

// What is cut off or changed in one place is never read as something else than what Cassandra sees in it.
func TestDamagedStoresAreReadAsCassandraReadsThem(t *testing.T) {
	j := stores.Start(t)
	m := newMaker(t, j)
	for _, s := range m.ownKeystores() {
		step := len(s.data)/12 + 1
		for at := step; at < len(s.data); at += step {
			cut, changed := s, s
			cut.name, cut.data = s.name+" cut", s.data[:at]
			sameKeys(t, j, cut)
			sameAnchors(t, j, cut)
			if s.format == keystore.PEM {
				continue // without a check sum a changed key is another key, and none that Go takes
			}
			changed.name, changed.data = s.name+" changed", bytes.Clone(s.data)
			changed.data[at] ^= 1
			sameKeys(t, j, changed)
			sameAnchors(t, j, changed)
		}
	}
}

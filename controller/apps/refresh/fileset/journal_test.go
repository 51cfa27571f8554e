package fileset

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newPair(t *testing.T) (crypto.Signer, []*x509.Certificate) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "orders"}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	chain, err := certificate.ParseAll([][]byte{der})
	must(t, err)
	return key, chain
}

func writePair(t *testing.T, paths []string) crypto.Signer {
	key, chain := newPair(t)
	encoded, err := encodeKeyLike(&pem.Block{Type: "EC PRIVATE KEY"}, key)
	must(t, err)
	must(t, os.WriteFile(paths[0], encoded, 0o600))
	must(t, os.WriteFile(paths[1], certificate.EncodePEM(chain...), 0o600))
	return key
}

// interruptedWrite renews two files, while the writes for which fails returns true do nothing.
func interruptedWrite(t *testing.T, fails func(call int) bool) (paths []string, previous, next crypto.Signer) {
	paths = []string{filepath.Join(t.TempDir(), "key.pem"), filepath.Join(t.TempDir(), "cert.pem")}
	previous = writePair(t, paths)
	set, err := Open(paths, nil)
	must(t, err)

	calls := 0
	defer func() { update = atomicfile.Update }()
	update = func(path string, data []byte) error {
		if calls++; fails(calls) {
			return errors.New("interrupted")
		}
		return atomicfile.Update(path, data)
	}

	next, chain := newPair(t)
	if err := set.Write(next, chain, nil); !fault.HasReason(err, "not-written") {
		t.Fatalf("got %v, want not-written", err)
	}
	return paths, previous, next
}

func wantKey(t *testing.T, paths []string, want crypto.Signer) {
	t.Helper()
	set, err := Open(paths, nil)
	must(t, err)
	if !belongsTo(set.Chain, want) {
		t.Error("got the certificate of another key, want the expected one")
	}
	if got := set.stores[0].data; !bytes.Contains(got, []byte("EC PRIVATE KEY")) {
		t.Errorf("got %.30s, want an EC PRIVATE KEY", got)
	}
}

func TestAWriteIsFinishedAfterACrashAtAnyFile(t *testing.T) {
	for written := range 2 {
		paths, _, next := interruptedWrite(t, func(call int) bool { return call > written })
		must(t, Finish(paths))
		wantKey(t, paths, next)
		if _, err := os.Stat(journalOf(paths)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v, want no journal", err)
		}
	}
}

func TestAFailedWriteLeavesThePreviousPair(t *testing.T) {
	paths, previous, _ := interruptedWrite(t, func(call int) bool { return call == 2 })
	wantKey(t, paths, previous)
}

func TestAJournalDoesNotOverwriteFilesThatAPersonReplaced(t *testing.T) {
	paths, _, _ := interruptedWrite(t, func(call int) bool { return call > 1 })
	supplied := writePair(t, paths)
	must(t, Finish(paths))
	wantKey(t, paths, supplied)
}

func TestAJournalChangesOnlyTheNamedFiles(t *testing.T) {
	paths, _, _ := interruptedWrite(t, func(int) bool { return true })
	if err := Finish(paths[:1]); !fault.HasReason(err, "bad-file") {
		t.Errorf("got %v, want bad-file", err)
	}
}

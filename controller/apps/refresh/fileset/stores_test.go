package fileset

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestATruststoreLosesOnlyTheWithdrawnRoot(t *testing.T) {
	dir := t.TempDir()
	paths := []string{filepath.Join(dir, "key.pem"), filepath.Join(dir, "cert.pem"), filepath.Join(dir, "ca.pem")}
	writePair(t, paths)

	_, withdrawn := newPair(t)
	_, other := newPair(t)
	_, present := newPair(t)
	must(t, os.WriteFile(paths[2], certificate.EncodePEM(slices.Concat(withdrawn, other, present)...), 0o600))
	sums := []string{certificate.Hex(certificate.Fingerprint(withdrawn[0].Raw))}

	files, err := Open(paths, nil)
	must(t, err)
	if !files.Withdraw(sums) {
		t.Fatal("got no withdrawn root in the files, want one")
	}
	must(t, files.Write(files.Key, files.Chain, present))

	files, err = Open(paths, nil)
	must(t, err)
	if got, want := files.trusted[0], slices.Concat(other, present); !slices.EqualFunc(got, want, (*x509.Certificate).Equal) {
		t.Errorf("got %d roots, want the other peer's and the present one", len(got))
	}
	if files.Withdraw(sums) {
		t.Error("got a withdrawn root after the write, want none")
	}
}

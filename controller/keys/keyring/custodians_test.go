package keyring_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
)

// custodians are need of three people, and their lines.
func custodians(t *testing.T, need int) (c keyring.Custodians, lines []string) {
	t.Helper()
	p, err := pair.New()
	must(t, err)
	private, err := p.Private()
	must(t, err)
	shares, err := shamir.Split(private, need, 3)
	must(t, err)
	for _, s := range shares {
		lines = append(lines, s.String())
	}
	return keyring.Custodians{Set: shares[0].Set(), Need: need, Of: 3, Public: p.Public()}, lines
}

func TestCustodiansOpenAKeyThatWasSealedWithoutThem(t *testing.T) {
	dir, file := filepath.Join(t.TempDir(), "kek"), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")}
	_, err := keyring.CreateKEK(dir, &keyring.CustodianSealer{})
	wantReason(t, err, "no-custodians")
	k, err := keyring.CreateKEK(dir, file, &keyring.CustodianSealer{})
	must(t, err)
	if k.Set() != keyring.NoSet {
		t.Errorf("the set is %q", k.Set())
	}
	first, old := custodians(t, 2)
	must(t, k.SealToCustodians(first))
	second, lines := custodians(t, 2)
	must(t, k.SealToCustodians(second))
	_, err = k.Renew() // both pairs are sealed to them
	must(t, err)
	public, next := string(k.Public()), string(k.Next())
	must(t, os.Remove(file.Path))

	_, err = keyring.LoadKEK(dir, &keyring.CustodianSealer{})
	wantReason(t, err, "needs-custodians")
	k, err = keyring.ReadKEK(dir, &keyring.CustodianSealer{})
	must(t, err)
	if c, ok := k.Custodians(); !ok || c.Set != second.Set || string(k.Public()) != public || !k.Sealed() {
		t.Errorf("a sealed key must say whose it is and who opens it: %+v", c)
	}
	_, err = k.Unwrap("x", []byte("x"))
	wantReason(t, err, "kek-sealed")
	wantReason(t, k.OpenByShares(lines[:1]), "too-few-shares")
	wantReason(t, k.OpenByShares([]string{lines[0], lines[0]}), "too-few-shares")
	wantReason(t, k.OpenByShares(old), "other-share")
	wantReason(t, k.OpenByShares([]string{lines[0], "1234"}), "bad-share")
	must(t, k.OpenByShares(lines[1:]))
	if k.Sealed() || string(k.Public()) != public || string(k.Next()) != next {
		t.Error("another key came back")
	}
	must(t, k.Reseal()) // the file seal goes
	if seals := k.Seals(); len(seals) != 1 || seals[0] != keyring.KindCustodians {
		t.Errorf("it is sealed by %v", seals)
	}
}

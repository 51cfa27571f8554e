//go:build components

package authority_test

import (
	"crypto/rand"
	"crypto/x509"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// withList adds the last list that a CA signed elsewhere. The CA is first in the chain.
func withList(t *testing.T, in authority.Import, number *big.Int, revoked ...int64) authority.Import {
	t.Helper()
	now := time.Now()
	list := &x509.RevocationList{Number: number, ThisUpdate: now, NextUpdate: now.Add(time.Hour)}
	for _, serial := range revoked {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: big.NewInt(serial), RevocationTime: now})
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, in.Chain[0], in.Key)
	must(t, err)
	in.Revoked, err = x509.ParseRevocationList(der)
	must(t, err)
	return in
}

func (c corporate) intermediate() authority.Import {
	return c.taken(c.key("mid.key", ""), "mid.pem", "root.pem")
}

// renewIntermediate signs the name and key of mid.pem again, for longer.
func (c corporate) renewIntermediate(more ...string) authority.Import {
	c.openssl(append([]string{"x509", "-req", "-in", "mid.csr", "-CA", "root.pem", "-CAkey", "root.key", "-CAcreateserial",
		"-days", "3000", "-extfile", "above.ext", "-out", "mid.pem"}, more...)...)
	return c.intermediate()
}

func TestOpenSSLFindsARevocationOfARenewedCAInTheListOfTheImportedOne(t *testing.T) {
	t.Parallel()
	for name, renewal := range map[string][]string{"same name": nil, "other case": {"-subj", "/O=EXAMPLE/CN=Corporate Issuing"}} {
		t.Run(name, func(t *testing.T) {
			w, c := today(t), newCorporate(t, "0")
			imported, err := w.Import(ctx, external, c.intermediate())
			must(t, err)
			before := w.list(t, imported)
			chain := c.renewIntermediate(renewal...).Chain
			renewed, err := w.Install(ctx, external, chain, "test")
			must(t, err)
			leaf, _ := w.leaf(t, renewed, 1002)
			w.revoke(t, renewed, 1002)

			after := w.list(t, imported)
			if after.Number.Cmp(before.Number) <= 0 {
				t.Errorf("number %x after %x", after.Number, before.Number)
			}
			out, _ := openssl(t, "verify", "-crl_check", "-attime", strconv.FormatInt(w.log.Clock.Now().Unix(), 10),
				"-CAfile", pemFile(t, "root", "CERTIFICATE", chain[1].Raw), "-untrusted", pemFile(t, "ca", "CERTIFICATE", chain[0].Raw),
				"-CRLfile", pemFile(t, "list", "X509 CRL", after.DER), pemFile(t, "leaf", "CERTIFICATE", leaf.Raw))
			if !strings.Contains(out, "certificate revoked") {
				t.Error(out)
			}
			if delta, err := w.DeltaCRL(ctx, imported.PublicID, 0); err != nil || !slices.Equal(serials(t, delta), []int64{1002}) {
				t.Errorf("the delta list has %d entries: %v", delta.Entries, err)
			}
		})
	}
}

func TestInheritedRevocationsAreListedOnceAndOutliveARenewedCertificate(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "0")
	imported, err := w.Import(ctx, external, withList(t, c.intermediate(), big.NewInt(1), 2, 6))
	must(t, err)
	renewal := withList(t, c.renewIntermediate(), big.NewInt(2), 2, 4)
	wantReason(t, w.CheckImport(ctx, external, renewal), "issuer-exists")
	_, err = w.Install(ctx, external, renewal.Chain, "test")
	must(t, err)
	_, err = w.Import(ctx, external, renewal)
	must(t, err)
	w.log.Clock.Advance(2000 * 24 * time.Hour)
	if got := serials(t, w.list(t, imported)); !slices.Equal(got, []int64{2, 4, 6}) {
		t.Errorf("listed %v", got)
	}
}

func TestOneRootInTwoTenantsSharesItsRevocationsOnlyWithTheHolderOfItsKey(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	root := c.taken(c.key("root.key", ""), "root.pem")
	root.Region = ""
	first, err := w.Import(ctx, external, root)
	must(t, err)
	second, err := w.Import(ctx, authority.Name("keyholder", "corp"), root)
	must(t, err)
	w.revoke(t, second, 7)

	// This tenant has only the root's certificate, above an intermediate CA.
	mid, err := w.Import(ctx, authority.Name("stranger", "corp"), c.intermediate())
	must(t, err)
	sum := certificate.Fingerprint(mid.Certificate.Raw)
	_, err = w.log.Propose(ctx, state.Proposal{Actor: "t", Command: &clusterv1.RevokeCertificate{Name: ledger.Name("stranger", sum[:])}})
	must(t, err)
	if got := serials(t, w.list(t, first)); !slices.Equal(got, []int64{7}) {
		t.Errorf("listed %v", got)
	}
}

func TestListNumbersContinueAboveThoseOfAnImportedCA(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "0")
	last := new(big.Int)
	for _, number := range []*big.Int{big.NewInt(5), big.NewInt(time.Now().UnixNano()), new(big.Int).Lsh(big.NewInt(1), 158),
		big.NewInt(1 << 40)} {
		i, err := w.Import(ctx, external, withList(t, c.intermediate(), number))
		must(t, err)
		l := w.list(t, i)
		delta, err := w.DeltaCRL(ctx, i.PublicID, 0)
		must(t, err)
		if l.Number.Cmp(number) <= 0 || l.Number.Cmp(last) < 0 || delta.Base.Cmp(number) <= 0 || delta.Base.Cmp(l.Number) > 0 {
			t.Errorf("after %x and an import of %x: list %x, base of the delta list %x", last, number, l.Number, delta.Base)
		}
		last = l.Number
	}
	highest := new(big.Int).Sub(new(big.Int).Lsh(big.NewInt(1), 159), big.NewInt(1))
	wantReason(t, w.CheckImport(ctx, external, withList(t, c.intermediate(), highest)), "bad-crl")
}

//go:build components

package hsm_test

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/fleettables"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

// system is one controller with a token. Its recorder does not run, so it stores only what a crash would leave.
type system struct {
	t           *testing.T
	log         *statetest.Log
	authorities *authority.Authorities
	issuance    *issuance.Issuance
}

func newSystem(t *testing.T, token *rudehsm.Token) system {
	l := statetest.New(t, fleettables.Complete(keyring.Module(), hsmlog.Module(), authority.Module(), ledger.Module(authority.Issuers{}))...)
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	must(t, err)
	ring, tokens, recorder := keyring.New(l.Store, l, kek, "csm1"), open(t, configOf(t, "a", token)), hsmlog.NewRecorder("csm1", l, l.Clock)
	await(t, tokens, "a", "ready")
	tokens.Observe(recorder.Note)
	ring.SetUseLog(recorder)
	ring.Use(keyring.HSM, tokens)
	recovery, _, err := keyring.NewRecovery()
	must(t, err)
	must(t, ring.Initialise(t.Context(), "test", recovery))
	a := authority.New(l.Store, l, ring, l.Clock, rand.Reader, authority.Options{})
	return system{t, l, a, issuance.New(a, l, l.Clock, rand.Reader, issuance.Options{})}
}

func (s system) issue(authority, actor string) (*issuance.Issued, error) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(s.t, err)
	csr, err := certificate.NewRequest(key, certificate.Names{DNS: []string{"app.example"}})
	must(s.t, err)
	return s.issuance.Issue(s.t.Context(), issuance.Request{Actor: actor, Tenant: "acme", Authority: authority, CSR: csr, FromCSR: true})
}

// recorded lists the uses, oldest first, as "operation actor issuer serial".
func (s system) recorded() (out []string) {
	must(s.t, s.log.Store.View(s.t.Context(), func(ctx context.Context, q state.Querier) error {
		all, err := hsmlog.List(ctx, q, "csm1.a", 100)
		for _, u := range slices.Backward(all) {
			issuer, _, _ := strings.Cut(strings.TrimPrefix(u.Key, prod+"/issuers/"), "/keys/")
			out = append(out, strings.TrimSpace(strings.Join([]string{u.Operation, u.Actor, issuer, u.Serial}, " ")))
		}
		return err
	}))
	return out
}

const prod = "tenants/acme/authorities/prod"

func TestEachUseIsRecordedBeforeItsCertificateIsHandedOut(t *testing.T) {
	s := newSystem(t, rudehsm.NewToken(t, "ca", "1234"))
	a, err := s.authorities.CreateRoot(t.Context(), "acme", "prod", authority.CreateOptions{KeyProtection: keyring.HSM, Actor: "ada"})
	must(t, err)
	issuer, err := s.authorities.CreateIssuer(t.Context(), prod, "eu", "bob")
	must(t, err)
	leaf, err := s.issue(prod, "eve")
	must(t, err)

	serial := func(c *x509.Certificate) string { return hex.EncodeToString(c.SerialNumber.Bytes()) }
	var want []string
	for _, line := range []string{"generate ada root", "sign ada root " + serial(a.Issuers[0].Certificate),
		"generate bob eu-1", "sign bob root " + serial(issuer.Certificate), "sign eve eu-1 " + leaf.Serial} {
		want = append(want, line, line) // the classical and the post-quantum key
	}
	if got := s.recorded(); !slices.Equal(got, want) {
		t.Errorf("recorded:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}

	s.log.Fail(fault.New(fault.Unavailable, "no-quorum", "there is none"))
	_, err = s.issue(prod, "eve")
	wantError(t, err, "use-not-recorded")
}

// foreignCA writes the private key of a new root into a token, without its public half.
func foreignCA(t *testing.T, token *rudehsm.Token, now time.Time, names ...string) *x509.Certificate {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	file := filepath.Join(t.TempDir(), "key.der")
	must(t, os.WriteFile(file, der, 0o600))
	tool(t, token, append([]string{"--write-object", file, "--type", "privkey", "--usage-sign"}, names...)...)
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(7), Subject: pkix.Name{CommonName: "Company root"}, NotBefore: now.Add(-time.Hour),
		NotAfter: now.AddDate(10, 0, 0), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign}
	der, err = x509.CreateCertificate(rand.Reader, tmpl, tmpl, key.Public(), key)
	must(t, err)
	c, err := x509.ParseCertificate(der)
	must(t, err)
	return c
}

func (s system) find(name, uri string, c *x509.Certificate) (crypto.Signer, error) {
	return s.authorities.FindKey(s.t.Context(), name, uri, []*x509.Certificate{c}, "ada")
}

func TestACAIsImportedByTheURIOfItsKey(t *testing.T) {
	for uri, names := range map[string][]string{
		"pkcs11:token=ca;id=%01%02;type=private":      {"--id", "0102"},
		"pkcs11:object=company%20root":                {"--label", "company root"},
		"pkcs11:model=SoftHSM%20v2;object=with-sha-1": {"--label", "with-sha-1", "--id", strings.Repeat("ab", 20)},
	} {
		t.Run(names[1], func(t *testing.T) { // SoftHSM cannot have = in the name of its folder
			token := rudehsm.NewToken(t, "ca", "1234")
			s := newSystem(t, token)
			root := foreignCA(t, token, s.log.Clock.Now(), names...)
			key, err := s.find(prod, uri, root)
			must(t, err)
			_, err = s.authorities.Import(t.Context(), prod,
				authority.Import{Key: key, Chain: []*x509.Certificate{root}, Region: "eu", Actor: "ada"})
			must(t, err)
			leaf, err := s.issue(prod, "ada")
			must(t, err)
			issuer, err := x509.ParseCertificate(leaf.Chain[1])
			must(t, err)
			must(t, issuer.CheckSignatureFrom(root))
			a, err := s.authorities.Get(t.Context(), prod)
			must(t, err)
			for _, i := range a.Issuers {
				if p := i.Places[0]; a.KeyProtection != keyring.HSM || p.Holder != keyring.HSM || p.Sealed {
					t.Errorf("%s: protection %q, key %+v", i.Name, a.KeyProtection, p)
				}
			}
			_, err = s.find("tenants/other/authorities/prod", uri, root)
			wantError(t, err, "key-of-another-tenant")
		})
	}
}

func TestAURIThatNamesAnotherKeyIsRefused(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	s := newSystem(t, token)
	root := foreignCA(t, token, s.log.Clock.Now(), "--label", "root")
	foreignCA(t, token, s.log.Clock.Now(), "--label", "other")
	for uri, reason := range map[string]string{"pkcs11:object=other": "key-mismatch", "pkcs11:object=absent": "no-such-key",
		"pkcs11:token=another;object=root": "no-such-key", "pkcs11:object=root;id=%01": "no-such-key", "pkcs11:token=ca": "bad-key-uri"} {
		_, err := s.find(prod, uri, root)
		wantError(t, err, reason)
	}
}

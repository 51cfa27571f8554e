package assess

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"testing"

	ringreadiness "github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

func TestANodesChainMustLeadToACAInItsTruststore(t *testing.T) {
	t.Parallel()
	log := statetest.New(t, keyring.Module(), authority.Module(), ledger.Module(authority.Issuers{}), registry.Module())
	validator, err := scan.NewValidator(t.Context(), log.Store, "default", statetest.Start)
	if err != nil {
		t.Fatal(err)
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	issue := func(name string, by *x509.Certificate, daysLeft int) *x509.Certificate {
		c := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{{10, 0, 0, 1}},
			NotBefore: statetest.Start.Add(-9 * day), NotAfter: statetest.Start.AddDate(0, 0, daysLeft),
			BasicConstraintsValid: true, IsCA: name == "root"}
		if by == nil {
			by = c
		}
		if c.Raw, err = x509.CreateCertificate(nil, c, by, key.Public(), key); err != nil {
			t.Fatal(err)
		}
		return c
	}
	root, own := issue("root", nil, 90), issue("own", nil, 30)
	sound := [][]byte{issue("n1", root, 30).Raw}
	for name, c := range map[string]struct {
		chain      [][]byte
		anchor     *x509.Certificate
		host, want string
	}{
		"sound":           {sound, root, "10.0.0.1", ""},
		"another CA":      {sound, own, "10.0.0.1", "trusted"},
		"another address": {sound, root, "10.0.0.2", "name?"},
		"expired":         {[][]byte{issue("n1", root, -1).Raw}, root, "10.0.0.1", "valid"},
		"self-signed":     {[][]byte{own.Raw}, own, "10.0.0.1", "trusted"},
		"not reported":    {nil, root, "10.0.0.1", "valid? trusted? name?"},
	} {
		s := describeNodeChain(t.Context(), validator, ringreadiness.Port{Node: n1, Address: c.host + ":9042", Observed: statetest.Start,
			Anchors: []*x509.Certificate{c.anchor},
			Result:  probe.Result{Service: probe.CQL, Encryption: probe.TLS, Chain: c.chain, AllKeyTypes: true}})
		if got := verdict(t, s); got != c.want {
			t.Errorf("%s: got %q, want %q: %v", name, got, c.want, s.Facts)
		}
	}
}

func TestAMemberWithoutAnAgentLeavesRulesOnCertificatesAndChainsUnknown(t *testing.T) {
	t.Parallel()
	unknown := map[string]bool{}
	for _, s := range ringSubjects(func(r *testRing) { r.Members = append(r.Members, ring.Member{HostID: "b", Address: "10.0.0.2"}) }) {
		findings, rules := assessOne(t, &s)
		unknown[s.Kind] = len(findings) == 0 && len(rules) > 0
	}
	if !unknown[catalog.Certificate] || !unknown[catalog.Chain] {
		t.Errorf("unknown kinds: %v", unknown)
	}
}

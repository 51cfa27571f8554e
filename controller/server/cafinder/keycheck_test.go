package cafinder

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
)

func heldIssuer(key string, kind authority.Kind) authority.Issuer {
	return authority.Issuer{Key: key, Kind: kind, State: authority.Active, Places: []keyring.KeyPlace{{Holder: keyring.HSM}}}
}

func TestARingCannotRenewWithoutAnIssuingKeyOrItsPeerKey(t *testing.T) {
	const ca = "tenants/default/authorities/internal"
	peer := heldIssuer("peer", authority.Peer)
	r := ring{name: "tenants/default/clusters/prod", slots: []peers.Slot{{Root: authority.Issuer{Authority: ca}, Signer: &peer}},
		ca: &authority.Authority{Name: ca, Issuers: []authority.Issuer{heldIssuer("eu", authority.Issuing), heldIssuer("us", authority.Issuing)}}}

	for lost, want := range map[string]string{"": "", "eu": "", "eu us": "no issuing key of internal signs", "peer": "their peer CA does not sign"} {
		tests := keyTests{}
		for _, key := range strings.Fields(lost) {
			tests[key] = keyTest{err: errors.New("no such key")}
		}

		got, found := r.judgeKeys(tests)
		if found != (want != "") || !strings.Contains(got.Message, want) {
			t.Errorf("without the keys %q: got %q, want %q", lost, got.Message, want)
		}
	}
}

func TestAKeyIsTestedRarelyUntilItFails(t *testing.T) {
	issuers := []authority.Issuer{heldIssuer("good", authority.Issuing), heldIssuer("lost", authority.Peer),
		heldIssuer("lost", authority.Peer), {Key: "sealed"}}
	start := time.Now()

	var tests keyTests
	for _, step := range []struct {
		after time.Duration
		want  []string
	}{{0, []string{"good", "lost"}}, {time.Minute, []string{"lost"}}, {testKeyEvery, []string{"good", "lost"}}} {
		var got []string
		tests = tests.repeat(issuers, start.Add(step.after), func(i *authority.Issuer) error {
			got = append(got, i.Key)
			return map[string]error{"lost": errors.New("no such key")}[i.Key]
		})

		if !slices.Equal(got, step.want) {
			t.Errorf("after %s: got tests of %v, want %v", step.after, got, step.want)
		}
	}
}

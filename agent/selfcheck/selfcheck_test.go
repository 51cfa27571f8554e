package selfcheck_test

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/selfcheck"
)

// ringOf has the node itself and one peer in dc1, and two peers in dc2.
func ringOf(versions ...string) selfcheck.Ring {
	r := selfcheck.Ring{Own: netip.MustParseAddrPort("10.0.0.1:7000"), Versions: map[netip.AddrPort]string{}, Datacenters: map[netip.AddrPort]string{}}
	for i, version := range versions {
		member := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}), 7000)
		r.Versions[member], r.Datacenters[member] = version, []string{"dc1", "dc2"}[i/2]
	}
	return r
}

func TestTheAnswersOfTheMembersDecideWhichChecksPass(t *testing.T) {
	for name, c := range map[string]struct {
		ring selfcheck.Ring
		want []string
	}{
		"alone":                   {ringOf("a"), []string{"own-port", "schema"}},
		"all answer":              {ringOf("a", "a", "a", "a"), []string{"own-port", "schema", "datacenter dc1", "datacenter dc2"}},
		"one peer of dc2 is down": {ringOf("a", "a", "", "a"), []string{"own-port", "schema", "datacenter dc1", "datacenter dc2"}},
		"dc2 is cut off":          {ringOf("a", "a", "", ""), []string{"own-port", "schema", "datacenter dc1"}},
		"only it answers in dc1":  {ringOf("a", "", "a", "a"), []string{"own-port", "schema", "datacenter dc2"}},
		"it cannot reach itself":  {ringOf("", "a", "a", "a"), []string{"datacenter dc1", "datacenter dc2"}},
		"its schema strays":       {ringOf("b", "a", "a", "a"), []string{"own-port", "datacenter dc1", "datacenter dc2"}},
		"another's schema strays": {ringOf("a", "b", "a", "a"), []string{"own-port", "schema", "datacenter dc1", "datacenter dc2"}},
		"two nodes disagree":      {ringOf("a", "b"), []string{"own-port", "datacenter dc1"}},
	} {
		if got := (selfcheck.Report{Results: c.ring.Results()}).Passed(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTwoMembersOnOneAddressAreJudgedSeparately(t *testing.T) {
	type versions = map[netip.AddrPort]string
	at := netip.MustParseAddrPort
	own, peer := at("10.0.0.1:7000"), at("10.0.0.1:7001")

	for name, c := range map[string]struct {
		versions versions
		want     []string
	}{
		"both answer":               {versions{own: "a", peer: "a"}, []string{"own-port", "schema", "datacenter dc1"}},
		"both answer without ports": {versions{at("10.0.0.1:0"): "a"}, []string{"own-port", "schema", "datacenter dc1"}},
		"the peer is silent":        {versions{own: "a", peer: ""}, []string{"own-port", "schema"}},
		"it cannot reach itself":    {versions{own: "", peer: "a"}, []string{"datacenter dc1"}},
	} {
		r := selfcheck.Ring{Own: own, Versions: c.versions, Datacenters: map[netip.AddrPort]string{peer: "dc1"}}
		if got := (selfcheck.Report{Results: r.Results()}).Passed(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestANodeThatOnlyGossipKnowsIsNoDataCentre(t *testing.T) {
	for name, version := range map[string]string{"it was replaced": "", "it is joining": "a"} {
		r := ringOf("a", "a")
		r.Versions[netip.MustParseAddrPort("10.0.0.9:7000")] = version

		want := ringOf("a", "a").Results()
		if got := r.Results(); !slices.Equal(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestUnknownPeersCountAsOneDataCentre(t *testing.T) {
	r := ringOf("a", "", "")
	r.Datacenters = nil

	want := selfcheck.Result{Name: "datacenter ", Failure: "Cassandra reaches no other node of its ring"}
	if got := r.Results(); !slices.Contains(got, want) {
		t.Errorf("got %+v, want %+v among them", got, want)
	}
}

func TestOnlyALastingLossIsAnError(t *testing.T) {
	var h selfcheck.History
	now := time.Now()
	add := func(results []selfcheck.Result, want ...string) {
		t.Helper()
		now = now.Add(selfcheck.LostAfter)

		var got []string
		for _, f := range h.Add(selfcheck.Report{Time: now, Results: results}) {
			got = append(got, string(f.Severity)+" "+f.Code)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("findings: got %q, want %q", got, want)
		}
	}

	add(ringOf("", "a", "", "").Results())
	add(ringOf("", "a", "", "").Results(), "warning own-port-unreachable")
	add(ringOf("a", "a", "a", "a").Results())

	add(selfcheck.UntriedRing(errors.New("JMX is away")))
	add(selfcheck.UntriedRing(errors.New("JMX is away")))
	add(ringOf("", "a", "", "").Results())
	add(ringOf("", "a", "", "").Results(), "error own-port-unreachable", "error datacenter-unreachable")

	add(ringOf("a", "a").Results())
	if want := []string{"datacenter dc1", "own-port", "schema"}; !slices.Equal(h.Worked, want) {
		t.Errorf("after dc2 has left: got %q, want %q", h.Worked, want)
	}

	refused := []selfcheck.Result{{Name: selfcheck.Login, Failure: "wrong password", Refused: true}}
	add([]selfcheck.Result{{Name: selfcheck.Login}})
	add(refused)
	add(refused, "error agent-login-lost")
	add([]selfcheck.Result{{Name: selfcheck.Login, Failure: "no quorum"}}, "error queries-fail")
}

func TestADriverIsBackWithMostOfItsConnections(t *testing.T) {
	before := map[string]int{"back": 2, "gone": 1, "many": 100, "most": 100}
	after := selfcheck.Report{Clients: map[string]int{"back": 1, "many": 10, "most": 80, "new": 1}}

	if got, want := after.Absent(before), []string{"gone", "many"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

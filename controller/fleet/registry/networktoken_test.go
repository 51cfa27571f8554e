package registry_test

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
)

// networkToken admits two hosts. Its resolver knows nN.example as 10.0.0.N.
func (w *world) networkToken(domain string) (string, joining.Token) {
	w.t.Helper()
	w.LookupIP = func(_ context.Context, _, name string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("10.0.0." + name[1:2])}, nil
	}

	spec := joining.TokenSpec{Uses: 2, Scope: joining.Scope{Networks: []string{"10.0.0.0/24"}, Domain: domain}}
	secret, token, err := w.CreateToken(ctx, cluster, spec, ann)
	if err != nil {
		w.t.Fatal(err)
	}
	return secret, token
}

func (w *world) host(token, node, address string) joining.JoinSpec {
	s := w.spec(token, node+address)
	s.Node, s.Peer, s.Instance.ListenAddress = node, address, address
	return s
}

func TestHostsOfANetworkGetOnlyTheirOwnNames(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	secret, _ := w.networkToken("example")

	_, err := w.Join(ctx, w.host(secret, "n9", "10.0.0.2"))
	wantReason(t, err, "name-unproved")

	for i, n := range []string{"2", "3", "2"} {
		s := w.host(secret, "n"+n, "10.0.0."+n)
		s.Instance.RpcAddress = "10.0.0.99"
		j, err := w.Join(ctx, s)
		if err != nil || j.Repeated != (i == 2) {
			t.Fatalf("join %d: got %+v, %v, want only the third to be a repetition", i, j, err)
		}

		names := (&member{w: w, name: j.Node}).view().Names
		if got, want := strings.Join(append(names.DNS, names.IPs...), " "), "n"+n+".example 10.0.0."+n; got != want {
			t.Errorf("names: got %s, want %s", got, want)
		}
	}

	_, err = w.Join(ctx, w.host(secret, "n4", "10.0.0.4"))
	wantReason(t, err, "token-used")
}

func TestARefusedHostLeavesNoNode(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.joined("n1")
	w.token("expected", joining.TokenSpec{})

	for _, c := range []struct {
		reason string
		change func(s *joining.JoinSpec, token string)
	}{
		{"node-exists", func(s *joining.JoinSpec, _ string) { s.Node = "n1" }},
		{"node-exists", func(s *joining.JoinSpec, _ string) { s.Node = "expected" }},
		{"node-exists", func(s *joining.JoinSpec, _ string) { *s = w.host(s.Token, "n2", "10.0.0.1") }},
		{"token-network", func(s *joining.JoinSpec, _ string) { *s = w.host(s.Token, "n2", "10.0.1.2") }},
		{"address-unproved", func(s *joining.JoinSpec, _ string) { s.Instance.ListenAddress = "10.0.0.3" }},
		{"token-cluster", func(s *joining.JoinSpec, _ string) { s.Cluster = "other" }},
		{"wrong-ring", func(s *joining.JoinSpec, _ string) { s.Instance.ClusterName = "other" }},
		{"key-reused", func(s *joining.JoinSpec, _ string) { s.Key = keyOf("key of n1") }},
		{"bad-name", func(s *joining.JoinSpec, _ string) { s.Node = "" }},
		{"token-revoked", func(_ *joining.JoinSpec, token string) { _ = w.RevokeToken(ctx, token, ann) }},
		{"token-expired", func(*joining.JoinSpec, string) { w.log.Clock.Advance(time.Hour) }},
	} {
		secret, token := w.networkToken("")
		s := w.host(secret, "n2", "10.0.0.2")
		c.change(&s, token.Name)

		_, err := w.Join(ctx, s)
		wantReason(t, err, c.reason)
		if got := w.count(`SELECT count(*) FROM nodes`); got != 2 {
			t.Fatalf("%s: got %d nodes, want 2", c.reason, got)
		}
	}
}

func TestAHostThatTheRingContradictsWaitsAndHoldsAUse(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	nodes := w.peers(1, 2)
	secret, _ := w.networkToken("")
	join := func(n string) error {
		s := w.host(secret, "n"+n, "10.0.0."+n)
		s.Instance.Running = true
		_, err := w.Join(ctx, s)
		return err
	}

	for _, n := range []string{"3", "3", "4"} {
		wantReason(t, join(n), "approval-pending")
	}
	wantReason(t, join("5"), "token-used")

	nodes["n1"].sees(1, 1, 2, 3, 4)
	nodes["n2"].sees(2, 1, 2, 3, 4)
	if err := join("3"); err != nil {
		t.Errorf("once its peers see it: %v", err)
	}
	secret, _ = w.networkToken("")
	if err := join("4"); err != nil {
		t.Errorf("with the token of a later run: %v", err)
	}
}

func TestATokenEndsWhenItsRunningRingIsComplete(t *testing.T) {
	t.Parallel()
	for isRunning, want := range map[bool]string{true: "token-revoked", false: ""} {
		w := newWorld(t)
		secret, _, err := w.CreateToken(ctx, cluster, joining.TokenSpec{Uses: 100, Scope: joining.Scope{Networks: []string{"10.0.0.0/24"}}}, ann)
		if err != nil {
			t.Fatal(err)
		}

		for n := 1; n <= 2; n++ {
			w.joinRing(secret, n, isRunning).sees(n, 1, 2)
			if err := w.EndSpareTokens(ctx); err != nil {
				t.Fatal(err)
			}
		}

		_, err = w.Join(ctx, w.host(secret, "stranger", "10.0.0.99"))
		if want != "" {
			wantReason(t, err, want)
		} else if err != nil {
			t.Errorf("a token that builds a ring: got %v, want it to admit another host", err)
		}
	}
}

func (w *world) joinRing(token string, n int, isRunning bool) *member {
	w.t.Helper()
	s := w.host(token, fmt.Sprint("n", n), fmt.Sprint("10.0.0.", n))
	s.Instance.Running = isRunning
	return w.joinedBy(s)
}

package connection

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAControllerThatTakesHashesGetsOnlyWhatHasChanged(t *testing.T) {
	view := &agentv1.RingView{Source: "nodetool"}
	clients := func(user, leaf string) *agentv1.ClientFacts {
		return &agentv1.ClientFacts{Seen: []*agentv1.SeenClient{{User: user}}, LeafSha256: []byte(leaf)}
	}
	sent := &sentFacts{control: &agentv1.Control{TakesHashes: true}, clients: clients("ada", "1")}

	for _, step := range []struct {
		name               string
		clients            *agentv1.ClientFacts
		withRing, wantList bool
	}{
		{"the same clients", clients("ada", "1"), false, false},
		{"another client", clients("bob", "1"), false, true},
		{"another leaf", clients("bob", "2"), false, true},
		{"the controller asks for the ring", clients("bob", "2"), true, false},
	} {
		r := sent.shorten(&agentv1.Report{Instance: &agentv1.InstanceFacts{Ring: view, Clients: step.clients}}, step.withRing)

		if got := len(r.Instance.Clients.Seen) > 0; got != step.wantList || r.ClientsUnchanged == got {
			t.Errorf("%s: sends the list: got %t (unchanged: %t), want %t", step.name, got, r.ClientsUnchanged, step.wantList)
		}
		if got := r.Instance.Ring != nil; got != step.withRing || (r.RingSha256 != nil) == got {
			t.Errorf("%s: sends the ring: got %t (hash: %x), want %t", step.name, got, r.RingSha256, step.withRing)
		}
		if len(step.clients.Seen) == 0 {
			t.Errorf("%s: the agent's own list was emptied", step.name)
		}
	}
}

// targets records the targets that a client passes on.
type targets struct {
	Handler
	got []*agentv1.Target
}

func (h *targets) Target(t *agentv1.Target) { h.got = append(h.got, t) }

func TestAnUnchangedTargetIsPassedOnAgain(t *testing.T) {
	h, target := &targets{}, &agentv1.Target{Generation: 7}
	c := New(Options{Handler: h})
	if targetSum(c.target) != nil {
		t.Error("a new client names a target")
	}
	c.dispatch(t.Context(), "", &agentv1.SyncResponse{Message: &agentv1.SyncResponse_Target{Target: target}})
	c.dispatch(t.Context(), "", &agentv1.SyncResponse{Message: &agentv1.SyncResponse_Control{Control: &agentv1.Control{TargetUnchanged: true}}})
	if len(h.got) != 2 || h.got[1] != target || len(targetSum(c.target)) != 32 {
		t.Errorf("got %v", h.got)
	}
}

func TestAnAgentReturnsToItsControllerUnlessThatWasSilent(t *testing.T) {
	var known Known
	for _, name := range []string{"eu1", "eu2", "eu3", "us1"} {
		known.Places = append(known.Places, Place{Name: name, Region: name[:2], Address: name, Ready: true})
	}
	c := New(Options{Known: known, Region: "eu", Clock: clockwork.NewFakeClock(), Jitter: func() float64 { return 0 }})
	first := func(when, want string) {
		t.Helper()
		if got := c.nextAddress(nil); got != want {
			t.Errorf("%s: %s comes first, want %s", when, got, want)
		}
	}
	c.prefer("eu3", true)
	first("after a stream", "eu3")
	for _, p := range known.Places {
		c.tried(p.Address, false)
	}
	first("when all refuse", "eu3")
	for _, p := range known.Places {
		c.tried(p.Address, true)
	}
	c.prefer("eu3", false)
	first("after an hour", "eu1")
	c.wentSilent("eu1")
	c.prefer("eu1", true)
	first("after one silent host", "eu2")
	c.wentSilent("eu2")
	first("after two", "us1")
}

// refusals counts the attempts of a client.
type refusals struct {
	Handler
	count int
}

func (h *refusals) Disconnected(error) { h.count++ }

func TestALoyalRoundTriesOnlyThePreferredController(t *testing.T) {
	h := &refusals{}
	c := New(Options{Controllers: []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"}, TLS: &tls.Config{}, Handler: h,
		Dialer: func(context.Context, string) (net.Conn, error) { return nil, errors.New("refused") },
		Clock:  clockwork.NewFakeClock(), Jitter: func() float64 { return 0 }, Logger: slog.New(slog.DiscardHandler)})
	attempts := func(loyal bool) int {
		h.count = 0
		c.round(t.Context(), time.Minute, map[string]string{}, loyal)
		return h.count
	}
	without := attempts(true)
	c.prefer("127.0.0.1:2", true)
	if loyal, usual := attempts(true), attempts(false); without != 3 || loyal != 1 || usual != 3 || c.preferred() == "" {
		t.Errorf("%d attempts without a preferred controller, %d in a loyal round, %d in a usual one", without, loyal, usual)
	}
	c.ended("127.0.0.1:1", false, 0, fault.New(fault.Unavailable, "no-quorum", "an election runs"))
	if n := attempts(true); n != 3 {
		t.Errorf("%d attempts after another controller has answered", n)
	}
}

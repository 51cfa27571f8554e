package securing_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// withCanary returns a ring whose canary n1 is being watched.
func withCanary(t *testing.T) *ring {
	r := toWatch(t, stock.After(nodeconfig.Require, false), "aaa", 3*time.Minute)
	r.start()
	r.answer()
	r.stuckOn(cause.Cause{Code: cause.QuietPeriod}, "n1")
	return r
}

func (r *ring) failLogin(address, role string) {
	r.must(r.NoteFailedLogins(r.t.Context(), r.nodes[0].Node, []*agentv1.SecurityEvent{{Client: address, Role: role, Count: 1}, {Count: 7}}))
}

func TestAWrongPasswordHoldsTheOtherNodesForAQuietPeriod(t *testing.T) {
	r := withCanary(t)
	r.w.Log.Clock.Advance(2 * time.Minute)
	r.failLogin("10.4.0.17", "shop")
	r.w.Log.Clock.Advance(2 * time.Minute)
	r.stuckAt(`client 10.4.0.17 has sent n1 a wrong password for the role "shop"`, "")

	r.answer()
	r.restarted("n2 n3")
}

func TestTheOperatorCanAllowAClientWithAWrongPassword(t *testing.T) {
	r := withCanary(t)
	r.failLogin("10.4.0.17", "")
	r.stuckAt("10.4.0.17 has sent n1 a wrong password, last", "")

	r.must(r.set(securing.Resume, []string{"10.4.0.0/24"}, nil))
	if r.waitsFor("wrong-password") {
		t.Error("the run still waits for the client")
	}
}

func TestOnlyTheNewestFailedLoginsAreKept(t *testing.T) {
	r := withCanary(t)
	for i := range 70 {
		r.failLogin(fmt.Sprint("10.4.0.", i), "")
	}

	if got := len(r.status().Awaits); got != 64+1 {
		t.Errorf("got %d waits, want 64 clients and the quiet period", got)
	}
	r.until("10.4.0.69")
}

func TestAFailedLoginIsLoggedOnlyWhileARunAddsLogins(t *testing.T) {
	r := newRing(t, 1, plaintext)
	r.start()

	before := r.w.Log.Store.Applied()
	r.failLogin("10.4.0.17", "shop")
	if got := r.w.Log.Store.Applied(); got != before {
		t.Errorf("got %d log entries for a failed login, want none", got-before)
	}

	r.w.Log.Must(t, &clusterv1.RecordFailedLogins{Migration: r.name, Logins: []*clusterv1.FailedLogin{{Address: "10.4.0.17"}}})
	r.until(securing.Done)
}

func TestFailedLoginsWithoutAnAddressAreNotLogged(t *testing.T) {
	r := withCanary(t)

	before := r.w.Log.Store.Applied()
	r.failLogin("", "shop")
	if got := r.w.Log.Store.Applied(); got != before {
		t.Errorf("got %d log entries, want none", got-before)
	}
}

package securing_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestARunEndsWithItsLastNodeAndKeepsItsWayBack(t *testing.T) {
	r := toSecure(t, 1, stock)
	r.start()
	r.until("needs your passwords")

	r.remove()
	r.until(securing.Aborted)
	if err := r.set(securing.Back, nil, nil); !fault.HasReason(err, "migration-state") {
		t.Errorf("a rollback without nodes: got %v, want migration-state", err)
	}
	if got := r.status(); !strings.Contains(got.Note, "last node") || len(got.Passes) != 2 {
		t.Errorf("got the note %q and %d passes, want the cause and 2", got.Note, len(got.Passes))
	}
}

func TestASecondNodeBringsBackThePassThatOneLeftOut(t *testing.T) {
	r := inDatacenters(t, stock, quorum, "dc1")
	r.start()
	r.answer()
	r.join(r.nodes[0].running)

	r.answer()
	r.until(securing.Done)
	r.restarted("n1 n1 n2 n1 n2")
	r.readRolesAt(one, one)
}

func TestARestartThatThePlanDidNotCallAnOutageNeedsConsent(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.start()
	r.untilRestarts(1)

	r.nodes[2].down = true
	r.stuckAt("n3 is down", "n1")
	if err := r.set(securing.Resume, nil, nil); !fault.HasReason(err, "migration-state") {
		t.Errorf("resume while the node may come back: got %v, want migration-state", err)
	}

	r.remove()
	r.stuckOn(cause.Cause{Code: cause.QuorumLost, Name: "dc1"}, "")
	r.must(r.set(securing.Resume, nil, nil))
	r.until(securing.Done)
}

func TestANodeThatIsDownAtTheStartAndThenRemovedNeedsConsentToo(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.stop(3)
	r.start()
	r.stuckAt("n3 is down", "")

	r.remove()
	r.stuckOn(cause.Cause{Code: cause.QuorumLost, Name: "dc1"}, "")
	r.must(r.set(securing.Resume, nil, nil))
	r.until(securing.Done)
}

func TestAMemberWithoutAnAgentOrAProofIsNotDone(t *testing.T) {
	for want, happen := range map[string]func(*ring, *node){
		"has no agent":           func(r *ring, _ *node) { r.strangers = 1 },
		"waiting for the agents": func(_ *ring, n *node) { n.amend = func() { n.facts.Links.Attempts = nil } },
		"n1: an anchor":          func(_ *ring, n *node) { n.facts.Problem = "an anchor" },
	} {
		r := toSecure(t, 1, stock.After(nodeconfig.Require, false), "logins", "replication", "superuser")
		r.start()
		r.untilRestarts(1)

		happen(r, r.nodes[0])
		r.stuckAt(want, "n1")
	}
}

func TestTheDefaultRoleIsRetiredOnlyAfterAWatchOfAllItsUsers(t *testing.T) {
	withLogins := stock.After(nodeconfig.Require, false)
	withLogins.Authenticator = nodeconfig.Passwords

	for want, happen := range map[string]func(*ring, *node){
		"before the role cassandra is retired": func(r *ring, _ *node) { r.spec.Quiet = time.Hour },
		"the agent of n1 logs in as cassandra": func(_ *ring, n *node) { n.amend = func() { n.facts.Links.UsesDefaultRole = true } },
	} {
		r := toSecure(t, 1, withLogins)
		happen(r, r.nodes[0])
		r.start()
		r.answer()
		r.stuckAt(want, "n1")
	}

	r := toSecure(t, 1, withLogins)
	r.start()
	r.answer()
	r.untilCause(cause.Cause{Code: cause.PasswordsForCheck})

	r.w.Log.Clock.Advance(5 * time.Minute)
	if work, err := r.sendLogins("ada"); err != nil || work.Retire {
		t.Errorf("with old lists of clients: got %+v and %v, want no retirement", work, err)
	}
}

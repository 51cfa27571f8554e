package securing_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestRolesAreWrittenOnlyWhenTheyAreDue(t *testing.T) {
	r := toSecure(t, 1, stock)
	refuses := func(when, reason string) {
		t.Helper()
		if _, err := r.sendLogins("ada"); !fault.HasReason(err, reason) {
			t.Errorf("%s: got %v, want %s", when, err, reason)
		}
	}

	r.start()
	refuses("before TLS", "migration-state")
	r.until("needs your passwords")

	if err := r.SetLogins(t.Context(), r.name, securing.RingLogins{}, nil, "ada"); !fault.HasReason(err, "bad-login") {
		t.Errorf("without a superuser: got %v, want bad-login", err)
	}

	r.must(r.w.Fleet.Freeze(t.Context(), r.spec.Cluster, "test", time.Time{}, "ada"))
	refuses("during a freeze", "frozen")

	r.must(r.set(securing.Pause, nil, nil))
	refuses("during a pause", "migration-state")
}

func TestPodsGetLoginsOnlyAfterAWatchAndGrants(t *testing.T) {
	r := toSecure(t, 1, stock.After(nodeconfig.Require, false))
	r.makePods(r.nodes...)
	r.spec.Quiet, r.nodes[0].clients = time.Hour, sessions("late", 1)

	r.start()
	r.answer()
	r.stuckOn(cause.Cause{Code: cause.RoleWithoutRights}, "")
	r.stuckAt("before the pods ask for logins", "")
}

func TestTimeWithoutAListOfClientsIsNoQuietPeriod(t *testing.T) {
	r := newRing(t, 1, plaintext.After(nodeconfig.Encrypt, false))
	r.spec.Quiet, r.nodes[0].clientsUnseen = time.Minute, "no login"
	r.start()
	for range 30 {
		r.turn()
	}

	r.nodes[0].clientsUnseen = ""
	r.untilCause(cause.Cause{Code: cause.QuietPeriod})
}

func TestWhatKeepsARingFromBeingSecured(t *testing.T) {
	for want, change := range map[string]func(*node){
		"has not reported the authorizer": func(n *node) { n.file.Access = nodeconfig.Access{} },
		"a certificate of another CA": func(n *node) {
			n.Store.State, n.Store.LeafSha256 = agentv1.InstallState_INSTALL_STATE_FOREIGN, make([]byte, 32)
		},
		"only on Cassandra 4.1 or later": func(n *node) { n.Instance.CassandraVersion = "4.0.17" },
	} {
		r := toSecure(t, 1, stock)
		change(r.nodes[0])
		r.turn()

		if got := r.plan().Blockers; len(got) != 1 || !strings.Contains(got[0].Message, want) {
			t.Errorf("got the blockers %+v, want one with %q", got, want)
		}
	}
}

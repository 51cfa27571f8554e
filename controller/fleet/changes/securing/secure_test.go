package securing_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var stock = nodeconfig.Settings{Authenticator: nodeconfig.NoLogins, Internode: plaintext.Internode, Client: plaintext.Client,
	Access: nodeconfig.Access{Authorizer: nodeconfig.NoPermissions}}

func toSecure(t *testing.T, size int, origin nodeconfig.Settings, skip ...string) *ring {
	r := newRing(t, size, origin)
	r.spec.Goal, r.spec.Skip = securing.Secure, skip
	return r
}

// sendLogins returns the work that the migration asked for. The ring has the roles shop and cassandra.
func (r *ring) sendLogins(actor string) (work securing.RoleWork, err error) {
	err = r.SetLogins(r.t.Context(), r.name, securing.RingLogins{Superuser: &securing.RingLogin{Role: "admin"}},
		func(_ context.Context, w securing.RoleWork) ([]string, error) {
			work = w
			return []string{"shop", "cassandra"}, nil
		}, actor)
	return work, err
}

func (r *ring) answer() securing.RoleWork {
	r.t.Helper()
	r.until("needs your passwords")
	work, err := r.sendLogins("ada")
	r.must(err)
	return work
}

func sessions(user string, count uint32) []*agentv1.SeenClient {
	return []*agentv1.SeenClient{{Address: []byte{10, 4, 0, 17}, User: user, Driver: "java", Tls: "TLSv1.3", Connections: count}}
}

func TestAClientThatAvoidsTheCanaryHoldsTheOtherNodes(t *testing.T) {
	r := toSecure(t, 3, stock)
	n1, n2, n3 := r.nodes[0], r.nodes[1], r.nodes[2]
	n2.clients, n3.clients = sessions("anonymous", 3), sessions("anonymous", 3)
	r.start()
	r.stuckAt("needs your passwords", "n1 n2 n3")
	if w := r.answer(); !w.Replicate || !w.KeepAccess || w.Retire {
		t.Errorf("first work: %+v", w)
	}
	r.stuckAt(`10.4.0.17 (user "anonymous", driver "java") avoids n1`, "n1 n2 n3 n1")
	if n2.file.HasLogins() || n3.file.HasLogins() {
		t.Error("a file got logins before its gate held")
	}
	n1.clients = sessions("shop", 1)
	r.stuckOn(cause.Cause{Code: cause.SecondClient}, "")
	n1.clients = sessions("late", 2)
	r.stuckOn(cause.Cause{Code: cause.RoleWithoutRights}, "")
	n1.clients, n3.clientsUnseen = sessions("cassandra", 2), "no login"
	r.stuckOn(cause.Cause{Code: cause.ClientsUnlisted, Node: "n3"}, "")
	n3.clientsUnseen = ""
	r.stuckOn(cause.Cause{Code: cause.UsesDefaultRole}, "n2 n3")
	if w, err := r.sendLogins("ada"); err != nil || w.Retire {
		t.Errorf("while a client uses cassandra: %+v, %v", w, err)
	}
	n1.clients, n2.accepts = sessions("shop", 2), nodeconfig.TryDefaultPassword
	if w := r.answer(); !w.Retire || w.KeepAccess || !w.WasOpen {
		t.Errorf("last work: %+v", w)
	}
	r.stuckOn(cause.Cause{Code: cause.NotRefused, Node: "n2", Name: "the default password of cassandra"}, "")
	if w, err := r.sendLogins("ada"); err != nil || w.IsFirst || w.WasOpen {
		t.Errorf("after the last work: got %+v and %v, want work that gives no application all keyspaces", w, err)
	}
	n2.accepts = ""
	r.until(securing.Done)
	if len(r.status().Secure.Proofs) != 4 || r.plan().Secure.SecuredBy != r.name {
		t.Errorf("%+v, %+v", r.status().Secure, r.plan().Secure)
	}
	n1.clients, n2.clients, n3.clients = nil, nil, nil
	r.must(r.set(securing.Back, nil, nil))
	r.until(securing.RolledBack)
	r.allRun(stock)
}

func TestEachDatacenterHasItsOwnCanary(t *testing.T) {
	r := toSecure(t, 4, stock.After(nodeconfig.Require, false))
	for i, n := range r.nodes {
		n.Instance.Datacenter, n.Instance.Rack = fmt.Sprint("dc", 1+i/2), "r1"
	}
	r.nodes[2].clients, r.nodes[3].clients, r.spec.Quiet = sessions("anonymous", 1), sessions("anonymous", 1), time.Minute
	r.relist()
	r.start()
	r.answer()
	r.untilCause(cause.Cause{Code: cause.QuietPeriod})
	r.restarted("n1 n3")
	if !r.waitsFor("client-avoids-canary") {
		t.Errorf("during the watch: got %v, want the client of dc2 named", r.status().Awaits)
	}
	r.w.Log.Clock.Advance(time.Minute)
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})
	r.stuckOn(cause.Cause{Code: cause.AvoidsCanary, Node: "n3"}, "n2")
}

func TestARingOfOneNeedsTheOperatorsWordForEachClient(t *testing.T) {
	r := toSecure(t, 1, stock)
	if p := r.plan().Secure; p.Restarts != 2 || !strings.Contains(fmt.Sprint(p.Warnings), "outage") {
		t.Errorf("%+v", p)
	}
	r.nodes[0].clients = sessions("anonymous", 1)
	r.start()
	r.answer()
	r.stuckOn(cause.Cause{Code: cause.UsesOneNode, Node: "n1"}, "n1")
	r.must(r.set(securing.Resume, []string{"10.4.0.17"}, nil))
	r.answer()
	r.until(securing.Done)
}

func TestOnlyTheCreatorSetsPasswords(t *testing.T) {
	r := toSecure(t, 1, stock.After(nodeconfig.Require, false))
	r.start()
	if _, err := r.sendLogins("eve"); !fault.HasReason(err, "not-creator") {
		t.Error(err)
	}
}

func TestACustomAuthenticatorKeepsItsRoles(t *testing.T) {
	custom := stock
	custom.Authenticator = "com.example.LDAPAuthenticator"
	r := toSecure(t, 1, custom)
	_, skip, _ := strings.Cut(r.plan().Blockers[0].Remedy, "--skip ")
	r.spec.Skip = strings.Split(skip, ",")
	r.start()
	r.until(securing.Done)
	custom.Access.AuditLog = true
	r.allRun(custom.After(nodeconfig.Require, false))
}

func TestOtherGoalsPlanAsIfAgentsReportedNoAuthorizer(t *testing.T) {
	r := newRing(t, 1, stock)
	r.start()
	r.turn()
	if got := r.nodes[0].file; got.Access.Known() || !got.Client.Enabled {
		t.Errorf("the target was %+v", got)
	}
}

func TestARunListsTheStageOnAccessThatItsOperatorSkipped(t *testing.T) {
	r := toSecure(t, 1, stock, securing.StageChosenAccess)
	r.start()

	stages := r.status().Secure.Stages
	at := slices.IndexFunc(stages, func(s securing.SecureStage) bool { return s.Name == securing.StageChosenAccess })
	if at < 0 {
		t.Fatalf("the run does not list the stage: %+v", stages)
	}
	if got := stages[at]; got.State != "skipped" || got.Optional {
		t.Errorf("got %+v, want a skipped stage without which the cluster is not secured", got)
	}
}

func TestTheSuperuserOfARunNeverCountsAsAnApplication(t *testing.T) {
	r := toSecure(t, 3, stock)
	r.start()
	r.answer()

	byAnother := securing.RingLogins{Current: &securing.RingLogin{Role: "dba"}, Applications: []securing.RingLogin{{Role: "orders"}}}
	r.must(r.SetLogins(t.Context(), r.name, byAnother, func(context.Context, securing.RoleWork) ([]string, error) { return nil, nil }, "ada"))

	got := r.status().Secure
	if got.Superuser != "admin" {
		t.Errorf("got the superuser %q, want admin", got.Superuser)
	}
	if want := []string{"orders"}; !slices.Equal(got.Applications, want) {
		t.Errorf("got the applications %q, want %q", got.Applications, want)
	}
}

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
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// secured returns a ring after a finished run, and the settings of its nodes.
func secured(t *testing.T, size int, skip ...string) (*ring, nodeconfig.Settings) {
	r := toSecure(t, size, stock, skip...)
	r.start()
	r.answer()
	r.answer()
	r.until(securing.Done)

	r.restarts = nil
	return r, r.nodes[0].running
}

func (r *ring) protections() protection.Cluster {
	c, err := state.Read(r.t.Context(), r.Store, func(ctx context.Context, q state.Querier) (protection.Cluster, error) {
		return protection.ReadCluster(ctx, q, r.spec.Cluster, r.Clock.Now())
	})
	r.must(err)
	return c
}

func (r *ring) hasRoles(roles securing.RingRoles) {
	r.ReadRoles = func(context.Context, string) (securing.RingRoles, error) { return roles, nil }
}

func TestSecuringDeclaresWhatItDidNotSkip(t *testing.T) {
	r, _ := secured(t, 1, securing.StageAudit)

	target, _, err := r.w.Fleet.Target(t.Context(), r.nodes[0].Node)
	r.must(err)

	want := slices.DeleteFunc(protection.Names(), func(name string) bool {
		p := nodeconfig.ProtectionNamed(name)
		return name == nodeconfig.AuditLogOn || p.IsConditional || p.IsExtra // these agents report no conditional protections
	})
	if got := target.Protection.GetRequired(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestARepeatedRunRestartsOnlyTheReopenedNodeAndKeepsTheWayBack(t *testing.T) {
	r, want := secured(t, 3)
	first := r.name
	r.nodes[0].file = stock
	r.nodes[1].file, r.nodes[1].running, r.nodes[1].cutOff = stock, stock, true
	r.spec.Quiet = 24 * time.Hour
	r.turn()

	if p := r.plan(); len(p.Passes) != 1 || p.Secure.Restarts != 1 {
		t.Fatalf("got the plan %+v, want one pass with one restart", p)
	}
	r.start()
	r.until(securing.Done)
	r.restarted("n2")
	r.allRun(want)

	if err := r.set(securing.Back, nil, nil); err == nil || !strings.Contains(err.Error(), "to undo the securing") {
		t.Errorf("rollback of the repair: got %v, want a hint at the first run", err)
	}
	r.name = first
	r.must(r.set(securing.Back, nil, nil))
	if got := r.protections().Required(); len(got) > 0 {
		t.Errorf("as the rollback begins: got the protections %v, want none", got)
	}

	r.until(securing.RolledBack)
	r.must(r.InheritProtections(t.Context()))
	if got := r.protections().Status().Conditions; len(got) > 0 {
		t.Errorf("after the rollback: got %v, want no condition", got)
	}
}

func TestARingThatReopenedAsAWholeGoesThroughAllPasses(t *testing.T) {
	r, _ := secured(t, 2)
	for i, n := range r.nodes {
		n.file, n.running = stock, stock
		r.turn()

		export, err := r.SecuredSettings(t.Context(), r.spec.Cluster)
		r.must(err)
		if isLast := i == len(r.nodes)-1; export.NeedsPasses != isLast {
			t.Errorf("after %s reopened, the export needs passes: got %t, want %t", n.name, export.NeedsPasses, isLast)
		}
	}

	if p := r.plan(); len(p.Passes) != 3 || p.Passes[0].Number != nodeconfig.Accept {
		t.Errorf("got the passes %+v, want 1 to 3", p.Passes)
	}
}

func TestTheDefaultRoleIsRetiredAgainWithoutWaitingForItsUsers(t *testing.T) {
	r, _ := secured(t, 1)
	roles := securing.RingRoles{Superusers: []string{"admin"}, Replicated: true}
	r.hasRoles(roles)
	if got := r.plan().Secure.SecuredBy; got != r.name {
		t.Errorf("with sound roles: got secured by %q, want %q", got, r.name)
	}

	roles.DefaultRoleActive = true
	r.hasRoles(roles)
	r.nodes[0].clients, r.spec.Quiet = sessions("cassandra", 1), 24*time.Hour
	for _, s := range r.plan().Secure.Stages {
		if got, want := s.State == "pending", s.Name == securing.StageRetire; got != want {
			t.Errorf("stage %s: got pending %v, want %v", s.Name, got, want)
		}
	}

	r.start()
	r.answer()
	if w := r.answer(); !w.Retire || w.KeepAccess {
		t.Errorf("got the work %+v, want only the retirement", w)
	}
	r.until(securing.Done)
	r.restarted("")
}

func TestNoRestartWeakensANodeUnasked(t *testing.T) {
	r, strong := secured(t, 2)
	r.spec = securing.Spec{Cluster: r.spec.Cluster, Goal: securing.Restart}
	r.start()

	r.nodes[1].file = stock
	r.stuckOn(cause.Cause{Code: cause.WouldWeaken, Node: "n2"}, "n1")
	r.must(r.set(securing.Abort, nil, nil))
	if got := r.plan().Blockers; len(got) != 1 || got[0].Code != "would-weaken" {
		t.Errorf("got the blockers %v, want would-weaken", got)
	}

	unprotected := newRing(t, 1, strong)
	unprotected.spec.Goal = securing.Restart
	before := unprotected.plan().Hash
	unprotected.nodes[0].file.Authenticator = nodeconfig.NoLogins
	unprotected.turn()

	p := unprotected.plan()
	if got := fmt.Sprint(p.Passes[0].Nodes[0].Loses); got != "[logins]" || p.Hash == before {
		t.Errorf("got the losses %s and a new hash %v, want [logins] and true", got, p.Hash != before)
	}
}

func TestAPlainRestartDoesNotSplitTheRing(t *testing.T) {
	r := newRing(t, 2, stock.After(nodeconfig.Require, false))
	r.spec.Goal = securing.Restart
	r.nodes[0].file = stock
	r.turn()
	r.start()

	r.stuckOn(cause.Cause{Code: cause.PeerCutOff, Node: "n2", Others: "n1"}, "")
}

func TestAColleagueTakesOverWithoutLosingProgress(t *testing.T) {
	r := toSecure(t, 1, stock.After(nodeconfig.Require, false))
	r.start()
	r.must(r.TakeOver(t.Context(), r.name, "holiday", "eve"))

	if _, err := r.sendLogins("eve"); err != nil {
		t.Errorf("the colleague: got %v, want no error", err)
	}
	if _, err := r.sendLogins("ada"); !fault.HasReason(err, "not-creator") {
		t.Errorf("the first person: got %v, want not-creator", err)
	}
}

func TestTheExportIsTheSameBeforeDuringAndAfter(t *testing.T) {
	r := toSecure(t, 1, stock)
	export := func() string {
		settings, err := r.SecuredSettings(t.Context(), r.spec.Cluster)
		r.must(err)
		return fmt.Sprint(settings.Nodes)
	}
	want := export()
	for _, key := range []string{"authenticator: Password", "authorizer: Cassandra", "included_categories", "keystore: /", "optional: false"} {
		if !strings.Contains(want, key) {
			t.Errorf("got %s, want %q in it", want, key)
		}
	}

	r.start()
	r.answer()
	during := export()
	r.answer()
	r.until(securing.Done)
	r.nodes[0].file, r.nodes[0].running = stock, stock
	r.turn()

	for when, got := range map[string]string{"during": during, "after a node reopened": export()} {
		if got != want {
			t.Errorf("%s: got %s, want %s", when, got, want)
		}
	}
}

func TestASecuredClusterWithoutCSMsLoginGetsANewOne(t *testing.T) {
	r, _ := secured(t, 1)
	r.ReadRoles = func(context.Context, string) (securing.RingRoles, error) {
		return securing.RingRoles{}, fault.New(fault.NotFound, "database-not-connected", "no login")
	}

	p, err := r.Plan(t.Context(), securing.Spec{Cluster: r.spec.Cluster, Goal: securing.Secure})
	if err != nil {
		t.Fatal(err)
	}
	if got := p.Secure.Stages[1]; got.Name != securing.StageReplication || got.State != "pending" {
		t.Errorf("got %+v, want a pending replication", got)
	}
}

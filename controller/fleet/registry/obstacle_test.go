package registry_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// wantObstacle checks the node's obstacle and that `why` names the command. An empty code wants none.
func (m *member) wantObstacle(t *testing.T, code, command string) registry.Node {
	t.Helper()
	n := m.view()
	if code == "" && n.Obstacle == nil {
		return n
	}
	if n.Obstacle == nil || n.Obstacle.Code != code || !strings.Contains(n.Why, command) || strings.Contains(n.Why, "tries again") {
		t.Fatalf("obstacle %+v, why %q; want %q with %q", n.Obstacle, n.Why, code, command)
	}
	return n
}

func TestEachStepOfAnAdoptionNamesTheNextCommand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	one, two := w.foreign("n1"), w.foreign("n2")
	if n := one.wantObstacle(t, "not-onboarded", "`csm cluster adopt prod -T default`"); condition(n.Conditions, "not-onboarded") == "" {
		t.Errorf("conditions: %+v", n.Conditions)
	}
	one.must(w.Onboard(ctx, cluster, "trust first", ann))
	one.wantObstacle(t, "", "")
	c, err := one.claim(trustOnly)
	one.must(err)
	one.prove(map[string]*member{one.name: one, two.name: two}, c)
	one.must(one.report(c, agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN))
	if n := one.wantObstacle(t, "not-taken-over", "`csm cluster adopt prod"); condition(n.Conditions, "not-taken-over") == "" {
		t.Errorf("conditions: %+v", n.Conditions)
	}
}

func TestARingThatIsOnlyObservedHasNoCondition(t *testing.T) {
	t.Parallel()
	m := newWorld(t).foreign("n1")
	m.agent.Mode = agentv1.Mode_MODE_OBSERVE
	m.must(m.say())
	if n := m.wantObstacle(t, "not-onboarded", "`csm cluster adopt prod -T default`"); len(n.Conditions) > 0 {
		t.Errorf("conditions: %+v", n.Conditions)
	}
}

func TestAFailedReloadOfAForeignStoreIsShownUntilTheControllerGivesUp(t *testing.T) {
	t.Parallel()
	const cause = "the reload command failed with exit code 1: nodetool: Failed to connect"
	w := newWorld(t)
	m := w.foreign("n1")
	m.must(w.Onboard(ctx, cluster, "trust first", ann))
	for range 5 {
		m.wantObstacle(t, "", "")
		c, err := m.claim(trustOnly)
		m.must(err)
		m.must(w.Complete(ctx, m.uid, m.incarnation, &agentv1.ReportMoveRequest{Claim: c, Outcome: rolledBack, Store: m.store,
			AfterSha256: m.store.LeafSha256, Detail: "reload-failed: " + cause}))
		if n := m.view(); !strings.Contains(n.Why, cause) || !strings.Contains(condition(n.Conditions, "store-rolled-back"), cause) {
			t.Fatalf("why %q, conditions %+v", n.Why, n.Conditions)
		}
	}
	m.wantObstacle(t, "gave-up", "`csm node renew prod/n1 -T default`")
	_, err := w.RequestRenewal(ctx, m.name, "", "nodetool works again", ann)
	m.must(err)
	m.wantObstacle(t, "", "")
}

func TestWhatStopsARenewalIsNamedWithItsCommand(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		code, command, condition string
		change                   func(*world, *member)
	}{
		{"store-blocked", "add its folder", "outside-roots", func(_ *world, m *member) {
			m.instance.Findings = []*agentv1.Finding{{Code: "outside-roots", Severity: "error", Message: "m",
				Remedy: "add its folder", Blocks: true}}
		}},
		{"names-required", "`csm cluster keep-names prod -T default`", "names-required", func(_ *world, m *member) {
			m.store.Required = &agentv1.Names{Ips: []string{"192.0.2.1"}}
		}},
		{"store-replaced", "move both files away", "store-replaced", func(_ *world, m *member) {
			m.store.State, m.store.LeafSha256 = agentv1.InstallState_INSTALL_STATE_FOREIGN, leafOf("of another tool")
		}},
		{"store-contested", "`csm-agent release`", "store-contested", func(_ *world, m *member) {
			m.store.State = agentv1.InstallState_INSTALL_STATE_CONTESTED
		}},
		{"mode", "`csm-agent mode manage`", "not-managed", func(_ *world, m *member) { m.agent.Mode = agentv1.Mode_MODE_STAGE }},
		{"held", "`csm-agent release`", "held", func(_ *world, m *member) { m.agent.Hold = "new disk" }},
		{"frozen", "`csm cluster unfreeze prod --reason WHY -T default`", "", func(w *world, m *member) {
			m.must(w.Freeze(ctx, cluster, "audit", time.Time{}, ann))
		}},
		{"", "", "", func(w *world, m *member) {
			m.must(w.Freeze(ctx, cluster, "audit", w.log.Clock.Now().Add(time.Hour), ann))
		}},
		// An agent that lost its state folder reports our leaf as foreign, and adopts it without an operator.
		{"", "", "", func(_ *world, m *member) { m.store.State = agentv1.InstallState_INSTALL_STATE_FOREIGN }},
	} {
		t.Run(c.code, func(t *testing.T) {
			w := newWorld(t)
			m := w.ring("n1", "n2")["n1"]
			_, err := w.RequestRenewal(ctx, m.name, "", "a test", ann)
			m.must(err)
			c.change(w, m)
			m.must(m.say())
			n := m.wantObstacle(t, c.code, c.command)
			if c.condition != "" && !slices.ContainsFunc(n.Conditions, func(x registry.Condition) bool { return x.Type == c.condition }) {
				t.Errorf("conditions: %+v", n.Conditions)
			}
		})
	}
}

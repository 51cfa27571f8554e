package approval_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func newApprovals(t *testing.T) *approval.Approvals {
	log := statetest.New(t, approval.Module(), person.Module(nil), login.Module(login.Hooks{}))
	return approval.New(log.Store, log, log.Clock)
}

func ask(t *testing.T, s *approval.Approvals, subject string, n int) (string, error) {
	r := approval.Request{Method: "POST", Path: "/v1/tenants/acme:shred", Body: fmt.Appendf(nil, `{"reason":"%d"}`, n)}
	return s.Ask(t.Context(), "acme", r, &plan.Plan{Action: plan.Shred, Hash: "1"}, subject, subject)
}

func TestARequesterCannotApproveWithAnotherCredential(t *testing.T) {
	s := newApprovals(t)
	name, err := ask(t, s, "user:ada", 0)
	if err != nil {
		t.Fatal(err)
	}
	for subject, actor := range map[string]string{"user:ada": "apikey:k1", "certificate:ada": "spiffe://x/admin/ada"} {
		if err := s.Decide(t.Context(), name, approval.Approved, "", subject, actor); !fault.HasReason(err, "own-request") {
			t.Errorf("%s: %v", actor, err)
		}
	}
	if err := s.Begin(t.Context(), name, "user:ada"); !fault.HasReason(err, "approval-required") {
		t.Errorf("a pending request runs: %v", err)
	}
}

func TestOneRequesterHasAtMost100OpenRequests(t *testing.T) {
	s := newApprovals(t)
	for n := range 100 {
		if _, err := ask(t, s, "user:ada", n); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := ask(t, s, "user:ada", 100); !fault.HasReason(err, "too-many-approvals") {
		t.Errorf("%v", err)
	}
	if _, err := ask(t, s, "user:bob", 100); err != nil {
		t.Error(err)
	}
	seen := map[string]bool{}
	for token, more := "", true; more; more = token != "" {
		page, next, err := s.List(t.Context(), approval.Filter{Subject: "user:ada"}, 30, token)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range page {
			seen[a.Name] = true
		}
		token = next
	}
	if len(seen) != 100 {
		t.Errorf("the pages hold %d of ada's requests", len(seen))
	}
}

func TestTheWaitsCountTheRequestsThatTheyLeaveOut(t *testing.T) {
	s := newApprovals(t)
	for n := range 23 {
		if _, err := ask(t, s, "user:ada", n); err != nil {
			t.Fatal(err)
		}
	}

	waits, err := s.Waits(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, c := range waits {
		if _, count, found := strings.Cut(c.Message, "not listed here: "); found {
			got = append(got, count)
		}
	}
	if want := []string{"3"}; !slices.Equal(got, want) {
		t.Errorf("got the counts %q, want %q", got, want)
	}
}

func TestRulesBecomeWeakerOnlyUnderAnApproval(t *testing.T) {
	s := newApprovals(t)
	for i, step := range []struct {
		rules    approval.Rules
		approval string
		refused  bool
	}{
		{rules: approval.Rules{Templates: []string{"server"}}},
		{rules: approval.Rules{Templates: []string{"*"}}},
		{rules: approval.Rules{Templates: []string{"server", "application"}}, refused: true},
		{rules: approval.Rules{Actions: []string{plan.Shred}}, refused: true},
		{rules: approval.Rules{Actions: []string{plan.Shred}}, approval: "tenants/acme/approvals/a"},
		{refused: true},
	} {
		if err := s.SetRules(t.Context(), "acme", step.rules, step.approval, "test"); (err != nil) != step.refused {
			t.Errorf("step %d: %v", i, err)
		}
	}
}

func TestAPlanThatIsCutCanBeStored(t *testing.T) {
	r := approval.Request{Method: "POST", Path: "/v1/tenants/acme/clusters/prod/database:apply", Body: make([]byte, 40<<10)}
	p, lines := &plan.Plan{Action: plan.RemoveAccess}, slices.Repeat([]string{`DROP ROLE "<a>";`}, 10_000)
	if omitted := approval.AddFitting(p, r.Body, lines); len(p.Effects) < 2000 || len(p.Effects)+omitted != len(lines) {
		t.Errorf("%d lines are shown and %d omitted", len(p.Effects), omitted)
	}
	if _, err := newApprovals(t).Ask(t.Context(), "acme", r, p, "user:ada", "user:ada"); err != nil {
		t.Error(err)
	}
}

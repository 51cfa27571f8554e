//go:build components

package commands_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// kindViews is a healthy system that shows one condition at a time.
type kindViews struct {
	user
	// owner is an administrator of the tenant default, and stranger of another one.
	admin, owner, stranger *http.Client
	agent                  *resttest.Agent
	extra                  *atomic.Value
}

func newKindViews(t *testing.T) kindViews {
	v := kindViews{extra: &atomic.Value{}}
	v.user = newUserWith(t, func(_ *rest.Deps, s *server.Services) {
		s.ExtraConditions = func(context.Context) ([]health.Condition, error) {
			all, _ := v.extra.Load().([]health.Condition)
			return all, nil
		}
	})

	v.prints(0, "tenant create other")
	v.prints(0, quickAlerts)
	owner, _, _ := v.w.Holder("olga", "administrator", "tenants/default")
	stranger, _, _ := v.w.Holder("sid", "administrator", "tenants/other")
	v.admin, v.owner, v.stranger = v.w.Client(&v.w.Ada), v.w.Client(&owner), v.w.Client(&stranger)

	v.agent = v.w.Join(v.w.Cluster("prod"), "n1")
	v.agent.Install()
	return v
}

// cause makes a condition of the kind the only one. A node's warning or error takes the way of an agent's finding.
func (v kindViews) cause(k *health.Kind) (c health.Condition, byAgent bool) {
	name := map[health.Scope]string{
		health.System: "system", health.Controller: "system/controllers/csm1", health.Tenant: "tenants/default",
		health.Anywhere: "tenants/default", health.Cluster: resource.Parent(v.agent.Node), health.Node: v.agent.Node,
	}[k.Scope]
	c = k.On(name, "sample-of-%s.", k.Type)

	extra := []health.Condition{c}
	v.agent.Instance.Findings = nil
	if byAgent = k.Scope == health.Node && k.Severity != health.Info && !k.HasOwnAlerts(); byAgent {
		extra, v.agent.Instance.Findings = nil, []*agentv1.Finding{{Code: k.Type, Severity: "error", Message: c.Message}}
	}

	v.extra.Store(extra)
	v.agent.Report()
	return c, byAgent
}

// getBody reads a route over the client's open connection, which costs much less than a run of csm.
func (u user) getBody(client *http.Client, path string) string {
	answer, err := client.Get(u.w.Server.URL + "/v1/" + path)
	u.must(err)
	defer answer.Body.Close()

	body, err := io.ReadAll(answer.Body)
	u.must(err)
	if answer.StatusCode != http.StatusOK {
		u.t.Fatalf("GET %s: got %s, want 200: %s", path, answer.Status, body)
	}
	return string(body)
}

// findingOfType returns the doctor's first finding of a type, in any cluster of the tenant default.
func (u user) findingOfType(client *http.Client, conditionType string) (doctor.Finding, bool) {
	var d doctor.Diagnosis
	u.must(json.Unmarshal([]byte(u.getBody(client, "tenants/default/diagnosis")), &d))

	for _, f := range d.Findings {
		if f.Type == conditionType {
			return f, true
		}
	}
	return doctor.Finding{}, false
}

// severityViews holds what each view makes of a severity.
var severityViews = map[string]struct {
	doctor string
	state  string
	check  int
	alert  events.Severity
}{
	health.Info:    {doctor.Info, "healthy", 0, events.Info},
	health.Warning: {doctor.Warning, "degraded", 1, events.Medium},
	health.Error:   {doctor.Critical, "degraded", 2, events.High},
}

// firstOfEachClass returns the types of some kinds. Any other kind equals one of them in all that the views decide by.
func firstOfEachClass(kinds []*health.Kind) (types []string) {
	seen := map[string]bool{}
	for _, k := range kinds {
		class := fmt.Sprintln(k.Scope, k.Severity, k.Alerting, k.Advice, k.Check == health.CheckSafety, k == doctor.SafetyUnknown)
		if !seen[class] {
			seen[class], types = true, append(types, k.Type)
		}
	}
	return types
}

func TestEveryKindOfProblemIsTheSameInEveryView(t *testing.T) {
	t.Parallel()
	v := newKindViews(t)
	v.w.BackUp()
	permissions := v.w.Permissions()

	cases := tier.Sample(t, firstOfEachClass(health.Kinds())...)
	for _, k := range health.Kinds() {
		if _, exists := permissions[k.WaitsFor]; k.WaitsFor != "" && !exists {
			t.Errorf("%s waits for the permission %s, which does not exist", k.Type, k.WaitsFor)
		}

		cases.Run(k.Type, func(t *testing.T) {
			v.t = t
			c, byAgent := v.cause(k)
			v.wantDiagnosis(c)
			v.wantAlert(c, byAgent)
			v.wantTenantsApart(c)
			if byAgent {
				v.wantNodeViews(c)
			}
		})
	}
}

func (v kindViews) wantDiagnosis(c health.Condition) {
	k, want := c.Kind(), severityViews[c.Severity]
	if k.Advice {
		want.state = "healthy"
	}

	line := c.Message
	switch {
	case k == doctor.SafetyUnknown:
		want.check = 3 // UNKNOWN
	case k.Check == health.CheckSafety && c.Severity == health.Info: // this cluster has no verdict, which outweighs a note
		want.check, line = 3, "too much is unknown"
	}

	v.wantText(v.getBody(v.admin, "system"), c.Message, `"state":"`+want.state)
	v.prints(want.check, "check "+k.Check, line)

	f, _ := v.findingOfType(v.admin, k.Type)
	got := []string{f.Severity, f.Check, f.Runbook, f.Resource, f.WaitsFor}
	if want := []string{want.doctor, k.Check, doctor.Runbook(k.Runbook), c.Resource, k.WaitsFor}; !slices.Equal(got, want) {
		v.t.Errorf("doctor: got %q, want %q", got, want)
	}
}

func (v kindViews) wantAlert(c health.Condition, byAgent bool) {
	for range 2 {
		v.w.Log.Clock.Advance(time.Second)
		v.w.RunLoop("announce changes of health conditions")
	}
	open, err := alert.List(v.t.Context(), v.w.Log.Store, "")
	v.must(err)

	var got, want []string
	for _, a := range open {
		if a.Type == c.Type {
			got = append(got, a.Severity.String())
		}
	}
	switch k, severity := c.Kind(), severityViews[c.Severity].alert; k.Alerting {
	case health.BySeverity:
		want = []string{severity.String()}
	case health.AdvanceNotice:
		want = []string{max(severity, events.Medium).String()}
	}
	if !slices.Equal(got, want) {
		v.t.Errorf("severities of its alerts: got %v, want %v", got, want)
	}

	if byAgent || len(want) > 0 && c.Severity == health.Error {
		v.wantText(v.w.Scrape(), `type="`+c.Type+`"`)
	}
}

func (v kindViews) wantTenantsApart(c health.Condition) {
	for _, path := range []string{"system", "tenants/-/diagnosis", "tenants/other/alerts"} {
		if got := v.getBody(v.stranger, path); strings.Contains(got, c.Message) {
			v.t.Errorf("another tenant sees it in %s: %s", path, got)
		}
	}

	ofSystem := c.Kind().OfSystem()
	if _, got := v.findingOfType(v.owner, c.Type); got == ofSystem {
		v.t.Errorf("the tenant's administrator sees it: got %t, want %t", got, !ofSystem)
	}
	if ofSystem {
		v.prints(2, "notify silence create known -c prod --until 1h --reason known --alert "+c.Type, "belongs to no tenant")
	}
}

func (v kindViews) wantNodeViews(c health.Condition) {
	n, err := v.w.Fleet.GetNode(v.t.Context(), c.Resource)
	v.must(err)

	report := v.getBody(v.admin, resource.Parent(c.Resource)+":checkReadiness")
	inReadiness := v.find(`"severity":"(\w+)","code":"`+c.Type+`","message":"sample`, report)

	got := []string{inReadiness, n.Conditions[0].Severity, n.Instance.Findings[0].Severity}
	if want := slices.Repeat([]string{c.Severity}, len(got)); !slices.Equal(got, want) {
		v.t.Errorf("severities in the views of the node: got %v, want %v", got, want)
	}
}

package requests_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	issuePath     = "/v1/tenants/default/certificates:issue"
	bindingsPath  = "/v1/tenants/default/roleBindings"
	evesRole      = `{"subject": "user:eve", "role": "administrator"}`
	evesLogin     = `{"username": "eve", "password": "Tall-green-ladder-47"}`
	approvalRules = "/v1/tenants/default/approvalRules:set"
)

// lagging is a controller on which eve administers the tenant default.
type lagging struct {
	*testing.T
	w        *resttest.World
	ada, eve caller
	// headers hold eve's credential, unless it is her certificate.
	headers []string
}

func newLagging(t *testing.T, o resttest.Options) *lagging {
	w := resttest.Start(t, o)
	return &lagging{T: t, w: w, ada: as(t, w, &w.Ada), eve: as(t, w, nil)}
}

// admin sends a request of ada that must succeed. It may run in the goroutine of a handler.
func (l *lagging) admin(method, path, body string) answer {
	l.Helper()
	a := l.ada.do(method, path, body)
	if a.status >= 300 {
		l.Errorf("%s %s: got %d %s, want success", method, path, a.status, a.body)
	}
	return a
}

// useKey creates eve with her role, and returns the name of her API key.
func (l *lagging) useKey() string {
	l.admin("POST", "/v1/system/users", evesLogin)
	l.admin("POST", bindingsPath, evesRole)
	key := l.admin("POST", "/v1/system/users/eve/apiKeys", `{"label": "script"}`)
	l.headers = []string{"Authorization", "Bearer " + key.text("key")}
	return key.text("name")
}

func (l *lagging) post(path, body string) answer { return l.eve.do("POST", path, body, l.headers...) }

func (l *lagging) issueBody() string {
	return fmt.Sprintf(`{"authority": "internal", "csr": %q}`, l.w.CSR("app.example"))
}

func (l *lagging) count(path string) int { return len(l.admin("GET", path, "").items()) }

// endings give eve an access, and return what ends it.
var endings = []struct {
	name   string
	status int
	give   func(l *lagging) (end func())
}{
	{"disabled user", 401, func(l *lagging) func() {
		l.useKey()
		return func() { l.admin("POST", "/v1/system/users/eve:disable", "") }
	}},
	{"deleted API key", 401, func(l *lagging) func() {
		key := l.useKey()
		return func() { l.admin("DELETE", "/v1/"+key, "") }
	}},
	{"revoked role", 403, func(l *lagging) func() {
		l.useKey()
		return func() { l.admin("POST", bindingsPath+":revoke", evesRole) }
	}},
	{"suspended tenant", 403, func(l *lagging) func() {
		l.useKey()
		return func() { l.admin("POST", "/v1/tenants/default:suspend", `{"reason": "incident"}`) }
	}},
	{"revoked client certificate", 403, func(l *lagging) func() {
		own, _, _ := l.w.Holder("eve", "administrator", "tenants/default")
		l.eve = as(l.T, l.w, &own)
		return func() {
			if err := l.w.People.RevokeAdmin(l.Context(), "eve", "test", "left"); err != nil {
				l.Error(err)
			}
		}
	}},
	{"new approval rule", 403, func(l *lagging) func() {
		l.useKey()
		return func() { l.admin("POST", approvalRules, `{"actions": ["grant-role"], "templates": ["application"]}`) }
	}},
}

func TestAnAccessThatEndedOnTheLeaderChangesNothingHere(t *testing.T) {
	const certificates = "/v1/tenants/default/certificates"
	for _, e := range endings {
		for _, path := range []string{issuePath, bindingsPath} {
			t.Run(e.name+path, func(t *testing.T) {
				t.Parallel()
				l := newLagging(t, resttest.Options{})
				end, body := e.give(l), `{"subject": "certificate:ada", "role": "viewer"}`
				if path == issuePath {
					body = l.issueBody()
				}
				before := l.count(certificates)

				l.w.Quorum.Lag(end)
				if a := l.post(path, body); a.status != e.status {
					t.Errorf("got %d %s, want %d", a.status, a.body, e.status)
				}
				if got := l.count(certificates); got != before {
					t.Errorf("got %d certificates, want %d", got, before)
				}
			})
		}
	}
}

func TestASessionThatEndedOnTheLeaderGetsNothingHere(t *testing.T) {
	l := newLagging(t, resttest.Options{})
	l.useKey()
	for _, path := range []string{issuePath, "/v1/account/apiKeys", "/v1/auth:refresh"} {
		session := l.eve.ok(200, l.eve.do("POST", "/v1/auth:login", evesLogin))
		l.headers = []string{"Authorization", "Bearer " + session.text("accessToken")}
		body := map[string]string{issuePath: l.issueBody(), "/v1/account/apiKeys": `{"label": "mine"}`,
			"/v1/auth:refresh": fmt.Sprintf(`{"refreshToken": %q}`, session.text("refreshToken"))}[path]

		l.w.Quorum.Lag(func() { l.admin("POST", "/v1/system/users/eve:logout", "") })
		if a := l.post(path, body); a.status != 401 {
			t.Errorf("%s: got %d %s, want 401", path, a.status, a.body)
		}
	}
}

func TestARetryGetsNoSecretOnceTheAccessHasEnded(t *testing.T) {
	l := newLagging(t, resttest.Options{})
	key := l.useKey()
	issued := l.eve.ok(201, l.post(issuePath, `{"authority": "internal", "serverKey": "P-384", "dns": ["app.example"]}`))
	take := "/v1/" + issued.text("name") + ":takeKey"
	l.headers = append(l.headers, "Idempotency-Key", "once")
	l.eve.ok(200, l.post(take, "{}"))

	l.w.Quorum.Lag(func() { l.admin("DELETE", "/v1/"+key, "") })
	l.eve.refused(401, "unknown-credential", l.post(take, "{}"))
}

func TestAnApprovalThatWasCancelledOnTheLeaderIssuesNothingHere(t *testing.T) {
	l := newLagging(t, resttest.Options{})
	l.useKey()
	l.admin("POST", approvalRules, `{"templates": ["application"]}`)
	body := l.issueBody()
	approval := "/v1/" + l.eve.refused(403, "approval-required", l.post(issuePath, body)).header.Get(plan.ApprovalHeader)
	l.admin("POST", approval+":approve", "{}")

	l.w.Quorum.Lag(func() {
		if a := l.post(approval+":cancel", "{}"); a.status != 200 {
			t.Errorf("cancel: got %d %s, want 200", a.status, a.body)
		}
	})
	l.eve.refused(403, "approval-required", l.post(issuePath, body))
}

func TestAClockThatJumpsDuringTheWaitForTheLeaderBlamesNoCaller(t *testing.T) {
	l := newLagging(t, resttest.Options{})
	l.admin("GET", "/v1/whoami", "") // opens the connection

	l.w.Quorum.Lag(func() {
		l.w.Log.Clock.Advance(400 * 24 * time.Hour)
		l.w.Quorum.SetHealth(consensus.Health{ClockWrong: fault.New(fault.Unavailable, "clock-wrong", "the clock is wrong")})
	})
	l.ada.refused(503, "clock-wrong", l.ada.do("POST", "/v1/system/users", evesLogin))
}

func TestALinearizableReadChecksTheCredentialAgain(t *testing.T) {
	l := newLagging(t, resttest.Options{})
	key := l.useKey()

	l.w.Quorum.Lag(func() { l.admin("DELETE", "/v1/"+key, "") })
	l.eve.refused(401, "unknown-credential", l.eve.do("GET", bindingsPath+"?consistency=linearizable", "", l.headers...))
}

func TestIssuingTakesNoSecondRoundTrip(t *testing.T) {
	l := newLagging(t, resttest.Options{})
	l.useKey()
	l.eve.ok(201, l.post(issuePath, l.issueBody()))

	before := l.w.Quorum.Looks()
	l.eve.ok(201, l.post(issuePath, l.issueBody()))
	if got := l.w.Quorum.Looks() - before; got != 0 {
		t.Errorf("got %d questions to the leader, want none", got)
	}
}

func TestAChangeOfAnotherAccessFailsNoCertificate(t *testing.T) {
	l := newLagging(t, resttest.Options{})
	l.useKey()
	before := l.count("/v1/tenants/default/certificates")
	for _, body := range []string{l.issueBody(), `{"authority": "internal", "serverKey": "P-384", "dns": ["app.example"]}`} {
		l.w.Quorum.Lag(func() {
			l.admin("POST", "/v1/system/users", fmt.Sprintf(`{"username": "user%d"}`, l.w.Log.Store.Applied()))
		})
		l.eve.ok(201, l.post(issuePath, body))
	}

	if got := l.count("/v1/tenants/default/certificates") - before; got != 2 {
		t.Errorf("got %d new certificates, want 2", got)
	}
	for _, e := range l.w.Log.Events(t) {
		if e.Result != events.OK {
			t.Errorf("got the audit event %+v, want only successes", e)
		}
	}
}

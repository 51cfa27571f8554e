package requests_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestRolesBindingsGroupsAndApplicationsGiveNoEscalation(t *testing.T) {
	w := resttest.New(t, nil)
	ada := as(t, w, &w.Ada)
	w.Cluster("prod")
	ada.post(201, "/v1/system/roles", `{"id":"hr","permissions":["role:*","roleBinding:*","group:*","application:*","node:get"]}`)
	ada.post(201, tenant+"/roles", `{"id":"renewer","permissions":["node:renew"]}`)
	ada.post(200, "/v1/system/groups/admins:update", `{"add":["certificate:ada"]}`)
	ada.post(201, tenant+"/roleBindings", `{"subject":"group:admins","role":"administrator"}`)
	harry := holder(t, w, "harry", "system/roles/hr", "system")
	for _, c := range [][2]string{
		{"/v1/system/roleBindings", `{"subject":"certificate:harry","role":"administrator"}`},
		{"/v1/" + prod + "/roleBindings", `{"subject":"certificate:harry","role":"renewer"}`},
		{tenant + "/roleBindings", `{"subject":"certificate:harry","role":"developer"}`},
		{tenant + "/roleBindings:revoke", `{"subject":"group:admins","role":"administrator"}`},
		{tenant + "/roles", `{"id":"mine","permissions":["node:*"]}`},
		{tenant + "/roles", `{"id":"mine","ownerPermissions":["certificate:issue"]}`},
		{"/v1/system/roles/hr:update", `{"permissions":["*"]}`},
		{tenant + "/roles/renewer:update", `{"permissions":["node:get"]}`},
		{"/v1/system/groups/admins:update", `{"add":["certificate:harry"]}`},
		{tenant + "/applications", `{"id":"mine","dns":["db.example"],"owners":["certificate:harry"]}`},
	} {
		if a := harry.refused(403, "not-allowed", harry.do("POST", c[0], c[1])); !strings.Contains(a.text("detail"), "pass on") {
			t.Errorf("%s: %s", c[0], a.body)
		}
	}
	harry.post(201, tenant+"/roles", `{"id":"reader","permissions":["node:get"]}`)
	harry.post(201, tenant+"/roleBindings", `{"subject":"group:corp/Prüfer, (EU)","role":"reader"}`)

	tom := holder(t, w, "tom", "administrator", "tenants/default")
	tom.refused(403, "not-allowed", tom.do("POST", "/v1/system/roleBindings", `{"subject":"certificate:tom","role":"viewer"}`))
	tom.refused(403, "system-role", tom.do("POST", tenant+"/roles/hr:update", `{"permissions":["*"]}`))
	ada.refused(403, "last-administrator",
		ada.do("POST", "/v1/system/roleBindings:revoke", `{"subject":"certificate:ada","role":"administrator"}`))
}

func TestTheLastAdministratorCannotBeDisabled(t *testing.T) {
	w := resttest.New(t, nil)
	ada := as(t, w, &w.Ada)
	const bindings, password = "/v1/system/roleBindings", `"password":"tulip gravel moon tax"`
	users := map[string]string{}
	for _, name := range []string{"Jürgen", "bob"} {
		users[name] = "/v1/" + ada.post(201, "/v1/system/users", `{"username":%q,%s}`, name, password).text("name")
		ada.post(201, bindings, `{"subject":"user:%s","role":"administrator"}`, name)
	}
	ada.post(200, users["Jürgen"]+":disable", "{}")
	if a := ada.do("POST", bindings+":revoke", `{"subject":"certificate:ada","role":"administrator"}`); a.status >= 300 {
		t.Fatal(string(a.body))
	}
	bob := as(t, w, nil)
	bob.c.Transport = bearer{bob.c.Transport, bob.post(200, "/v1/auth:login", `{"username":"bob",`+password+`}`).text("accessToken")}
	bob.refused(403, "last-administrator", bob.do("POST", users["bob"]+":disable", "{}"))
	bob.refused(403, "last-administrator", bob.do("POST", bindings+":revoke", `{"subject":"user:bob","role":"administrator"}`))
	bob.post(200, users["Jürgen"]+":enable", "{}")
	bob.post(200, users["bob"]+":disable", "{}")
}

func TestADeveloperReachesOnlyTheCertificatesOfTheirApplications(t *testing.T) {
	w := resttest.New(t, unlimited)
	ada, dora := as(t, w, &w.Ada), holder(t, w, "dora", "developer", "tenants/default")
	const issue = tenant + "/certificates:issue"
	request := func(more string, dns ...string) string {
		return fmt.Sprintf(`{"authority":"internal","csr":%q%s}`, w.CSR(dns...), more)
	}
	dora.refused(403, "not-allowed", dora.do("POST", issue, request("", "orders.example")))
	ada.post(201, tenant+"/authorities", `{"id":"second","regions":["eu"]}`)
	ada.post(201, tenant+"/applications", `{"id":"orders","dns":["orders.example","*.orders.test"],"owners":["certificate:dora"],
		"authority":"internal","templates":["application"]}`)
	watch := dora.watch(tenant + "/certificates?watch=true")
	mixed := ada.post(201, issue, `{"authority":"internal","serverKey":"P-384","dns":["orders.example","billing.example"]}`)
	own := dora.ok(201, dora.do("POST", issue, request("", "a.orders.test")))
	if e := watch.nextChange(); e.Object["name"] != own.text("name") {
		t.Errorf("the watch showed %+v", e)
	}

	for _, body := range []string{
		request("", "billing.example"),
		request("", "orders.example", "billing.example"),
		request(`,"subject":"cassandra"`, "orders.example"),
		request(`,"dns":["orders.example"],"ips":["10.0.0.1"]`),
		request(`,"dns":["orders.example"],"uris":["spiffe://` + resttest.TrustDomain + `/application/default/billing"]`),
		request(`,"profile":"server"`, "orders.example"),
		request(`,"renews":"`+mixed.text("name")+`"`, "orders.example"),
		strings.Replace(request("", "orders.example"), "internal", "second", 1),
		`{"authority":"internal","serverKey":"P-384","dns":["billing.example"]}`,
	} {
		for _, path := range []string{issue, issue + "?validateOnly=true"} {
			dora.refused(403, "not-allowed", dora.do("POST", path, body))
		}
	}
	for _, name := range []string{mixed.text("name"), "tenants/default/certificates/" + strings.Repeat("0", 64)} {
		dora.refused(403, "not-allowed", dora.get("/v1/"+name))
		for _, verb := range []string{":export", ":revoke", ":revoke?validateOnly=true", ":takeKey", ":discardKey"} {
			dora.refused(403, "not-allowed", dora.do("POST", "/v1/"+name+verb, "{}"))
		}
	}
	dora.refused(403, "not-allowed", dora.get(tenant+"/certificateKeys/"+mixed.text("keySha256")))
	dora.refused(403, "not-allowed", dora.do("POST", tenant+"/certificates:revoke", `{"keySha256":"`+mixed.text("keySha256")+`"}`))
	dora.refused(403, "not-allowed", dora.do("POST", tenant+"/applications/orders:update", `{"dns":["billing.example"]}`))

	made := dora.post(201, issue, `{"authority":"internal","serverKey":"P-384","dns":["orders.example"],"renews":%q}`, own.text("name"))
	dora.lists(tenant+"/certificates", made.text("uid"), own.text("uid"))
	dora.lists("/v1/tenants/-/certificateKeys", made.text("keySha256"))
	dora.post(200, "/v1/"+made.text("name")+":takeKey", "{}")
	dora.post(200, "/v1/"+own.text("name")+":export", "{}")
	dora.post(200, "/v1/"+own.text("name")+":revoke", `{"reason":"superseded"}`)

	ada.post(200, tenant+"/applications/orders:update", `{"dns":["orders.example"]}`)
	dora.refused(403, "not-allowed", dora.get("/v1/"+made.text("name")))
}

func TestAWatchEndsWithItsSession(t *testing.T) {
	w := resttest.New(t, nil)
	ada := as(t, w, &w.Ada)
	const credentials = `{"username":"Jürgen","password":"tulip gravel moon tax"}`
	ada.refused(404, "no-subject", ada.do("POST", tenant+"/roleBindings", `{"subject":"user:Jürgen","role":"viewer"}`))
	user := ada.post(201, "/v1/system/users", credentials)
	ada.post(201, tenant+"/roleBindings", `{"subject":"user:local/JU\u0308RGEN","role":"viewer"}`)

	jurgen := as(t, w, nil)
	jurgen.c.Transport = bearer{jurgen.c.Transport, jurgen.post(200, "/v1/auth:login", credentials).text("accessToken")}
	watch := jurgen.watch(tenant + "/clusters?watch=true")
	w.Cluster("prod")
	if e := watch.nextChange(); e.Object["name"] != prod {
		t.Fatalf("%+v", e)
	}
	session := ada.ok(200, ada.get("/v1/"+user.text("name")+"/sessions")).items()[0].(map[string]any)["name"].(string)
	if a := ada.do("POST", "/v1/"+session+":revoke", "{}"); a.status >= 300 {
		t.Fatal(string(a.body))
	}
	e := watch.nextChange()
	for e.Object["name"] == prod {
		e = watch.nextChange()
	}
	if e.Type != "ERROR" || e.Object["status"] != 401.0 {
		t.Fatalf("%+v", e)
	}
}

// bearer sends an access token with each request.
type bearer struct {
	http.RoundTripper
	token string
}

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+b.token)
	return b.RoundTripper.RoundTrip(r)
}

// laggingQuorum applies one more change when the controller catches up.
type laggingQuorum struct {
	rest.Quorum
	pending chan func()
}

func (q laggingQuorum) Linearize(ctx context.Context) error {
	select {
	case apply := <-q.pending:
		apply()
	default:
	}
	return q.Quorum.Linearize(ctx)
}

func TestALaggingControllerCatchesUpWithRoles(t *testing.T) {
	pending := make(chan func(), 1)
	w := resttest.New(t, func(d *rest.Deps, _ *server.Services) { d.Quorum = laggingQuorum{d.Quorum, pending} })
	vera := holder(t, w, "vera", "")
	later := func(command proto.Message) {
		pending <- func() {
			if _, err := w.Log.Propose(t.Context(), state.Proposal{Actor: "test", Command: command}); err != nil {
				t.Error(err)
			}
		}
	}
	later(&clusterv1.GrantRole{Subject: "certificate:vera", Role: "viewer", Scope: "system"})
	vera.ok(200, vera.get(tenant+"/clusters"))
	later(&clusterv1.RevokeRole{Subject: "certificate:vera", Role: "viewer", Scope: "system"})
	vera.refused(403, "not-allowed", vera.get(tenant+"/clusters?consistency=linearizable"))
	w.Quorum.Lose()
	vera.refused(403, "not-allowed", vera.get(tenant+"/clusters"))
}

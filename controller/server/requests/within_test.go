package requests_test

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	tenant = "/v1/tenants/default"
	prod   = "tenants/default/clusters/prod"
)

func (c caller) post(status int, path, body string, args ...any) answer {
	c.t.Helper()
	return c.ok(status, c.do("POST", path, fmt.Sprintf(body, args...)))
}

// lastNames follows all pages of a list, one item at a time.
func (c caller) lastNames(path string) (names []string) {
	c.t.Helper()
	for token := ""; ; {
		a := c.ok(200, c.get(path+"?pageSize=1&pageToken="+token))
		for _, item := range a.items() {
			names = append(names, resource.Last(item.(map[string]any)["name"].(string)))
		}
		if token = a.text("nextPageToken"); token == "" {
			return names
		}
	}
}

func (c caller) lists(path string, want ...string) {
	c.t.Helper()
	if got := c.lastNames(path); !slices.Equal(got, want) {
		c.t.Errorf("%s lists %q, want %q", path, got, want)
	}
}

// hiddenThings creates a cluster, an application and a tenant that have "hidden" in every name.
func hiddenThings(w *resttest.World, ada caller) {
	w.Join(w.Cluster("hidden"), "hidden-node")
	ada.post(200, tenant+"/clusters/hidden:freeze", `{"reason":"hidden"}`)
	ada.post(201, tenant+"/applications", `{"id":"hidden","dns":["hidden.example"]}`)
	ada.post(201, tenant+"/certificates:issue", `{"authority":"internal","serverKey":"P-384","dns":["hidden.example"]}`)
	ada.post(201, "/v1/tenants", `{"id":"hidden-t"}`)
	ada.post(201, "/v1/tenants/hidden-t/authorities", `{"id":"hidden","regions":["eu"]}`)
	ada.post(201, "/v1/tenants/hidden-t/clusters", `{"id":"hidden","authority":"hidden"}`)
	ada.post(201, "/v1/tenants/hidden-t/certificates:issue", `{"authority":"hidden","csr":%q}`, w.CSR("orders.example", "hidden.example"))
	ada.post(201, "/v1/tenants/hidden-t/roles", `{"id":"hidden","permissions":["node:get"]}`)
	w.Holder("hidden", "viewer", "tenants/hidden-t", "tenants/default/clusters/hidden")
}

func TestNoReadShowsATraceOfOtherScopes(t *testing.T) {
	w := resttest.New(t, unlimited)
	ada := as(t, w, &w.Ada)
	w.Join(w.Cluster("prod"), "n1")
	hiddenThings(w, ada)
	callers := []caller{holder(t, w, "carl", "administrator", prod), holder(t, w, "dora", "developer", "tenants/default")}
	ada.post(201, tenant+"/applications", `{"id":"orders","dns":["orders.example"],"owners":["certificate:dora"]}`)
	for _, op := range ada.operations() {
		if op.method != "GET" {
			continue
		}
		for _, path := range []string{op.in("default", "prod"), op.in("default", "-"), op.in("-", "-"), op.in("-", "prod")} {
			if strings.HasSuffix(path, "certificates:search") {
				path += "?query=example"
			}
			for i, c := range callers {
				if a := c.get(path); strings.Contains(string(a.body), "hidden") || a.status == 500 {
					t.Errorf("caller %d, %s: %d %.600s", i, path, a.status, a.body)
				}
			}
		}
	}
}

func TestAnotherClusterAnswersAsIfItDidNotExist(t *testing.T) {
	w := resttest.New(t, unlimited)
	w.Cluster("prod")
	w.Join(w.Cluster("prod-eu"), "n1")
	carl := holder(t, w, "carl", "administrator", prod)
	for _, op := range carl.operations() {
		if op.in("default", "prod-eu") == op.in("default", "prod-us") {
			continue
		}
		real := carl.refused(403, "not-allowed", carl.do(op.method, op.in("default", "prod-eu"), "{}"))
		missing := carl.refused(403, "not-allowed", carl.do(op.method, op.in("default", "prod-us"), "{}"))
		if real.text("detail") != strings.ReplaceAll(missing.text("detail"), "prod-us", "prod-eu") {
			t.Errorf("%s\n%s", real.body, missing.body)
		}
	}
	for _, cluster := range []string{"prod-eu", "prod-us", "tenants/other/clusters/prod"} {
		carl.refused(403, "not-allowed", carl.get(tenant+"/certificates?filter="+url.QueryEscape("cluster="+cluster)))
	}
	carl.refused(403, "not-allowed", carl.get("/v1/tenants/default%2Fclusters%2Fprod/clusters/prod-eu"))

	// A full name stands for its ID, and gives no more than that.
	byName := func(name string) answer {
		return carl.get("/v1/tenants/tenants%2Fdefault/clusters/" + url.PathEscape(name))
	}
	if got := byName("tenants/default/clusters/prod"); got.text("name") != "tenants/default/clusters/prod" {
		t.Errorf("by its name: %s", got.body)
	}
	carl.refused(403, "not-allowed", byName("tenants/default/clusters/prod-eu"))
	carl.refused(400, "bad-name", byName("tenants/other/clusters/prod"))
	carl.refused(400, "bad-name", byName("tenants/default/clusters/prod/../prod-eu"))
}

func TestListsArePagedWithinTheCallersScopes(t *testing.T) {
	w := resttest.New(t, unlimited)
	ada := as(t, w, &w.Ada)
	for _, id := range []string{"a", "a-b", "b", "c"} {
		cluster := w.Cluster(id)
		w.Join(cluster, id+"1")
		w.Join(cluster, id+"2")
	}
	hiddenThings(w, ada)
	const in = "tenants/default/clusters/"
	vera := holder(t, w, "vera", "viewer", in+"a", in+"a-b", in+"c")
	for _, path := range []string{tenant, "/v1/tenants/-"} {
		vera.lists(path+"/clusters", "a", "a-b", "c")
		vera.lists(path+"/trustDomains", "a", "a-b", "c")
		vera.lists(path+"/clusters/-/nodes", "a-b1", "a-b2", "a1", "a2", "c1", "c2")
		vera.lists(path + "/certificates")
	}
	tina := holder(t, w, "tina", "viewer", "tenants/hidden-t", "tenants/hidden-t/clusters/hidden", in+"b")
	tina.lists("/v1/tenants/-/clusters", "b", "hidden")
	tina.lists("/v1/tenants/-/authorities", "hidden")
	ada.lists("/v1/tenants/-/authorities", "internal", "hidden")
	if a := vera.ok(200, vera.get("/v1/system")); len(a.object["controllers"].([]any))+len(a.object["freezes"].([]any)) > 0 {
		t.Error(string(a.body))
	}
}

// nextChange skips bookmarks.
func (s *sse) nextChange() event {
	s.t.Helper()
	for {
		if e := s.next(); e.Type != "BOOKMARK" {
			return e
		}
	}
}

func TestAWatchShowsOneScopeAndEndsWithItsRole(t *testing.T) {
	w := resttest.New(t, nil)
	ada := as(t, w, &w.Ada)
	w.Cluster("prod")
	other := w.Cluster("other")
	vera := holder(t, w, "vera", "viewer", prod)
	watches := []*sse{vera.watch("/v1/tenants/-/clusters/-/nodes?watch=true"), vera.watch("/v1/events?watch=true")}
	w.Join(other, "n2")
	w.Join(prod, "n1")
	ada.post(204, "/v1/"+prod+"/roleBindings:revoke", `{"role":"viewer","subject":"certificate:vera"}`)
	for _, s := range watches {
		e := s.nextChange()
		for ; e.Type != "ERROR"; e = s.nextChange() {
			if name := e.Object["name"].(string); !strings.HasPrefix(name, prod+"/nodes/") && name != prod {
				t.Errorf("the watch showed %s", name)
			}
		}
		if e.Object["reason"] != "not-allowed" {
			t.Errorf("%+v", e)
		}
	}
}

func TestNamesInBodiesAreAuthorised(t *testing.T) {
	w := resttest.New(t, nil)
	ada := as(t, w, &w.Ada)
	w.Cluster("prod")
	hiddenThings(w, ada)
	foreign := "tenants/hidden-t/certificates/" + ada.lastNames("/v1/tenants/hidden-t/certificates")[0]
	tom := holder(t, w, "tom", "administrator", "tenants/default")
	const ca = "tenants/hidden-t/authorities/hidden"
	for _, c := range [][2]string{
		{"/clusters", `{"id":"x","authority":"` + ca + `"}`},
		{"/trustDomains/prod/rotations:plan", `{"authority":"` + ca + `"}`},
		{"/authorities", `{"id":"x","regions":["eu"],"parent":"ca:` + ca + `"}`},
		{"/authorities", `{"id":"x","regions":["eu"],"parent":"vault:pki"}`},
		{"/authorities/internal/issuers", `{"region":"us","parent":"vault:pki"}`},
		{"/authorities/x:import", `{"chain":"x","keyUri":"pkcs11:object=root"}`},
		{"/certificates:issue", `{"authority":"internal","csr":"` + w.CSR("a.example") + `","renews":"` + foreign + `"}`},
	} {
		tom.refused(403, "not-allowed", tom.do("POST", tenant+c[0], c[1]))
	}
	tom.refused(403, "wrong-tenant", tom.do("POST", tenant+"/applications", `{"id":"x","authority":"`+ca+`"}`))
	tom.refused(404, "no-role",
		tom.do("POST", tenant+"/roleBindings", `{"subject":"certificate:tom","role":"tenants/hidden-t/roles/hidden"}`))
}

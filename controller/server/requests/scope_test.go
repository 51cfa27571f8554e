package requests_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

func TestBelowATenantOrClusterThatDoesNotExistNothingIsRead(t *testing.T) {
	w := resttest.New(t, nil)
	w.Cluster("prod")
	c := as(t, w, &w.Ada)
	for path, reason := range map[string]string{
		"/v1/tenants/defualt/clusters/-/nodes": "no-tenant", "/v1/tenants/defualt/authorities": "no-tenant",
		"/v1/tenants/defualt/certificates":        "no-tenant",
		"/v1/tenants/default/clusters/pord/nodes": "no-cluster", "/v1/tenants/default/clusters/pord/rollouts": "no-cluster",
		"/v1/tenants/default/clusters/pord/nodes?watch=true":     "no-cluster",
		"/v1/tenants/default/certificates?filter=cluster%3Dpord": "no-cluster",
	} {
		a := c.refused(404, reason, c.get(path))
		if r := a.text("remedy"); !strings.Contains(r, `did you mean "default"?`) && !strings.Contains(r, `did you mean "prod"?`) {
			t.Errorf("%s: %s", path, a.body)
		}
	}
	for _, path := range []string{"/v1/tenants/-/clusters", "/v1/tenants/default/clusters/-/nodes",
		"/v1/tenants/default/clusters/prod/nodes", "/v1/tenants/default/certificates?filter=cluster%3Dprod",
		"/v1/tenants/-/certificates?filter=cluster%3Dprod", "/v1/system/certificates"} {
		c.ok(200, c.get(path))
	}
	c.ok(201, c.do("POST", "/v1/tenants", `{"id":"acme"}`))
	c.ok(200, c.get("/v1/tenants/acme/clusters"))
	w.Quorum.Lose()
	c.refused(503, "no-quorum", c.get("/v1/tenants/default/clusters/pord/nodes"))
}

package requests_test

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

func TestARouteWithoutADeclaredPermissionStopsTheStart(t *testing.T) {
	for _, permission := range []string{"", "thing:undeclared"} {
		func() {
			defer func() {
				if p := fmt.Sprint(recover()); !strings.Contains(p, "getThing") {
					t.Errorf("%q: %s", permission, p)
				}
			}()
			rest.New(rest.Deps{}, func(a *rest.API) {
				rest.Handle(a, huma.Operation{OperationID: "getThing", Method: http.MethodGet, Path: "/v1/thing"}, permission,
					func(context.Context, *struct{}) (*struct{}, error) { return nil, nil })
			})
		}()
	}
}

type operation struct{ method, path, permission string }

// operations returns every operation that needs a permission.
func (c caller) operations() (all []operation) {
	for path, item := range c.ok(200, c.get("/v1/openapi.json")).object["paths"].(map[string]any) {
		for method, op := range item.(map[string]any) {
			fields, _ := op.(map[string]any)
			if permission, _ := fields["x-csm-permission"].(string); strings.Contains(permission, ":") {
				all = append(all, operation{strings.ToUpper(method), path, permission})
			}
		}
	}
	if len(all) < 139 {
		c.t.Fatalf("only %d operations", len(all))
	}
	return all
}

var pathParameter = regexp.MustCompile(`\{\w+\}`)

// in fills the operation's path. Other parameters than these get a value that fits all of them.
func (op operation) in(tenant, cluster string) string {
	path := strings.NewReplacer("{tenant}", tenant, "{cluster}", cluster, "{trustDomain}", cluster, "{node}", "n1",
		"{certificate}", strings.Repeat("a", 64), "{key}", strings.Repeat("a", 64)).Replace(op.path)
	return pathParameter.ReplaceAllString(path, "1")
}

func unlimited(d *rest.Deps, _ *server.Services) { d.Limits.PerSecond, d.Limits.Burst = 1e6, 1e6 }

func holder(t *testing.T, w *resttest.World, name, role string, scopes ...string) caller {
	own, _, _ := w.Holder(name, role, scopes...)
	return as(t, w, &own)
}

func TestACallerWithoutARoleReachesNoOperation(t *testing.T) {
	w := resttest.New(t, unlimited)
	w.Cluster("prod")
	nobody, stranger := holder(t, w, "nobody", ""), as(t, w, nil)
	for _, op := range nobody.operations() {
		for _, path := range []string{op.in("default", "prod"), op.in("-", "-")} {
			nobody.refused(403, "not-allowed", nobody.do(op.method, path, "{}"))
			stranger.ok(401, stranger.do(op.method, path, "{}"))
		}
	}
	if a := nobody.ok(200, nobody.get("/v1/whoami")); a.text("role") != "none" || len(a.object["grants"].([]any)) > 0 {
		t.Fatal(string(a.body))
	}
}

func (c caller) permissions() (all []string) {
	for _, p := range c.ok(200, c.get("/v1/whoami")).object["grants"].([]any)[0].(map[string]any)["permissions"].([]any) {
		all = append(all, p.(string))
	}
	return all
}

// releasedViewer holds every permission of a route that a viewer of release 0e8e2e3 could call.
const releasedViewer = `anchor:get anchor:list auditEntry:list authority:get authority:list certificate:get certificate:list
certificateKey:get certificateKey:list cluster:checkHealth cluster:checkReadiness cluster:get cluster:list cluster:listClients
controller:get controller:list crl:get crl:list custodians:get dek:list drill:list drillRun:get drillRun:list event:watch
issuer:list kek:list node:get node:list policy:get policy:list region:get region:list request:get request:list rollout:get
rollout:list rotation:get rotation:list system:get systemRotation:get systemRotation:list template:get template:list
tenant:get token:get token:list trustDomain:get trustDomain:list upgrade:get vault:get vault:list`

func TestAViewerKeepsItsReleasedRights(t *testing.T) {
	w := resttest.New(t, nil)
	own, _, _ := w.Viewer("nagios")
	has := as(t, w, &own).permissions()
	for permission := range strings.FieldsSeq(releasedViewer) {
		if !slices.Contains(has, permission) {
			t.Errorf("a viewer lost %s", permission)
		}
	}
	for _, permission := range []string{"joinToken:list", "controllerJoinToken:list", "backup:list", "backup:get"} {
		if slices.Contains(has, permission) {
			t.Errorf("a viewer gained %s", permission)
		}
	}
}

func TestViewersAndAuditorsHoldOnlyReads(t *testing.T) {
	w := resttest.New(t, nil)
	// A report only reads, with the rights of its caller.
	reads := regexp.MustCompile(`:(get|list|watch|check|prove|verify|export|search|review)\w*$|^report:run$`)
	for _, role := range []string{"viewer", "auditor"} {
		for _, permission := range holder(t, w, role, role, "system").permissions() {
			if !reads.MatchString(permission) {
				t.Errorf("the %s has %s", role, permission)
			}
		}
	}
}

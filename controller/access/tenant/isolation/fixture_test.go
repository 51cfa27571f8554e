package isolation

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/controller/server/resttest/spec"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The caller administers the tenant own. canary is part of the other tenant's name and of all that it names itself.
const (
	own    = "own"
	canary = "zzcanary"
	other  = canary + "-t"
)

type fixture struct {
	*testing.T
	world *resttest.World
	doc   *spec.Document
	ops   []*spec.Operation
	// admin administers the system, and caller only the tenant own.
	admin, caller *tls.ConnectionState
	// names holds a tenant's resources by the path of their collection, such as /v1/tenants/{tenant}/clusters.
	names map[string]map[string][]string
	// known holds the body fields of a tenant for which no example fits.
	known map[string]map[string]any
}

type response struct {
	status int
	reason string
	text   string
}

func newFixture(t *testing.T) *fixture {
	w := resttest.New(t, func(d *rest.Deps, s *server.Services) {
		s.Config.RequirePlan = false // a missing plan must not be what stops an outsider
		d.Limits = rest.Limits{PerSecond: 1e9, Burst: 1e9, Bookmark: time.Millisecond}
	})
	holder, _, _ := w.Holder("mallory", "administrator", "tenants/"+own)
	f := &fixture{T: t, world: w, admin: connection(t, w.Ada), caller: connection(t, holder),
		names: map[string]map[string][]string{}, known: map[string]map[string]any{}}
	var err error
	if f.doc, err = spec.Parse([]byte(f.send(f.admin, "GET", "/v1/openapi.json", nil).text)); err != nil {
		t.Fatal(err)
	}
	f.ops = f.doc.Operations()
	sink := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(sink.Close)
	f.populate(own, "mine", sink.URL)
	f.expect(201, f.admin, "/v1/tenants", map[string]any{"id": other})
	f.populate(other, canary+"-x", sink.URL)
	return f
}

func connection(t *testing.T, c tls.Certificate) *tls.ConnectionState {
	chain, err := certificate.ParseAll(c.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.ConnectionState{PeerCertificates: chain}
}

func (f *fixture) request(ctx context.Context, as *tls.ConnectionState, method, url string, body any) *http.Request {
	var payload []byte
	if body != nil {
		payload, _ = json.Marshal(body)
	}
	r := httptest.NewRequestWithContext(ctx, method, url, bytes.NewReader(payload))
	r.TLS = as
	r.Header.Set("Content-Type", "application/json")
	return r
}

func (f *fixture) send(as *tls.ConnectionState, method, url string, body any) response {
	w := httptest.NewRecorder()
	f.world.Handler.ServeHTTP(w, f.request(f.Context(), as, method, url, body))
	out := response{status: w.Code, text: w.Body.String()}
	if w.Code >= 400 {
		var problem struct{ Reason string }
		_ = json.Unmarshal(w.Body.Bytes(), &problem)
		out.reason = problem.Reason
	}
	return out
}

// populate gives a tenant one resource of each kind, named id.
func (f *fixture) populate(tenant, id, url string) {
	type fields = map[string]any
	base, dns := "/v1/tenants/"+tenant, []string{id + ".example"}
	post := func(want int, path string, body fields) {
		if r := f.send(f.admin, "POST", base+path, body); r.status != want {
			f.Fatalf("%s: %d %s", path, r.status, r.text)
		}
	}
	f.known[tenant] = fields{"id": id, "authority": id, "node": id, "csr": f.world.CSR(dns...), "text": "base: server\n",
		"reason": id, "region": "eu", "planHash": strings.Repeat("0", 64), "url": url, "role": "viewer", "subject": "user:" + id,
		"pem": string(f.world.ForeignCA()), "expireTime": "2026-04-01T00:00:00Z"}
	post(201, "/authorities", fields{"id": id, "regions": []string{"eu"}})
	post(201, "/clusters", fields{"id": id, "authority": id})
	f.world.Join("tenants/"+tenant+"/clusters/"+id, id).HangUpOnCQL()
	post(201, "/certificates:issue", fields{"authority": id, "serverKey": "P-384", "dns": dns, "subject": id})
	post(201, "/templates/"+id+"/versions", fields{"text": "base: server\ndescription: " + id + "\n"})
	post(201, "/policies/"+id+"/versions", fields{"text": "rules:\n- {name: " + id + ", require: 'true', message: never}\n"})
	post(200, "/approvalRules:set", fields{"templates": []string{id}})
	post(403, "/certificates:issue", fields{"authority": id, "csr": f.known[tenant]["csr"], "template": id})

	// All other collections get what their examples create.
	f.names[tenant] = map[string][]string{}
	for _, op := range f.ops {
		if op.Method != "GET" || !op.InTenant() || !op.Takes("pageSize") || strings.Contains(op.Path, ":") {
			continue
		}
		path := f.fill(op.Path, tenant, tenant)
		if create := f.doc.Paths[op.Path]["post"]; create != nil && len(f.list(path)) == 0 {
			f.send(f.admin, "POST", path, f.body(create, tenant))
		}
		f.names[tenant][op.Path] = f.list(path)
	}
}

// list returns the names in a collection. Names with the canary come first, ahead of what is built in.
func (f *fixture) list(path string) (names []string) {
	var page struct{ Items []struct{ Name string } }
	_ = json.Unmarshal([]byte(f.send(f.admin, "GET", path, nil).text), &page)
	for _, item := range page.Items {
		if strings.HasPrefix(item.Name, "tenants/") {
			names = append(names, item.Name)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return strings.Count(b, canary) - strings.Count(a, canary) })
	return names
}

var pathParameter = regexp.MustCompile(`\{\w+\}`)

// fill returns a path below the tenant in, with the IDs of the resources of the tenant from.
func (f *fixture) fill(path, in, from string) string {
	out := path
	for _, at := range slices.Backward(pathParameter.FindAllStringIndex(path, -1)) {
		id := strings.Repeat("1", 63)
		switch collection := path[:at[0]-1]; {
		case collection == "/v1/tenants":
			id = in
		case len(f.names[from][collection]) > 0:
			id = resource.Last(f.names[from][collection][0])
		case strings.HasSuffix(collection, "/versions"), strings.HasSuffix(collection, "/crls"):
			id = "1"
		}
		out = out[:at[0]] + id + out[at[1]:]
	}
	return out
}

// body returns the smallest body of an operation, with the names of a tenant.
func (f *fixture) body(op *spec.Operation, tenant string) any {
	s := f.doc.BodySchema(op)
	if s == nil {
		return nil
	}
	body := f.doc.Sample(s, "", f.known[tenant])
	if object, ok := body.(map[string]any); ok && s.Properties["csr"] != nil {
		object["csr"] = f.known[tenant]["csr"]
	}
	return body
}

// firstEvents opens a watch from the first revision, and returns what it sends up to its first bookmark.
func (f *fixture) firstEvents(path string) response {
	ctx, cancel := context.WithCancel(f.Context())
	defer cancel()
	w := &watchRecorder{ResponseRecorder: httptest.NewRecorder(), cancel: cancel}
	done := make(chan struct{})
	go func() {
		defer close(done)
		f.world.Handler.ServeHTTP(w, f.request(ctx, f.caller, "GET", path+"?watch=true&since=1", nil))
	}()
	for {
		select {
		case <-done:
			return response{status: w.Code, text: w.Body.String()}
		case <-time.After(time.Millisecond):
			f.world.Log.Clock.Advance(time.Millisecond)
		}
	}
}

type watchRecorder struct {
	*httptest.ResponseRecorder
	cancel func()
}

func (w *watchRecorder) Flush() {
	if strings.Contains(w.Body.String(), "BOOKMARK") {
		w.cancel()
	}
}

package guarantees

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"maps"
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

type object = map[string]any

// fixture is a controller whose collections hold two resources each, as far as requests can create them.
type fixture struct {
	*testing.T
	world *resttest.World
	doc   *spec.Document
	ops   []*spec.Operation
	admin *tls.ConnectionState
	// sink answers at every address that a resource names.
	sink *httptest.Server
	// created holds the names that the fixture has added, by the path of their collection in the document.
	created map[string][]string
}

type response struct {
	status int
	header http.Header
	text   string
	body   object
}

func (r response) ok() bool { return r.status < 300 }

func (r response) reason() any { return r.body["reason"] }

func (r response) items() []any { items, _ := r.body["items"].([]any); return items }

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	w := resttest.New(t, func(d *rest.Deps, s *server.Services) {
		s.Config.RequirePlan = false // a grave request must reach its handler, also if it has no valid plan
		d.Limits = rest.Limits{PerSecond: 1e9, Burst: 1e9}
	})
	chain, err := certificate.ParseAll(w.Ada.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{T: t, world: w, admin: &tls.ConnectionState{PeerCertificates: chain}, sink: httptest.NewServer(http.NotFoundHandler()),
		created: map[string][]string{}}
	t.Cleanup(f.sink.Close)
	if f.doc, err = spec.Parse([]byte(f.get("/v1/openapi.json").text)); err != nil {
		t.Fatal(err)
	}
	f.ops = f.doc.Operations()
	f.populate()
	return f
}

func (f *fixture) request(ctx context.Context, method, url string, body any, header ...string) *http.Request {
	var payload []byte
	if body != nil {
		payload, _ = json.Marshal(body)
	}
	r := httptest.NewRequestWithContext(ctx, method, url, bytes.NewReader(payload))
	r.TLS = f.admin
	r.Header.Set("Content-Type", "application/json")
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return r
}

func (f *fixture) send(method, url string, body any, header ...string) response {
	w := httptest.NewRecorder()
	f.world.Handler.ServeHTTP(w, f.request(f.Context(), method, url, body, header...))
	r := response{status: w.Code, header: w.Header(), text: w.Body.String()}
	_ = json.Unmarshal(w.Body.Bytes(), &r.body) // some responses are files
	return r
}

func (f *fixture) get(url string) response { return f.send("GET", url, nil) }

func (f *fixture) operation(id string) *spec.Operation {
	i := slices.IndexFunc(f.ops, func(op *spec.Operation) bool { return op.ID == id })
	if i < 0 {
		f.Fatalf("there is no operation %s", id)
	}
	return f.ops[i]
}

// call sends an operation's body for the nth resource, with some more fields.
func (f *fixture) call(op *spec.Operation, n int, more object, header ...string) response {
	body := f.body(op, n)
	maps.Copy(body, more)
	if body == nil {
		return f.send(op.Method, f.fill(op.Path), nil, header...)
	}
	return f.send(op.Method, f.fill(op.Path), body, header...)
}

func (f *fixture) mustCall(id string, n int, more object) response {
	r := f.call(f.operation(id), n, more)
	if !r.ok() {
		f.Errorf("%s: %d %.400s", id, r.status, r.text)
	}
	return r
}

var pathParameter = regexp.MustCompile(`\{\w+\}`)

// fill replaces each parameter of a path by the ID of a resource: one that the fixture created, or else any.
func (f *fixture) fill(path string) string {
	at := pathParameter.FindAllStringIndex(path, -1)
	if at == nil {
		return path
	}
	from, to := at[len(at)-1][0], at[len(at)-1][1]
	collection, id := path[:from-1], firstID
	parent := f.fill(collection)
	if names := f.created[collection]; len(names) > 0 {
		id = resource.Last(names[0])
	} else if strings.HasSuffix(collection, "/versions") {
		id = "1"
	} else if names := f.names(parent); len(names) > 0 {
		id = resource.Last(names[0])
	}
	return parent + "/" + id + path[to:]
}

func (f *fixture) names(url string) (names []string) {
	for _, item := range f.get(url).items() {
		if name, ok := item.(object)["name"].(string); ok {
			names = append(names, name)
		}
	}
	return names
}

// target returns a path without its verb.
func target(path string) string {
	before, _, _ := strings.Cut(path, ":")
	return before
}

// reader returns the GET operation on the target of an operation, or nil.
func (f *fixture) reader(op *spec.Operation) *spec.Operation {
	return f.doc.Paths[target(op.Path)]["get"]
}

// creates reports whether an operation is the POST of a collection.
func (f *fixture) creates(op *spec.Operation) bool {
	return op.Method == "POST" && op.Path == target(op.Path) && f.reader(op) != nil && f.doc.Lists(f.reader(op))
}

// exceptions holds the operations to which a promise does not apply. A key lists IDs, and its value is the reason.
type exceptions map[string]string

func (e exceptions) has(op *spec.Operation) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(e)), func(ids string) bool { return slices.Contains(strings.Fields(ids), op.ID) })
}

// demand fails if an operation breaks a promise without an exception, or has an exception that it does not need.
func (f *fixture) demand(op *spec.Operation, kept bool, e exceptions, format string, args ...any) {
	f.Helper()
	if !kept && !e.has(op) {
		f.Errorf("%s "+format, append([]any{op.ID}, args...)...)
	} else if kept && e.has(op) {
		f.Errorf("%s needs its exception no longer", op.ID)
	}
}

// replay returns the objects that a watch from the first revision sends, by name.
func (f *fixture) replay(url string) map[string]object {
	ctx, cancel := context.WithTimeout(f.Context(), 10*time.Second) // a watch without events sends no bookmark
	defer cancel()
	w := &untilBookmark{httptest.NewRecorder(), cancel}
	f.world.Handler.ServeHTTP(w, f.request(ctx, "GET", url+"?watch=true&since=1", nil))
	all := map[string]object{}
	for line := range strings.Lines(w.Body.String()) {
		var event struct{ Object object }
		if json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &event) == nil && event.Object != nil {
			name, _ := event.Object["name"].(string)
			all[name] = event.Object
		}
	}
	return all
}

type untilBookmark struct {
	*httptest.ResponseRecorder
	cancel func()
}

func (w *untilBookmark) Flush() {
	if strings.Contains(w.Body.String(), "BOOKMARK") {
		w.cancel()
	}
}

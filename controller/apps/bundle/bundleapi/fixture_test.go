package bundleapi_test

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundleapi"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

type fields = map[string]any

const (
	tenant = "/v1/tenants/default"
	orders = tenant + "/bundles/orders-prod"
)

// fixture has the cluster prod, and the application orders of the developer alice. The ring asks for no login, so that the
// routes need no Cassandra. test/e2e/applications covers the roles.
type fixture struct {
	*testing.T
	world      *resttest.World
	cluster    string
	alice, bob tls.Certificate
	// service sees the ring as ring does.
	service *lifecycle.Service
	ring    *fakeRing
	// key is the Idempotency-Key of the next requests.
	key string
}

// fakeRing logs clients in by password. It fails to make roles while down is set.
type fakeRing struct {
	down   error
	logins []database.Login
}

func (*fakeRing) Capabilities(context.Context, string) (database.Capabilities, error) {
	return database.Capabilities{Login: database.LoginPassword}, nil
}

func (*fakeRing) Check(context.Context, string, database.Login) ([]string, error) { return nil, nil }

func (*fakeRing) OpenSessions(context.Context, string) database.OpenSessions {
	return database.OpenSessions{}
}

func (r *fakeRing) Ensure(_ context.Context, _ string, l database.Login, _ string) error {
	r.logins = append(r.logins, l)
	return r.down
}

func newFixture(t *testing.T) *fixture { return startFixture(t, false) }

// startFixture stays at release 1.2 if isEarlier is set.
func startFixture(t *testing.T, isEarlier bool) *fixture {
	f := &fixture{T: t, ring: &fakeRing{}}
	f.world = resttest.Start(t, resttest.Options{Unfinalized: isEarlier, Change: func(_ *rest.Deps, s *server.Services) {
		f.service = &lifecycle.Service{Env: s.Env, Database: f.ring, Fleet: s.Fleet, Authorities: s.Authorities, Issuance: s.Issuance,
			Keyring: s.Keyring, Ledger: s.Ledger}
	}})

	f.cluster = f.world.Cluster("prod")
	f.post(f.world.Ada, tenant+"/clusters/prod/gateways", fields{"id": "main", "host": "cql.example"}, 201)
	node := f.world.Join(f.cluster, "n1")
	node.Instance.Authenticator = "AllowAllAuthenticator"
	node.Report()
	f.alice, _, _ = f.world.Holder("alice", "developer", "tenants/default")
	f.bob, _, _ = f.world.Holder("bob", "developer", "tenants/default")
	f.post(f.world.Ada, tenant+"/applications", fields{"id": "orders", "owners": []string{"certificate:alice"}}, 201)
	f.post(f.world.Ada, tenant+"/applications", fields{"id": "billing", "owners": []string{"certificate:bob"}}, 201)
	return f
}

// send checks the status of a request, and that its answer holds some words.
func (f *fixture) send(as *tls.Certificate, method, path string, body fields, status int, words ...string) []byte {
	f.Helper()
	var payload io.Reader
	if body != nil {
		encoded, _ := json.Marshal(body)
		payload = bytes.NewReader(encoded)
	}
	r, _ := http.NewRequestWithContext(f.Context(), method, f.world.Server.URL+path, payload)
	r.Header.Set("Content-Type", "application/json")
	if f.key != "" {
		r.Header.Set(rest.HeaderIdempotency, f.key)
	}
	response, err := f.world.Client(as).Do(r)
	f.must(err)
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	f.must(err)
	if response.StatusCode != status {
		f.Fatalf("%s %s: %d, want %d: %.600s", method, path, response.StatusCode, status, answer)
	}
	for _, word := range words {
		if !bytes.Contains(answer, []byte(word)) {
			f.Errorf("%s %s: %q is not in %s", method, path, word, answer)
		}
	}
	return answer
}

func (f *fixture) post(as tls.Certificate, path string, body fields, status int, words ...string) []byte {
	f.Helper()
	return f.send(&as, "POST", path, body, status, words...)
}

func (f *fixture) get(as tls.Certificate, path string, status int, words ...string) []byte {
	f.Helper()
	return f.send(&as, "GET", path, nil, status, words...)
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func decode[T any](f *fixture, answer []byte) (v T) {
	f.Helper()
	f.must(json.Unmarshal(answer, &v))
	return v
}

// create asks for the bundle orders-prod, with more fields.
func (f *fixture) create(as tls.Certificate, more fields, status int, words ...string) {
	f.Helper()
	body := fields{"application": "orders", "cluster": "prod", "allowUnrevocable": true}
	for name, value := range more {
		body[name] = value
	}
	f.post(as, tenant+"/bundles", body, status, words...)
}

func (f *fixture) download(as tls.Certificate, path string) []byte {
	f.Helper()
	return decode[bundleapi.BundleFile](f, f.post(as, path+":download", fields{}, 200)).Archive
}

// file returns a file of a zip archive, or nil.
func (f *fixture) file(archive []byte, name string) []byte {
	r, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	f.must(err)
	data, _ := fs.ReadFile(r, name)
	return data
}

// after lets time pass, and checks the states of a bundle's versions.
func (f *fixture) after(d time.Duration, path, want string) bundleapi.Bundle {
	f.Helper()
	f.world.Pass(d)
	f.world.RunLoop("end bundles")
	b := decode[bundleapi.Bundle](f, f.get(f.world.Ada, path, 200))
	var states []string
	for _, v := range b.Versions {
		states = append(states, v.State)
	}
	if got := b.State + ": " + strings.Join(states, " "); got != want {
		f.Fatalf("the bundle is %q, want %q", got, want)
	}
	return b
}

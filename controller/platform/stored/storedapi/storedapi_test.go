package storedapi_test

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// The tests use real features: scans for a tenant's collection, and gateways for a cluster's.
const scans = "tenants/default/scans"

type admin struct {
	*testing.T
	w      *resttest.World
	client *http.Client
}

type answer struct {
	Name, Owner, Host, Reason, NextPageToken string
	Items                                    []answer
	etag                                     string
}

func newAdmin(t *testing.T) admin {
	w := resttest.New(t, nil)
	own := w.Admin("root")
	a := admin{t, w, w.Client(&own)}
	a.want(204, "POST", "system/scanRanges:allow", `{"tenant": "default", "range": "10.2.0.0/16"}`)
	return a
}

func (a admin) want(status int, method, path, body string) (out answer) {
	a.Helper()
	request, err := http.NewRequestWithContext(a.Context(), method, a.w.Server.URL+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		a.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := a.client.Do(request)
	if err != nil {
		a.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && len(text) > 0 {
		err = json.Unmarshal(text, &out)
	}
	if err != nil || response.StatusCode != status {
		a.Fatalf("%s %s: got %d and %v, want %d\n%s", method, path, response.StatusCode, err, status, text)
	}
	out.etag = response.Header.Get("ETag")
	return out
}

func (a admin) createScan(id string) answer {
	a.Helper()
	return a.want(201, "POST", scans, `{"id": "`+id+`", "targets": ["10.2.0.1"]}`)
}

func TestAResourceIsCreatedChangedAndDeleted(t *testing.T) {
	a := newAdmin(t)
	created := a.createScan("office")
	if read := a.want(200, "GET", created.Name, ""); read.etag == "" || read.etag != created.etag {
		t.Errorf("the ETag is %s after the creation, and %s in a read", created.etag, read.etag)
	}
	const change = `{"targets": ["10.2.0.1"], "owner": "group:dba"}`
	a.want(200, "POST", created.Name+":update?validateOnly=true", change)
	if read := a.want(200, "GET", created.Name, ""); read.Owner != "" {
		t.Errorf("after a dry run: %+v", read)
	}
	if updated := a.want(200, "POST", created.Name+":update", change); updated.Owner != "group:dba" || updated.etag == created.etag {
		t.Errorf("after the update: %+v", updated)
	}
	a.want(204, "DELETE", created.Name, "")
	for _, request := range [][3]string{{"GET"}, {"GET", "/endpoints"}, {"DELETE"}, {"POST", ":run"}, {"POST", ":update", change}} {
		if got := a.want(404, request[0], created.Name+request[1], request[2]); got.Reason != "no-scan" {
			t.Errorf("%v: %+v", request, got)
		}
	}
}

func TestAListComesInPagesByName(t *testing.T) {
	a := newAdmin(t)
	for _, id := range []string{"c", "a", "b"} {
		a.createScan(id)
	}
	const list = "tenants/-/scans?pageSize=2"
	first := a.want(200, "GET", list, "")
	last := a.want(200, "GET", list+"&pageToken="+first.NextPageToken, "")
	if len(first.Items) != 2 || len(last.Items) != 1 || last.Items[0].Name != scans+"/c" || last.NextPageToken != "" {
		t.Errorf("%+v, then %+v", first, last)
	}
	a.want(400, "GET", list+"&filter=owner=x", "")
}

func TestAMistypedNameChangesNothing(t *testing.T) {
	a := newAdmin(t)
	office := a.createScan("office").Name
	for _, path := range []string{office + ":run-now", office + "%2Fx", office + strings.Repeat("e", 60)} {
		a.want(400, "DELETE", path, "")
	}
	a.want(400, "POST", scans, `{"id": "My Office", "targets": ["10.2.0.1"]}`)
	a.want(400, "POST", "tenants/-/scans", `{"id": "lab", "targets": ["10.2.0.1"]}`)
	if all := a.want(200, "GET", "tenants/-/scans", "").Items; len(all) != 1 {
		t.Errorf("%+v", all)
	}
}

func TestAResourceOfAClusterIsChangedInPlace(t *testing.T) {
	a := newAdmin(t)
	gateways := a.w.Cluster("prod") + "/gateways"
	a.want(201, "POST", gateways, `{"id": "main", "host": "a.example.com"}`)
	a.want(201, "POST", gateways, `{"id": "spare", "host": "b.example.com"}`)
	a.want(200, "POST", gateways+"/main:update", `{"host": "a.example.com", "cqlPort": 9042}`)
	if got := a.want(409, "POST", gateways+"/main:update", `{"host": "b.example.com"}`); got.Reason != "gateway-port-used" {
		t.Errorf("onto the ports of another: %+v", got)
	}
	a.want(200, "POST", gateways+"/main:update", `{"host": "c.example.com"}`)
	if all := a.want(200, "GET", "tenants/default/clusters/-/gateways", "").Items; len(all) != 2 || all[0].Host != "c.example.com" {
		t.Errorf("%+v", all)
	}
}

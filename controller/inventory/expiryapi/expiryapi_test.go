package expiryapi_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/inventory/expiryapi"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

func TestCertificatesAreCountedInTheWeekOfTheirExpiry(t *testing.T) {
	w := resttest.New(t, nil)
	call := func(c *http.Client, method, path, body string, out any) {
		t.Helper()
		r, _ := http.NewRequestWithContext(t.Context(), method, w.Server.URL+"/v1/tenants/default/"+path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
		res, err := c.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if err := json.NewDecoder(res.Body).Decode(out); err != nil || res.StatusCode >= 300 {
			t.Fatalf("%s: status %d, %v", path, res.StatusCode, err)
		}
	}
	admin := w.Client(&w.Ada)
	for _, validity := range []string{"2d", "3d", "10d"} {
		request, _ := json.Marshal(map[string]string{"authority": "internal", "csr": w.CSR("app.example"), "validity": validity})
		call(admin, http.MethodPost, "certificates:issue", string(request), new(any))
	}
	agent := w.Join(w.Cluster("prod"), "n1")
	agent.Store.NotAfter = timestamppb.New(w.Log.Clock.Now().Add(90 * 24 * time.Hour))
	agent.Install()

	var got expiryapi.Expiries
	call(admin, http.MethodGet, "expiries", "", &got)
	if len(got.Weeks) != 13 || got.Weeks[0].Applications != 2 || got.Weeks[1].Applications != 1 {
		t.Fatalf("applications: %+v", got.Weeks)
	}
	if last := got.Weeks[12]; last.Nodes != 1 || last.Applications != 0 {
		t.Errorf("the week of the node's 90-day certificate: %+v", last)
	}
}

package requests_test

import (
	"crypto/x509"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

func TestAnIssuersRevocationListsAreShownDownloadedAndBuilt(t *testing.T) {
	w := resttest.New(t, nil)
	c := as(t, w, &w.Ada)
	issuers := c.ok(200, c.get("/v1/tenants/default/authorities/internal/issuers")).items()
	issuing := issuers[1].(map[string]any)["name"].(string)
	path := "/v1/" + issuing + "/crls"
	lists := c.ok(200, c.get(path)).items()
	if len(lists) != 16 || len(c.ok(200, c.get("/v1/"+issuers[0].(map[string]any)["name"].(string)+"/crls")).items()) != 2 {
		t.Fatalf("%d lists: %v", len(lists), lists)
	}
	for _, id := range []string{"0", "7-delta"} {
		l, err := x509.ParseRevocationList([]byte(c.ok(200, c.get(path+"/"+id+":download")).body))
		if err != nil || len(l.RevokedCertificateEntries) != 0 {
			t.Errorf("%s: %v", id, err)
		}
	}
	for _, id := range []string{"8", "x", "-1", "0-other"} {
		if a := c.get(path + "/" + id + ":download"); a.status != 404 {
			t.Errorf("%s: %d %s", id, a.status, a.body)
		}
	}
	w.Log.Clock.Advance(5e9)
	number := func(l any) string { return l.(map[string]any)["number"].(string) }
	tried := c.ok(200, c.do("POST", path+":build?validateOnly=true", "")).items()
	built := c.ok(200, c.do("POST", path+":build", "")).items()
	if number(tried[0]) != number(lists[0]) || number(built[0]) <= number(lists[0]) || !strings.HasPrefix(number(built[0]), "0x") {
		t.Errorf("list %s, tried %s, built %s", number(lists[0]), number(tried[0]), number(built[0]))
	}
}

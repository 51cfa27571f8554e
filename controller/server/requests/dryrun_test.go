package requests_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// bodies holds request bodies for the operations that need more than a reason. Some have several, to cover a refusal.
var bodies = map[string][]string{
	"addCrossCertificate": {`{"chain":"nothing"}`},
	"addAnchor":           {`{"pem":"nothing","owner":"pki","reason":"x","expireTime":"2026-05-01T00:00:00Z"}`},
	"approveController": {`{"fingerprint":"` + strings.Repeat("00", 32) + `"}`,
		`{"fingerprint":"` + strings.Repeat("ab", 32) + `"}`},
	"createAuthority": {`{"id":"Bad Name"}`, `{"id":"internal"}`, `{"id":"second","regions":["us"]}`},
	"createCluster": {`{"id":"test","authority":"absent"}`, `{"id":"prod","authority":"internal"}`,
		`{"id":"test","authority":"internal"}`},
	"createControllerJoinToken": {`{"ttl":"soon"}`, `{}`},
	"createIssuer":              {`{"region":"Bad Region"}`, `{"region":"ap"}`},
	"createJoinToken": {`{"node":"N_8","dns":["n8.example"]}`, `{"node":"n9","dns":["bad name!!"]}`,
		`{"node":"n9","dns":["n9.example"]}`},
	"crossSignCA":          {`{"certificate":"nothing"}`},
	"giveGrace":            {`{"reason":"x","until":"2036-01-01T00:00:00Z"}`, `{"reason":"x","until":"2026-03-02T00:00:00Z"}`},
	"importAuthority":      {`{"key":"bm90aGluZw==","chain":"nothing"}`},
	"installIssuer":        {`{"chain":"nothing"}`},
	"issueCertificate":     {`{"csr":"nothing","authority":"internal"}`},
	"requestIssuer":        {`{"region":"eu"}`},
	"retireRotation":       {`{"planHash":"` + strings.Repeat("0", 64) + `","reason":"x"}`},
	"retireSystemRotation": {`{"planHash":"` + strings.Repeat("0", 64) + `","reason":"x"}`},
	"setAsideRotation":     {`{"member":"n1","incarnation":1,"reason":"x"}`},
	"setNodeNames":         {`{"dns":["bad name!!"]}`, `{"dns":["n1.example"]}`},
	"signCA":               {`{"csr":"nothing"}`},
	"startRollout":         {`{"planHash":"` + strings.Repeat("0", 64) + `","reason":"x"}`},
	"startRotation":        {`{"planHash":"` + strings.Repeat("0", 64) + `","reason":"x","authority":"internal"}`},
	"startSystemRotation":  {`{"planHash":"` + strings.Repeat("0", 64) + `","reason":"x"}`},
}

// last lists the operations that must run last, because they remove what the others need.
var last = []string{"suspendNode", "resumeNode", "removeNode", "forgetNode", "releaseCluster", "forgetCluster",
	"removeController", "retireIssuer"}

func TestEveryChangeIsRefusedByItsDryRunOrDone(t *testing.T) {
	w := resttest.New(t, nil)
	c := as(t, w, &w.Ada)
	w.Join(w.Cluster("prod"), "n1")
	w.Quorum.Pending("csm4", strings.Repeat("ab", 32))
	type parameter struct {
		Ref  string `json:"$ref"`
		Name string
	}
	dryRun := func(p parameter) bool { return p.Name == "validateOnly" || strings.HasSuffix(p.Ref, "/validateOnly") }
	var doc struct {
		Paths map[string]map[string]struct {
			OperationID string `json:"operationId"`
			Parameters  []parameter
		}
	}
	if err := json.Unmarshal(c.ok(200, c.get("/v1/openapi.json")).body, &doc); err != nil {
		t.Fatal(err)
	}
	type operation struct{ id, path string }
	var all []operation
	for path, methods := range doc.Paths {
		if post, ok := methods["post"]; ok && slices.ContainsFunc(post.Parameters, dryRun) {
			all = append(all, operation{post.OperationID, path})
		}
	}
	slices.SortFunc(all, func(a, b operation) int {
		if x, y := slices.Index(last, a.id), slices.Index(last, b.id); x != y {
			return x - y
		}
		return strings.Compare(a.id, b.id)
	})
	names := map[string]string{"tenant": "default", "cluster": "prod", "trustDomain": "prod", "node": "n1",
		"controller": "csm4", "authority": "internal", "issuer": "eu-1"}
	done := 0
	for _, op := range all {
		path := regexp.MustCompile(`\{(\w+)\}`).ReplaceAllStringFunc(op.path, func(p string) string {
			if n := names[p[1:len(p)-1]]; n != "" {
				return n
			}
			return "absent"
		})
		tries := bodies[op.id]
		if tries == nil {
			tries = []string{`{"reason":"x"}`}
		}
		for _, body := range tries {
			w.Log.Clock.Advance(time.Second) // refills the rate limit, which would refuse both requests alike
			w.WaitForJobs()
			before := w.Log.Store.Applied()
			dry := c.do("POST", path+"?validateOnly=true", body)
			if w.Log.Store.Applied() != before {
				t.Errorf("%s: a dry run changed something", op.id)
			}
			real := c.do("POST", path, body)
			if dry.status/100 != real.status/100 || dry.text("reason") != real.text("reason") {
				t.Errorf("%s %s: the dry run says %d %s, then %d %s", op.id, body, dry.status, dry.text("reason"),
					real.status, real.text("reason"))
			}
			if real.status < 300 {
				done++
			}
		}
	}
	if len(all) < 50 || done < 25 {
		t.Errorf("%d operations, %d done", len(all), done)
	}
}

//go:build components

package commands_test

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

// rest sends a POST as the administrator, without csm. header holds names and values.
func (u user) rest(path, body string, header ...string) (status int, text string) {
	u.t.Helper()
	r, err := http.NewRequest(http.MethodPost, u.w.Server.URL+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		u.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := u.w.Client(&u.w.Ada).Do(r)
	if err != nil {
		u.t.Fatal(err)
	}
	defer resp.Body.Close()
	b, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(b)
}

func (u user) planOf(path, body string) (p plan.Plan) {
	u.t.Helper()
	status, text := u.rest(path+"?planOnly=true", body)
	if err := json.Unmarshal([]byte(text), &p); status != 200 || err != nil {
		u.t.Fatalf("%d %s", status, text)
	}
	return p
}

func TestEveryClientGetsTheSamePlan(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	cluster, why := u.w.Cluster("prod"), `{"reason":"x"}`
	applied := u.w.Log.Store.Applied()
	p := u.planOf(cluster+":forget", why)
	u.says(0, u.run("cluster", "delete", "prod", "--reason", "x", "--dry-run"), append(p.Effects, "plan "+p.Hash+": forget "+cluster)...)
	if !p.Grave || u.w.Log.Store.Applied() != applied {
		t.Fatalf("the plan %+v is not grave, or has changed something", p)
	}
	for query, want := range map[string]int{"planOnly=maybe": 400, "planOnly=true&validateOnly=false": 200} {
		if status, text := u.rest(cluster+":forget?"+query, why); status != want || u.w.Log.Store.Applied() != applied {
			t.Errorf("%s: %d %s", query, status, text)
		}
	}

	if status, text := u.rest(cluster+":freeze", why); status != 200 {
		t.Fatalf("a released script, without a hash: %d %s", status, text)
	}
	if status, text := u.rest(cluster+":forget", why, plan.Header, p.Hash); status != 412 {
		t.Fatalf("an outdated plan: %d %s", status, text)
	}
	u.ok(u.run("cluster", "unfreeze", "prod", "--reason", "x", "--yes"))
	hash := u.planOf(cluster+":forget", why).Hash
	for range 2 { // the retry finds no cluster, and so no plan
		if status, text := u.rest(cluster+":forget", why, plan.Header, hash, "Idempotency-Key", "k"); status != 204 {
			t.Fatalf("%d %s", status, text)
		}
	}
}

func TestAGraveChangeNeedsTheHashOfItsPlanUnlessThatIsTurnedOff(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	cluster := u.w.Cluster("prod")
	freeze := []string{"api", "POST", "/v1/" + cluster + ":freeze", "-d", `{"reason":"x"}`}
	u.says(3, u.run(freeze...), "hash of its plan", "planOnly")
	u.ok(u.run(append(freeze, "--plan", u.planOf(cluster+":freeze", `{"reason":"x"}`).Hash)...))
	u.ok(u.run("cluster", "unfreeze", "prod", "--reason", "x", "--yes"))
	u.ok(u.byPlan("cluster", "freeze", "prod", "--reason", "x"))

	lax := newUserWith(t, func(_ *rest.Deps, s *server.Services) { s.Config.RequirePlan = false })
	lax.w.Cluster("prod")
	lax.ok(lax.run(freeze...))
}

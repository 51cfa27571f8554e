package requests_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

const clustersPath = "/v1/tenants/default/clusters"

func withReadAge(t *testing.T) (*resttest.World, caller) {
	w := resttest.New(t, func(d *rest.Deps, _ *server.Services) { d.Limits.ReadAge = 30 * time.Second })
	return w, as(t, w, &w.Ada)
}

func TestReadsEndAtTheLimitButTheStatusDoesNot(t *testing.T) {
	w, c := withReadAge(t)
	w.Quorum.SetAge(30 * time.Second)
	c.ok(http.StatusOK, c.get(clustersPath))

	// A read waits for the election that follows a start.
	w.Quorum.SetAge(staleness.Unknown)
	c.ok(http.StatusOK, c.get(clustersPath))

	w.Quorum.SetAge(31 * time.Second)
	current := c.ok(http.StatusOK, c.get(clustersPath+"?consistency=linearizable"))
	if got, want := current.header.Get(rest.HeaderAge), "0.000"; got != want {
		t.Errorf("age of a linearizable read: got %q, want %q", got, want)
	}

	w.Quorum.Lose()
	for _, age := range []time.Duration{31 * time.Second, staleness.Unknown} {
		w.Quorum.SetAge(age)
		for _, path := range []string{clustersPath, clustersPath + "?watch=true"} {
			a := c.refused(http.StatusServiceUnavailable, "read-too-old", c.get(path))
			if got, want := a.header.Get(rest.HeaderAge), staleness.Format(age); got != want {
				t.Errorf("age of %s: got %q, want %q", path, got, want)
			}
		}
	}

	for _, path := range []string{"/livez", "/v1/version", "/v1/whoami", "/v1/system", "/v1/system/controllers", "/v1/system/regions",
		"/v1/system/keks", "/v1/tenants/default/diagnosis"} {
		c.ok(http.StatusOK, c.get(path))
	}
}

func TestEachReadThatIsAnsweredAtAnyAgeExists(t *testing.T) {
	w := resttest.New(t, nil)
	document := strings.Join(strings.Fields(string(as(t, w, nil).get("/v1/openapi.json").body)), "")

	for _, id := range rest.AnsweredAtAnyAge {
		if !strings.Contains(document, `"operationId":"`+id+`"`) {
			t.Errorf("there is no operation %s", id)
		}
	}
}

func TestAWatchReportsAnOldStateAndEndsAtTheLimit(t *testing.T) {
	w, c := withReadAge(t)
	s := c.watch(clustersPath + "?watch=true")
	if err := w.Log.Clock.BlockUntilContext(t.Context(), 2); err != nil { // the checkpointer's ticker and the watch's
		t.Fatal(err)
	}

	for _, step := range []struct {
		age               time.Duration
		wantType, wantAge string
	}{{time.Second, "BOOKMARK", ""}, {20 * time.Second, "BOOKMARK", "20.000"}, {time.Minute, "ERROR", ""}} {
		w.Quorum.SetAge(step.age)
		w.Log.Clock.Advance(rest.DefaultLimits().Bookmark)

		if got := s.next(); got.Type != step.wantType || got.Age != step.wantAge {
			t.Fatalf("at the age of %s: got %+v, want %s with age %q", step.age, got, step.wantType, step.wantAge)
		}
	}
}

func TestTheBrowserLearnsTheAgeBeyondTheLimit(t *testing.T) {
	w, _ := withReadAge(t)
	w.Quorum.SetAge(time.Minute)
	c, _ := dialSocket(t, w, &w.Ada, w.Server.URL)

	c.send(subscribe, "objects", "events", "")
	c.expect("objects", "ERROR", "read-too-old")

	c.send(subscribe, "names", "tenants/default/clusters", `,"namesOnly":true`)
	c.expect("names", "SUBSCRIBED", "")
	w.Cluster("prod")
	c.expect("names", "ADDED", "")
	if got, want := c.expect("names", "BOOKMARK", "").Age, "60.000"; got != want {
		t.Errorf("age: got %q, want %q", got, want)
	}
}

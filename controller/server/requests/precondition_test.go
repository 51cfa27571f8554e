package requests_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

const nightRole = "/v1/system/roles/night"

func roleBody(description any) string {
	return fmt.Sprintf(`{"description":"%v","permissions":["node:list"]}`, description)
}

func withNightRole(t *testing.T) (c caller, etag func() string) {
	w := resttest.New(t, nil)
	c = as(t, w, &w.Ada)
	c.ok(201, c.do("POST", "/v1/system/roles", `{"id":"night","permissions":["node:list"]}`))
	return c, func() string { return c.ok(200, c.get(nightRole)).header.Get("ETag") }
}

func TestIfMatchFollowsRFC9110(t *testing.T) {
	c, etag := withNightRole(t)
	for form, want := range map[string]int{
		`"N"`: 200, `N`: 200, `*`: 200, `"1", "N"`: 200, `W/"1","N"`: 200, ``: 200,
		`"1"`: 412, `W/"N"`: 412, `"1,N,2"`: 412, `"*"`: 412, `""`: 412, `"N`: 412,
	} {
		header := strings.ReplaceAll(form, "N", strings.Trim(etag(), `"`))
		if a := c.do("POST", nightRole+":update", roleBody(len(form)), "If-Match", header); a.status != want {
			t.Errorf("If-Match: %s: %d %s", header, a.status, a.body)
		}
	}
	c.refused(404, "no-role", c.do("POST", "/v1/system/roles/day:update", roleBody(1), "If-Match", "*"))

	const day = `{"id":"day","permissions":["node:list"]}`
	c.refused(412, "no-etag", c.do("POST", "/v1/system/roles", day, "If-Match", etag()))
	c.ok(201, c.do("POST", "/v1/system/roles", day, "If-Match", "*"))
}

func TestDryRunsAndPlansCheckIfMatch(t *testing.T) {
	c, etag := withNightRole(t)
	node := "/v1/" + c.w.Join(c.w.Cluster("prod"), "n1").Node
	current := c.get(node).header.Get("ETag")
	c.refused(412, "etag", c.do("POST", nightRole+":update?validateOnly=true", roleBody(1), "If-Match", `"1"`))
	c.ok(200, c.do("POST", nightRole+":update?validateOnly=true", roleBody(1), "If-Match", etag()))
	c.refused(412, "etag", c.do("POST", node+":remove?planOnly=true", `{"reason":"lost"}`, "If-Match", `"1"`))
	c.ok(200, c.do("POST", node+":remove?planOnly=true", `{"reason":"lost"}`, "If-Match", current))
}

func TestARetryPassesWithTheETagThatItsFirstAttemptOutdated(t *testing.T) {
	c, etag := withNightRole(t)
	read := etag()
	update := func(key, description string) answer {
		return c.do("POST", nightRole+":update", roleBody(description), "If-Match", read, "Idempotency-Key", key)
	}
	c.w.LoseAnswer(1)
	c.refused(504, "outcome-unknown", update("k", "first"))
	written := etag()
	c.ok(200, update("k", "first"))
	c.refused(412, "etag", update("k", "second"))
	c.refused(412, "etag", update("other", "first"))
	if written == read || etag() != written {
		t.Errorf("ETags: read %s, written %s, now %s", read, written, etag())
	}
}

// The command that sets a node's names has no revision of its own, so only the precondition keeps the writers apart.
func TestOfConcurrentWritersWithOneETagOneWins(t *testing.T) {
	c, _ := withNightRole(t)
	node := "/v1/" + c.w.Join(c.w.Cluster("prod"), "n1").Node
	read, statuses := c.get(node).header.Get("ETag"), make([]int, 16)
	var writers sync.WaitGroup
	for i := range statuses {
		writers.Go(func() {
			statuses[i] = c.do("POST", node+":setNames", fmt.Sprintf(`{"dns":["n%d.example.net"]}`, i), "If-Match", read).status
		})
	}
	writers.Wait()
	if all := fmt.Sprint(statuses); strings.Count(all, "200") != 1 || strings.Count(all, "412") != len(statuses)-1 {
		t.Errorf("statuses: %s", all)
	}
}

func TestARequestUnderApprovalChecksIfMatch(t *testing.T) {
	const rules, fewer = "/v1/tenants/default/approvalRules", `{"actions":["shred"]}`
	ada, _ := withNightRole(t)
	bob := as(t, ada.w, new(ada.w.Admin("bob")))
	read := ada.ok(200, ada.do("POST", rules+":set", `{"actions":["shred","sign-ca"]}`)).header.Get("ETag")
	relax := func(etag string) answer {
		return ada.do("POST", rules+":set", fewer, "If-Match", etag, "Idempotency-Key", etag)
	}

	if a := ada.refused(412, "etag", relax(`"1"`)); a.header.Get("CSM-Approval") != "" {
		t.Error("a second person is asked about a request that cannot succeed")
	}
	approval := ada.do("POST", rules+":set", fewer, "If-Match", read).header.Get("CSM-Approval")
	bob.ok(200, bob.do("POST", "/v1/"+approval+":approve", `{"reason":"agreed"}`))
	ada.refused(412, "etag", relax(`"1"`))
	written := ada.ok(200, relax(read)).header.Get("ETag")
	if again := ada.ok(200, relax(read)).header.Get("ETag"); written == read || again != written {
		t.Errorf("ETags: read %s, written %s, after the retry %s", read, written, again)
	}
}

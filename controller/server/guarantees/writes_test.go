package guarantees

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/server/resttest/spec"
)

func (f *fixture) writes() []*spec.Operation {
	return slices.DeleteFunc(slices.Clone(f.ops), func(op *spec.Operation) bool { return op.Method == "GET" })
}

// statuses are readable targets of writes that are no stored resources, and so have no ETag.
var statuses = []string{"/v1/auth", "/v1/whoami", "/v1/system", "/v1/system/ledger", "/v1/system/restore",
	"/v1/tenants/{tenant}/assessment", "/v1/tenants/{tenant}/certificates/{certificate}/renewal"}

func TestEveryWriteRefusesAStaleETagAndChangesNothing(t *testing.T) {
	f := newFixture(t)
	existing := 0
	for _, op := range f.writes() {
		read := f.reader(op)
		hasETag := read != nil && !f.doc.Lists(read) && !slices.Contains(statuses, read.Path)
		if op.Takes("If-Match") != hasETag {
			t.Errorf("%s: its target has an ETag: %v, but the document says otherwise", op.ID, hasETag)
		}
		if connects.has(op) {
			continue
		}
		want := []any{"no-etag"}
		if hasETag {
			want = nil // the target is missing, so the handler may refuse first
			if f.get(f.fill(read.Path)).ok() {
				want, existing = []any{"etag"}, existing+1
			}
		}
		before := f.world.Log.Store.Applied()
		if r := f.call(op, 3, nil, "If-Match", `"stale"`); r.ok() || want != nil && (r.status != 412 || r.reason() != want[0]) {
			t.Errorf("%s: want 412 %v, got %d %.300s", op.ID, want, r.status, r.text)
		}
		if f.world.Log.Store.Applied() != before {
			t.Errorf("%s sent a command", op.ID)
		}
	}
	if t.Logf("%d writes had an existing target", existing); existing < 90 {
		t.Errorf("only %d writes had an existing target", existing)
	}
}

// lateVerbs come after all others, in this order, because they get in the way of other writes.
var lateVerbs = strings.Fields("freeze unfreeze disable enable suspend resume replace rejoin retire revoke remove release forget " +
	"delete bind shred")

func inWorkableOrder(a, b *spec.Operation) int {
	rank := func(op *spec.Operation) int {
		if op.Method == "DELETE" {
			return slices.Index(lateVerbs, "delete")
		}
		return slices.Index(lateVerbs, strings.TrimPrefix(op.Path, target(op.Path)+":"))
	}
	depth := func(op *spec.Operation) int { return strings.Count(op.Path, "/") }
	if rank(a) < 0 && rank(b) < 0 {
		return 0
	}
	return cmp.Or(rank(a)-rank(b), depth(b)-depth(a))
}

var leavesNoEvent = exceptions{
	"canI explainAccess exportAuthority exportCertificate":                          "it only reads",
	"planMigration planSecureMigration planRollout planRotation planSystemRotation": "it only reads",
	"planSystemKeyChange": "it only reads",
	"testPolicy testPolicyVersion testTemplate testTemplateVersion": "it only reads",
	"askClusterHealth buildCRLs":                                    "the system also does it by itself",
	"batchIssueCertificates confirmClock logout rewrapVaults":       "the test's request finds nothing to do",
	"revokeControllerJoinToken verifySystem finalizeUpgrade":        "a World fakes the controllers",
}

var notRepeatable = exceptions{"setUserPassword": "a recorded outcome would hold a fast hash of the password"}

// TestASuccessfulWriteIsAuditedAnnouncedAndRepeatable sends every write with the current ETag. Many are refused, because their
// resource is in no state for them.
func TestASuccessfulWriteIsAuditedAnnouncedAndRepeatable(t *testing.T) {
	f := newFixture(t)
	succeeded := 0
	for _, op := range slices.SortedStableFunc(slices.Values(f.writes()), inWorkableOrder) {
		if connects.has(op) {
			continue
		}
		url, revision := f.fill(op.Path), f.world.Log.Store.Applied()
		var body any
		if b := f.body(op, 3); b != nil {
			body = b
		}
		before := f.get(target(url))
		etag := before.header.Get("ETag")
		write := func() response {
			return f.send(op.Method, url, body, "If-Match", etag, "Idempotency-Key", op.ID, "X-Correlation-Id", op.ID)
		}
		if r := write(); !r.ok() {
			if r.reason() == "etag" || r.reason() == "no-etag" || r.status == 500 {
				t.Errorf("%s with If-Match %s: %d %.300s", op.ID, etag, r.status, r.text)
			}
			t.Logf("%s is refused: %v", op.ID, r.reason())
			continue
		}
		succeeded++
		f.world.WaitForJobs()
		f.demand(op, f.audited(op.ID), leavesNoEvent, "leaves no audit event")
		if etag == "" || f.get(target(url)).header.Get("ETag") == etag {
			continue
		}
		// Without this line in the change feed, watches miss the change, and a concurrent write with the old ETag succeeds.
		name := before.body["name"].(string)
		if changes, _, err := f.world.Log.Store.Changes(t.Context(), name, revision, 1); err != nil || len(changes) == 0 {
			t.Errorf("%s changes the ETag of %s, but does not touch it: %v", op.ID, name, err)
		}
		if op.Method == "POST" {
			f.demand(op, write().status != 412, notRepeatable, "fails in a retry on the change of its first attempt")
		}
	}
	if t.Logf("%d writes succeeded", succeeded); succeeded < 120 {
		t.Errorf("only %d writes succeeded", succeeded)
	}
}

func (f *fixture) audited(correlation string) bool {
	if err := f.world.Env.Events.Flush(f.Context()); err != nil {
		f.Fatal(err)
	}
	return slices.ContainsFunc(f.world.Log.Events(f), func(e events.Event) bool { return e.Correlation == correlation })
}

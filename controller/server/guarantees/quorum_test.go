package guarantees

import "testing"

var worksWithoutQuorum = exceptions{
	"canI explainAccess exportCertificate testPolicy testPolicyVersion testTemplate testTemplateVersion": "it only reads",
	"planDatabase planDrillRun planMigration planSecureMigration planRollout planRotation":               "it only reads",
	"planRetireRotation planSystemRotation planSystemKeyChange planRetireSystemRotation":                 "it only reads",
	"activateToken": "revocation lists need the HSM, and the caller must bring a share or the configured PIN",
}

// A controller without a quorum cannot know whether its caller still has access, so no handler of a write may run.
func TestNoWriteRunsWithoutAQuorum(t *testing.T) {
	f := newFixture(t)
	urls := map[string]string{}
	for _, op := range f.writes() {
		urls[op.ID] = f.fill(op.Path)
	}

	f.world.Quorum.Lose()
	for _, op := range f.writes() {
		r := f.send(op.Method, urls[op.ID]+"?unknown=1", nil) // a request that is admitted ends at this parameter
		refusedFirst := r.reason() == "no-quorum" || r.status == 403
		f.demand(op, refusedFirst, worksWithoutQuorum, "got %d %.200s, want no-quorum", r.status, r.text)
	}
}

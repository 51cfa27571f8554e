//go:build linux && components

package released_test

import (
	"path/filepath"
	"strings"
)

// prints runs csm with the words of command, and requires each text in its output.
func (e *deployment) prints(command string, texts ...string) string {
	e.t.Helper()
	out := e.csm(strings.Fields(command)...)
	for _, text := range texts {
		if !strings.Contains(out, text) {
			e.t.Errorf("csm %s does not print %q:\n%s", command, text, out)
		}
	}
	return out
}

// admitsPeople logs in as a user of the release, who still has the roles of her group.
func (e *deployment) admitsPeople() {
	e.t.Helper()
	// The controllers disable an unused user at some time after their start. Enabling her counts as a use.
	e.prints("user enable ada")
	e.must(e.LogInAsAda(e.t.Context(), e.now()))
	e.prints("access explain node:renew -c prod --as ada", "night-shift")
}

// readsArchive reads records that left the state, and proves that the audit log continues the release's checkpoint.
func (e *deployment) readsArchive() {
	e.t.Helper()
	e.prints("certificate get "+e.prints("certificate search archived.example -o name"), "archived:")
	log := filepath.Join(e.t.TempDir(), "audit.jsonl")
	e.csm("audit", "export", "--out", log)
	e.csm("audit", "verify", log, "--keys", filepath.Join(e.Dir, "audit.keys"), "--checkpoint", filepath.Join(e.Dir, "audit.checkpoint"))
}

// changesFeatures writes to resources of the release.
func (e *deployment) changesFeatures() {
	e.t.Helper()
	e.prints("access trust-rule update deploy --ttl 30m", "repository=acme/orders", "30m")
	e.prints("notify update team --from today@example.net", "today@example.net", "dba@example.net")
	e.prints("inventory scan run controllers --wait")
	e.prints("report run keys --out " + filepath.Join(e.t.TempDir(), "keys.csv"))
	e.prints("ca create-issuer main -T bound --region eu-west")
	e.prints("certificate issue -T bound --ca main --server-key P-384 --dns today.bound.example", "today.bound.example")
}

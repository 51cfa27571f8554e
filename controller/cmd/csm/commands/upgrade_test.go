//go:build components

package commands_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

func TestAnUpgradeIsPlannedAndFinalized(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.golden("upgrade_plan", u.exits(10, u.run("system", "plan-upgrade")).out) // the world has no backups
	if r := u.ok(u.run("system", "finalize-upgrade", "--reason", "it stays")); !strings.Contains(r.out, "nothing was changed") {
		t.Errorf("nothing to finalize: %+v", r)
	}
	since := u.w.Log.Clock.Now().Add(-2 * time.Hour)
	u.w.Quorum.Upgrades(consensus.Upgrade{Phase: consensus.UpgradeRolling, Pending: []int{401, state.Release13}, Behind: []string{"csm1"},
		Since: since})
	if r := u.exits(3, u.run("system", "finalize-upgrade", "--reason", "it stays", "--dry-run")); !strings.Contains(r.err,
		"an older release runs on csm1") {
		t.Errorf("csm1 is behind: %+v", r)
	}
	u.w.Quorum.Upgrades(consensus.Upgrade{Phase: consensus.UpgradeWaiting, Pending: []int{401, state.Release13}, Since: since})
	if r := u.ok(u.run("status")); !strings.Contains(r.out, "waits to be finalized, since 2h") {
		t.Errorf("status does not tell: %+v", r)
	}
	u.exits(3, u.run("system", "finalize-upgrade", "--reason", "it stays", "--yes"))
	dry := u.ok(u.run("system", "finalize-upgrade", "--reason", "it stays", "--dry-run"))
	_, hash, found := strings.Cut(dry.err, "--plan ")
	if !found || !strings.Contains(dry.err, "new: the safer defaults") || !strings.Contains(dry.err, "copies the table certificates") {
		t.Fatalf("the dry run: %+v", dry)
	}
	if r := u.ok(u.run("system", "finalize-upgrade", "--reason", "it stays", "--plan", strings.Fields(hash)[0])); !strings.Contains(r.out,
		"is being finalized") {
		t.Errorf("%+v", r)
	}
}

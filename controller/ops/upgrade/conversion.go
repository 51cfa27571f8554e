package upgrade

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/supported"
)

// NeedsConversion reports whether a rolling upgrade to the target release would stop at the first controller, because the state
// is older than that of a finalized 1.2.0. The release that made p cannot know this. running are the controllers' releases.
func (p UpgradePlan) NeedsConversion(running []string, target string) bool {
	if p.OldestRelease != "" { // such a controller answers only after the conversion
		return false
	}
	if supported.IsTooOld(target) || supported.IsOldest(target) {
		return false
	}
	if slices.ContainsFunc(running, supported.IsTooOld) {
		return true
	}

	// A controller describes only the changes that its own release knows.
	return len(p.Opens) > 0 || p.State == Waiting || p.State == Finalizing
}

// ByConversion returns p with the steps of a conversion in place of those of a rolling upgrade. None can be seen as done:
// the plan of a converted system comes from the new release.
func (p UpgradePlan) ByConversion() UpgradePlan {
	finding := UpgradeFinding{
		Message: "the state is older than that of a finalized " + supported.Oldest + ", so the controllers cannot be upgraded one at a time",
		Remedy:  "to avoid downtime, first finish the upgrade to " + supported.Oldest + ": `csm system plan-upgrade --release v" + supported.Oldest + "`",
	}
	if p.State == Waiting {
		finding.Remedy = "to avoid downtime, first finalize: `csm system finalize-upgrade --reason REASON --dry-run`"
	}
	finding.Remedy += ". Otherwise follow the steps below, of which CSM cannot see any as done"

	p.Opens, p.Copies, p.Findings = []string{}, []UpgradeCopy{}, append([]UpgradeFinding{finding}, p.Findings...)
	p.Steps = []UpgradeStep{
		{Title: "Make a backup", State: Now, Commands: []string{makeBackup}},
		{Title: "Install the new release on each controller, and read what its conversion revokes", State: Later,
			Commands: []string{installController, "sudo -u csm csm-controller config check"}},
		{Title: "Stop all controllers, and then start all; Cassandra keeps serving", State: Later,
			Commands: []string{"systemctl stop csm-controller", "systemctl start csm-controller"},
			Wait:     "until `csm system plan-upgrade` answers again; it then shows the remaining steps"},
	}
	return p
}

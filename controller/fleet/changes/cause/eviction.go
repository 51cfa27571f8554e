package cause

import "github.com/cassandra-security-manager/csm/controller/platform/health"

const replaceByHand = "to replace the peer CA now: `csm rotation plan --internode --emergency`"

// When CSM replaces the peer CA to shut out former peers.
var (
	EvictsNow           = define("evicts-now", "CSM replaces the peer CA now", "")
	EvictsAfterRotation = define("evicts-after-rotation", "CSM replaces the peer CA after the rotation {name}",
		"`csm rotation explain` shows what that one waits for").via(health.OpenCluster)
	EvictsAfterRollout = define("evicts-after-rollout", "CSM replaces the peer CA after the rollout {name}",
		"wait for it, or end it: `csm rollout abort --reason ...`").via(health.OpenCluster)
	EvictsAfterMigration = define("evicts-after-migration", "CSM replaces the peer CA after the running migration",
		"wait for it; "+replaceByHand).via(health.StartRotation)
	EvictsAfterADay = define("evicts-after-a-day", "CSM replaces the peer CA at {time}, a day after the last time",
		"wait; "+replaceByHand).via(health.StartRotation)
)

// How far that replacement is. A detail is what the rotation waits for.
var (
	EvictionDue = define("eviction-due", "CSM is about to replace the peer CA",
		"wait; after a restore, run `csm backup resume`").via(health.OpenBackups)
	EvictionFailed  = define("eviction-failed", "CSM cannot create the next peer CA", "correct the cause; CSM tries again every minute")
	EvictionBlocked = define("eviction-blocked", "CSM cannot replace the peer CA",
		"see `csm rotation plan --internode`").via(health.StartRotation)
	EvictionRuns = define("eviction-runs", "CSM is replacing the peer CA (phase {state})",
		"follow it with `csm rotation status`").via(health.OpenCluster)
)

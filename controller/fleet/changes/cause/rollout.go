package cause

import "github.com/cassandra-security-manager/csm/controller/platform/health"

const (
	endsByItself = "wait: it goes on by itself"
	seeNode      = "see why with `csm node get {node}`"
)

// The state and the calendar of a rollout.
var (
	RolloutPaused = define("rollout-paused", "paused: {detail}", "`csm rollout resume --reason ...`")
	RolloutHalted = define("rollout-halted", "halted: {detail}",
		"fix the node that failed, then run `csm rollout resume --reason ...`; "+
			"to give up, use `csm rollout abort --reason ...` or `csm rollout rollback --reason ...`")
	RolloutAborting = define("rollout-aborting", "aborting: {detail}", "wait: the changes that have begun finish first")
	RolloutEnded    = define("rollout-ended", "{state}: {detail}", "")

	BadCalendar    = define("bad-calendar", "{detail}", "")
	Scheduled      = define("scheduled", "it begins at {time}", "wait, or abort it and start it without --at")
	Blackout       = define("blackout", "nothing begins until {time} (blackout)", endsByItself)
	OutsideWindows = define("outside-windows", "outside of its windows ({detail} UTC)", endsByItself)
	WindowOpens    = define("window-opens", "{}, the next opens at {time}", "")
	Baking         = define("baking", "the pause between two waves ends at {second}", endsByItself)
)

// The nodes of a rollout.
var (
	NotBegun   = define("not-begun", "the agent of {node} has not begun the change yet", "")
	Changing   = define("changing", "{node} is changing its stores", "")
	ProofFails = define("proof-fails", "{node} is changing its stores",
		"correct that, or the change fails; `csm node moves {node}` lists the attempts")
	AwaitsReload      = define("awaits-reload", "{node} has new files, and waits for Cassandra to reload them", "")
	Unverified        = define("unverified", "{node} has new files that no handshake has proved yet", seeNode).via(health.OpenNode)
	ChangingOutside   = define("changing-outside", "{node} is changing its stores outside this rollout", "wait: one by one")
	UnverifiedOutside = define("unverified-outside", "{node} changed outside this rollout, and no handshake has proved it yet",
		seeNode).via(health.OpenNode)
	ChangedAgain = define("changed-again", "the files of {node} changed again after this rollout proved them",
		"see what changed its files: `csm node get {node}`; a restored machine proves itself again or is renewed").via(health.OpenNode)

	NodeFrozen  = define("node-frozen", "{detail}", "`csm node unfreeze {node} --reason ...` when it is no longer needed").via(health.Unfreeze)
	AgentUnable = define("agent-unable", "{node} is blocked",
		"see `csm node get {node}`; if it does not come back: `csm node remove {node} --reason ...`").via(health.OpenNode)
)

package mutants

const (
	securingAdvance  = "controller/fleet/changes/securing/advance.go"
	securingApply    = "controller/fleet/changes/securing/apply.go"
	securingCommands = "controller/fleet/changes/securing/commands.go"
	securingBlockers = "controller/fleet/changes/securing/blockers.go"
	securingCanary   = "controller/fleet/changes/securing/suspects.go"
	securingChoice   = "controller/fleet/changes/securing/choice.go"
	securingClients  = "controller/fleet/changes/securing/clientgates.go"
	securingDown     = "controller/fleet/changes/securing/downnodes.go"
	securingFailed   = "controller/fleet/changes/securing/failedlogins.go"
	securingHints    = "controller/fleet/changes/securing/hints.go"
	securingRacks    = "controller/fleet/changes/securing/racks.go"
	securingFinish   = "controller/fleet/changes/securing/finish.go"
	securingLinks    = "controller/fleet/changes/securing/linkgates.go"
	securingMain     = "controller/fleet/changes/securing/securing.go"
	securingMembers  = "controller/fleet/changes/securing/members.go"
	securingRepairs  = "controller/fleet/changes/securing/repairs.go"
	securingRing     = "controller/fleet/changes/securing/ringgates.go"
	securingRoles    = "controller/fleet/changes/securing/roles.go"
	securingRun      = "controller/fleet/changes/securing/run.go"
	securingWatch    = "controller/fleet/changes/securing/watch.go"
	securingWayBack  = "controller/fleet/changes/securing/wayback.go"
	securingWeakened = "controller/fleet/changes/securing/weakened.go"
	securingWitness  = "controller/fleet/changes/securing/witnesses.go"

	ringTogether = "controller/fleet/nodes/ring/together.go"
)

// openAt opens a gate at one moment.
func openAt(file, gate, moment string) edit {
	head := "func (s step) " + gate + " {"
	return edit{file, head, head + "\nif s.at == " + moment + " { return nil }\n"}
}

var securingEdits = []edit{
	// Each gate at each of its moments.
	openAt(securingRing, "unfitNodes() (out []Reason)", "beforePass"),
	openAt(securingRing, "unfitNodes() (out []Reason)", "beforeRestart"),
	openAt(securingRing, "unfitNodes() (out []Reason)", "beforePatch"),
	openAt(securingRing, "frozenNodes() (out []Reason)", "beforeRestart"),
	openAt(securingRing, "frozenNodes() (out []Reason)", "beforePatch"),
	openAt(securingRing, "weakerFiles() (out []Reason)", "beforeRestart"),
	openAt(securingRing, "unpreparedNodes() (out []Reason)", "beforeRestart"),
	openAt(securingRing, "membersWithoutAgent() []Reason", "beforePass"),
	openAt(securingRing, "membersWithoutAgent() []Reason", "beforeRestart"),
	openAt(securingRing, "membersWithoutAgent() []Reason", "beforePatch"),
	openAt(securingRing, "unsettledRing() (out []Reason)", "beforeRestart"),
	openAt(securingRing, "unsettledRing() (out []Reason)", "beforePatch"),
	openAt(securingRing, "closedWindow() []Reason", "beforeRestart"),
	openAt(securingRing, "closedWindow() []Reason", "beforePatch"),
	openAt(securingRing, "unplannedOutages() []Reason", "beforeRestart"),
	openAt(securingRing, "unplannedOutages() []Reason", "beforePatch"),
	openAt(securingRing, "oldAnswers() []Reason", "beforePass"),
	openAt(securingRing, "oldAnswers() []Reason", "beforeEdit"),
	openAt(securingRing, "oldAnswers() []Reason", "beforeRetire"),
	openAt(securingRing, "unhealthyRing() []Reason", "beforeRestart"),
	openAt(securingRing, "unhealthyRing() []Reason", "beforePatch"),
	openAt(securingRepairs, "runningRepairs() []Reason", "beforeRestart"),
	openAt(securingRepairs, "runningRepairs() []Reason", "beforePatch"),
	openAt(securingHints, "pendingHints() []Reason", "beforeRestart"),
	openAt(securingFailed, "wrongPasswords() (out []Reason)", "beforeEdit"),
	openAt(securingLinks, "failedHandshakes() (out []Reason)", "beforePass"),
	openAt(securingLinks, "plaintextLinks() (out []Reason)", "beforePass"),
	openAt(securingLinks, "plaintextLinks() (out []Reason)", "beforeRestart"),
	openAt(securingLinks, "plaintextLinks() (out []Reason)", "beforePatch"),
	openAt(securingLinks, "lostLinks() (out []Reason)", "beforePass"),
	openAt(securingLinks, "lostLinks() (out []Reason)", "beforeRestart"),
	openAt(securingLinks, "lostLinks() (out []Reason)", "beforePatch"),
	openAt(securingClients, "jmxUsers() (out []Reason)", "beforePass"),
	openAt(securingClients, "jmxUsers() (out []Reason)", "beforeEdit"),
	openAt(securingClients, "jmxUsers() (out []Reason)", "beforePatch"),
	openAt(securingClients, "refusedClients() (out []Reason)", "beforePass"),
	openAt(securingClients, "refusedClients() (out []Reason)", "beforeEdit"),
	openAt(securingClients, "refusedClients() (out []Reason)", "beforePatch"),
	openAt(securingClients, "rolesWithoutRights() (out []Reason)", "beforeEdit"),
	openAt(securingClients, "rolesWithoutRights() (out []Reason)", "beforePatch"),
	openAt(securingClients, "clientsWithoutCanary() (out []Reason)", "beforeEdit"),
	openAt(securingClients, "unconfirmedClients() (out []Reason)", "beforePatch"),
	openAt(securingClients, "defaultRoleUsers() (out []Reason)", "beforeRetire"),
	openAt(securingWatch, "unwatchedClients() []Reason", "beforePass"),
	openAt(securingWatch, "unwatchedClients() []Reason", "beforeEdit"),
	openAt(securingWatch, "unwatchedClients() []Reason", "beforePatch"),
	openAt(securingWatch, "unwatchedClients() []Reason", "beforeRetire"),

	// The parts of the gates.
	neverTrue(securingRing, "s.to < nodeconfig.Encrypt"),
	neverFalse(securingCanary, "slices.Contains(d.Canaries, s.Node)"),
	{securingWitness, "[]uint64{s.HealthSeq, s.WitnessSeq}", "[]uint64{s.WitnessSeq}"},

	// Racks, and nodes that are down.
	neverFalse(ringTogether, "p.WithoutLogins().Added(stopping, down).IsNone()"),

	// One restart at a time, and none after a failure.
	neverTrue(securingAdvance, "r.highestLevel(f, runningSettings) > r.Level+1"),
	neverFalse(securingRun, "r.State == Running && !r.Turning"),
	neverTrue(securingMembers, "r.Secure.Alone && len(r.members) > 1"),
	{securingMembers, "r.placeStages(f)", ""},
	neverFalse(securingMembers, "len(f.withoutAgent) == 0 && !slices.ContainsFunc(f.rolloutGates, unsettles)"),

	// "Done" is true.
	{securingFinish, "waits := f.withoutAgent", "waits := f.withoutAgent[:0]"},
	neverTrue(securingFinish, "at >= 0 && !results[at].Refused"),
	neverTrue(securingFinish, "at < 0"),
	{securingFinish, "out = append(out, unfitReasons(n)...)", ""},

	// The start and the operator's commands.
	neverTrue(securingCommands, "len(d.blockers) > 0"),
	neverTrue(securingCommands, "d.hash(passes) != hex.EncodeToString(c.PlanHash)"),
	neverTrue(securingCommands, "superseded && r.Ended != 0"),
	neverTrue(securingCommands, "len(f.nodes) == 0"),
	{securingCommands, "r.noteGrowth()", ""},
	neverTrue(securingMain, "len(later) > 0"),
	neverTrue(securingBlockers, "!nodeconfig.Same(file, runningSettings(n))"),
	neverTrue(securingBlockers, "!known || version.Before(safeLoginsRelease)"),
	neverTrue(securingBlockers, `d.Spec.ByRack && why != ""`),
	neverTrue(securingBlockers, "!file.Access.Known()"),
	neverTrue(securingBlockers, "servesOtherCA(*n) && needsOurs"),
	neverTrue(securingBlockers, "file.HasLogins() && file.Authenticator != nodeconfig.Passwords"),
	neverTrue(securingBlockers, "known && version.Before(release.Release{Major: 4, Minor: 1})"),
	neverTrue(securingBlockers, "other >= 0"),
	neverTrue(securingChoice, "slices.ContainsFunc(d.members, usesPeerCA)"),
	{securingWayBack, "case undoable[0].name == r.name:", "case true:"},
	{securingBlockers, "range d.unseen {", "range d.unseen[:0] {"},
	{securingApply, "r.setState(Aborted, note, a.Now)", "_ = note"},

	// Roles.
	neverTrue(securingRoles, "actor != r.Creator"),
	neverTrue(securingRoles, "r.State != Running"),
	neverTrue(securingRoles, "!s.RolesWritten && !r.rolesDue()"),
	neverTrue(securingRoles, "len(f.frozen) > 0"),
	neverTrue(securingRoles, "logins.Superuser == nil"),
	{securingRoles, "finish := asked && s.Finishing", "finish := (asked || true) && s.Finishing"},
}

package mutants

const (
	migrationAdvance  = "controller/fleet/changes/migration/advance.go"
	migrationApply    = "controller/fleet/changes/migration/apply.go"
	migrationCommands = "controller/fleet/changes/migration/commands.go"
	migrationBlockers = "controller/fleet/changes/migration/blockers.go"
	migrationCanary   = "controller/fleet/changes/migration/suspects.go"
	migrationChoice   = "controller/fleet/changes/migration/choice.go"
	migrationClients  = "controller/fleet/changes/migration/clientgates.go"
	migrationDown     = "controller/fleet/changes/migration/downnodes.go"
	migrationFailed   = "controller/fleet/changes/migration/failedlogins.go"
	migrationHints    = "controller/fleet/changes/migration/hints.go"
	migrationRacks    = "controller/fleet/changes/migration/racks.go"
	migrationFinish   = "controller/fleet/changes/migration/finish.go"
	migrationLinks    = "controller/fleet/changes/migration/linkgates.go"
	migrationMain     = "controller/fleet/changes/migration/migration.go"
	migrationMembers  = "controller/fleet/changes/migration/members.go"
	migrationRepairs  = "controller/fleet/changes/migration/repairs.go"
	migrationRing     = "controller/fleet/changes/migration/ringgates.go"
	migrationRoles    = "controller/fleet/changes/migration/roles.go"
	migrationRun      = "controller/fleet/changes/migration/run.go"
	migrationWatch    = "controller/fleet/changes/migration/watch.go"
	migrationWayBack  = "controller/fleet/changes/migration/wayback.go"
	migrationWeakened = "controller/fleet/changes/migration/weakened.go"
	migrationWitness  = "controller/fleet/changes/migration/witnesses.go"

	ringTogether = "controller/fleet/nodes/ring/together.go"
)

// openAt opens a gate at one moment.
func openAt(file, gate, moment string) edit {
	head := "func (s step) " + gate + " {"
	return edit{file, head, head + "\nif s.at == " + moment + " { return nil }\n"}
}

var migrationEdits = []edit{
	// Each gate at each of its moments.
	openAt(migrationRing, "unfitNodes() (out []Reason)", "beforePass"),
	openAt(migrationRing, "unfitNodes() (out []Reason)", "beforeRestart"),
	openAt(migrationRing, "unfitNodes() (out []Reason)", "beforePatch"),
	openAt(migrationRing, "frozenNodes() (out []Reason)", "beforeRestart"),
	openAt(migrationRing, "frozenNodes() (out []Reason)", "beforePatch"),
	openAt(migrationRing, "weakerFiles() (out []Reason)", "beforeRestart"),
	openAt(migrationRing, "unpreparedNodes() (out []Reason)", "beforeRestart"),
	openAt(migrationRing, "membersWithoutAgent() []Reason", "beforePass"),
	openAt(migrationRing, "membersWithoutAgent() []Reason", "beforeRestart"),
	openAt(migrationRing, "membersWithoutAgent() []Reason", "beforePatch"),
	openAt(migrationRing, "unsettledRing() (out []Reason)", "beforeRestart"),
	openAt(migrationRing, "unsettledRing() (out []Reason)", "beforePatch"),
	openAt(migrationRing, "closedWindow() []Reason", "beforeRestart"),
	openAt(migrationRing, "closedWindow() []Reason", "beforePatch"),
	openAt(migrationRing, "unplannedOutages() []Reason", "beforeRestart"),
	openAt(migrationRing, "unplannedOutages() []Reason", "beforePatch"),
	openAt(migrationRing, "oldAnswers() []Reason", "beforePass"),
	openAt(migrationRing, "oldAnswers() []Reason", "beforeEdit"),
	openAt(migrationRing, "oldAnswers() []Reason", "beforeRetire"),
	openAt(migrationRing, "unhealthyRing() []Reason", "beforeRestart"),
	openAt(migrationRing, "unhealthyRing() []Reason", "beforePatch"),
	openAt(migrationRepairs, "runningRepairs() []Reason", "beforeRestart"),
	openAt(migrationRepairs, "runningRepairs() []Reason", "beforePatch"),
	openAt(migrationHints, "pendingHints() []Reason", "beforeRestart"),
	openAt(migrationFailed, "wrongPasswords() (out []Reason)", "beforeEdit"),
	openAt(migrationLinks, "failedHandshakes() (out []Reason)", "beforePass"),
	openAt(migrationLinks, "plaintextLinks() (out []Reason)", "beforePass"),
	openAt(migrationLinks, "plaintextLinks() (out []Reason)", "beforeRestart"),
	openAt(migrationLinks, "plaintextLinks() (out []Reason)", "beforePatch"),
	openAt(migrationLinks, "lostLinks() (out []Reason)", "beforePass"),
	openAt(migrationLinks, "lostLinks() (out []Reason)", "beforeRestart"),
	openAt(migrationLinks, "lostLinks() (out []Reason)", "beforePatch"),
	openAt(migrationClients, "jmxUsers() (out []Reason)", "beforePass"),
	openAt(migrationClients, "jmxUsers() (out []Reason)", "beforeEdit"),
	openAt(migrationClients, "jmxUsers() (out []Reason)", "beforePatch"),
	openAt(migrationClients, "refusedClients() (out []Reason)", "beforePass"),
	openAt(migrationClients, "refusedClients() (out []Reason)", "beforeEdit"),
	openAt(migrationClients, "refusedClients() (out []Reason)", "beforePatch"),
	openAt(migrationClients, "rolesWithoutRights() (out []Reason)", "beforeEdit"),
	openAt(migrationClients, "rolesWithoutRights() (out []Reason)", "beforePatch"),
	openAt(migrationClients, "clientsWithoutCanary() (out []Reason)", "beforeEdit"),
	openAt(migrationClients, "unconfirmedClients() (out []Reason)", "beforePatch"),
	openAt(migrationClients, "defaultRoleUsers() (out []Reason)", "beforeRetire"),
	openAt(migrationWatch, "unwatchedClients() []Reason", "beforePass"),
	openAt(migrationWatch, "unwatchedClients() []Reason", "beforeEdit"),
	openAt(migrationWatch, "unwatchedClients() []Reason", "beforePatch"),
	openAt(migrationWatch, "unwatchedClients() []Reason", "beforeRetire"),

	// The parts of the gates.
	neverTrue(migrationRing, "s.to < tlschange.Encrypt"),
	neverFalse(migrationCanary, "slices.Contains(d.Canaries, s.Node)"),
	{migrationWitness, "[]uint64{s.Look, s.WitnessLook}", "[]uint64{s.WitnessLook}"},

	// Racks, and nodes that are down.
	neverFalse(ringTogether, "p.WithoutLogins().Added(stopping, down).IsNone()"),

	// One restart at a time, and none after a failure.
	neverTrue(migrationAdvance, "r.highestLevel(f, runningSettings) > r.Level+1"),
	neverFalse(migrationRun, "r.State == Running && !r.Turning"),
	neverTrue(migrationMembers, "r.Secure.Alone && len(r.members) > 1"),
	{migrationMembers, "r.placeStages(f)", ""},
	neverFalse(migrationMembers, "len(f.withoutAgent) == 0 && !slices.ContainsFunc(f.rolloutGates, unsettles)"),

	// "Done" is true.
	{migrationFinish, "waits := f.withoutAgent", "waits := f.withoutAgent[:0]"},
	neverTrue(migrationFinish, "at >= 0 && !results[at].Refused"),
	neverTrue(migrationFinish, "at < 0"),
	{migrationFinish, "out = append(out, unfitReasons(n)...)", ""},

	// The start and the operator's commands.
	neverTrue(migrationCommands, "len(d.blockers) > 0"),
	neverTrue(migrationCommands, "d.hash(passes) != hex.EncodeToString(c.PlanHash)"),
	neverTrue(migrationCommands, "superseded && r.Ended != 0"),
	neverTrue(migrationCommands, "len(f.nodes) == 0"),
	{migrationCommands, "r.noteGrowth()", ""},
	neverTrue(migrationMain, "len(later) > 0"),
	neverTrue(migrationBlockers, "!tlschange.Same(file, runningSettings(n))"),
	neverTrue(migrationBlockers, "!known || version.Before(safeLoginsRelease)"),
	neverTrue(migrationBlockers, `d.Spec.ByRack && why != ""`),
	neverTrue(migrationBlockers, "!file.Access.Known()"),
	neverTrue(migrationBlockers, "servesOtherCA(*n) && needsOurs"),
	neverTrue(migrationBlockers, "file.HasLogins() && file.Authenticator != tlschange.Passwords"),
	neverTrue(migrationBlockers, "known && version.Before(release.Release{Major: 4, Minor: 1})"),
	neverTrue(migrationBlockers, "other >= 0"),
	neverTrue(migrationChoice, "slices.ContainsFunc(d.members, usesPeerCA)"),
	{migrationWayBack, "case undoable[0].name == r.name:", "case true:"},
	{migrationBlockers, "range d.unseen {", "range d.unseen[:0] {"},
	{migrationApply, "r.setState(Aborted, note, a.Now)", "_ = note"},

	// Roles.
	neverTrue(migrationRoles, "actor != r.Creator"),
	neverTrue(migrationRoles, "r.State != Running"),
	neverTrue(migrationRoles, "!s.RolesWritten && !r.rolesDue()"),
	neverTrue(migrationRoles, "len(f.frozen) > 0"),
	neverTrue(migrationRoles, "logins.Superuser == nil"),
	{migrationRoles, "finish := asked && s.Finishing", "finish := (asked || true) && s.Finishing"},
}

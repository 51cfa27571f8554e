package mutants

const (
	restartAccess   = "agent/restart/access.go"
	restartDeath    = "agent/restart/death.go"
	restartEdit     = "agent/restart/edit.go"
	restartEnv      = "agent/restart/envfile.go"
	restartForeign  = "agent/restart/foreign.go"
	restartGiveUp   = "agent/restart/giveup.go"
	restartHelper   = "agent/restart/helper.go"
	restartProgram  = "agent/restart/hookprogram.go"
	restartRecall   = "agent/restart/recall.go"
	restartRepair   = "agent/restart/repair.go"
	restartRetry    = "agent/restart/retry.go"
	restartRoot     = "agent/restart/root_unix.go"
	restartRunner   = "agent/restart/runner.go"
	restartService  = "agent/restart/service.go"
	restartSlow     = "agent/restart/slowstart.go"
	restartStep     = "agent/restart/step.go"
	restartTrial    = "agent/restart/trial.go"
	restartUndo     = "agent/restart/undo.go"
	restartWritable = "agent/restart/writable.go"
)

// neverTrue and neverFalse fix the value of a condition. It stays in the code, so that its variables and imports are still used.
func neverTrue(file, condition string) edit {
	return edit{file, condition, "(false && (" + condition + "))"}
}

func neverFalse(file, condition string) edit {
	return edit{file, condition, "(true || (" + condition + "))"}
}

// errorIgnored goes on after `if err := call; err != nil`.
func errorIgnored(file, call string) edit {
	return edit{file, call + "; err != nil", call + "; false && err != nil"}
}

var restartEdits = []edit{
	// When a step may edit and restart.
	{restartStep, `if v.Informed && s.Phase != restarting &&`, `if s.Phase != restarting &&`},
	{restartStep, `v.Informed && s.Phase != restarting &&`, `v.Informed &&`},
	neverFalse(restartStep, `s.Phase != restoring`),
	neverTrue(restartStep, `weakening != ""`),
	neverTrue(restartStep, `v.Stores != "" && s.Edited && s.Phase == installing && v.Now.After(s.Deadline)`),
	{restartStep, `case v.Stores != "":`, `case false:`},
	neverFalse(restartStep, `!s.Force`),
	{restartStep, `!s.Force && nodeconfig.Same(r.running(), s.Want) &&`, `!s.Force &&`},
	{restartStep, `nodeconfig.Same(r.running(), s.Want) && v.Up`, `nodeconfig.Same(r.running(), s.Want)`},
	{restartStep, `until != nil && v.Now.Before(until.AsTime())`, `until == nil || v.Now.Before(until.AsTime())`},
	neverFalse(restartStep, `v.Now.Before(until.AsTime())`),
	{restartStep, `v.Held == nil && v.Up`, `v.Held == nil`},
	{restartStep, `case s.Edited:`, `case false:`},
	errorIgnored(restartStep, `r.save()`),
	{restartStep, `return r.whyNamesFail(v)`, `return ""`},
	neverTrue(restartService, `failure != ""`),
	neverTrue(restartService, `!isNew`),
	neverTrue(restartRepair, `len(lost) > 0`),
	{restartRepair, `file.Lacks(required); len(lacking) > 0`, `file.Lacks(required); false`},
	{restartRepair, `return "Cassandra was not restarted: " + describe(err)`, `return ""`},

	// When a node counts as back.
	{restartStep, `case runs:`, `case runs && false:`},
	neverTrue(restartStep, `r.process() == s.Process`),
	{restartStep, `case !v.Up:`, `case false:`},
	{restartStep, `if !v.Up {`, `if false {`},
	neverTrue(restartStep, `r.inst.Launch.Running != s.Want.JVM`),
	neverTrue(restartStep, `!nodeconfig.Same(r.running(), s.Want)`),
	neverTrue(restartStep, `!s.Service.Working.IsZero()`),
	neverTrue(restartService, `v.Checked.Process != r.process() || v.Checked.Time.Before(s.Asked)`),
	{restartService, `v.Checked.Process != r.process() || v.Checked.Time`, `v.Checked.Time`},
	neverTrue(restartService, `v.Checked.Time.Before(s.Asked)`),
	{restartService, `if v.Checked.Process != r.process() {`, `if false {`},
	neverTrue(restartService, `v.Now.Sub(s.IsolatedSince) > limit`),
	{restartService, `if s.Detail != "" {`, `if false {`},
	neverTrue(restartService, `len(lost) > 0`),
	neverTrue(restartService, `lost[0].Untried`),
	neverTrue(restartService, `v.Checked.Time.Sub(s.Service.InRing) <= limit`),
	neverFalse(restartService, `s.Release != r.inst.Process.Version`),
	neverFalse(restartService, `result.Name == selfcheck.Schema`),
	neverTrue(restartService, `v.Now.Sub(s.Working) >= driversBackWithin`),
	neverTrue(restartService, `!wasListed || v.Checked.Clients == nil`),
	neverFalse(restartService, `len(absent) == 0`),
	neverFalse(restartRunner, `info.ModTime().Before(p.Started.Add(startSlack))`),
	neverTrue(restartRunner, `r.inst.Process.ID != r.Process`),
	{restartRunner, `inst.MarkDormant(*running)`, ``},

	// When a start has failed.
	neverTrue(restartStep, `isHookDecisive && !mayComeUp()`),
	neverTrue(restartStep, `s.HookError != "" && !v.Up`),
	{restartStep, `if !r.isOverdue(v) {`, `if true {`},
	neverTrue(restartDeath, `gone < goneFor`),
	neverTrue(restartDeath, `!r.Step.Hooked`),
	neverFalse(restartDeath, `s.Process == process`),
	{restartDeath, `case fatal || s.Process != "":`, `case fatal && false || s.Process != "":`},
	neverTrue(restartDeath, `s.Process != ""`),
	neverTrue(restartDeath, `gone > limit`),
	{restartDeath, `r.Step.Hooked && gone > limit`, `gone > limit`},
	{restartDeath, `s.Offset = info.Size()`, `_ = info`},
	neverTrue(restartDeath, `password != ""`),

	// A slow start.
	neverFalse(restartStep, `!mayComeUp()`),
	{restartStep, `if r.isStarting(v) {`, `if false {`},
	neverTrue(restartStep, `s.Phase == done && s.HookError != ""`),
	neverFalse(restartSlow, `r.process() != r.Step.Start.Replaced`),
	neverTrue(restartSlow, `logged != p.Logged`),
	neverTrue(restartSlow, `p.Process == ""`),
	neverTrue(restartSlow, `p.Process != r.process() && !r.Step.Hooked`),
	neverFalse(restartSlow, `!r.Step.Hooked`),
	neverTrue(restartSlow, `v.Now.Sub(r.Step.Start.Progress.Advanced) >= r.Site.Timeout/2`),
	neverFalse(restartSlow, `!strings.Contains(cause, fatalStart)`),
	neverFalse(restartSlow, `!isBeingChecked`),
	neverFalse(restartSlow, `!r.mayBeForking(v)`),
	neverTrue(restartSlow, `process != s.Start.Progress.Process`),
	neverTrue(restartRetry, `last.LeftAlone`),
	{restartRetry, `last.LeftAlone && hasFile`, `last.LeftAlone && (hasFile || true)`},

	// A retry.
	neverTrue(restartRetry, `r.Step.Phase == failed`),
	neverTrue(restartRetry, `v.Target == nil`),
	neverTrue(restartRetry, `r.Step.ID != 0`),
	neverTrue(restartRetry, `!last.hasGoalOf(s)`),
	{restartRetry, `s.IsRetry, s.Unchecked, s.Service.baseline = true, true, last.Service.baseline`, `s.IsRetry, s.Unchecked = true, true`},
	neverTrue(restartStep, `needsNoRestart && s.Unchecked`),
	neverTrue(restartStep, `s.Process != "" && r.process() != s.Process`),
	neverTrue(restartStep, `r.Failed != was.Failed`),
	neverTrue(restartService, `report.Process != b.Process`),
	neverTrue(restartService, `slices.Contains(passed, name)`),
	neverTrue(restartService, `release != b.Release`),
	neverTrue(restartService, `len(owed) > 0`),

	// The restore.
	neverTrue(restartGiveUp, `nodeconfig.Same(s.Before, s.Want)`),
	errorIgnored(restartGiveUp, `r.restore(ctx, r.Host.Restore)`),
	{restartGiveUp, `if s.Hooked && (`, `if (`},
	neverFalse(restartGiveUp, `r.process() != s.Process || !v.Up`),
	neverFalse(restartGiveUp, `nodeconfig.Same(r.running(), s.Before)`),
	neverTrue(restartGiveUp, `r.whyDead(v) != ""`),
	neverFalse(restartGiveUp, `!r.isStarting(v)`),
	{restartGiveUp, `isDown := !v.Up &&`, `isDown :=`},
	{restartGiveUp, `if s.RestoredWhole {`, `if false {`},
	neverTrue(restartGiveUp, `bytes.Equal(whole, tried) && copies == ""`),
	neverTrue(restartGiveUp, `r.Step.Copies[path] == known[path]`),
	neverTrue(restartUndo, `!nodeconfig.Same(&settings, &want)`),
	errorIgnored(restartUndo, `s.guardAccess(path, present, settings)`),
	neverTrue(restartUndo, `record.Previous != contentDigest(previous)`),
	neverFalse(restartUndo, `record.Written == contentDigest(present)`),
	neverTrue(restartUndo, `!whole`),
	neverFalse(restartUndo, `s.hasSettings(undone, settings)`),
	neverTrue(restartUndo, `value != k.To`),
	{restartUndo, `if losesEdits {`, `if losesEdits && false {`},
	{restartUndo, `atomicfile.Create(name, data, 0o600)`, `atomicfile.Replace(name, data, 0o600)`},
	{restartUndo, `s.writeEnv(s.envFor(want.JVM, s.hasJMXRecord()))`, `error(nil)`},

	// What the helper allows.
	neverFalse(restartHelper, `q.Do != "restore"`),
	{restartHelper, `s.restore(q.Settings, q.Whole)`, `s.restore(q.Settings, true)`},
	errorIgnored(restartHelper, `s.guardAccess(path, recalled, want)`),
	{restartHelper, `os.O_RDONLY|noFollow`, `os.O_RDONLY`},
	neverTrue(restartAccess, `!found`),
	neverTrue(restartAccess, `nodeconfig.Opens(first, want)`),
	neverTrue(restartAccess, `!nodeconfig.Opens(want, have)`),
	neverTrue(restartAccess, `!nodeconfig.Opens(now, first)`),
	neverFalse(restartAccess, `!nodeconfig.Opens(now, first)`),
	{restartAccess, `atomicfile.Create(record`, `atomicfile.Replace(record`},
	neverFalse("shared/host/trustedfile/owner_unix.go", `uid == 0 || uid == os.Geteuid()`),
	neverTrue("shared/host/trustedfile/trustedfile.go", `info.Mode().Perm()&0o022 != 0`),
	{"shared/host/trustedfile/trustedfile.go", `[]string{real, filepath.Dir(path)}`, `[]string{real}`},
	neverTrue(restartRoot, `!bytes.Equal(present, old)`),
	{restartRoot, `f.Chmod(old.Mode().Perm())`, `f.Chmod(0o644)`},

	// What an edit may write.
	errorIgnored(restartEdit, `nodeconfig.Check(*have, want)`),
	neverTrue(restartEdit, `have == nil`),
	neverTrue(restartEdit, `!nodeconfig.Same(after.Settings(), &want)`),
	{restartEdit, `if f.Blocks && !slices`, `if false && !slices`},
	neverTrue(restartEdit, `isWanted && err == nil`),
	neverTrue(restartEdit, `inst.HasOutboundKeystore()`),
	neverTrue(restartEdit, `named == ordinary && password != ""`),
	{restartEnv, `inst == nil || inst.Launch.NeedsJMXLine`, `inst == nil`},
	neverTrue(restartEnv, `!info.ModTime().Before(r.inst.Process.Started.Add(startSlack))`),

	// The saved keys.
	neverTrue(restartRecall, `keys.Digest() != digest`),
	neverTrue(restartRecall, `keys.Digest() != from.Digest`),
	neverFalse(restartRecall, `!from.Needed`),
	neverTrue(restartRepair, `len(have.Lacks(required)) > 0`),
	neverTrue(restartRepair, `err != nil && !store.Dormant`),
	{restartRepair, `want.Lacks(required); len(lacking) > 0`, `want.Lacks(required); false`},
	neverTrue(restartRepair, `r.needsKeys(want, password)`),

	// What a plan must know.
	neverTrue(restartRunner, `r.inst.Product != ""`),
	errorIgnored(restartRunner, `r.checkHook()`),
	{restartRunner, `return describe(r.trial.err)`, `return ""`},
	{restartRunner, `cmp.Or(problem, r.writeCheck.problem)`, `problem`},
	neverTrue(restartRunner, `r.inst.MovedTo != ""`),
	neverTrue(restartRunner, `r.inst.Launch.NoRestart != ""`),
	errorIgnored(restartProgram, `Trusted(r.Site.Hook)`),
	errorIgnored(restartProgram, `Trusted(program)`),
	errorIgnored(restartProgram, `Trusted(interpreter)`),
	neverFalse(restartProgram, `!r.hookCheck.isOther`),
	{restartTrial, `if r.inst != nil {`, `if false {`},
	errorIgnored(restartWritable, `r.Host.CheckEnv(ctx)`),

	// Stores of another program.
	errorIgnored(restartStep, `r.checkEdit(*s.Want)`),
	{restartStep, `describe(r.checkNewStores(r.inst))`, `""`},
	neverTrue(restartForeign, `r.keys != nil`),
	neverTrue(restartForeign, `r.HasInstalled(s.Name)`),
	neverFalse(restartForeign, `!isUsed`),
	{restartForeign, `range withPeerStores(fresh)`, `range fresh`},
	neverFalse(restartForeign, `!knowsPasswords`),
	neverTrue(restartForeign, `isNodeOfCSM(key.Leaf())`),
	neverFalse(restartForeign, `!r.hasOwnAnchor(anchors)`),
	neverTrue(restartForeign, `p.Fatal`),
	neverTrue(restartForeign, `slices.ContainsFunc(s.Ports, hasTLS)`),
}

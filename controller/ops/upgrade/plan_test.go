package upgrade

import (
	"slices"
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)

// system is three controllers of one release, of which csm1 leads, with a fresh backup.
func system(change func(*Facts)) Facts {
	f := Facts{Now: now, Quorum: true, Backup: now.Add(-time.Hour), Phase: "none"}
	for _, name := range []string{"csm1", "csm2", "csm3"} {
		f.Controllers = append(f.Controllers,
			Controller{Name: name, Version: "v1.2.0", Leader: name == "csm1", Voter: true, Reachable: true, DiskFree: 0.5})
	}
	if change != nil {
		change(&f)
	}
	return f
}

func upgraded(f *Facts, names ...string) {
	for i := range f.Controllers {
		c := &f.Controllers[i]
		c.Behind = !slices.Contains(names, c.Name)
		if !c.Behind {
			c.Version = "v1.3.0"
		}
	}
}

// short summarises a plan in one line: its state, then each controller step and the finalize step with their states.
func short(p UpgradePlan) string {
	out := []string{p.State}
	for _, s := range p.Steps {
		switch {
		case s.Controller != "":
			out = append(out, s.Controller+":"+s.State)
		case strings.HasPrefix(s.Title, "Finalize"):
			out = append(out, "finalize:"+s.State)
		case strings.HasPrefix(s.Title, "Make a backup"):
			out = append(out, "backup:"+s.State)
		}
	}
	return strings.Join(out, " ")
}

func TestThePlanGoesOnWhereTheUpgradeStands(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Facts)
		want   string
	}{
		"before an upgrade": {nil, "ready backup:done csm2:now csm3:later csm1:later finalize:later"},
		"csm is newer": {func(f *Facts) { f.Version = "v1.3.0" },
			"ready backup:done csm2:now csm3:later csm1:later finalize:later"},
		"csm is older": {func(f *Facts) { f.Version = "v1.1.0" },
			"ready backup:done csm2:now csm3:later csm1:later finalize:later"},
		"one controller is done": {func(f *Facts) { f.Phase = "rolling"; upgraded(f, "csm2") },
			"rolling backup:done csm2:done csm3:now csm1:later finalize:later"},
		"the leader was done first": {func(f *Facts) { f.Phase = "rolling"; upgraded(f, "csm1") },
			"rolling backup:done csm1:done csm2:now csm3:later finalize:later"},
		"the last one has to catch up": {func(f *Facts) { f.Phase = "rolling"; upgraded(f, "csm2"); f.Controllers[1].Lag = 5000 },
			"rolling backup:done csm2:now csm3:later csm1:later finalize:later"},
		"one of the old ones is down": {func(f *Facts) {
			f.Phase = "rolling"
			upgraded(f, "csm2")
			f.Controllers[2].Reachable = false
		}, "rolling backup:done csm2:done csm3:now csm1:later finalize:later"},
		"a release without new schema": {func(f *Facts) { f.Controllers[2].Version = "v1.2.1" },
			"rolling backup:done csm3:done csm2:now csm1:later finalize:later"},
		"every controller is done": {func(f *Facts) { f.Phase = "waiting"; upgraded(f, "csm1", "csm2", "csm3") },
			"waiting backup:done csm1:done csm2:done csm3:done finalize:now"},
		"the schema changes": {func(f *Facts) { f.Phase = "finalizing"; upgraded(f, "csm1", "csm2", "csm3") },
			"finalizing backup:done csm1:done csm2:done csm3:done finalize:now"},
		"the backup is a week old": {func(f *Facts) { f.Backup = now.Add(-7 * 24 * time.Hour) },
			"ready backup:now csm2:later csm3:later csm1:later finalize:later"},
		"it is as old half-way": {func(f *Facts) {
			f.Phase = "rolling"
			f.Backup = now.Add(-7 * 24 * time.Hour)
			upgraded(f, "csm2")
		}, "rolling backup:done csm2:done csm3:now csm1:later finalize:later"},
		"a release that is named by its commit": {func(f *Facts) { f.Version, f.Controllers[1].Version = "9f2c1ab", "9f2c1ab" },
			"rolling backup:done csm2:done csm3:now csm1:later finalize:later"},
		"from a commit to a tag": {func(f *Facts) { f.Controllers[0].Version = "9f2c1ab" },
			"rolling backup:done csm2:done csm3:done csm1:now finalize:later"},
		"agents remain": {func(f *Facts) { f.Agents = map[string]int{"v1.2.0": 1, "0e8e2e3": 2} },
			"ready backup:done csm1:done csm2:done csm3:done finalize:done"},
		"one is down before finalizing": {func(f *Facts) {
			upgraded(f, "csm1", "csm2", "csm3")
			f.Phase, f.Controllers[2].Reachable, f.Agents = "rolling", false, map[string]int{"v1.2.0": 2}
		}, "rolling backup:done csm1:done csm2:done csm3:now finalize:later"},
		"a reader is done": {func(f *Facts) {
			upgraded(f, "csm3")
			f.Phase, f.Controllers[2].Voter, f.Controllers[2].Reader = "rolling", false, true
		}, "rolling backup:done csm3:done csm2:now csm1:later finalize:later"},
		"agents are ahead": {func(f *Facts) { f.Agents = map[string]int{"v1.3.0": 2} },
			"ready backup:done csm2:now csm3:later csm1:later finalize:later"},
	} {
		if got := short(Make(system(c.change))); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestAnUpgradeIsCompleteOnlyWhenEverythingRunsTheRequestedRelease(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Facts)
		want   bool
	}{
		"all run it":           {func(*Facts) {}, true},
		"named as a package":   {func(f *Facts) { f.Version = "1.2.0" }, true},
		"with a reader":        {func(f *Facts) { f.Controllers[2].Voter, f.Controllers[2].Reader = false, true }, true},
		"a newer release":      {func(f *Facts) { f.Version = "1.3.0" }, false},
		"an old agent":         {func(f *Facts) { f.Agents["v1.1.0"] = 1 }, false},
		"a controller is down": {func(f *Facts) { f.Controllers[2].Reachable = false }, false},
		"not finalized":        {func(f *Facts) { f.Phase = Waiting }, false},
		"built without the v":  {func(f *Facts) { f.Version, f.Controllers[0].Version, f.Agents["1.2.0"] = "1.2.0", "1.2.0", 1 }, true},
		"older, without a v":   {func(f *Facts) { f.Controllers[0].Version = "1.1.0" }, false},
		"builds without a version": {func(f *Facts) {
			f.Version, f.Agents, f.Controllers = "dev", nil, []Controller{{Version: "dev", Voter: true, Reachable: true}}
		}, false},
	} {
		f := system(func(f *Facts) { f.Version, f.Agents = "v1.2.0", map[string]int{"v1.2.0": 2} })
		c.change(&f)
		if p := Make(f); p.Complete() != c.want || c.want && len(p.Findings) > 0 {
			t.Errorf("%s: %s, %+v", name, short(p), p.Findings)
		}
	}
	if got := ReleaseName("1234567"); got != "1234567" {
		t.Errorf("a commit became %s", got)
	}
}

func TestFinalizingNamesFirstWhatCannotBeUndone(t *testing.T) {
	got := UpgradePlan{Opens: []string{"hybrid CAs", "deletes old alarms"}}.Effects()
	if !slices.Equal(got, []string{"the old release cannot be installed any more", "deletes old alarms", "new: hybrid CAs"}) {
		t.Errorf("%q", got)
	}
}

func TestWhatMakesTheNextRestartDangerousIsMendedFirst(t *testing.T) {
	for want, change := range map[string]func(*Facts){
		"":                             nil,
		"the controller that answers":  func(f *Facts) { f.Quorum = false },
		"csm2 does not answer":         func(f *Facts) { f.Controllers[1].Reachable = false },
		"csm3 does not vote":           func(f *Facts) { f.Controllers[2].Voter = false },
		"csm2 is 5000 entries behind":  func(f *Facts) { f.Controllers[1].Lag = 5000 },
		"the clock of csm1 is off by":  func(f *Facts) { f.Controllers[0].Clock = -time.Hour },
		"the disk of csm1 has 2 %":     func(f *Facts) { f.Controllers[0].DiskFree = 0.02 },
		"there is no verified backup":  func(f *Facts) { f.Backup = time.Time{} },
		"the last verified backup was": func(f *Facts) { f.Backup = now.Add(-48 * time.Hour) },
	} {
		all := Make(system(change)).Findings
		if len(all) > 1 || (len(all) == 1) != (want != "") ||
			want != "" && (!strings.HasPrefix(all[0].Message, want) || all[0].Remedy == "") {
			t.Errorf("want %q, got %+v", want, all)
		}
	}
}

func TestABackupWithoutEveryKeyIsAnOpenStepAndNoFinding(t *testing.T) {
	p := Make(system(func(f *Facts) { f.BackupLacksKeys = true }))
	if got := p.Steps[0]; got.Title != "Make a backup" || got.State == "done" {
		t.Errorf("got %+v, want an open backup step", got)
	}
	if len(p.Findings) > 0 {
		t.Errorf("got %+v, want no findings", p.Findings)
	}
}

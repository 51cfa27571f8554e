// Package upgrade plans the upgrade of a running system: which controller is next, what to wait for afterwards, and
// what to fix first.
//
// It owns no state and changes nothing. The plan is a pure function of the status that the controllers report, so a
// controller or csm can compute it at any point of an upgrade.
package upgrade

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/semver"

	"github.com/cassandra-security-manager/csm/controller/platform/supported"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// The phases of a plan: Ready, and the phases that consensus reports.
const (
	// Ready means that no upgrade of the controllers is in progress. The steps are all done, or lead to the agents or
	// into the next upgrade.
	Ready      = "ready"
	Rolling    = "rolling"
	Waiting    = "waiting"
	Finalizing = "finalizing"
)

// Facts describe the system.
type Facts struct {
	Now time.Time
	// Version of the new release; empty when it is not known.
	Version string
	Quorum  bool
	// Controllers in order of their names.
	Controllers []Controller
	// Phase is the phase of the schema upgrade, and Since is when it began.
	Phase string
	Since time.Time
	// Opens lists the features that finalizing enables, and Copies the tables that it copies.
	Opens  []string
	Copies []UpgradeCopy
	// Backup is when the newest verified backup was made.
	Backup time.Time
	// BackupLacksKeys means that a CA key is newer than that backup. It is no finding, because those change the exit code.
	BackupLacksKeys bool
	// Agents is the number of agents for each version.
	Agents map[string]int
}

// Controller is the status of one controller.
type Controller struct {
	Name, Version            string
	Leader, Voter, Reachable bool
	Lag                      uint64
	Clock                    time.Duration
	DiskFree                 float64
	// Behind means that its release does not know the newest schema.
	Behind bool
	// Reader means that it is configured never to vote.
	Reader bool
}

// UpgradeCopy is a table that is copied while requests are still served.
type UpgradeCopy struct {
	Table string `json:"table"`
	Rows  int64  `json:"rows"`
	Bytes int64  `json:"bytes" doc:"disk space that the copy takes on each controller, about"`
}

// States of a step.
const (
	Done  = "done"
	Now   = "now"
	Later = "later"
)

// UpgradeStep is one step of a plan.
type UpgradeStep struct {
	Title string `json:"title"`
	State string `json:"state" enum:"done,now,later"`
	// Controller is the host on which to run the commands. Empty means the host that runs csm.
	Controller string   `json:"controller,omitempty" doc:"host of the commands; empty: where csm is"`
	Commands   []string `json:"commands"`
	Wait       string   `json:"wait,omitempty" doc:"what to wait for before the next step"`
}

// UpgradeFinding is a problem to fix before the next step.
type UpgradeFinding struct {
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

// UpgradePlan is the current status and steps of an upgrade. Its name and those of its parts are also the schema names
// in the OpenAPI document.
type UpgradePlan struct {
	Name    string `json:"name"`
	State   string `json:"state" enum:"ready,rolling,waiting,finalizing" doc:"ready: none is under way; rolling: some controllers run the old release; waiting: for csm system finalize-upgrade; finalizing: the schema changes"`
	Version string `json:"version,omitempty" doc:"the new release, as far as it is known"`
	// OldestRelease is empty in the plan of an earlier release.
	OldestRelease string `json:"oldestRelease,omitempty" doc:"oldest release that may run beside the controller that answers"`
	// Since is when State began.
	Since    time.Time        `json:"sinceTime,omitzero"`
	Opens    []string         `json:"opens" doc:"what works once the upgrade is finalized"`
	Copies   []UpgradeCopy    `json:"copies" doc:"tables that are copied when the upgrade is finalized"`
	Findings []UpgradeFinding `json:"findings" doc:"what to mend first"`
	Steps    []UpgradeStep    `json:"steps"`
}

// Name of the resource.
const Name = "system/upgrade"

const (
	// freshBackup is how old a backup may be at the beginning of an upgrade.
	freshBackup = 24 * time.Hour
	// caughtUp is how many entries a controller may lag behind the leader when the next one stops.
	caughtUp = 1000
	// clockOff and diskLow are the limits beyond which a controller does not lead.
	clockOff = 10 * time.Minute
	diskLow  = 0.05
	// unversioned is the version of a program that was built without make.
	unversioned = "dev"
)

// Commands of the steps.
const (
	makeBackup        = "csm backup create --wait"
	installController = "apt install ./csm-controller_*.deb   # or: dnf install ./csm-controller-*.rpm"
)

// Make computes the plan from f.
func Make(f Facts) UpgradePlan {
	f = withReleaseNames(f)
	version := target(f)
	var todo, done []Controller
	for _, c := range f.Controllers {
		if c.Behind || outdated(c.Version, version) {
			todo = append(todo, c)
		} else {
			done = append(done, c)
		}
	}
	p := UpgradePlan{Name: Name, State: f.Phase, Version: version, OldestRelease: supported.Oldest, Since: f.Since,
		Opens: append([]string{}, f.Opens...), Copies: append([]UpgradeCopy{}, f.Copies...), Findings: findings(f)}
	oldAgents := maps.Clone(f.Agents)
	maps.DeleteFunc(oldAgents, func(v string, _ int) bool { return version != "" && !outdated(v, version) })
	// Builds without a version cannot be told apart, so their upgrade is never known to be complete.
	requested := version == f.Version && version != unversioned
	finalized := false
	switch {
	case len(todo) > 0 && len(done) > 0 && f.Phase != Finalizing:
		p.State = Rolling
	case f.Phase == Rolling || f.Phase == Waiting || f.Phase == Finalizing:
	case len(todo) == 0 && version != "" && (len(oldAgents) > 0 || requested):
		p.State, finalized = Ready, true // scripts wait for Ready after finalizing
	default:
		p.State, todo, done = Ready, f.Controllers, nil // all run the same release, so plan the next upgrade
	}
	begun := p.State != Ready
	saved := finalized || !f.Backup.IsZero() && !f.BackupLacksKeys && (begun || f.Now.Sub(f.Backup) < freshBackup)
	p.Steps = append(p.Steps, UpgradeStep{Title: "Make a backup", State: state(saved), Commands: []string{makeBackup}})
	for _, c := range done {
		s := replace(c, "")
		s.State = state(c.Reachable && (c.Voter || c.Reader) && c.Lag <= caughtUp)
		p.Steps = append(p.Steps, s)
	}
	slices.SortStableFunc(todo, func(a, b Controller) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a.Name, b.Name)) })
	for _, c := range todo {
		p.Steps = append(p.Steps, replace(c, " from "+c.Version))
	}
	p.Steps = append(p.Steps,
		UpgradeStep{Title: "Finalize the upgrade, as soon as you do not want to go back to " + supported.Oldest, State: state(finalized),
			Commands: []string{"csm status --verify", "csm system finalize-upgrade --reason REASON --dry-run",
				"csm system finalize-upgrade --reason REASON --plan HASH"},
			Wait: "until `csm system plan-upgrade` no longer says that the schema changes"},
		UpgradeStep{Title: "Upgrade the agents, in any order" + agents(oldAgents), State: state(finalized && len(oldAgents) == 0),
			Commands: []string{"apt install ./csm-agent_*.deb   # on each node; or: dnf install ./csm-agent-*.rpm"}})
	mark(p.Steps)
	return p
}

func state(done bool) string {
	if done {
		return Done
	}
	return Later
}

// mark makes the first step that is not done the one to do now.
func mark(steps []UpgradeStep) {
	for i := range steps {
		if steps[i].State != Done {
			steps[i].State = Now
			return
		}
	}
}

// rank orders controllers for the upgrade: first those whose restart costs no vote, and the leader last, so that
// leadership changes only once.
func rank(c Controller) int {
	switch {
	case c.Leader:
		return 3
	case c.Voter && c.Reachable:
		return 2
	case c.Reachable:
		return 1
	}
	return 0
}

func replace(c Controller, from string) UpgradeStep {
	title := "Upgrade " + c.Name + from
	if c.Leader {
		title += ", which leads"
	}
	back := " votes again"
	if c.Reader {
		back = " answers again"
	}
	return UpgradeStep{Title: title, State: Later, Controller: c.Name,
		Commands: []string{installController, "systemctl restart csm-controller"},
		Wait:     "until `csm system plan-upgrade` says that this step is done: " + c.Name + back + " and has caught up"}
}

// findings returns the problems that would make the next restart dangerous.
func findings(f Facts) []UpgradeFinding {
	out := []UpgradeFinding{}
	add := func(remedy, format string, args ...any) {
		out = append(out, UpgradeFinding{fmt.Sprintf(format, args...), remedy})
	}
	if !f.Quorum {
		add("start the controllers that are missing: `csm status` names them", "the controller that answers reaches no quorum")
	}
	for _, c := range f.Controllers {
		switch {
		case !c.Reachable:
			add("start csm-controller there, with the new release if it runs the old one, or remove it: "+
				"csm system remove "+c.Name+" --reason ...",
				"%s does not answer", c.Name)
		case !c.Voter && !c.Reader:
			add("wait until it has caught up: `csm status` shows its lag and what is missing", "%s does not vote", c.Name)
		case c.Lag > caughtUp:
			add("wait until it has caught up", "%s is %d entries behind the leader", c.Name, c.Lag)
		}
		if c.Reachable && c.Clock.Abs() > clockOff {
			add("set the clock (chrony, systemd-timesyncd)", "the clock of %s is off by %s", c.Name, c.Clock.Round(time.Second))
		}
		if c.Reachable && c.DiskFree > 0 && c.DiskFree < diskLow {
			add("free or add disk space under data_dir", "the disk of %s has %.0f %% free", c.Name, c.DiskFree*100)
		}
	}
	if f.Backup.IsZero() {
		add("csm backup create --wait   # after backups are set up", "there is no verified backup")
	} else if f.Phase != Waiting && f.Phase != Finalizing && f.Phase != Rolling && f.Now.Sub(f.Backup) >= freshBackup {
		add("csm backup create --wait", "the last verified backup was made %s", term.Ago(f.Now, f.Backup))
	}
	return out
}

// target is the newest release that runs or is to be installed. Releases that are named by their commit have no order, so
// the one to be installed counts once an up-to-date controller runs it. Until then the target is empty.
func target(f Facts) (version string) {
	runsIt := func(c Controller) bool { return c.Version == f.Version && !c.Behind }
	if f.Version != "" && !semver.IsValid(f.Version) && slices.ContainsFunc(f.Controllers, runsIt) {
		return f.Version
	}
	all := []string{f.Version}
	for _, c := range f.Controllers {
		all = append(all, c.Version)
	}
	for _, v := range all {
		if semver.IsValid(v) && (version == "" || semver.Compare(v, version) > 0) {
			version = v
		}
	}
	return version
}

// withReleaseNames returns a copy of f whose versions can be compared.
func withReleaseNames(f Facts) Facts {
	f.Version, f.Controllers = ReleaseName(f.Version), slices.Clone(f.Controllers)
	for i, c := range f.Controllers {
		f.Controllers[i].Version = ReleaseName(c.Version)
	}

	counts := map[string]int{}
	for version, n := range f.Agents {
		counts[ReleaseName(version)] += n
	}
	f.Agents = counts
	return f
}

// ReleaseName returns a version with its v. Packages, archives and some builds write v1.2.3 as 1.2.3.
func ReleaseName(version string) string {
	if strings.Contains(version, ".") && semver.IsValid("v"+version) {
		return "v" + version
	}
	return version
}

func outdated(version, target string) bool {
	if semver.IsValid(version) && semver.IsValid(target) {
		return semver.Compare(version, target) < 0
	}
	return version != "" && target != "" && version != target
}

// agents formats the number of agents for each version, most common first.
func agents(byVersion map[string]int) string {
	var all []string
	for v := range byVersion {
		all = append(all, v)
	}
	if len(all) == 0 {
		return ""
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(byVersion[b]-byVersion[a], strings.Compare(a, b)) })
	for i, v := range all {
		all[i] = fmt.Sprintf("%d run %s", byVersion[v], v)
	}
	return " (" + strings.Join(all, ", ") + ")"
}

// Complete reports whether every step is done.
func (p UpgradePlan) Complete() bool {
	return len(p.Steps) > 0 && !slices.ContainsFunc(p.Steps, func(s UpgradeStep) bool { return s.State != Done })
}

// OnlyAgentsRemain reports whether the last step is the one to do now.
func (p UpgradePlan) OnlyAgentsRemain() bool {
	return len(p.Steps) > 0 && p.Steps[len(p.Steps)-1].State == Now
}

// Effects says what finalizing the upgrade does: first what cannot be undone, then what it costs, then what is new.
// A change of the schema that removes data says so with the first word "deletes".
func (p UpgradePlan) Effects() []string {
	var final, costs, features []string
	if len(p.Opens)+len(p.Copies) > 0 || p.State == Waiting {
		final = append(final, "the old release cannot be installed any more")
	}
	for _, c := range p.Copies {
		costs = append(costs, fmt.Sprintf("copies the table %s while requests go on: %d rows, about %d MB more on the disk of each controller",
			c.Table, c.Rows, (c.Bytes+999_999)/1_000_000))
	}
	for _, o := range p.Opens {
		if strings.HasPrefix(o, "deletes ") {
			final = append(final, o)
		} else {
			features = append(features, "new: "+o)
		}
	}
	return slices.Concat(final, costs, features)
}

// Package upgrade plans the upgrade of a running system: which controller comes next, what to wait for after it, and what to mend first.
//
// It owns no state and changes nothing. The plan is a pure function of what the controllers tell of themselves, so it can be made at any
// moment of an upgrade, by a controller or by csm.
package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/semver"

	"github.com/cassandra-security-manager/csm/shared/cli"
)

// Phases of a plan beside those of consensus: rolling, waiting, finalizing.
const (
	// Ready: no upgrade is under way. The steps are those of the next one.
	Ready      = "ready"
	Rolling    = "rolling"
	Waiting    = "waiting"
	Finalizing = "finalizing"
)

// Facts are what is known of the system.
type Facts struct {
	Now time.Time
	// Version of the new release; empty when it is not known.
	Version string
	Quorum  bool
	// Controllers in order of their names.
	Controllers []Controller
	// Phase of the schema, and since when it lasts.
	Phase string
	Since time.Time
	// Opens says what finalizing opens, Copies which tables it copies.
	Opens  []string
	Copies []UpgradeCopy
	// Backup is when the last one was verified.
	Backup time.Time
	// Agents counts them by version.
	Agents map[string]int
}

// Controller is one of the system's.
type Controller struct {
	Name, Version            string
	Leader, Voter, Reachable bool
	Lag                      uint64
	Clock                    time.Duration
	DiskFree                 float64
	// Behind: its program does not know the newest schema.
	Behind bool
}

// UpgradeCopy is a table that is copied while requests go on.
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

// UpgradeStep is one thing to do, in its order.
type UpgradeStep struct {
	Title string `json:"title"`
	State string `json:"state" enum:"done,now,later"`
	// Controller on which the commands run; empty: where csm is.
	Controller string   `json:"controller,omitempty" doc:"host of the commands; empty: where csm is"`
	Commands   []string `json:"commands"`
	Wait       string   `json:"wait,omitempty" doc:"what to wait for before the next step"`
}

// UpgradeFinding is something to mend before the next step.
type UpgradeFinding struct {
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

// UpgradePlan is an upgrade as it stands. It and its parts bear the names of their schemas in the OpenAPI document.
type UpgradePlan struct {
	Name    string `json:"name"`
	State   string `json:"state" enum:"ready,rolling,waiting,finalizing" doc:"ready: none is under way; rolling: some controllers run the old release; waiting: for csm system finalize-upgrade; finalizing: the schema changes"`
	Version string `json:"version,omitempty" doc:"the new release, as far as it is known"`
	// Since the state holds.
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
)

// Make makes the plan.
func Make(f Facts) UpgradePlan {
	version := newest(f)
	var todo, done []Controller
	for _, c := range f.Controllers {
		if c.Behind || older(c.Version, version) {
			todo = append(todo, c)
		} else {
			done = append(done, c)
		}
	}
	p := UpgradePlan{Name: Name, State: f.Phase, Version: version, Since: f.Since, Opens: append([]string{}, f.Opens...), Copies: append([]UpgradeCopy{}, f.Copies...), Findings: findings(f)}
	switch {
	case len(todo) > 0 && len(done) > 0 && f.Phase != Finalizing:
		p.State = Rolling
	case f.Phase != Waiting && f.Phase != Finalizing:
		p.State, todo, done = Ready, f.Controllers, nil // all are alike: it is the next upgrade that is planned
	}
	begun := p.State != Ready
	saved := !f.Backup.IsZero() && (begun || f.Now.Sub(f.Backup) < freshBackup)
	p.Steps = append(p.Steps, UpgradeStep{Title: "Make a backup", State: state(saved), Commands: []string{"csm backup create --wait"}})
	for _, c := range done {
		s := replace(c, "")
		s.State = state(c.Reachable && c.Voter && c.Lag <= caughtUp)
		p.Steps = append(p.Steps, s)
	}
	slices.SortStableFunc(todo, func(a, b Controller) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a.Name, b.Name)) })
	for _, c := range todo {
		p.Steps = append(p.Steps, replace(c, " from "+c.Version))
	}
	p.Steps = append(p.Steps,
		UpgradeStep{Title: "Finalize the upgrade, as soon as you do not want to go back to the old release", State: Later,
			Commands: []string{"csm status --verify", "csm system finalize-upgrade --reason REASON --dry-run", "csm system finalize-upgrade --reason REASON --plan HASH"},
			Wait:     "until `csm upgrade plan` no longer says that the schema changes"},
		UpgradeStep{Title: "Upgrade the agents, in any order" + agents(f.Agents), State: Later, Commands: []string{"apt install ./csm-agent_*.deb   # on each node; or: dnf install ./csm-agent-*.rpm"}})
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

// rank orders controllers: first what costs no vote, last the leader, so that leadership changes once.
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
	return UpgradeStep{Title: title, State: Later, Controller: c.Name,
		Commands: []string{"apt install ./csm-controller_*.deb   # or: dnf install ./csm-controller-*.rpm", "systemctl restart csm-controller"},
		Wait:     "until `csm upgrade plan` says that this step is done: " + c.Name + " votes again and has caught up"}
}

// findings are what would make the next restart dangerous.
func findings(f Facts) []UpgradeFinding {
	out := []UpgradeFinding{}
	add := func(remedy, format string, args ...any) {
		out = append(out, UpgradeFinding{fmt.Sprintf(format, args...), remedy})
	}
	if !f.Quorum {
		add("start the controllers that are missing: `csm status` names them", "the controllers have no quorum")
	}
	for _, c := range f.Controllers {
		switch {
		case !c.Reachable:
			add("start csm-controller there, with the new release if it runs the old one, or remove it: csm system remove "+c.Name, "%s does not answer", c.Name)
		case !c.Voter:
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
		add("csm backup create --wait   # after `backup:` is set in controller.yaml", "there is no verified backup")
	} else if f.Phase != Waiting && f.Phase != Finalizing && f.Phase != Rolling && f.Now.Sub(f.Backup) >= freshBackup {
		add("csm backup create --wait", "the last verified backup was made %s", cli.Ago(f.Now, f.Backup))
	}
	return out
}

// newest is the newest release that runs or is to be installed; empty when versions cannot be ordered.
func newest(f Facts) (version string) {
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

func older(version, than string) bool {
	return semver.IsValid(version) && than != "" && semver.Compare(version, than) < 0
}

// agents says how many run what, the most first.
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

package securing

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// assumedRestart stands for one node's restart and its checks, until the run has timed one.
const assumedRestart = 2 * time.Minute

// MigrationEstimate says how long a migration still needs if nothing holds it. It leaves out windows, repairs and people.
type MigrationEstimate struct {
	Seconds        float64 `json:"seconds" doc:"the remaining restarts and quiet periods"`
	RestartSeconds float64 `json:"restartSeconds" doc:"the mean of the timed restarts, or an assumption if there are none"`
	TimedRestarts  int     `json:"timedRestarts"`
	Text           string  `json:"text" example:"about 26h left; a restart has taken 3m"`
}

// timeRestart counts a restart that has just ended, from its permission. A restart by hand has none.
func (r *run) timeRestart(f facts, m *member) {
	if m.Until != 0 {
		r.Timed++
		r.TimedMs += f.now.Add(restartPermitTTL).UnixMilli() - m.Until
	}
}

// describeTime gives the total of a plan, and what it would be at the other pace.
func (r *run) describeTime(f facts, restarts int) string {
	f = r.foreseeRacks(f)
	periods := r.quietPeriodsLeft(f)
	totalOf := func(rounds int) time.Duration {
		return time.Duration(rounds)*assumedRestart + time.Duration(periods)*r.Spec.Quiet
	}

	byRack := r.Spec
	byRack.ByRack = true
	single, together := totalOf(restarts), totalOf(min(r.roundsLeft(f, f.widthOf(byRack)), restarts))
	if single == 0 {
		return "no restart to wait for"
	}

	text, other := "about "+inHours(single), "; about "+inHours(together)+" with --by-rack"
	if r.Spec.ByRack {
		text, other = "about "+inHours(together), "; about "+inHours(single)+" one node at a time"
	}

	switch {
	case periods == 1:
		text += ", with a quiet period of " + exactly(r.Spec.Quiet)
	case periods > 1:
		text += fmt.Sprintf(", with %d quiet periods of %s", periods, exactly(r.Spec.Quiet))
	}

	if restarts > 0 {
		text += ", if a restart takes " + duration.Short(assumedRestart)
	}
	if restarts > 0 && len(r.Spec.Windows) > 0 {
		text += ", plus the time outside your windows"
	}
	if inHours(single) != inHours(together) {
		text += other
	}
	return text
}

// inHours does not cut a span down to whole days.
func inHours(d time.Duration) string {
	if d < 2*time.Hour {
		return duration.Short(d)
	}
	return exactly(d.Round(time.Hour))
}

// exactly is duration.Format without days. Release 1.2 stores this form, and controllers of both releases must store the same.
func exactly(d time.Duration) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.String())
}

// estimate returns nil for a rollback, and when only the last checks are left.
func (r *run) estimate(f facts, waits []Reason) *MigrationEstimate {
	if r.Back || r.Ended != 0 {
		return nil
	}

	each, basis := assumedRestart, ", if a restart takes "
	if r.Timed > 0 {
		each, basis = time.Duration(r.TimedMs/int64(r.Timed))*time.Millisecond, "; a restart has taken "
	}

	f = r.foreseeRacks(f)
	left := time.Duration(r.roundsLeft(f, f.widthOf(r.Spec)))*each + time.Duration(r.quietPeriodsLeft(f))*r.Spec.Quiet
	if slices.ContainsFunc(waits, isQuietPeriod) {
		left -= time.Duration(r.Listed-r.Watched) * time.Millisecond
	}
	if left <= 0 {
		return nil
	}

	text := "about " + inHours(left) + " left"
	if slices.ContainsFunc(waits, func(x Reason) bool { return x.NeedsPerson }) {
		text += " once you have acted"
	}
	return &MigrationEstimate{Seconds: left.Seconds(), RestartSeconds: each.Seconds(), TimedRestarts: r.Timed,
		Text: text + basis + duration.Short(each)}
}

// roundsLeft counts the restarts that have yet to follow one another, if up to width nodes of a rack restart at once.
func (r *run) roundsLeft(f facts, width int) (rounds int) {
	for pass := r.Level; pass <= r.Spec.lastPass(); pass++ {
		pending := slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool {
			if pass == r.Level {
				return m.Done
			}
			return r.Spec.Goal != Restart && *r.settingsAt(m, pass-1) == *r.settingsAt(m, pass)
		})

		if r.waitsForReplicas(f, pass) {
			rounds += len(pending)
		} else {
			rounds += r.countRounds(f, pass, pending, width)
		}
	}
	return rounds
}

// waitsForReplicas foresees whether a pass will go one node at a time because of system_auth.
func (r *run) waitsForReplicas(f facts, pass int) bool {
	return f.hasWeakAuth && !r.replicatesBefore(pass) && r.usesLogins(f, pass)
}

// replicatesBefore foresees whether the run will have replicated system_auth when a pass begins.
func (r *run) replicatesBefore(pass int) bool {
	if r.Secure == nil || !r.Secure.runs(StageReplication) {
		return false
	}
	return pass > 0 && r.reachesRoles(pass-1)
}

// countRounds foresees fillPlaces for one pass, if all restarts take the same time. Canaries and pods restart singly.
func (r *run) countRounds(f facts, pass int, pending []*member, width int) (rounds int) {
	restarted, needsCanary := 0, map[string]bool{}
	if pass == r.Level {
		restarted = r.countRestarted()
	}
	if r.Secure != nil && r.Secure.runs(StageLogins) && pass == nodeconfig.Require {
		for name, d := range r.datacenters(f) {
			needsCanary[name] = len(d.Canaries) == 0
		}
	}

	sizes := map[string]int{}
	for _, m := range pending {
		if at := f.rackOf(m.node); needsCanary[at.datacenter] || f.isPod(m.node) {
			needsCanary[at.datacenter] = false
			rounds, restarted = rounds+1, restarted+1
		} else {
			sizes[at.String()]++
		}
	}

	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		for left := sizes[name]; left > 0; rounds++ {
			together := min(widen(width, restarted), left)
			left, restarted = left-together, restarted+together
		}
	}
	return rounds
}

// quietPeriodsLeft foresees the watches that planWatch will ask for. One that has begun counts.
func (r *run) quietPeriodsLeft(f facts) (periods int) {
	if r.Spec.Quiet == 0 {
		return 0
	}

	for pass := r.Level + 1; pass <= r.Spec.lastPass(); pass++ {
		if r.impactOnClients(r.members, pass-1, pass) != (clientImpact{}) {
			periods++
		}
	}
	if r.Secure == nil {
		return periods
	}

	forLogins, showsRoles := r.loginPeriodsLeft(f)
	awaitsRetire := r.Secure.runs(StageRetire) && !r.Secure.RetiresAgain && !r.Secure.RolesFinished
	if awaitsRetire && !showsRoles && !r.hasSeenAllRoles(f) {
		periods++
	}
	return periods + forLogins
}

// loginPeriodsLeft counts those within the pass that turns on logins. showsRoles is true if they will have a canary in each data centre.
func (r *run) loginPeriodsLeft(f facts) (periods int, showsRoles bool) {
	isWaived := r.Level == nodeconfig.Require && slices.Contains(r.Allowed, allClients)
	if !r.Secure.runs(StageLogins) || isWaived {
		return 0, false
	}

	var withCanary, single, inPods int
	for name, d := range r.datacenters(f) {
		switch {
		case len(d.Open) == 0 || slices.Contains(r.Secure.Cleared, name):
		case f.isPod(d.Open[0]):
			inPods++
		case len(d.Open)+len(d.Canaries) == 1:
			single++
		default:
			withCanary++
		}
	}

	if single+inPods > 0 && !r.lastPassHasWatch() {
		periods++
	}
	return periods + min(withCanary, 1), withCanary > 0
}

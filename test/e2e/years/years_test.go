//go:build linux && components

package years

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// The administrator runs csm at each step, and changes something only when a message says so.
func TestSixteenYearsNeedOneDecision(t *testing.T) {
	s := newSite(t)
	in := s.openInbox()
	s.csm("acme create server --ca root --domain *.apps.example.com --network 127.0.0.0/8")
	s.liveUntil(14 * year)

	const rootEnds, newPin = "the root CA root/root expires", "the system CA has a new root"
	s.await("the notices", func() error {
		if len(in.about(rootEnds)) == 0 || len(in.about(newPin)) == 0 {
			return errors.New("not both have arrived")
		}
		return nil
	})
	s.liveUntil(s.age() + step)
	s.replaceRoot(in.about(rootEnds)[0].Remedy)
	s.liveUntil(s.age() + 9*step)
	// The leader looks every ten seconds. Right after a jump, it has seen no controller for days and waits.
	s.await("the retire of the old system root", s.inPhase("--system", "done"))
	s.liveUntil(16 * year)

	// The last jump may have outlasted a queued run of archiving, or have started one.
	s.await("a run of archiving", func() error {
		_, err := s.try("audit retention run --wait")
		if err != nil && !strings.Contains(err.Error(), "is already doing this") {
			s.must(err)
		}
		return err
	})

	// Skipped seconds cause elections, and each new leader starts the five minutes before a resolution again.
	s.csm("notify settings --resolve-after 1s")
	s.await("the last alert to end", s.quiet)

	all := in.about("")
	notices := slices.DeleteFunc(slices.Clone(all), isFromAJump)
	if len(notices) != 2 {
		t.Errorf("alerts: got %+v, want each notice once and no other", notices)
	}
	if got := len(all) - len(notices); got > maxJumpAlerts {
		t.Errorf("alerts that a jump can cause: got %d, want at most %d", got, maxJumpAlerts)
	}
}

// maxJumpAlerts bounds the alerts that the 265 jumps cause. More would mean that elections or jobs often take long.
const maxJumpAlerts = 4

// isFromAJump reports whether a jump of the clock can cause an alert: an election, a queued job or the backup of a new key then
// seems to take weeks. If one lasted, the next renewal, the last run of archiving or the wait for a backup would fail.
func isFromAJump(m message) bool {
	alerts := []string{"no quorum", "no controller was able to run the job", "no verified backup has all CA keys"}
	return slices.ContainsFunc(alerts, func(text string) bool { return strings.Contains(m.Summary, text) })
}

func (s *site) liveUntil(age time.Duration) {
	for s.age() < age {
		s.pass(step)
		s.await("renewals", s.fresh)
		s.await("a backup of each CA key", s.backedUp)
		if s.age()%year < step {
			s.t.Logf("year %d has ended at %s", s.age()/year, time.Now().Format(time.TimeOnly))
		}
	}
}

// Package renewalsim simulates the renewals of a fleet with planted faults, to measure forecasts.
//
// The controller is real: its state, gates, policies, CAs and signatures. The clock and the agents are simulated. The
// forecast never sees the plan, and a renewal counts as failed only if trying it fails.
package renewalsim

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

const day = 24 * time.Hour

// Renewal is the first renewal of one simulated node.
type Renewal struct {
	// Fault is the kind of the planted fault, or empty. Onset is when it began.
	Fault      string
	Onset, Due time.Time
	Failed     bool
	// LongestOutage is the longest harmless outage of the agent. One of over a day can cause a false alarm.
	LongestOutage time.Duration
	// Warned and BaselineWarned are the first warnings, even if they were withdrawn later.
	Warned, BaselineWarned time.Time
}

type step struct {
	at time.Time
	do func()
}

type simulation struct {
	testing.TB
	*resttest.World
	authorities *authority.Authorities
	random      *rand.Rand
	steps       []step
	// refused lists the CEL conditions of the planted policy, and version is its current version.
	refused []string
	version uint32
}

// Run simulates nodes in rings of one until each has tried its first renewal. The seed gives a third of them a fault
// and its onset, within forecast.Horizon before the renewal. The forecast runs once a day.
func Run(t testing.TB, seed uint64, nodes int) (renewals []Renewal, period time.Duration) {
	s := &simulation{TB: t, random: rand.New(rand.NewPCG(seed, 0))}
	var forecaster *forecast.Forecaster
	s.World = resttest.New(t, func(_ *rest.Deps, services *server.Services) {
		forecaster, s.authorities = services.Forecaster(), services.Authorities
	})
	start, kinds := s.World.Log.Clock.Now(), slices.Sorted(maps.Keys(faults))
	renewals = make([]Renewal, nodes)
	byNode := map[string]*Renewal{}
	for i := range renewals {
		r := &renewals[i]
		if s.random.IntN(3) == 0 {
			r.Fault = kinds[s.random.IntN(len(kinds))]
		}
		n := s.join(fmt.Sprintf("ring%d", i), r.Fault)
		byNode[n.Node], r.Due = r, n.due
		r.LongestOutage = s.addNoise(n)
		if r.Fault != "" {
			r.Onset = n.due.Add(-s.upTo(forecast.Horizon))
			if Sudden(r.Fault) {
				r.Onset = n.due.Add(-s.upTo(time.Hour))
			}
			s.at(r.Onset, func() { faults[r.Fault](n) })
		}
		r.Failed = true
		for _, delay := range []time.Duration{0, 6 * time.Hour, 23 * time.Hour} { // the agent retries
			s.at(n.due.Add(delay), func() { r.Failed = r.Failed && !n.renew() })
		}
	}
	// Certificates of 90 days are due after 54 to 63 days.
	first, last := start.Add(54*day-forecast.Horizon), start.Add(63*day)
	for at := first; at.Before(last); at = at.Add(day) {
		s.at(at, func() {
			all, err := forecaster.Renewals(t.Context(), forecast.Everything, forecast.Horizon)
			s.must(err)
			for _, f := range all {
				r := byNode[f.Node]
				if f.Verdict != forecast.Passes && r.Warned.IsZero() && at.Before(r.Due) {
					r.Warned = at
				}
				if f.BaselineWarns && r.BaselineWarned.IsZero() && at.Before(r.Due) {
					r.BaselineWarned = at
				}
			}
		})
	}
	slices.SortStableFunc(s.steps, func(a, b step) int { return a.at.Compare(b.at) })
	for _, step := range s.steps {
		s.World.Log.Clock.Advance(max(0, s.World.Log.Clock.Until(step.at)))
		step.do()
	}
	return renewals, last.Sub(first)
}

// addNoise plans events that look like faults but usually end in time. Their rates are assumptions, not measurements.
func (s *simulation) addNoise(n *node) (longestOutage time.Duration) {
	// Three outages of the agent, log-normal with a median of 20 minutes. One in 450 lasts over a day.
	for range 3 {
		from := n.due.Add(-s.upTo(forecast.Horizon))
		outage := time.Duration(float64(20*time.Minute) * math.Exp(1.5*s.random.NormFloat64()))
		s.at(from, n.stop)
		s.at(from.Add(outage), n.start)
		longestOutage = max(longestOutage, outage)
	}
	from := n.due.Add(-day - s.upTo(forecast.Horizon-day))
	switch s.random.IntN(10) {
	case 0:
		s.at(from, func() { n.freeze(from.Add(n.due.Sub(from) / 2)) })
	case 1:
		s.at(from, n.rollBack)
	}
	return longestOutage
}

func (s *simulation) at(t time.Time, do func()) { s.steps = append(s.steps, step{t, do}) }

func (s *simulation) upTo(d time.Duration) time.Duration {
	return time.Duration(s.random.Int64N(int64(d)))
}

func (s *simulation) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

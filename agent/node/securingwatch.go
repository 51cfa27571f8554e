package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// watchEvery is how often the agent repeats its health check while a migration restarts other nodes without asking this one.
const watchEvery = 30 * time.Second

// watchDue returns nil unless a migration relies on this agent to report changes.
func (hc *healthChecker) watchDue() <-chan time.Time {
	hc.mu.Lock()
	defer hc.mu.Unlock()
	if !hc.target.GetMigration().GetWatch() {
		return nil
	}

	rested := min(hc.o.Clock.Since(hc.looked), hc.o.Clock.Since(hc.watched))
	return hc.o.Clock.After(watchEvery - rested)
}

// hasHealthChanged repeats the check, and compares what a restart depends on with the last report.
func (hc *healthChecker) hasHealthChanged(ctx context.Context) bool {
	hc.mu.Lock()
	inst, up, reported := hc.lastInst, hc.up, restartConcerns(hc.health.facts, hc.health.clients)
	earlierHints := hc.health.facts.GetHints()
	hc.watched = hc.o.Clock.Now()
	hc.mu.Unlock()
	if inst == nil {
		return false
	}

	h, c, _ := hc.survey(ctx, inst, up)
	h.Hints = readHints(inst, earlierHints)
	return !slices.Equal(restartConcerns(h, c), reported)
}

// restartConcerns leaves out what changes all the time, such as the progress of a repair and the number of connections.
func restartConcerns(h *agentv1.HealthFacts, c *agentv1.ClientFacts) []string {
	all := []string{fmt.Sprint("unknown ", h.GetReason(), h.GetWorksUnseen() != "", c.GetReason(), c.GetTruncated())}
	for _, w := range h.GetWorks() {
		all = append(all, fmt.Sprintf("work %s %x", w.Kind, w.Participants))
	}

	for _, host := range h.GetHints().GetHostIds() {
		all = append(all, fmt.Sprintf("hints %x", host))
	}

	for _, p := range h.GetProbes() {
		for _, a := range p.Answers {
			if !a.Ok && a.Consistency != "ALL" { // ALL fails during every restart
				all = append(all, "failed read")
			}
		}
	}

	for _, s := range c.GetSeen() {
		all = append(all, fmt.Sprintf("client %x %q %q %q", s.Address, s.User, s.Driver, s.Tls))
	}

	slices.Sort(all)
	return slices.Compact(all)
}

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
func (n *Node) watchDue() <-chan time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.target.GetMigration().GetWatch() {
		return nil
	}

	rested := min(n.o.Clock.Since(n.health.looked), n.o.Clock.Since(n.health.watched))
	return n.o.Clock.After(watchEvery - rested)
}

// hasHealthChanged repeats the check, and compares what a restart depends on with the last report.
func (n *Node) hasHealthChanged(ctx context.Context) bool {
	n.mu.Lock()
	inst, up, reported := n.ownCert, n.up, restartConcerns(n.health.facts, n.health.clients)
	earlierHints := n.health.facts.GetHints()
	n.health.watched = n.o.Clock.Now()
	n.mu.Unlock()
	if inst == nil {
		return false
	}

	h, c, _ := n.survey(ctx, inst, up)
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

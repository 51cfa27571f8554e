package node

import (
	"cmp"
	"context"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Timing of the health check, which reads ring health and connected clients over CQL.
const (
	healthEvery = time.Hour
	// healthFirst is the delay of the first check after the agent starts.
	healthFirst = 10 * time.Second
	// healthPause is the minimum interval between checks that the controllers request.
	//
	// The controllers ask a whole ring at once, and a rollout wave waits for the answers. To spread the load on
	// controllers and shared machines, each node adds a random delay of up to healthSpread. Each ring member adds a
	// quarter of the time that listing the ring took to the bound, between healthLeast and healthEach. healthLeast is
	// the time that a controller needs to process one answer.
	healthPause  = 2 * time.Second
	healthEach   = 250 * time.Millisecond
	healthLeast  = 5 * time.Millisecond
	healthSpread = 15 * time.Second
	// healthFor limits one check over CQL. It allows for two slow reads from each of five members, and the other
	// queries.
	healthFor = 45 * time.Second
)

// health is the result of the last health check. The health goroutine writes it and the main loop reads it.
type health struct {
	facts   *agentv1.HealthFacts
	clients *agentv1.ClientFacts
	finding *agentv1.Finding
	links   *agentv1.LinkCheck
	// asked is the number of the controllers' latest request for a check.
	asked uint64
	soon  chan struct{}
	// looked is when the last check ended.
	looked time.Time
	// watched is when the check was last repeated for a migration, without a report.
	watched time.Time
	// leaf is the certificate served at the last check. reloaded is when the stores were last reloaded.
	leaf     []byte
	reloaded time.Time

	// Only the health goroutine uses the rest.
	history clientHistory
	tools   survey.Tools
}

// watchHealth runs health checks until ctx ends: periodically, soon after Cassandra starts or stops, and on request.
// Between checks it renews the leased CQL login, and it checks at once when a login becomes available again.
func (n *Node) watchHealth(ctx context.Context) {
	defer n.lent.End()
	every := cmp.Or(n.o.Instance.CQL.Every, healthEvery)
	due := n.o.Clock.Now().Add(time.Duration(float64(healthFirst) * (0.5 + n.o.Jitter())))
	n.checkNewNode(ctx)
	for {
		n.checkSelf(ctx)
		n.proveProtections(ctx)

		wake := due
		if next := n.lent.Next(); !next.IsZero() && next.Before(due) {
			wake = next
		}
		timer := n.o.Clock.NewTimer(wake.Sub(n.o.Clock.Now()))
		var proofsDue <-chan time.Time
		if len(n.requiredProtections()) > 0 {
			proofsDue = n.o.Clock.After(proofTick)
		}

		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-n.watchDue():
			timer.Stop()
			if !n.hasHealthChanged(ctx) {
				continue
			}
		case <-n.selfCheckDue():
			timer.Stop()
			continue
		case <-proofsDue:
			timer.Stop()
			continue
		case <-n.protections.asked:
			timer.Stop()
			continue
		case <-timer.Chan():
			if wake.Before(due) && !n.lent.Tend(ctx) {
				continue
			}
		case <-n.health.soon:
			timer.Stop()
			if !n.restBeforeLook(ctx) {
				return
			}
		}
		n.checkHealth(ctx)
		due = n.o.Clock.Now().Add(time.Duration(float64(n.everyHealth(every)) * (0.9 + 0.2*n.o.Jitter())))
	}
}

// checkNewNode makes the first checks of a node at once, because the operator's first plan waits for them. Later starts of the
// agent delay them, since a whole fleet may restart together.
func (n *Node) checkNewNode(ctx context.Context) {
	n.mu.Lock()
	up := n.up
	n.mu.Unlock()

	isNew := len(n.checks.history.Worked) == 0
	if n.o.Examine && up && isNew {
		n.askSelfCheck()
		n.checkSelf(ctx)
		n.proveProtections(ctx)
		n.checkHealth(ctx)
	}
}

// restBeforeLook waits until a check is due. A new request may shorten the wait. It returns false if ctx ends.
func (n *Node) restBeforeLook(ctx context.Context) bool {
	due := n.o.Clock.Now().Add(n.untilHealthCheck())
	for {
		timer := n.o.Clock.NewTimer(due.Sub(n.o.Clock.Now()))
		select {
		case <-ctx.Done():
			timer.Stop()
			return false
		case <-timer.Chan():
			return true
		case <-n.protections.asked:
			timer.Stop()
			n.checkSelf(ctx)
			n.proveProtections(ctx)
		case <-n.health.soon:
			timer.Stop()
			if sooner := n.o.Clock.Now().Add(n.untilHealthCheck()); sooner.Before(due) {
				due = sooner
			}
		}
	}
}

// untilHealthCheck returns the delay before the next check. It is short after a request from the controllers, and after a
// reload, when a rotation waits for clients to reconnect.
func (n *Node) untilHealthCheck() time.Duration {
	asked := n.isAsked()
	n.mu.Lock()
	rested, reloaded := n.o.Clock.Since(n.health.looked), n.o.Clock.Since(n.health.reloaded)
	migrating := n.target.GetMigration() != nil
	n.mu.Unlock()
	switch {
	case asked && migrating: // the next restart waits for this answer, and the migration paces its own requests
		return n.spread()
	case asked:
		return max(healthPause-rested, 0) + n.spread()
	case reloaded < ringSoon:
		return healthPause
	}
	return ringSoon
}

// spread returns a random delay for answering a request that went to the whole ring. If listing the ring just failed,
// the host may be busy with other nodetool runs, so spread uses the widest range.
func (n *Node) spread() time.Duration {
	n.mu.Lock()
	members, failed := len(n.ring.view.GetMembers()), n.ring.view.GetError() != ""
	each := min(max(n.ring.took/4, healthLeast), healthEach)
	n.mu.Unlock()
	most := min(time.Duration(members)*each, healthSpread)
	if failed {
		most = healthSpread
	}
	return time.Duration(jitter() * float64(most))
}

func (n *Node) isAsked() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.health.asked > n.health.facts.GetLook()
}

// askHealth records the controllers' request for a check. The caller holds n.mu.
func (n *Node) askHealth(seq uint64) {
	if seq > n.health.asked {
		n.health.asked = seq
		n.healthSoon()
	}
}

func (n *Node) healthSoon() {
	select {
	case n.health.soon <- struct{}{}:
	default:
	}
}

// checkHealth runs one health check. A requested check also lists the ring, so that the gossip state is equally fresh.
func (n *Node) checkHealth(ctx context.Context) {
	n.mu.Lock()
	inst, up, seq, migration := n.ownCert, n.up, n.health.asked, n.target.GetMigration()
	asked, earlierHints := seq > n.health.facts.GetLook(), n.health.facts.GetHints()
	n.mu.Unlock()
	if inst == nil {
		return
	}
	var listed sync.WaitGroup
	if asked {
		listed.Go(func() { n.listRing(ctx) })
		earlierHints = nil
	}
	h, c, finding := n.survey(ctx, inst, up)
	h.Hints = readHints(inst, earlierHints)
	observed := n.examine(ctx, inst)
	listed.Wait()
	c.History, c.Tools = n.readClientHistory(ctx, inst, up), n.health.tools.Facts()
	linkCheck := n.checkLinks(ctx, inst, migration, seq)
	for _, name := range migration.GetAttempts() {
		done := func() {}
		if name == nodeconfig.TryDefaultPassword {
			done = n.protections.own.Begin(nodeconfig.NoDefaultPassword, inst.CQLPort().Address, n.o.Clock.Now)
		}
		linkCheck.Attempts = append(linkCheck.Attempts, n.observable(inst).Attempt(ctx, observed, name))
		done()
	}
	if ctx.Err() != nil {
		return
	}
	now := timestamppb.New(n.o.Clock.Now())
	h.Time, h.Look, c.Time = now, seq, now
	n.mu.Lock()
	if w := inst.Working(n.ring.view); w != nil {
		h.Works = append([]*agentv1.Work{w}, h.Works[:min(len(h.Works), 19)]...)
	}
	n.health.facts, n.health.clients, n.health.finding, n.health.looked = h, c, finding, n.o.Clock.Now()
	n.health.links, n.observed = linkCheck, observed
	n.mu.Unlock()
	n.poke()
}

// survey reads health and clients over CQL, and falls back to nodetool for running operations.
func (n *Node) survey(ctx context.Context, inst *cassandra.Instance,
	up bool) (*agentv1.HealthFacts, *agentv1.ClientFacts, *agentv1.Finding) {
	h, c := &agentv1.HealthFacts{}, &agentv1.ClientFacts{}
	if !up || !inst.NativeTransport {
		h.Reason, h.Unprobed = "down", "Cassandra takes no clients"
		h.WorksUnseen, c.Reason, c.Unseen = h.Unprobed, h.Reason, h.Unprobed
		return h, c, nil
	}
	var err error
	if n.o.Survey != nil {
		err = n.o.Survey(ctx, h, c)
	} else {
		err = n.surveyCQL(ctx, inst, h, c)
	}
	if err != nil {
		e := fault.From(err)
		why := clip.Bytes(e.Error(), 1000)
		if h.Reason == "" && len(h.Probes) == 0 {
			h.Reason, h.Unprobed = clip.Bytes(e.Reason, 64), why
		}
		if c.Reason == "" && len(c.Seen) == 0 && c.Encrypted+c.Plaintext == 0 {
			c.Reason, c.Unseen = clip.Bytes(e.Reason, 64), why
		}
		n.log.Debug("failed to read Cassandra over CQL", "error", err)
	}
	if h.WorksUnseen != "" || h.Source == "" || inst.HidesStreams() {
		n.askNetstats(ctx, h)
	}
	return h, c, loginFinding(err)
}

// surveyCQL fills in everything that it can read, and returns the first error.
func (n *Node) surveyCQL(ctx context.Context, inst *cassandra.Instance, h *agentv1.HealthFacts, c *agentv1.ClientFacts) error {
	ctx, cancel := context.WithTimeout(ctx, healthFor)
	defer cancel()
	conn, err := n.openCQL(ctx, inst)
	if err != nil {
		return err
	}
	defer conn.Close()
	var first error
	if seen, err := n.health.history.Clients(ctx, conn, n.freshClients(inst, conn.Leaf, c), n.o.Clock.Now); err == nil {
		c.Encrypted, c.Plaintext, c.PlaintextClients, c.Seen, c.Truncated = seen.Encrypted, seen.Plaintext, seen.PlaintextClients, seen.Seen, seen.Truncated
	} else {
		e := fault.From(err)
		c.Reason, c.Unseen = clip.Bytes(e.Reason, 64), clip.Bytes(e.Error(), 1000)
		first = err
	}
	if h.Works, err = survey.Works(ctx, conn); err == nil {
		h.Source = "cql"
	} else {
		h.WorksUnseen = clip.Bytes(fault.From(err).Error(), 1000)
	}
	ring, err := survey.Ring(ctx, conn, n.o.Instance.CQL.Table)
	if err != nil {
		e := fault.From(err)
		h.Reason, h.Unprobed = clip.Bytes(e.Reason, 64), clip.Bytes(e.Error(), 1000)
		return cmp.Or(first, err)
	}
	h.Probes, h.SingleReplica, h.Reason, h.Unprobed = ring.Probes, ring.SingleReplica, ring.Reason, ring.Unprobed
	h.Keyspaces = ring.Keyspaces
	n.health.tools.Find(ctx, conn, c.Seen)
	if running := (nodeconfig.Settings{Authenticator: inst.RunningAuthenticator()}); !running.HasLogins() && inst.IsSeed() {
		c.Logins = survey.Logins(ctx, conn)
	}
	if ring.Reason == "cql-not-granted" && first == nil {
		first = fault.New(fault.Refused, ring.Reason, "%s", ring.Unprobed)
	}
	return first
}

// askNetstats asks nodetool for running operations. It is the fallback where virtual tables do not show them.
func (n *Node) askNetstats(ctx context.Context, h *agentv1.HealthFacts) {
	s, ok := n.o.Reloader.(reload.Streamer)
	if !ok {
		h.WorksUnseen = cmp.Or(h.WorksUnseen, "nodetool cannot be run")
		return
	}
	out, err := s.Netstats(ctx)
	var works []*agentv1.Work
	if err == nil {
		works, err = cassandra.ParseNetstats(out)
	}
	if err != nil {
		h.WorksUnseen = clip.Bytes(fault.From(err).Error(), 1000)
		return
	}
	h.Works, h.WorksUnseen, h.Source = survey.Join(works, h.Works), "", "nodetool"
}

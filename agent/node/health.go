package node

import (
	"cmp"
	"context"
	"path/filepath"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/lease"
	"github.com/cassandra-security-manager/csm/agent/linklog"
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

// health is the result of the last health check.
type health struct {
	facts   *agentv1.HealthFacts
	clients *agentv1.ClientFacts
	finding *agentv1.Finding
	links   *agentv1.LinkCheck
	// asked is the number of the controllers' latest request for a check.
	asked uint64
	// reloaded is when the stores were last reloaded.
	reloaded time.Time
}

// healthChecker does all that needs the agent's CQL login, or may wait long for Cassandra.
type healthChecker struct {
	*shared
	login     login
	ringLogin ringLogin
	// lent is nil unless the controllers lease the login.
	lent *lease.Keeper

	// looked is when the last check ended, and examined when one last examined Cassandra.
	looked, examined time.Time
	// watched is when the check was last repeated for a migration, without a report.
	watched time.Time
	// leaf is the certificate served at the last check.
	leaf    []byte
	history clientHistory
	tools   survey.Tools
	linkLog *linklog.Follower

	checks      selfChecks
	protections protectionProofs
	listeners   listeners
}

func newHealthChecker(sh *shared) *healthChecker {
	hc := &healthChecker{shared: sh, linkLog: linklog.New(filepath.Join(sh.folder.Dir(), "link-encryption.json"))}
	hc.openSelfChecks()
	return hc
}

// watchHealth runs health checks until ctx ends: periodically, soon after Cassandra starts or stops, and on request.
// Between checks it renews the leased CQL login, and it checks at once when a login becomes available again.
func (hc *healthChecker) watchHealth(ctx context.Context) {
	hc.borrow()
	defer hc.lent.End()

	every := cmp.Or(hc.o.Instance.CQL.Every, healthEvery)
	due := hc.o.Clock.Now().Add(time.Duration(float64(healthFirst) * (0.5 + hc.o.Jitter())))
	hc.checkNewNode(ctx)
	for {
		hc.checkSelf(ctx)
		hc.proveProtections(ctx)

		wake := due
		if next := hc.lent.Next(); !next.IsZero() && next.Before(due) {
			wake = next
		}
		timer := hc.o.Clock.NewTimer(wake.Sub(hc.o.Clock.Now()))
		var proofsDue <-chan time.Time
		if len(hc.requiredProtections()) > 0 {
			proofsDue = hc.o.Clock.After(proofTick)
		}

		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-hc.watchDue():
			timer.Stop()
			if !hc.hasHealthChanged(ctx) {
				continue
			}
		case <-hc.selfCheckDue():
			timer.Stop()
			continue
		case <-proofsDue:
			timer.Stop()
			continue
		case <-hc.proofsAsked:
			timer.Stop()
			continue
		case <-timer.Chan():
			if wake.Before(due) && !hc.lent.Tend(ctx) {
				continue
			}
		case <-hc.healthAsked:
			timer.Stop()
			if !hc.restBeforeLook(ctx) {
				return
			}
		}
		hc.checkHealth(ctx)
		due = hc.o.Clock.Now().Add(time.Duration(float64(hc.everyHealth(every)) * (0.9 + 0.2*hc.o.Jitter())))
	}
}

// checkNewNode makes the first checks of a node at once, because the operator's first plan waits for them. Later starts of the
// agent delay them, since a whole fleet may restart together.
func (hc *healthChecker) checkNewNode(ctx context.Context) {
	hc.mu.Lock()
	up := hc.up
	hc.mu.Unlock()

	isNew := len(hc.checks.history.Worked) == 0
	if hc.o.Examine && up && isNew {
		hc.askSelfCheck()
		hc.checkSelf(ctx)
		hc.proveProtections(ctx)
		hc.checkHealth(ctx)
	}
}

// restBeforeLook waits until a check is due. A new request may shorten the wait. It returns false if ctx ends.
func (hc *healthChecker) restBeforeLook(ctx context.Context) bool {
	due := hc.o.Clock.Now().Add(hc.untilHealthCheck())
	for {
		timer := hc.o.Clock.NewTimer(due.Sub(hc.o.Clock.Now()))
		select {
		case <-ctx.Done():
			timer.Stop()
			return false
		case <-timer.Chan():
			return true
		case <-hc.proofsAsked:
			timer.Stop()
			hc.checkSelf(ctx)
			hc.proveProtections(ctx)
		case <-hc.healthAsked:
			timer.Stop()
			if sooner := hc.o.Clock.Now().Add(hc.untilHealthCheck()); sooner.Before(due) {
				due = sooner
			}
		}
	}
}

// untilHealthCheck returns the delay before the next check. It is short after a request from the controllers, and after a
// reload, when a rotation waits for clients to reconnect.
func (hc *healthChecker) untilHealthCheck() time.Duration {
	asked := hc.isAsked()
	hc.mu.Lock()
	rested, reloaded := hc.o.Clock.Since(hc.looked), hc.o.Clock.Since(hc.health.reloaded)
	migrating := hc.target.GetMigration() != nil
	hc.mu.Unlock()
	switch {
	case asked && migrating: // the next restart waits for this answer, and the migration paces its own requests
		return hc.spread()
	case asked:
		return max(healthPause-rested, 0) + hc.spread()
	case reloaded < ringSoon:
		return healthPause
	}
	return ringSoon
}

// spread returns a random delay for answering a request that went to the whole ring. If listing the ring just failed,
// the host may be busy with other nodetool runs, so spread uses the widest range.
func (hc *healthChecker) spread() time.Duration {
	hc.mu.Lock()
	members, failed := len(hc.ring.view.GetMembers()), hc.ring.view.GetError() != ""
	each := min(max(hc.ring.took/4, healthLeast), healthEach)
	hc.mu.Unlock()
	most := min(time.Duration(members)*each, healthSpread)
	if failed {
		most = healthSpread
	}
	return time.Duration(jitter() * float64(most))
}

func (hc *healthChecker) isAsked() bool {
	hc.mu.Lock()
	defer hc.mu.Unlock()
	return hc.health.asked > hc.health.facts.GetLook()
}

// askHealth records the controllers' request for a check. The caller holds mu.
func (st *streamHandler) askHealth(seq uint64) {
	if seq > st.health.asked {
		st.health.asked = seq
		st.healthAsked.send()
	}
}

// checkHealth runs one health check. A requested check also lists the ring, so that the gossip state is equally fresh.
func (hc *healthChecker) checkHealth(ctx context.Context) {
	hc.mu.Lock()
	inst, up, seq, migration := hc.lastInst, hc.up, hc.health.asked, hc.target.GetMigration()
	asked, earlierHints := seq > hc.health.facts.GetLook(), hc.health.facts.GetHints()
	hc.mu.Unlock()
	if inst == nil {
		return
	}
	var listed sync.WaitGroup
	if asked {
		listed.Go(func() { hc.listRing(ctx) })
		earlierHints = nil
	}
	h, c, finding := hc.survey(ctx, inst, up)
	h.Hints = readHints(inst, earlierHints)
	observed := hc.examine(ctx, inst)
	listed.Wait()
	c.History, c.Tools = hc.readClientHistory(ctx, inst, up), hc.tools.Facts()
	linkCheck := hc.checkLinks(ctx, inst, migration, seq)
	for _, name := range migration.GetAttempts() {
		done := func() {}
		if name == nodeconfig.TryDefaultPassword {
			done = hc.ownAttempts.Begin(nodeconfig.NoDefaultPassword, inst.CQLPort().Address, hc.o.Clock.Now)
		}
		linkCheck.Attempts = append(linkCheck.Attempts, hc.observable(inst).Attempt(ctx, observed, name))
		done()
	}
	if ctx.Err() != nil {
		return
	}
	now := timestamppb.New(hc.o.Clock.Now())
	h.Time, h.Look, c.Time = now, seq, now
	hc.mu.Lock()
	if w := inst.Working(hc.ring.view); w != nil {
		h.Works = append([]*agentv1.Work{w}, h.Works[:min(len(h.Works), 19)]...)
	}
	hc.health.facts, hc.health.clients, hc.health.finding, hc.looked = h, c, finding, hc.o.Clock.Now()
	hc.health.links, hc.observed = linkCheck, observed
	hc.mu.Unlock()
	hc.poke()
}

// survey reads health and clients over CQL, and falls back to nodetool for running operations.
func (hc *healthChecker) survey(ctx context.Context, inst *cassandra.Instance,
	up bool) (*agentv1.HealthFacts, *agentv1.ClientFacts, *agentv1.Finding) {
	h, c := &agentv1.HealthFacts{}, &agentv1.ClientFacts{}
	if !up || !inst.NativeTransport {
		h.Reason, h.Unprobed = "down", "Cassandra takes no clients"
		h.WorksUnseen, c.Reason, c.Unseen = h.Unprobed, h.Reason, h.Unprobed
		return h, c, nil
	}
	var err error
	if hc.o.Survey != nil {
		err = hc.o.Survey(ctx, h, c)
	} else {
		err = hc.surveyCQL(ctx, inst, h, c)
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
		hc.log.Debug("failed to read Cassandra over CQL", "error", err)
	}
	if h.WorksUnseen != "" || h.Source == "" || inst.HidesStreams() {
		hc.askNetstats(ctx, h)
	}
	return h, c, loginFinding(err)
}

// surveyCQL fills in everything that it can read, and returns the first error.
func (hc *healthChecker) surveyCQL(ctx context.Context, inst *cassandra.Instance, h *agentv1.HealthFacts, c *agentv1.ClientFacts) error {
	ctx, cancel := context.WithTimeout(ctx, healthFor)
	defer cancel()
	conn, err := hc.openCQL(ctx, inst)
	if err != nil {
		return err
	}
	defer conn.Close()
	var first error
	if seen, err := hc.history.Clients(ctx, conn, hc.freshClients(inst, conn.Leaf, c), hc.o.Clock.Now); err == nil {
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
	ring, err := survey.Ring(ctx, conn, hc.o.Instance.CQL.Table)
	if err != nil {
		e := fault.From(err)
		h.Reason, h.Unprobed = clip.Bytes(e.Reason, 64), clip.Bytes(e.Error(), 1000)
		return cmp.Or(first, err)
	}
	h.Probes, h.SingleReplica, h.Reason, h.Unprobed = ring.Probes, ring.SingleReplica, ring.Reason, ring.Unprobed
	h.Keyspaces = ring.Keyspaces
	hc.tools.Find(ctx, conn, c.Seen)
	if running := (nodeconfig.Settings{Authenticator: inst.RunningAuthenticator()}); !running.HasLogins() && inst.IsSeed() {
		c.Logins = survey.Logins(ctx, conn)
	}
	if ring.Reason == "cql-not-granted" && first == nil {
		first = fault.New(fault.Refused, ring.Reason, "%s", ring.Unprobed)
	}
	return first
}

// askNetstats asks nodetool for running operations. It is the fallback where virtual tables do not show them.
func (hc *healthChecker) askNetstats(ctx context.Context, h *agentv1.HealthFacts) {
	s, ok := hc.o.Reloader.(reload.Streamer)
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

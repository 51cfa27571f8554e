//go:build unix

package securing

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/test/model/placement"
)

const (
	// turnTakes is the pace while something happens. After idleTurns without news, the clock jumps.
	turnTakes = 2 * time.Second
	idleTurns = 2
	// longestJump stays below the longest gap that a quiet period allows.
	longestJump = 9 * time.Minute
	hookTimeout = 10 * time.Minute
	maxTurns    = 20_000
	// journalLines is how much of the journal a failure shows.
	journalLines = 60
)

// A world is a controller, a ring with its agents and clients, and an operator.
type world struct {
	run
	t   testing.TB
	ctx context.Context
	dir string

	csm        *resttest.World
	migrations securing.Migrations
	cluster    string
	hasLeader  bool
	// watched is the log index at which the leader last decided.
	watched uint64
	// backup is the state that a coming restore will bring back.
	backup []byte

	hosts    []*host
	numbered int
	clients  []*client
	roles    map[string]role
	// isReplicated is true once system_auth has its replicas, and isConnected once CSM has a login.
	isReplicated, isConnected, isFrozen bool
	agentsHaveLogin                     bool
	// replicas places the data, for as long as the ring has the owners of replicasOn.
	replicas   *placement.Ring
	replicasOn []*host
	// views has what nodes with certain settings list as their ring, until a node stops or starts.
	views        map[linkKind]*agentv1.RingView
	encodedViews map[*agentv1.RingView]*clusterv1.AgentReported

	// repairsSince is when the first endless repair began.
	repairs      []repair
	repairsSince time.Time
	// isRepairPaused keeps a large ring from starting repairs.
	isRepairPaused bool
	// hinted are the hosts for which the others have hints, newest first. keepsHints stops their delivery.
	hinted     []*host
	keepsHints bool
	// lastRestarted is the host that CSM has stopped last, in lastRestartTurn.
	lastRestarted   *host
	lastRestartTurn int

	// Only a large ring has random and spans.
	random         *rand.Rand
	spans          []span
	controllerTime time.Duration

	operator
	turns int
	// seen has each situation that the run has been in: its steps. The newest was first seen at since. The present one is idle turns old.
	seen      map[string]bool
	situation string
	since     time.Time
	idle      int
	events    []event
	journal   []string

	// meanwhile gets the leader's next decision, in place of the log.
	meanwhile func(deliver func() error)
}

// An event is a later part of a mishap.
type event struct {
	at time.Time
	do func()
}

func startController(t testing.TB, r run) *resttest.World {
	return resttest.Start(statetest.Measured{TB: t}, resttest.Options{Unfinalized: r.isUnfinalized})
}

// newWorld gives a controller a new cluster. Each world begins at the same time of day.
func newWorld(t testing.TB, csm *resttest.World, r run) *world {
	w := &world{run: r, t: t, ctx: t.Context(), dir: t.TempDir(), csm: csm, hasLeader: true, roles: stockRoles(), seen: map[string]bool{},
		encodedViews: map[*agentv1.RingView]*clusterv1.AgentReported{}}
	w.must(os.Chmod(w.dir, 0o700)) // or the agent does not trust the hooks
	w.must(os.Chmod(filepath.Dir(w.dir), 0o700))

	const day = 24 * time.Hour
	csm.Log.Clock.Advance(day - w.now().Sub(statetest.Start)%day)
	w.migrations = securing.Migrations{Store: csm.Log.Store, Log: csm.Log, Clock: csm.Log.Clock, ReadRoles: w.readRoles}
	w.cluster = csm.Cluster(fmt.Sprint("ring-", csm.Log.Store.Applied()))

	t.Cleanup(func() {
		for _, h := range w.hosts {
			h.agent.endHook(nil)
		}
	})
	w.buildRing()
	return w
}

// buildRing starts the nodes and one application, and then joins the agents.
func (w *world) buildRing() {
	application := client{hasTLS: len(w.origin.clients) > 0 && !slices.Contains(w.origin.clients, "off"), hasNoWayToCertificate: w.lacksCertificates}
	if w.hasLogins {
		application.role = "shop"
		w.roles["shop"] = role{canLogIn: true}
	}
	w.addClient(application)

	// Only securing gives the agents a login.
	w.isReplicated, w.agentsHaveLogin = w.hasRoleReplicas, w.run.spec.Goal != securing.Secure

	for datacenter, size := range w.sizes {
		for i := range size {
			name := fmt.Sprint("n", len(w.hosts)+1)
			rack, ownsNoToken := w.rackOf(i)

			h := w.newHost(name, fmt.Sprint("dc", datacenter+1), rack, w.yaml(len(w.hosts)))
			h.ownsNoToken = ownsNoToken
			w.giveOwnStores(h)
			w.start(h)
		}
	}

	w.csm.Log.Clock.Advance(time.Minute)
	for _, h := range w.hosts {
		h.origin = *h.running
		w.enrol(h, "")
	}

	w.operator = newOperator(w)
	w.since = w.now()
}

func (w *world) now() time.Time { return w.csm.Log.Clock.Now() }

func (w *world) after(wait time.Duration, do func()) {
	w.events = append(w.events, event{w.now().Add(wait), do})
}

// play takes turns until the operator has reached the goal. atStep is called in each new situation.
func (w *world) play(atStep func()) {
	defer func() {
		if cause := recover(); cause != nil {
			w.failf("panic: %v\n%s", cause, debug.Stack())
		}
	}()

	for !w.isDone || len(w.events) > 0 {
		if w.turns > maxTurns {
			w.failf("the run has not ended after %d turns", maxTurns)
		}

		before := len(w.seen)
		if w.turn(); len(w.seen) > before && !w.isDone {
			atStep()
		}
	}
}

func (w *world) turn() {
	w.turns++
	pause := w.pause()
	w.csm.Log.Clock.Advance(pause)
	w.runEvents()
	w.deliverHints()

	for _, h := range w.hosts {
		w.runCassandra(h)
		w.runAgent(h)
	}
	w.runKubernetes()

	// A leader that has neither news nor a later time would decide the same again.
	hasNews := w.csm.Log.Store.Applied() != w.watched || w.idle < 2 || pause > turnTakes
	if w.hasLeader && hasNews {
		w.watch()
		w.watched = w.csm.Log.Store.Applied()
		w.operate()
	}

	w.judgeRing()
	w.noteSituation()
}

// watch lets the leader decide.
func (w *world) watch() {
	if w.meanwhile == nil {
		w.must(w.migrations.Watch(w.ctx))
		return
	}

	var deliver func() error
	w.csm.Log.Intercept(func(d func() error) bool { deliver = d; return false })
	err := w.migrations.Watch(w.ctx)
	w.csm.Log.Intercept(nil)

	if deliver == nil { // no step was due
		w.must(err)
		return
	}
	meanwhile := w.meanwhile
	w.meanwhile = nil
	meanwhile(deliver)
}

// pause returns how long the next turn takes. Each jump is followed by short turns, in which the agents answer.
func (w *world) pause() time.Duration {
	isRestarting := slices.ContainsFunc(w.hosts, func(h *host) bool { return h.startIn > 0 && (h.starts > 0 || w.idle < 10) })
	if w.idle < idleTurns || w.idle%2 == 1 || isRestarting {
		return turnTakes
	}

	jump := min(w.now().Sub(w.since)+10*time.Second, longestJump)
	if waits := w.status.Awaits; len(waits) == 1 && waits[0].Code == "window" {
		jump = waits[0].Until.Sub(w.now())
	}
	if slices.ContainsFunc(w.hosts, (*host).isMoving) {
		jump = min(jump, renewalTakes)
	}
	for _, e := range w.events {
		jump = min(jump, e.at.Sub(w.now()))
	}
	return max(jump, turnTakes)
}

func (w *world) runEvents() {
	all := w.events
	w.events = nil

	for _, e := range all {
		if w.now().Before(e.at) {
			w.events = append(w.events, e)
		} else {
			e.do()
			w.idle = 0
		}
	}
}

// noteSituation describes the run and its nodes.
func (w *world) noteSituation() {
	parts := []string{fmt.Sprint("run ", w.started, " is"), w.status.State}
	for _, p := range w.status.Passes {
		parts = append(parts, p.State)
	}
	for _, n := range w.status.Nodes {
		parts = append(parts, resource.Last(n.Node)+":"+n.Phase)
	}
	for _, h := range w.hosts {
		if h.running == nil && !h.hasLeft {
			parts = append(parts, h.name+" is down")
		}
	}
	for _, x := range w.status.Awaits {
		if x.Code != "checking" && !slices.Contains(parts, x.Code) {
			parts = append(parts, x.Code)
		}
	}

	situation := strings.Join(parts, " ")
	if w.idle++; situation != w.situation {
		w.logf("%s", situation)
		w.situation, w.idle = situation, 0
	}

	if !w.seen[situation] {
		w.seen[situation] = true
		w.since = w.now()
	}
	w.judgeWait()
}

func (w *world) logf(format string, args ...any) {
	w.journal = append(w.journal, w.now().Format("Jan 2 15:04:05 ")+fmt.Sprintf(format, args...))
}

// failf ends the test with the newest lines of the journal.
func (w *world) failf(format string, args ...any) {
	w.t.Helper()
	journal := w.journal[max(len(w.journal)-journalLines, 0):]
	for _, x := range w.status.Awaits {
		journal = append(journal, fmt.Sprintf("waits for %s: %s; %s", x.Code, x.Message, x.Remedy))
	}
	w.t.Fatalf("%s\n%s", fmt.Sprintf(format, args...), strings.Join(journal, "\n"))
}

func (w *world) must(err error) {
	if err != nil {
		w.t.Helper()
		w.failf("got the error %v, want none", err)
	}
}

//go:build unix

package securing

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/ops/restore"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A mishap disturbs a run. It does nothing if it cannot happen in the present situation.
type mishap struct {
	name   string
	strike func(*world)
	// repeats is true if the run returns to its usual course, so that the mishap can strike again at the next step.
	repeats bool
}

const once, repeats = false, true

var mishaps = []mishap{
	{"pause", (*world).pauseRun, repeats},
	{"rollback", (*world).rollBack, once},
	{"abort", (*world).abort, once},
	{"failed-hook", (*world).failHook, repeats},
	{"broken-start", (*world).breakStart, repeats},
	{"killed-agent", (*world).killBusiestAgent, repeats},
	{"new-leader", (*world).loseLeader, repeats},
	{"lost-decision", func(w *world) { w.meanwhile = func(func() error) {} }, repeats},
	{"repeated-decision", (*world).repeatDecision, repeats},
	{"decision-after-crash", func(w *world) { w.delayDecision((*world).crash) }, repeats},
	{"decision-after-freeze", func(w *world) { w.delayDecision((*world).freeze) }, repeats},
	{"decision-after-pause", func(w *world) { w.delayDecision((*world).pauseRun) }, repeats},
	{"restore", (*world).backUpAndRestore, once},
	{"freeze", (*world).freeze, repeats},
	{"renewal", (*world).renew, repeats},
	{"crash", (*world).crash, repeats},
	{"join", (*world).joinNode, once},
	{"replace", (*world).replaceNode, once},
	{"remove", (*world).removeNode, once},
	{"late-client", func(w *world) { w.addLateClient(false) }, repeats},
	{"stubborn-client", func(w *world) { w.addLateClient(true) }, repeats},
	{"jmx-client", func(w *world) { w.addClient(client{usesJMX: true}) }, repeats},
	{"edit", (*world).editFiles, repeats},
	{"edit-and-failed-hook", func(w *world) { w.editFiles(); w.failHook() }, repeats},
	{"old-file", (*world).putOldFileBack, repeats},
	{"second-command", (*world).runSecondCommand, repeats},
	{"endless-repair", (*world).repairEverywhere, once},
	{"stuck-hints", func(w *world) { w.keepsHints = true }, once},
	{"long-outage", func(w *world) { w.stopForLong(false) }, once},
	{"host-off", func(w *world) { w.stopForLong(true) }, once},
}

// finalize ends an upgrade during which the run has begun.
var finalize = mishap{"finalize", func(w *world) { w.csm.Log.Upgrade(w.t) }, once}

func (w *world) strike(m mishap) {
	w.logf("MISHAP: %s", m.name)
	m.strike(w)
	w.idle, w.halts = 0, 0
}

func (w *world) failHook() { w.busiest().hookFails = true }

func (w *world) breakStart() { w.busiest().startsBroken = !w.inPods }

func (w *world) isLive() bool { return w.status.Name != "" && w.status.EndTime.IsZero() }

// busiest returns the node that restarts now, or else the one that restarts next.
func (w *world) busiest() *host {
	for _, phase := range []string{"restarting", "ready", "preparing", "pending", "done"} {
		for _, n := range w.status.Nodes {
			if h := w.hostOf(n.Node); n.Phase == phase && !h.isLost {
				return h
			}
		}
	}
	return w.hosts[max(0, slices.IndexFunc(w.hosts, func(h *host) bool { return !h.isLost }))]
}

func (w *world) pauseRun() {
	if w.status.State != securing.Running {
		return
	}

	w.set(securing.Pause)
	w.isAway = true
	w.after(20*time.Minute, func() { w.isAway = false })
}

func (w *world) rollBack() {
	if w.wantsBack || w.operator.spec.Goal == securing.Restart {
		return
	}

	w.wantsBack, w.isDone = true, false
	if w.isLive() && w.status.Goal != securing.Restart {
		w.set(securing.Back)
	}
}

// abort ends the run. The operator then begins again.
func (w *world) abort() {
	if w.isLive() {
		w.set(securing.Abort)
	}
}

func (w *world) killBusiestAgent() {
	h := w.busiest()
	if h.agent.runner == nil {
		return
	}

	w.killAgent(h)
	w.after(5*time.Minute, func() {
		if !h.isLost {
			w.startAgent(h)
		}
	})
}

// loseLeader leaves the agents alone for a while. The next leader knows only what the state holds.
func (w *world) loseLeader() {
	for _, h := range w.hosts {
		w.disconnect(h)
	}
	w.hasLeader = false

	w.after(12*time.Minute, func() {
		w.csm.Log.Restore(w.t, w.csm.Log.Snapshot(w.t))
		w.hasLeader = true
	})
}

// backUpAndRestore takes the controllers back to the present state, after the nodes have gone on for some restarts.
func (w *world) backUpAndRestore() {
	if w.backup != nil || len(w.events) > 0 {
		return
	}
	w.backup = w.csm.Log.Snapshot(w.t)
	certified := slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return !h.isKnown() })

	w.after(time.Minute, func() {
		w.logf("the controllers are restored")
		w.csm.Log.Restore(w.t, w.backup)
		w.backup, w.isDone = nil, false

		w.csm.Log.Skip(members.EraLeap)
		controller := &clusterv1.Member{Name: "csm1", Id: "id", Address: "csm1.example:9642", Region: "eu", Key: bytes.Repeat([]byte{1}, 32)}
		w.csm.Log.Must(w.t, &clusterv1.BeginEra{Members: []*clusterv1.Member{controller}, Cause: restored.FromBackup})
		w.csm.Log.Must(w.t, &clusterv1.SettleRestore{})

		for _, h := range w.hosts {
			for _, s := range h.stores {
				s.isForgotten = s.isForgotten || !slices.Contains(certified, h)
			}
			if h.agent.stream = ""; h.agent.runner != nil {
				w.observe(h)
				w.report(h)
			}
		}
		w.must(restore.Service{Env: w.csm.Env, Database: w.csm.Database}.Resume(w.ctx, w.actor))
	})
}

func (w *world) freeze() {
	if w.isFrozen || w.backup != nil {
		return
	}

	w.must(w.csm.Fleet.Freeze(w.ctx, w.cluster, "sweep", time.Time{}, w.actor))
	w.isFrozen = true

	w.after(20*time.Minute, func() {
		w.must(w.csm.Fleet.Unfreeze(w.ctx, w.cluster, "sweep", w.actor))
		w.isFrozen = false
	})
}

// renew asks for a new certificate on each node that has one.
func (w *world) renew() {
	for _, h := range w.hosts {
		if !h.isLost && len(h.agent.target.GetStores()) > 0 {
			_, err := w.csm.Fleet.RequestRenewal(w.ctx, h.agent.Node, "", "sweep", w.actor)
			w.logf("%s is to renew: %v", h.name, err)
		}
	}
}

// crash stops the last node that runs. It starts again with the file that it has by then.
func (w *world) crash() {
	running := w.runningHosts()
	if len(running) == 0 {
		return
	}

	h := running[len(running)-1]
	w.stop(h)
	w.after(5*time.Minute, func() {
		if h.running == nil && h.startIn == 0 {
			h.startIn = 1
		}
	})
}

// canChangeRing reports whether Cassandra would let a node join or leave now.
func (w *world) canChangeRing() bool {
	isAway := func(h *host) bool { return h.running == nil && !h.hasLeft }
	return w.backup == nil && !w.isFrozen && !slices.ContainsFunc(w.hosts, isAway)
}

// addHost installs a host with the file that a running peer has started with, or a pod with the manifest. Its agent joins first.
func (w *world) addHost(name string, like, peer *host, token string) *host {
	yaml := peer.startedWith
	if w.inPods {
		yaml = w.manifestOf(peer)
	}

	h := w.newHost(name, like.datacenter, like.rack, peer.template(yaml))
	h.origin = like.origin
	w.enrol(h, token)

	h.startIn = 2 * startTurns
	return h
}

func (w *world) joinNode() {
	if w.canChangeRing() && !w.isDone {
		peer := w.runningHosts()[0]
		w.addHost(fmt.Sprint("n", len(w.hosts)+1), peer, peer, "")
	}
}

func (w *world) lose(h *host) {
	w.killAgent(h)
	w.stop(h)
	h.isLost, h.edits, h.restart = true, nil, nil
}

func (w *world) replaceNode() {
	if !w.canChangeRing() || w.isDone {
		return
	}

	old := w.busiest()
	w.lose(old)

	w.after(time.Minute, func() {
		token, _, err := w.csm.Joining.Replace(w.ctx, old.agent.Node, namesOf(&host{number: w.numbered + 1, isTranslated: w.isTranslated}), time.Hour, "sweep", w.actor)
		w.must(err)

		w.after(time.Minute, func() {
			old.hasLeft, w.views = true, nil
			w.addHost(old.name, old, append(w.runningHosts(), old)[0], token)
		})
	})
}

// removeNode decommissions the last node. The operator takes it out of CSM when a remedy says so.
func (w *world) removeNode() {
	all := w.members()
	if !w.canChangeRing() || len(all) == 1 || w.isDone {
		return
	}

	h := all[len(all)-1]
	w.stop(h)
	h.isLost, h.hasLeft, h.edits, h.startIn = true, true, nil, 0

	if w.inPods { // the controllers remove a pod that has left
		w.after(5*time.Minute, func() { w.startOrRemove(securing.Reason{Node: h.agent.Node}) })
	}
}

// addLateClient starts the weakest client that a node still serves.
func (w *world) addLateClient(isStubborn bool) {
	const role = nodeconfig.DefaultRole
	for _, c := range []client{{}, {hasTLS: true}, {hasTLS: true, hasCertificate: true},
		{role: role}, {hasTLS: true, role: role}, {hasTLS: true, hasCertificate: true, role: role}} {
		if w.wantsBack {
			c.hasTLS = true
		}

		if slices.ContainsFunc(w.runningHosts(), func(h *host) bool { return w.serves(&c, *h.running) }) {
			c.isStubborn = isStubborn
			w.logf("the client %s starts: TLS %t, role %q", w.addClient(c).address(), c.hasTLS, c.role)
			return
		}
	}
}

// editFiles adds a line of the operator's to each cassandra.yaml.
func (w *world) editFiles() {
	for _, h := range w.hosts {
		if h.isLost || w.inPods {
			continue
		}

		line := fmt.Sprintf("# tuned in turn %d\n", w.turns)
		if len(h.edits) == 0 {
			line = "concurrent_reads: 48\n"
		}
		w.writeYAML(h, w.readYAML(h)+line)
		h.edits = append(h.edits, line)
	}
}

// putOldFileBack is configuration management that knows nothing of the run. It spares a node that is down.
func (w *world) putOldFileBack() {
	h := w.hosts[0]
	if w.inPods || h.running == nil || h.agent.permitted >= w.turns-1 || !w.isLive() {
		return
	}

	w.writeYAML(h, h.firstYAML)
	h.edits = nil
}

// runSecondCommand is a colleague with the same passwords file. She cannot start a second run, but takes over this one.
func (w *world) runSecondCommand() {
	if !w.isLive() {
		return
	}

	plan, err := w.migrations.Plan(w.ctx, w.operator.spec)
	w.must(err)
	if name, err := w.startPlan(w.operator.spec, plan, "eve"); !fault.HasReason(err, "migration-blocked") {
		w.failf("a second start: got %s and %v, want migration-blocked", resource.Last(name), err)
	}

	if w.status.Goal == securing.Secure && !w.status.Back {
		w.actor = "eve"
		if err := w.sendLogins(); !fault.HasReason(err, "migration-state") {
			w.retryLater(err)
		}
	}
}

// repeatDecision lets the leader's next decision reach the log at once, and again after later ones.
func (w *world) repeatDecision() {
	w.meanwhile = func(deliver func() error) {
		w.must(deliver())
		w.after(30*time.Second, func() { w.arrive(deliver) })
	}
}

// delayDecision changes the facts while the leader's next decision is on its way.
func (w *world) delayDecision(change func(*world)) {
	w.meanwhile = func(deliver func() error) {
		change(w)
		w.after(2*turnTakes, func() { w.arrive(deliver) })
	}
}

// arrive delivers an old decision. Apply may refuse it; the promises judge whether it should have.
func (w *world) arrive(deliver func() error) {
	if err := deliver(); !fault.Is(err, fault.Unavailable) {
		w.must(err)
	}
}

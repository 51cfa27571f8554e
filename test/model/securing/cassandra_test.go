//go:build unix

package securing

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// startTurns is how many turns Cassandra is down in a restart.
const startTurns = 2

// A host is a machine or a pod with a Cassandra and its agent.
type host struct {
	name, datacenter, rack string
	// number gives the host its address and its host ID.
	number int
	dir    string
	agent  *agent
	// stores has the keystores by their paths.
	stores       map[string]*store
	isTranslated bool

	// running is nil while Cassandra is down. startedWith is the cassandra.yaml that it last started with.
	running     *nodeconfig.Settings
	startedWith string
	process     cassandra.Process
	starts      int
	// downSince is the turn in which Cassandra last stopped. startIn counts the turns until a restart ends.
	downSince, startIn int
	// restart describes the restart that CSM has asked for, until the node is back.
	restart *restartOrder

	// origin is what the host must run after a rollback, and firstYAML the file that it was installed with.
	origin    nodeconfig.Settings
	firstYAML string
	// edits are the lines that the operator has added to cassandra.yaml.
	edits []string
	// hookFails makes the next hook stop Cassandra and fail. startsBroken makes the next restart lose a self-check.
	hookFails, startsBroken, isBroken bool
	// brokenWith are the settings of that restart. Each start with them is broken, until the operator corrects the cause.
	brokenWith *nodeconfig.Settings
	// isLost is true once the machine is gone for good, and hasLeft once its ring has forgotten it.
	isLost, hasLeft bool
	// isKeptDown means that the operator cannot start Cassandra yet.
	isKeptDown bool
	// ownsNoToken means that the node only coordinates queries.
	ownsNoToken bool
}

// A restartOrder is what was true when CSM asked for a restart.
type restartOrder struct {
	turn   int
	time   time.Time
	before nodeconfig.Settings
}

func (h *host) hostID() []byte { return append(make([]byte, 14), byte(h.number>>8), byte(h.number)) }

func (h *host) config() string { return filepath.Join(h.dir, "cassandra.yaml") }

func (h *host) readOptions() cassandra.Options {
	return cassandra.Options{Roots: []string{filepath.Join(h.dir, "tls")}, Proc: filepath.Join(h.dir, "tls"), WorkDir: h.dir}
}

// template returns a file of the host without its own address and folder.
func (h *host) template(yaml string) string {
	return strings.NewReplacer(h.dir, "FOLDER", h.listenAddress()+"\n", "PRIVATE\n", h.address()+"\n", "ADDRESS\n").Replace(yaml)
}

func (w *world) newHost(name, datacenter, rack, template string) *host {
	w.numbered++
	h := &host{name: name, datacenter: datacenter, rack: rack, number: w.numbered, dir: filepath.Join(w.dir, fmt.Sprint("host", w.numbered)),
		stores: map[string]*store{}, isTranslated: w.isTranslated}

	w.must(os.MkdirAll(filepath.Join(h.dir, "tls"), 0o700))
	w.must(os.WriteFile(filepath.Join(h.dir, "hook"), []byte("#!/bin/sh\n"), 0o700))
	w.must(os.WriteFile(filepath.Join(h.dir, nodeconfig.EnvFile), nil, 0o600))
	w.writeYAML(h, strings.NewReplacer("FOLDER", h.dir, "ADDRESS", h.address(), "PRIVATE", h.listenAddress()).Replace(template))

	h.firstYAML = w.readYAML(h)
	w.hosts = append(w.hosts, h)
	return h
}

func (w *world) readYAML(h *host) string {
	data, err := os.ReadFile(h.config())
	w.must(err)
	return string(data)
}

func (w *world) writeYAML(h *host, text string) {
	w.must(os.WriteFile(h.config(), []byte(text), 0o600))
	w.noteWrite(h)
}

// noteWrite dates the host's files by the fake clock, because the agent compares them with the start of Cassandra.
func (w *world) noteWrite(h *host) {
	for _, name := range []string{h.config(), filepath.Join(h.dir, nodeconfig.EnvFile)} {
		w.must(os.Chtimes(name, w.now(), w.now()))
	}
	if h.agent != nil {
		h.agent.file = nil
	}
}

func (w *world) parseYAML(h *host) *cassandra.Instance {
	inst, _, err := h.readOptions().Read(h.config())
	w.must(err)
	return inst
}

func (w *world) stop(h *host) {
	h.running, h.process, h.downSince = nil, cassandra.Process{}, w.turns
	w.views = nil
	w.endRepairs(func(r repair) bool { return slices.Contains(r.members, h) })
	if !slices.Contains(w.hinted, h) {
		w.hinted = slices.Insert(w.hinted, 0, h)
	}
	if h.agent != nil {
		h.agent.file = nil
	}
}

// start starts Cassandra with its file. It stays down if the file names stores that do not exist, or if a new node reaches no peer.
func (w *world) start(h *host) {
	file := w.parseYAML(h)
	settings := file.Settings()
	reaches := func(peer *host) bool {
		return canLink(&host{datacenter: h.datacenter, rack: h.rack, running: settings}, peer)
	}
	cannotJoin := h.agent != nil && h.starts == 0 && len(w.members()) > 0 && !slices.ContainsFunc(w.hosts, reaches)
	if cannotJoin || h.isKeptDown || !h.hasStores(file) {
		return
	}

	if h.startsBroken && h.restart != nil {
		h.startsBroken, h.brokenWith = false, settings
	}
	h.isBroken = h.brokenWith != nil && *settings == *h.brokenWith

	h.starts++
	w.views = nil
	h.running, h.startedWith = settings, w.readYAML(h)
	h.process = cassandra.Process{ID: fmt.Sprint(h.starts), Started: w.now().Add(-50 * time.Millisecond)}
	if h.agent != nil {
		h.agent.file = nil
	}

	w.logf("%s starts with %s", h.name, describe(*settings))
	w.judgeStart(h)
	if h.restart != nil && w.isLarge {
		w.spans = append(w.spans, span{h.restart.time, w.now()})
	}
	h.restart = nil
}

// beginRestart stops Cassandra because CSM has asked for it.
func (w *world) beginRestart(h *host) {
	if h.running != nil {
		w.judgeRestart(h)
		h.restart = &restartOrder{turn: h.agent.permitted, time: w.now(), before: *h.running}
		w.lastRestarted, w.lastRestartTurn = h, w.turns
	}

	w.stop(h)
	if h.startIn = startTurns; w.isLarge {
		h.startIn = int(w.vary(largeRestart) / turnTakes)
	}
}

// runCassandra lets a restart take its course.
func (w *world) runCassandra(h *host) {
	if h.startIn == 0 || h.isLost {
		return
	}
	if h.startIn--; h.startIn > 0 {
		return
	}

	if h.hookFails && h.agent.hookRuns() {
		h.hookFails = false
		h.agent.endHook(fmt.Errorf("the hook of %s failed", h.name))
		return
	}

	w.start(h)
	if h.running == nil && !h.agent.hookRuns() { // a supervisor tries again
		h.startIn = startTurns
	}
	h.agent.endHook(nil)
}

// encrypts reports whether a node wants TLS on its link with another.
func encrypts(h, peer *host) bool {
	isRemote := h.datacenter != peer.datacenter
	return map[string]bool{"all": true, "dc": isRemote, "rack": isRemote || h.rack != peer.rack}[h.running.Internode.Mode]
}

// canDial says what Cassandra does when one node opens a link to another.
func canDial(from, to *host) bool {
	own, other := from.running.Internode, to.running.Internode
	if !encrypts(from, to) {
		return !encrypts(to, from) || other.Optional
	}

	sharesCA := own.Peers <= other.Peers+1 && other.Peers <= own.Peers+1
	return other.AcceptsTLS() && sharesCA
}

func canLink(a, b *host) bool {
	if a.running == nil || b.running == nil {
		return false
	}
	return a == b || canDial(a, b) && canDial(b, a)
}

// A linkKind is shared by running nodes that link with the same others.
type linkKind struct {
	nodeconfig.Internode
	datacenter, rack string
}

func (w *world) linkKindOf(h *host) linkKind {
	if w.links == "dc" || w.links == "rack" {
		return linkKind{h.running.Internode, h.datacenter, h.rack}
	}
	return linkKind{Internode: h.running.Internode}
}

// members returns the hosts that the ring counts, also those that are down.
func (w *world) members() []*host {
	return slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return h.hasLeft || h.starts == 0 })
}

func (w *world) membersOf(datacenter string) []*host {
	return slices.DeleteFunc(w.members(), func(h *host) bool { return h.datacenter != datacenter })
}

func (w *world) runningHosts() []*host {
	return slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return h.running == nil })
}

func describe(s nodeconfig.Settings) string {
	return fmt.Sprintf("internode %s (optional %t, peers %d), CQL TLS %t (optional %t), %s, reads at %s", s.Internode.Mode,
		s.Internode.Optional, s.Internode.Peers, s.Client.Enabled, s.Client.Optional, s.Authenticator, s.AuthReads)
}

//go:build unix

package securing

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A remedy is what the operator does when a wait's remedy has these words.
type remedy struct {
	words string
	do    func(*world, securing.Reason)
}

func remedies() []remedy {
	return []remedy{
		{"sends them", func(w *world, _ securing.Reason) { w.retryLater(w.sendLogins()) }},
		{"again, which grants them", func(w *world, _ securing.Reason) { w.retryLater(w.sendLogins()) }},
		{"csm cluster adopt", (*world).adopt},
		{"move it to TLS with a certificate", (*world).giveCertificate},
		{"has a client certificate; give it one", (*world).giveCertificate},
		{"move it to TLS", changeClient(func(_ *world, c *client) { c.hasTLS = true })},
		{"move it back to plaintext", changeClient(func(_ *world, c *client) { c.hasTLS = false })},
		{"then allow it", (*world).givePasswordAndAllow},
		{"give it a role", changeClient((*world).givePassword)},
		{"map its identity", (*world).allow},
		{"it will log in by password", (*world).allow},
		{"--add jmx-login", (*world).allow},
		{"change the file, and do not restart yet", func(w *world, x securing.Reason) { w.editByHand(w.hostOf(x.Node)) }},
		{"run `nodetool drain` and restart Cassandra", func(w *world, x securing.Reason) { w.restartByHand(w.hostOf(x.Node)) }},
		{"apply it to the resource", (*world).applyPatch},
		{"csm migration plan --goal restart", (*world).restartRing},
		{"undo the edit of server_encryption_options", (*world).undoEdit},
		{"start its agent", func(*world, securing.Reason) {}}, // the mishap does, after a while
		{"csm node remove", (*world).startOrRemove},
		{"start it", (*world).startOrRemove},
		{"to accept the outage", (*world).acceptOutage},
	}
}

// followRemedies follows the remedies that the operator knows, once isCalled is true.
func (w *world) followRemedies(waits []securing.Reason, isCalled func() bool) {
	for _, x := range waits {
		all := remedies()
		at := slices.IndexFunc(all, func(r remedy) bool { return strings.Contains(x.Remedy, r.words) })
		if at < 0 || w.isRestarting() {
			continue
		}

		if !isCalled() {
			return
		}
		if all[at].do(w, x); x.Except == "" || !w.isLive() { // she looks at all clients at once
			return
		}
	}
	w.uncalled = w.now()
}

// isRestarting reports whether the operator sees a node on its way back, or a pod that Kubernetes is about to replace.
func (w *world) isRestarting() bool {
	return slices.ContainsFunc(w.hosts, func(h *host) bool {
		return !h.isLost && h.starts > 0 && (h.startIn > 0 || w.inPods && h.running != nil && w.manifestOf(h) != h.startedWith)
	})
}

func (w *world) retryLater(err error) {
	if !fault.Is(err, fault.Unavailable) && !fault.HasReason(err, "frozen") {
		w.must(err)
	}
}

func (w *world) hostOf(node string) *host {
	for _, h := range slices.Backward(w.hosts) {
		if h.name == resource.Last(node) {
			return h
		}
	}
	return nil
}

func (w *world) clientOf(x securing.Reason) *client {
	return w.clients[slices.IndexFunc(w.clients, func(c *client) bool { return c.address() == x.Except })]
}

// changeClient returns a remedy that changes a client, or gives it up if it cannot change.
func changeClient(change func(*world, *client)) func(*world, securing.Reason) {
	return func(w *world, x securing.Reason) {
		c := w.clientOf(x)
		if c.isStubborn {
			w.allow(x)
			return
		}

		before := *c
		if change(w, c); *c != before {
			c.knownSince = 0
			w.logf("the operator changes the client %s: TLS %t, role %q", c.address(), c.hasTLS, c.role)
		}
	}
}

// giveCertificate chooses the other goal for a client that cannot show one, if the wait offers that.
func (w *world) giveCertificate(x securing.Reason) {
	c := w.clientOf(x)
	_, offer, isOffered := strings.Cut(x.Remedy, "--skip ")

	switch {
	case c.hasNoWayToCertificate && isOffered:
		w.operator.spec.Skip = strings.Split(strings.Fields(offer)[0], ",")
		w.set(securing.Abort)
	case c.hasNoWayToCertificate:
		w.allow(x)
	case c.hasCertificate && x.Code == "tls-client": // Cassandra does not show it, so she confirms it. That is no consent to its loss.
		w.send(&clusterv1.SetMigration{Verb: securing.Resume, AllowClients: []string{x.Except}})
	default:
		changeClient(func(_ *world, c *client) { c.hasTLS, c.hasCertificate = true, true })(w, x)
	}
}

// givePassword is `csm cluster secure --app`.
func (w *world) givePassword(c *client) {
	name := fmt.Sprint("app", c.number)
	if c.role == name {
		return
	}

	if !slices.ContainsFunc(w.logins.Applications, func(l securing.RingLogin) bool { return l.Role == name }) {
		w.logins.Applications = append(w.logins.Applications, securing.RingLogin{Role: name, Password: "another password"})
	}
	if w.retryLater(w.sendLogins()); w.roles[name].canLogIn {
		c.role = name
	}
}

// givePasswordAndAllow confirms a client that no canary can test. That is no consent to its loss.
func (w *world) givePasswordAndAllow(x securing.Reason) {
	changeClient((*world).givePassword)(w, x)
	if c := w.clientOf(x); c.role != "" {
		w.send(&clusterv1.SetMigration{Verb: securing.Resume, AllowClients: []string{x.Except}})
	}
}

func (w *world) allow(x securing.Reason) {
	w.clientOf(x).isGivenUp = true
	w.send(&clusterv1.SetMigration{Verb: securing.Resume, AllowClients: []string{x.Except}})
}

func (w *world) acceptOutage(securing.Reason) {
	w.acceptsOutage, w.acceptsLoginOutage = true, true
	w.set(securing.Resume)
}

// withChanges returns a cassandra.yaml with the changes that CSM has printed.
func (w *world) withChanges(yaml string, changes []nodeconfig.KeyChange) string {
	data := []byte(yaml)
	for _, c := range changes {
		if c.Password {
			c.To = "the-operators-password"
		}

		var err error
		if c.Section != nodeconfig.EnvFile {
			data, err = yamledit.Set(data, c.Section, c.Key, c.To)
		}
		w.must(err)
	}
	return string(data)
}

func (w *world) editByHand(h *host) {
	for _, n := range w.status.Nodes {
		if resource.Last(n.Node) == h.name {
			w.logf("the operator edits %s", h.name)
			w.writeYAML(h, w.withChanges(w.readYAML(h), n.Changes))
		}
	}
}

func (w *world) restartByHand(h *host) {
	w.logf("the operator restarts %s", h.name)
	h.agent.permitted = w.turns
	w.beginRestart(h)
}

// restartRing is the remedy for files that an aborted run has prepared.
func (w *world) restartRing(securing.Reason) {
	w.begin(securing.Spec{Cluster: w.cluster, Goal: securing.Restart})
}

// undoEdit gives the node that a wait names first the file that it started with.
func (w *world) undoEdit(x securing.Reason) {
	for _, h := range w.hosts {
		if strings.HasPrefix(x.Message, h.name+" ") {
			w.writeYAML(h, h.startedWith)
		}
	}
}

func (w *world) startOrRemove(x securing.Reason) {
	for _, h := range w.hosts {
		switch isNamed := strings.Contains(x.Message, h.name) || resource.Last(x.Node) == h.name; {
		case !isNamed || h.running != nil:
		case h.hasLeft && h.agent.runner != nil:
			w.logf("the operator removes %s", h.name)
			w.killAgent(h)
			w.must(w.csm.Fleet.Revoke(w.ctx, h.agent.Node, "sweep", w.actor))
		case !h.isLost:
			w.start(h)
		}
	}
}

// resumeHalted first resumes without correcting anything, as a tired operator does.
func (w *world) resumeHalted() {
	if w.isRestarting() {
		return
	}
	w.logf("halted: %s", w.status.Note)

	if w.halts++; w.halts > 4*len(w.hosts)+8 {
		w.failf("the run halts again and again")
	}

	for _, h := range w.hosts {
		if w.halts > 1 {
			h.brokenWith = nil
		}
		if !strings.HasPrefix(w.status.Note, h.name+" ") || h.isLost {
			continue
		}

		switch {
		case strings.Contains(w.status.Note, "edit cassandra.yaml yourself"):
			w.editByHand(h)
		case h.running == nil:
			w.start(h)
		case h.isBroken && w.halts > 1:
			w.stop(h)
			h.isBroken, h.startIn = false, startTurns
		}
	}

	w.set(securing.Resume)
}

var patchName = regexp.MustCompile(`(pass|undo)-(\d)\.yaml|secured\.yaml`)

// applyPatch gives each pod's manifest the changes of the plan.
func (w *world) applyPatch(x securing.Reason) {
	plan, err := w.migrations.Plan(w.ctx, w.operator.spec)
	w.must(err)

	name := patchName.FindStringSubmatch(x.Message)
	w.logf("the operator applies %s", name[0])
	w.patched = w.turns

	for _, pass := range plan.Passes {
		for _, n := range pass.Nodes {
			if strconv.Itoa(pass.Number) != cmp.Or(name[2], "0") {
				continue
			}

			changes, h := n.Changes, w.hostOf(n.Node)
			if name[1] == "undo" {
				changes = n.Undo
			}
			w.manifests[h] = w.withChanges(w.manifestOf(h), changes)
		}
	}
}

func (w *world) manifestOf(h *host) string {
	if manifest, isPatched := w.manifests[h]; isPatched {
		return manifest
	}
	return w.readYAML(h)
}

// runKubernetes replaces the next pod whose manifest has changed, once all pods are ready.
func (w *world) runKubernetes() {
	if !w.inPods || slices.ContainsFunc(w.hosts, func(h *host) bool { return h.running == nil && !h.hasLeft }) {
		return
	}

	for _, h := range w.runningHosts() {
		if manifest := w.manifestOf(h); manifest != h.startedWith {
			w.stopForPatch(h)
			w.writeYAML(h, manifest)
			return
		}
	}
}

// stopForPatch begins a restart that CSM cannot hold back any more.
func (w *world) stopForPatch(h *host) {
	h.restart = &restartOrder{turn: w.patched, before: *h.running}
	w.stop(h)
	h.startIn = 2 * startTurns
}

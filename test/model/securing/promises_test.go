//go:build unix

package securing

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// This file judges the simulated nodes. Of CSM it reads only what the operator was told.

// judgeRing checks what must be true in each turn.
func (w *world) judgeRing() {
	w.judgeLinks()

	admin := w.roles[w.logins.Superuser.Role]
	holdsAdmin := admin.canLogIn && admin.password == w.logins.Superuser.Password
	if !holdsAdmin && !w.roles[nodeconfig.DefaultRole].canLogIn {
		w.failf("the operator has no superuser that can log in")
	}

	for _, h := range w.hosts {
		for _, line := range h.edits {
			if !strings.Contains(w.readYAML(h), line) && !w.isInNamedCopy(h, line) {
				w.failf("cassandra.yaml of %s has lost the operator's line %q", h.name, line)
			}
		}
	}
}

// judgeLinks compares each node with one of each kind.
func (w *world) judgeLinks() {
	var kinds []*host
	for _, a := range w.runningHosts() {
		for _, b := range kinds {
			if !canLink(a, b) {
				w.failf("%s and %s run, and cannot link", a.name, b.name)
			}
		}

		if !slices.ContainsFunc(kinds, func(b *host) bool { return w.linkKindOf(a) == w.linkKindOf(b) }) {
			kinds = append(kinds, a)
		}
	}
}

// isInNamedCopy reports whether the agent has saved a line in a file that its report names.
func (w *world) isInNamedCopy(h *host, line string) bool {
	if h.agent.runner == nil {
		return false
	}

	data, _ := os.ReadFile(keptCopy.FindString(h.agent.runner.Facts().Detail)) // no name gives no data
	if !strings.Contains(string(data), line) {
		return false
	}

	h.edits = nil
	return true
}

var keptCopy = regexp.MustCompile(`/\S+\.csm-kept-\d+`)

// judgeRestart checks a restart that CSM has asked for, just before the node stops.
func (w *world) judgeRestart(h *host) {
	if h.isBroken { // the agent brings it back
		return
	}

	switch {
	case w.isFrozen && h.agent.stream != "":
		w.failf("%s restarts during a freeze", h.name)
	case w.status.State == securing.Paused && h.agent.stream != "":
		w.failf("%s restarts while the run is paused", h.name)
	case !w.wasInWindow():
		w.failf("%s restarts outside the windows", h.name)
	}

	// CSM cannot know what has happened since it last asked the agents.
	isNews := func(x *host) bool {
		return x.running == nil && x.restart == nil && x.downSince >= h.agent.permitted-startTurns
	}
	w.judgeReplicas(h, isNews)
	if !slices.ContainsFunc(w.hosts, isNews) {
		w.judgeLogins(h)
	}

	for _, other := range w.members() {
		if other.running == nil && !isNews(other) {
			if why := w.whyNotBeside(h, other); why != "" {
				w.failf("%s restarts while %s is down, although %s", h.name, other.name, why)
			}
		}

		restartsBeside := w.operator.spec.ByRack && other.rack == h.rack && other.agent.permitted > 0
		if other.isBroken && other.datacenter == h.datacenter && !restartsBeside {
			w.failf("%s restarts while %s is broken", h.name, other.name)
		}
	}

	if wait := w.whyTooEarly(h); wait != "" {
		w.failf("%s restarts without the wait for %s", h.name, wait)
	}
}

// wasInWindow allows for the minute that a permission lasts.
func (w *world) wasInWindow() bool {
	windows := w.operator.spec.Windows
	if w.status.Goal != w.operator.spec.Goal {
		return true
	}
	return rollout.IsInWindow(windows, w.now()) || rollout.IsInWindow(windows, w.now().Add(-2*time.Minute))
}

// judgeStart checks that a restart of CSM's has cut off no client that CSM knew when it asked for that restart.
func (w *world) judgeStart(h *host) {
	if h.restart == nil {
		return
	}

	for _, c := range w.clients {
		isKnown := c.knownSince != 0 && c.knownSince <= h.restart.turn
		isCutOff := w.serves(c, h.restart.before) && !w.serves(c, *h.running)
		if isKnown && isCutOff && !c.isGivenUp && !w.isCanaryFor(h, c) {
			w.failf("%s has cut off the client %s", h.name, c.address())
		}
	}
}

// isCanaryFor reports whether a node is the only one of its data centre that asks the client for a login, and another one serves it.
func (w *world) isCanaryFor(h *host, c *client) bool {
	open := *h.running
	open.Authenticator, open.Access.Authorizer = nodeconfig.NoLogins, nodeconfig.NoPermissions
	if !w.serves(c, open) {
		return false
	}

	// A node that has stopped since the order still counts.
	others := slices.DeleteFunc(slices.Clone(w.hosts), func(x *host) bool {
		return x == h || x.datacenter != h.datacenter || x.hasLeft && x.downSince < h.restart.turn-startTurns
	})
	return len(others) > 0 && !slices.ContainsFunc(others, func(x *host) bool { return x.running != nil && x.running.HasLogins() })
}

// judgeRetirement is called just before the role cassandra loses its login.
func (w *world) judgeRetirement() {
	for _, c := range w.clients {
		if c.role == nodeconfig.DefaultRole && c.knownSince != 0 && !c.isGivenUp {
			w.failf("the retirement cuts off the client %s", c.address())
		}
	}
}

// judgeDone checks each node when CSM says that the goal is reached.
func (w *world) judgeDone() {
	goal := w.operator.spec.Goal
	for _, h := range w.members() {
		if h.isLost || h.running == nil && h.restart == nil { // it has failed by itself
			continue
		}
		if h.running == nil || h.isBroken {
			w.failf("the run is done, but %s does not work", h.name)
		}

		lacks := h.running.Lacks(w.promised())
		switch {
		case len(lacks) > 0:
			w.failf("the run is done, but %s lacks %v", h.name, lacks)
		case goal == securing.Logins && h.running.Authenticator != nodeconfig.Certificates:
			w.failf("the run is done, but %s has %s", h.name, h.running.Authenticator)
		case goal == securing.Restart && h.starts < 2 && h.number <= w.size():
			w.failf("the run is done, but %s has not restarted", h.name)
		case w.isStageDone(securing.StageLocalLogins) && len(w.membersOf(h.datacenter)) == 2 && h.running.AuthReads != authreads.OneReplica:
			w.failf("the stage local-logins is done, but %s reads roles at %s", h.name, h.running.AuthReads)
		}
	}

	if c := w.clients[0]; c.hasNoWayToCertificate && !c.isGivenUp {
		for _, h := range w.runningHosts() {
			if !w.serves(c, *h.running) {
				w.failf("the run is done, but %s refuses the application, which has no certificate", h.name)
			}
		}
	}

	if goal == securing.Secure && (w.roles[nodeconfig.DefaultRole].canLogIn || !w.isReplicated) {
		w.failf("the run is done, but system_auth has %+v, replicated: %t", w.roles, w.isReplicated)
	}
}

func (w *world) isStageDone(name string) bool {
	return w.status.Secure != nil &&
		slices.ContainsFunc(w.status.Secure.Stages, func(s securing.SecureStage) bool { return s.Name == name && s.State == "done" })
}

// promised returns the protections of the goal, and those of each stage that the status calls done.
func (w *world) promised() []string {
	goal := w.operator.spec.Goal
	if goal == securing.Restart {
		return nil
	}

	names := []string{nodeconfig.InternodeTLS, nodeconfig.InternodeCertificates, nodeconfig.ClientTLS}
	if !slices.Contains(w.operator.spec.Skip, securing.StageClientCertificates) {
		names = append(names, nodeconfig.ClientCertificates)
	}
	if goal == securing.Secure {
		names = append(names, nodeconfig.LoginsRequired, nodeconfig.PermissionsChecked, nodeconfig.AuditLogOn)
	}
	return append(names, slices.DeleteFunc([]string{nodeconfig.NodesOnly, nodeconfig.JMXClosed, nodeconfig.PostQuantum},
		func(name string) bool { return !w.isStageDone(name) })...)
}

// judgeRolledBack checks that each node runs, and would start, as it did before the first run.
func (w *world) judgeRolledBack() {
	for _, h := range w.members() {
		if h.isLost {
			continue
		}

		file := *w.parseYAML(h).Settings()
		if !nodeconfig.Same(&file, &h.origin) || h.running != nil && !nodeconfig.Same(h.running, &h.origin) {
			w.failf("all runs are rolled back, but %s has %+v and runs %+v, want %+v", h.name, file, h.running, h.origin)
		}
	}
}

// judgeWait ends a run that waits for longer than any of its planned waits.
func (w *world) judgeWait() {
	limit := 3*w.operator.spec.Quiet + 2*time.Hour
	if len(w.operator.spec.Windows) > 0 {
		limit += 48 * time.Hour
	}

	if w.now().Sub(w.since) > limit {
		w.failf("nothing has happened for %s, although the operator has followed each remedy", limit)
	}
}

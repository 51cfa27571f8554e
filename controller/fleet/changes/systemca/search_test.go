package systemca_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
)

// This file searches every order of events in a small system: messages are lost or late, processes die and restart, a
// machine is restored from an old disk, members join or are removed, and operators roll back. The real gates decide
// each transition, so the model cannot disagree with the code.

// Roots, as bits.
const (
	old  uint8 = 1
	next uint8 = 2
	both       = old | next
)

// party is a controller or an agent.
type party struct {
	member, up bool
	trusts     uint8 // the roots in its verifier
	leaf       uint8 // the root of the leaf that it shows; 0: it has none yet
	coming     uint8 // the root of a leaf that is signed and on its way
	leafOld    bool  // the next root signed a certificate after its current leaf
	seenOld    bool  // the same, for its last seen leaf
	seen, says uint8 // the root of the leaf that was seen last, and the roots that it said it trusts; 0: never
	fresh      bool  // seen within the last seconds
	removed    bool
}

// system is the whole: controllers, an agent, an administrator, and the rotation as the state holds it.
type system struct {
	phase       uint8
	turn        uint8 // 0 none, 1 to 3 a controller, 4 the agents
	controllers [3]party
	agent       party
	admin       uint8
	setBack     bool // one machine was already restored from an old disk
}

var phases = []fleetphases.Phase{fleetphases.Distribute, fleetphases.Reissue, fleetphases.Reissued, fleetphases.Retire,
	fleetphases.Done, fleetphases.Undoing, fleetphases.Withdrawing, fleetphases.RolledBack}

func (w system) is(p ...fleetphases.Phase) bool { return slices.Contains(p, phases[w.phase]) }

func (w *system) enter(p fleetphases.Phase) { w.phase, w.turn = uint8(slices.Index(phases, p)), 0 }

// trusted returns the roots that the state trusts.
func (w system) trusted() uint8 {
	switch {
	case w.is(fleetphases.Retire, fleetphases.Done):
		return next
	case w.is(fleetphases.Withdrawing, fleetphases.RolledBack):
		return old
	}
	return both
}

func (w system) signs() uint8 {
	if w.is(fleetphases.Reissue, fleetphases.Reissued, fleetphases.Retire, fleetphases.Done) {
		return next
	}
	return old
}

// takes reports whether p accepts a leaf. crossed means that the peer holds both roots and sends the
// cross-certificates.
func (p party) takes(leaf uint8, crossed bool) bool {
	return p.trusts&leaf != 0 || crossed && p.trusts != 0
}

// sign puts a leaf from root in flight to p.
func (p *party) sign(root uint8) {
	p.coming = root
	if root == next {
		p.leafOld, p.seenOld = p.leaf != 0, p.seen != 0
	}
}

func (p *party) take() { p.leaf, p.coming, p.leafOld = p.coming, 0, false }

func (p *party) witness() { p.seen, p.says, p.seenOld = p.leaf, p.trusts, p.leafOld }

func (p party) live() bool { return p.member && p.up && p.leaf != 0 }

// talk reports whether two controllers, or a controller and an agent, accept each other.
func talk(c, other party, agent bool) bool {
	return other.takes(c.leaf, c.trusts == both) && c.takes(other.leaf, !agent && other.trusts == both)
}

// cut describes a party that is locked out or still holds a withdrawn root.
func (w system) cut() string {
	for i, c := range w.controllers {
		if !c.live() {
			continue
		}
		for k, d := range w.controllers[:i] {
			if d.live() && !talk(c, d, false) {
				return fmt.Sprintf("controllers %d and %d do not take each other", k, i)
			}
		}
		lags := w.setBack && c.trusts == old // not caught up yet; the agent uses another controller
		if w.agent.live() && !lags && !talk(c, w.agent, true) {
			return fmt.Sprintf("controller %d and the agent do not take each other", i)
		}
	}
	gone := both &^ w.trusted()
	for _, p := range [...]party{w.controllers[0], w.controllers[1], w.controllers[2], w.agent} {
		switch {
		case p.member && p.leaf&gone != 0:
			return "an identity is of the root that is gone"
		case p.member && p.trusts&gone != 0 && (w.is(fleetphases.Done) || w.is(fleetphases.RolledBack) && p != w.agent): // a late agent is still updated afterwards
			return "it is over, and an identity still trusts the root that is gone"
		}
	}
	if w.admin&gone != 0 {
		return "the administrator is shut out"
	}
	return ""
}

var controllerNames, agentName = [3]string{"system/controllers/csm1", "system/controllers/csm2",
	"system/controllers/csm3"}, "tenants/default/clusters/prod/nodes/n1"

func side(root uint8) fleetphases.Side {
	if root == next {
		return fleetphases.After
	}
	return fleetphases.Before
}

func (p party) identity(k systemca.Kind, name string, undo bool) systemca.Identity {
	x := systemca.Identity{Kind: k, Name: name, Leaf: fleetphases.Unknown, TrustsBefore: p.says&old != 0,
		TrustsAfter: p.says&next != 0, Connected: p.up, Stray: undo && p.seenOld}
	if p.seen != 0 {
		x.Leaf, x.Seen = side(p.seen), now.Add(-time.Hour)
	}
	if p.fresh {
		x.Seen = now
	}
	return x
}

// view returns what the state knows about w.
func (w system) view() systemca.View {
	v := systemca.View{Now: now, Phase: phases[w.phase]}
	switch w.turn {
	case 0:
	case 4:
		v.Turn = systemca.Agents
	default:
		v.Turn = controllerNames[w.turn-1]
	}
	for i, c := range w.controllers {
		if c.member {
			v.Identities = append(v.Identities, c.identity(systemca.Controller, controllerNames[i], v.Phase.Undo()))
		}
	}
	if w.agent.member {
		v.Identities = append(v.Identities, w.agent.identity(systemca.Agent, agentName, v.Phase.Undo()))
	}
	v.Identities = append(v.Identities, systemca.Identity{Kind: systemca.Admin, Name: "system/admins/ada", Leaf: side(w.admin), Seen: now})
	return v
}

// due reports whether p is asked to renew.
func (w system) due(p party) bool {
	return p.leaf != w.signs() || phases[w.phase].Undo() && p.leafOld
}

// moves reports whether it is the turn of a controller, or of the agent (4).
func (w system) moves(who uint8) bool {
	return w.turn == who || w.is(fleetphases.Reissued) || w.is(fleetphases.Reissue, fleetphases.Undoing) && who != 4 && w.turn == 4
}

// steps calls found for each state that can follow w.
func (w system) steps(g systemca.Gates, found func(what string, next system)) {
	for i := range w.controllers {
		w.controller(i, found)
	}
	w.agents(found)
	x := w
	if x.admin = w.signs(); x != w {
		found("the administrator gets a certificate", x)
	}
	x = w
	switch d := g.Decide(w.view()); d.Action {
	case systemca.Enter:
		x.enter(d.Next)
		found("phase "+string(d.Next), x)
	case systemca.Turn:
		x.turn = 4
		if i := slices.Index(controllerNames[:], d.Turn); i >= 0 {
			x.turn = uint8(i) + 1
		}
		found("turn of "+d.Turn, x)
	}
	x = w
	if w.is(fleetphases.Reissued) && len(g.Ask(systemca.StepRetire, w.view())) == 0 {
		x.enter(fleetphases.Retire)
		found("a person retires", x)
	}
	x = w
	if w.is(fleetphases.Distribute, fleetphases.Reissue, fleetphases.Reissued) {
		x.enter(fleetphases.Undoing)
		found("a person turns round", x)
	}
}

// controller enumerates the events of controller i.
func (w system) controller(i int, found func(string, system)) {
	do := func(what string, change func(p *party)) {
		x := w
		if change(&x.controllers[i]); x != w {
			found(fmt.Sprintf("controller %d %s", i, what), x)
		}
	}
	c := w.controllers[i]
	switch {
	case c.removed:
	case !c.member:
		do("is let in", func(p *party) { p.member = true })
	case c.leaf == 0 && c.coming == 0:
		do("is signed a first leaf", func(p *party) { p.sign(w.signs()) })
	case c.leaf == 0:
		do("starts", func(p *party) { p.take(); p.trusts, p.up = w.trusted(), true })
	case c.up:
		do("dies", func(p *party) { p.up, p.coming = false, 0 })
		do("follows the bundle", func(p *party) { p.trusts = w.trusted() })
		if c.coming != 0 {
			do("takes its leaf", func(p *party) { p.take() })
			do("loses a reply", func(p *party) { p.coming = 0 })
		} else if w.moves(uint8(i)+1) && w.due(c) {
			do("is signed a leaf", func(p *party) { p.sign(w.signs()) })
		}
		if w.witnessed(i) {
			do("is seen", func(p *party) { p.witness(); p.fresh = true })
		}
	default:
		do("comes back", func(p *party) { p.up = true })
		do("was away for long", func(p *party) { p.fresh = false })
		if !w.setBack && !c.fresh && w.trusted() == both {
			x := w
			x.setBack, x.controllers[i].trusts, x.controllers[i].leaf, x.controllers[i].leafOld = true, old, old, w.was(next)
			found(fmt.Sprintf("controller %d is set back to an old disk", i), x)
		}
	}
	if c.member && !c.up && slices.ContainsFunc(w.controllers[:], party.live) {
		do("is removed", func(p *party) { *p = party{removed: true} })
	}
}

// witnessed reports whether another controller can talk to controller i. A sole controller is its own witness.
func (w system) witnessed(i int) bool {
	others := 0
	for k, d := range w.controllers {
		if k == i || !d.member {
			continue
		}
		if others++; d.live() && talk(w.controllers[i], d, false) {
			return true
		}
	}
	return others == 0
}

// agents enumerates the events of the agent.
func (w system) agents(found func(string, system)) {
	do := func(what string, change func(p *party)) {
		x := w
		if change(&x.agent); x != w {
			found("the agent "+what, x)
		}
	}
	a := w.agent
	connected := slices.ContainsFunc(w.controllers[:], func(c party) bool { return c.live() && talk(c, a, true) })
	switch {
	case a.removed:
	case !a.member:
		do("joins", func(p *party) { p.member = true; p.sign(w.signs()) })
	case a.leaf == 0 && a.coming == 0: // the reply was lost: it asks again with the same token and key
		do("is signed its first leaf again", func(p *party) { p.sign(w.signs()) })
	case a.leaf == 0:
		do("loses the reply to its join", func(p *party) { p.coming = 0 })
		if a.coming&w.trusted() != 0 { // it verifies the chain against the roots that come with it
			do("starts", func(p *party) { p.take(); p.trusts, p.up = w.trusted(), true })
		}
	case !a.up:
		do("comes back", func(p *party) { p.up = true })
	default:
		do("dies", func(p *party) { p.up, p.coming = false, 0 })
		if a.coming != 0 {
			do("takes its leaf", func(p *party) { p.take() })
			do("loses a reply", func(p *party) { p.coming = 0 })
		} else if connected && w.moves(4) && w.due(a) {
			do("is signed a leaf", func(p *party) { p.sign(w.signs()) })
		}
		if connected {
			do("is seen", func(p *party) { p.witness() })
		}
		if connected && a.leaf&w.trusted() != 0 {
			do("takes the roots", func(p *party) { p.trusts = w.trusted() })
		}
	}
}

// was reports whether a root has signed in this rotation.
func (w system) was(root uint8) bool { return root == old || !w.is(fleetphases.Distribute) }

func begin(controllers int, joiner, agent bool) (w system) {
	one := party{member: true, up: true, trusts: old, leaf: old}
	for i := range w.controllers {
		switch {
		case i < controllers:
			w.controllers[i] = one
		case i > controllers || !joiner:
			w.controllers[i] = party{removed: true}
		}
	}
	if w.agent = (party{removed: true}); agent {
		w.agent = one
	}
	w.admin, w.setBack = old, joiner
	return w
}

// small lists the systems to search. One system with everything in it would have too many states.
var small = map[string]system{
	"two controllers":                     begin(2, false, false),
	"two controllers and one that joins":  begin(2, true, false),
	"a controller, another one, an agent": begin(1, true, true),
	"two controllers and an agent":        begin(2, false, true),
}

// search holds every reachable state, with its predecessor.
type search struct {
	ids   map[system]int32
	all   []system
	from  []int32
	what  []string
	edges [][]int32 // from each state to its predecessors
}

// explore visits every reachable state, and stops at the first in which a party is locked out.
func explore(g systemca.Gates, start system, edges bool) (s *search, broken string) {
	s = &search{ids: map[system]int32{start: 0}, all: []system{start}, from: []int32{-1}, what: []string{"it begins"}}
	for at := 0; at < len(s.all) && broken == ""; at++ {
		s.all[at].steps(g, func(what string, x system) {
			id, known := s.ids[x]
			if !known && broken == "" {
				id = int32(len(s.all))
				s.ids[x], s.all, s.from, s.what = id, append(s.all, x), append(s.from, int32(at)), append(s.what, what)
				broken = x.cut()
			}
			if edges {
				for len(s.edges) < len(s.all) {
					s.edges = append(s.edges, nil)
				}
				s.edges[id] = append(s.edges[id], int32(at))
			}
		})
	}
	return s, broken
}

// way returns the events that lead to state id.
func (s *search) way(id int32) string {
	var lines []string
	for ; id >= 0; id = s.from[id] {
		lines = append(lines, fmt.Sprintf("%-15s %s", phases[s.all[id].phase], s.what[id]))
	}
	slices.Reverse(lines)
	return strings.Join(lines, "\n")
}

func (s *search) newest() int32 { return int32(len(s.all) - 1) }

// No order of events locks a party out, and the rotation can end from every state.
func TestNoWorldCutsAnybodyOffAndEachCanComeToAnEnd(t *testing.T) {
	for name, start := range small {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, broken := explore(systemca.All(), start, true)
			if broken != "" {
				t.Fatalf("%s:\n%s\n%+v", broken, s.way(s.newest()), s.all[s.newest()])
			}
			ends, todo := make([]bool, len(s.all)), []int32{}
			reached := map[fleetphases.Phase]int{}
			for id, w := range s.all {
				if reached[phases[w.phase]]++; phases[w.phase].Ended() {
					ends[id], todo = true, append(todo, int32(id))
				}
			}
			for len(todo) > 0 {
				id := todo[len(todo)-1]
				todo = todo[:len(todo)-1]
				for _, before := range s.edges[id] {
					if !ends[before] {
						ends[before], todo = true, append(todo, before)
					}
				}
			}
			if id := slices.Index(ends, false); id >= 0 {
				t.Errorf("no end can be reached from here:\n%s\n%+v", s.way(int32(id)), s.all[id])
			}
			for _, p := range phases {
				if reached[p] == 0 {
					t.Errorf("%s is never reached", p)
				}
			}
			t.Logf("%d worlds: %v", len(s.all), reached)
		})
	}
}

// Each safety gate is needed: without it, the search finds a shortest path to a lockout.
func TestWithoutAGateSomebodyIsCutOff(t *testing.T) {
	people := []string{"frozen", "paused", "signer", "used"} // about people and time: TestEachGateNoticesItsFault
	for _, g := range systemca.All() {
		if slices.Contains(people, g.Code) {
			continue
		}
		t.Run(g.Code, func(t *testing.T) {
			t.Parallel()
			for name, start := range small {
				if s, broken := explore(systemca.All().Without(g.Code), start, false); broken != "" {
					t.Logf("%s: %s\n%s", name, broken, s.way(s.newest()))
					return
				}
			}
			t.Errorf("no test misses the gate %q", g.Code)
		})
	}
}

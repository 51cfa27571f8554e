package rotation_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// replay runs a trace of test/model/rotation.pml on the real state machine. A node's step just happens, and a step of
// the control plane is requested. As in the model, a node's files and what Cassandra has loaded are separate.
type replay struct {
	*world
	rotation string
	claims   map[*member]string
	moves    map[*member]agentv1.MoveKind
	written  map[*member]loaded // written but not yet loaded
	// endedWithAsides holds the steps that wait for another node's move, because the model lets all nodes move at once. In a trace
	// to a goal, a refused node waits and asks again. In a trace to an outage, a refusal ends the trace.
	endedWithAsides map[*member][]string
	goal            bool
}

// loaded is what a Cassandra serves and trusts once it has read its files.
type loaded struct {
	leaf    string
	trusted map[string]bool
	served  []byte
}

func (m *member) inForce() loaded { return loaded{m.leaf, maps.Clone(m.trusted), m.served} }

func (m *member) load(l loaded) {
	m.leaf, m.trusted, m.served = l.leaf, maps.Clone(l.trusted), l.served
}

// errRefused means that the control plane refused a step.
var errRefused = errors.New("refused")

func refused(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", errRefused, err)
}

var modelPhases = []phases.Phase{0: "", 1: phases.Distribute, 2: phases.Reissue, 3: phases.Retire, 4: phases.Done,
	5: phases.Undoing, 6: phases.Withdrawing, 7: phases.RolledBack}

// step does what one line of a trace says.
func (r *replay) step(event, who string) error {
	if event == "phase" {
		return r.enter(modelPhases[r.number(who)])
	}
	if do := map[string]func() error{
		"rollback": func() error {
			_, err := r.rotations.Control(ctx, r.rotation, "rollback", "replay", ann)
			return refused(err)
		},
		"propose": func() error { return nil }, // a leader's thought
		"late":    r.applyLate,
	}[event]; do != nil {
		return do()
	}
	i := r.number(who)
	if i >= len(r.nodes) {
		return fmt.Errorf("node %s is not in this replay", who)
	}
	m := r.nodes[i]
	r.endedWithAsides[m] = append(r.endedWithAsides[m], event)
	for range r.nodes {
		hasMoved := false
		for _, m := range r.nodes {
			waiting := len(r.endedWithAsides[m])
			if err := r.catchUp(m); err != nil {
				return err
			}
			hasMoved = hasMoved || len(r.endedWithAsides[m]) < waiting
		}
		if r.goal && !hasMoved { // the next step tries again
			break
		}
	}
	return nil
}

// catchUp runs a node's delayed steps until it has to wait for another node.
func (r *replay) catchUp(m *member) error {
	for len(r.endedWithAsides[m]) > 0 {
		err := r.node(r.endedWithAsides[m][0], m)
		if fault.HasReason(err, "wave-busy") || r.goal && errors.Is(err, errRefused) {
			return nil
		}
		r.endedWithAsides[m] = r.endedWithAsides[m][1:]
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *replay) number(s string) int {
	n, err := strconv.Atoi(s)
	r.must(err)
	return n
}

// node runs a step of one node. Steps of its host cannot be refused.
func (r *replay) node(event string, m *member) error {
	switch event {
	case "crash":
		r.stop(m)
	case "start":
		r.loadFiles(m)
		r.startCassandra(m)
	case "reload":
		r.loadFiles(m)
	case "cycle": // outgoing connections are not reported here
	case "claim":
		return r.claim(m)
	case "install", "resume":
		r.install(m)
	case "end":
		return r.end(m)
	case "prove":
		return r.prove(m)
	case "aside":
		_, err := r.rotations.SetAside(ctx, r.rotation, m.name, m.incarnation, "replay", ann)
		return refused(err)
	case "ensure":
		if r.tick(); m.pending() {
			return refused(m.move())
		}
	case "restore":
		now := m.inForce()
		delete(now.trusted, young)
		r.written[m] = now
	case "lapse":
		r.log.Clock.Advance(time.Hour)
		r.tick()
	case "stale": // a message of an older phase is a claim of an older generation
		_, err := m.claim(renew)
		return refused(err)
	default:
		return fmt.Errorf("the replay knows no event %q", event)
	}
	return nil
}

func (r *replay) loadFiles(m *member) {
	if l, ok := r.written[m]; ok {
		m.load(l)
		delete(r.written, m)
		m.files()
	}
}

// claim claims the target's move as soon as the leader has raised it.
func (r *replay) claim(m *member) error {
	r.tick()
	kind := m.target().Stores[0].Move
	if !m.behind() {
		return refused(fault.New(fault.Refused, "nothing-to-move", "the target is what it was"))
	}
	if kind == agentv1.MoveKind_MOVE_KIND_UNSPECIFIED {
		kind = renew
	}
	c, err := m.claim(kind)
	if err == nil {
		r.claims[m], r.moves[m] = c, kind
	}
	return refused(err)
}

// install writes the files. Cassandra does not reload yet.
func (r *replay) install(m *member) {
	before := m.inForce()
	m.trusts(r.moves[m] == agentv1.MoveKind_MOVE_KIND_SHRINK)
	if r.moves[m] == renew {
		m.leaf = m.issue(r.claims[m])
	}
	r.written[m] = m.inForce()
	m.load(before)
	m.store.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
}

// end reports the move as unproved, or as not made.
func (r *replay) end(m *member) error {
	outcome := agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED
	if m.store.State == agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN {
		outcome = unproven
	}
	err := m.done(r.claims[m], outcome)
	delete(r.claims, m)
	return refused(err)
}

// prove lets the neighbours probe a move that was reported as unproved.
func (r *replay) prove(m *member) error {
	if !m.pending() {
		return nil
	}
	c, err := m.claim(agentv1.MoveKind_MOVE_KIND_TRUST)
	if err != nil {
		return refused(err)
	}
	return refused(m.finish(c))
}

// enter advances the rotation, acting as the operator where one is needed.
func (r *replay) enter(to phases.Phase) error {
	if r.rotation == "" {
		r.rotation = r.start(young).Name
	}
	if to == phases.Retire {
		r.tick()
		if err := r.retire(r.rotation); err != nil {
			return refused(err)
		}
	}
	back := r.goal && slices.Index(modelPhases, to) > slices.Index(modelPhases, phases.Undoing)
	for range 3 {
		if r.get(r.rotation).Phase == to {
			return nil
		}
		if r.tick(); back { // a rollback involves every node, also one that never got the new files
			r.run(2)
		}
	}
	if now := r.get(r.rotation); now.Phase != to {
		return fmt.Errorf("%w: in %s, waits for %v", errRefused, now.Phase, codes(now))
	}
	return nil
}

func codes(r rotation.Rotation) (out []string) {
	for _, x := range r.Reasons {
		out = append(out, x.Code)
	}
	return out
}

// late applies a former leader's proposal, made while the gate was open.
func (r *replay) applyLate() error {
	was := r.get(r.rotation).Phase
	_, err := r.log.Propose(ctx, state.Proposal{Command: &clusterv1.AdvanceRotation{Name: r.rotation}, Actor: "a former leader"})
	if err == nil && r.get(r.rotation).Phase == was {
		err = fault.New(fault.Refused, "not-now", "the gates are asked again")
	}
	return refused(err)
}

// The model checker finds these traces, and test/model keeps them current. They are the shortest path to each phase,
// and for each gate the shortest path to an outage without it. The real state machine must complete the former and
// refuse a step of the latter. Two live members must never be cut off from each other.
func TestTracesOfTheModelOnTheRealMachine(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/traces/*.trace")
	if err != nil || len(files) < 15 {
		t.Fatalf("%d traces: %v", len(files), err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".trace")
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			r := &replay{world: newWorldWith(t, 3, "", eager{}), claims: map[*member]string{},
				moves: map[*member]agentv1.MoveKind{}, written: map[*member]loaded{},
				endedWithAsides: map[*member][]string{}, goal: strings.HasPrefix(name, "to-")}
			steps := strings.Split(strings.TrimSpace(string(text)), "\n")
			for i, line := range steps {
				head, words, _ := strings.Cut(line, " | ")
				fields := strings.Fields(head)
				if fields[0] == "OUTAGE" {
					t.Fatalf("the real machine went all the way to an outage of the model:\n%s", text)
				}
				err := r.step(fields[0], fields[1])
				r.unbroken(line)
				switch {
				case errors.Is(err, errRefused) && !r.goal:
					t.Logf("step %d of %d, %q: %v", i+1, len(steps), words, err)
					return
				case err != nil:
					t.Fatalf("step %d of %d, %q: %v\n%s", i+1, len(steps), words, err, text)
				}
			}
		})
	}
}

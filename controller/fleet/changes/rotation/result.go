package rotation

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The log carries these messages in place of the rules.
type (
	result   = resultsv1.RotationResult
	effect   = resultsv1.RotationEffect
	requests = resultsv1.RotationEffect_Requests
)

// A decider collects the effects of one command. Its reads do not see those effects.
type decider struct {
	machine
	in     *state.Deciding
	r      row
	result *result
}

func (m machine) newDecider(in *state.Deciding, r row) *decider {
	return &decider{machine: m, in: in, r: r, result: &result{Rotation: r.name}}
}

// deciderOfRunning refuses a rotation that has ended.
func (m machine) deciderOfRunning(in *state.Deciding, name string) (*decider, error) {
	r, err := getRow(in.Context(), in.Querier(), name)
	if err == nil && r.phase.Ended() {
		err = fault.New(fault.Conflict, "rotation-ended", "the rotation %s has ended: %s", shortName(r.name), r.phase).Do("see `csm rotation list`")
	}
	return m.newDecider(in, r), err
}

func (d *decider) loader() *viewLoader {
	return newViewLoader(d.in.Context(), d.in.Querier(), d.in.Now, d.r)
}

func (d *decider) add(e *effect) { d.result.Effects = append(d.result.Effects, e) }

func (d *decider) addEvent(format string, args ...any) {
	d.add(&effect{Kind: &resultsv1.RotationEffect_Event{Event: fmt.Sprintf(format, args...)}})
}

func (d *decider) enterPhase(to phases.Phase, event string) {
	d.add(&effect{Kind: &resultsv1.RotationEffect_Entry_{Entry: &resultsv1.RotationEffect_Entry{Phase: string(to), Event: event}}})
}

// saveRow stores the changes to d.r.
func (d *decider) saveRow() {
	d.add(&effect{Kind: &resultsv1.RotationEffect_Progress_{Progress: &resultsv1.RotationEffect_Progress{Paused: d.r.paused, Rollout: d.r.rollout,
		Canary: d.r.canary, Rounds: int64(d.r.rounds), BakeMs: d.r.bake.Milliseconds(), Reason: d.r.reason}}})
}

func (d *decider) pinAuthority(name string) {
	d.add(&effect{Kind: &resultsv1.RotationEffect_StoreAuthority{StoreAuthority: name}})
}

// controlWaves pauses, resumes or aborts the waves of the phase, if there are any.
func (d *decider) controlWaves(verb, reason string) {
	if d.r.hasWaves() {
		d.add(&effect{Kind: &resultsv1.RotationEffect_WavesVerb{WavesVerb: &resultsv1.RotationEffect_Verb{Verb: verb, Reason: reason}}})
	}
}

// orderLinkStage lets successive nodes share equal orders, because those can list every address of the ring.
func (d *decider) orderLinkStage(node string, stage ring.LinkStage, orders *agentv1.LinkOrders) {
	if n := len(d.result.Effects); n > 0 {
		if x := d.result.Effects[n-1].GetLinkStage(); x != nil && proto.Equal(x.Orders, orders) {
			x.Nodes = append(x.Nodes, node)
			return
		}
	}
	d.add(&effect{Kind: &resultsv1.RotationEffect_LinkStage_{
		LinkStage: &resultsv1.RotationEffect_LinkStage{Nodes: []string{node}, Reason: shortName(d.r.name), Stage: int32(stage), Orders: orders}}})
}

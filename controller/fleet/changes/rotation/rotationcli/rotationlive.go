package rotationcli

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// followRotation shows a rotation until it ends, needs an operator, or reaches the phase want.
func followRotation(s *cli.Session, r rotationView, raw json.RawMessage, want string) error {
	name := r.Name
	again := cli.Hand("", "rotation", "status", name, "--wait").Command
	var waves *api.Rollout
	held := holds{began: s.Now(), since: map[string]time.Time{}}
	err := s.Show(cli.Followed{Collection: rolloutcli.CollectionOf(name), Again: again,
		Read: func(ctx context.Context) error {
			members := r.Members
			err := cli.Refresh(ctx, s, getRotation(name), &r, &raw)
			if err != nil {
				return err
			}
			if len(r.Members) == 0 { // a rotation that has ended lists none
				r.Members = members
			}
			r.firstLook = held.began
			held.look(r.Reasons, s.Now())
			waves, err = readWaves(s, ctx, r)
			return err
		},
		Raw:  func() json.RawMessage { return raw },
		View: func(time.Time) ringview.View { return r.picture(waves) },
		Over: func() bool { return r.over() },
		Running: func() error {
			return fault.New(fault.Running, "still-running", "%s is in phase %s%s", cli.Short(name), r.Phase, r.firstReason()).
				Do("%s; see `%s`", r.outlook(waves), again)
		}})
	if err != nil {
		return err
	}
	if err := s.Ended(raw, name, r.text(s.Now())); err != nil {
		return err
	}
	return r.ended(want)
}

// holds records when each reason first appeared, because the gates keep no history.
type holds struct {
	began  time.Time
	looked bool
	since  map[string]time.Time
}

// look records the start of each current reason. A reason at the first look may be much older.
func (h *holds) look(reasons []api.Reason, now time.Time) {
	if !h.looked {
		h.looked, now = true, h.began
	}
	was := h.since
	h.since = map[string]time.Time{}
	for i := range reasons {
		r := &reasons[i]
		k := r.Code + " " + r.Node
		if h.since[k] = now; !was[k].IsZero() {
			h.since[k] = was[k]
		}
		if r.Since.IsZero() {
			r.Since = h.since[k]
		}
	}
}

// readWaves returns the running waves of the phase, or nil.
func readWaves(s *cli.Session, ctx context.Context, r rotationView) (*api.Rollout, error) {
	if r.Rollout == "" || !r.EndTime.IsZero() {
		return nil, nil
	}
	w, _, err := cli.Do(ctx, s, op.GetRollout(r.Rollout).With(op.Linearizable()))
	return &w, err
}

func (r rotationView) firstReason() string {
	if len(r.Reasons) == 0 {
		return ""
	}
	return ": " + sentence(r.Reasons[0])
}

// sentence of a reason: who, and what.
func sentence(r api.Reason) string { return strings.TrimSpace(r.Node + " " + r.Message) }

// over: a person is needed, or it has ended.
func (r rotationView) over() bool {
	return !r.EndTime.IsZero() || r.State == "halted" || r.State == "paused" || r.needsOperator() || r.stuck()
}

// stuck reports whether its waves wait for an obstacle that ends --wait.
func (r rotationView) stuck() bool { return len(r.Reasons) > 0 && cli.EndsWait(r.Reasons[0].Obstacle) }

// outlook reports whether the rotation continues by itself, or else what it needs.
func (r rotationView) outlook(waves *api.Rollout) string {
	switch {
	case len(r.Reasons) == 0:
		return "it continues by itself"
	case r.Reasons[0].Code == "waves" && waves != nil:
		return rolloutcli.Outlook(*waves)
	}
	return strings.TrimSuffix("it continues when that has ended: "+r.Reasons[0].Remedy, ": ")
}

// ended returns the result of a command that waited for the phase want.
func (r rotationView) ended(want string) error {
	name := cli.Short(r.Name)
	switch {
	case r.State == "paused":
		return fault.New(fault.Running, "paused", "%s is paused in phase %s", name, r.Phase).
			Do("`%s`", cli.Hand("", "rotation", "resume", r.Name, cli.ReasonFlag).Command)
	case r.State == "halted":
		return fault.New(fault.Internal, "rotation-halted", "%s is halted%s", name, r.firstReason()).
			Do("see `csm rotation explain`, then `csm rotation resume` or `csm rotation rollback`")
	case r.stuck():
		return cli.NeedsOperator(r.Name, r.Reasons[0].Message, r.Reasons[0].Remedy)
	case r.Phase == "rolled-back" && want != r.Phase:
		return fault.New(fault.Internal, "rolled-back", "%s was rolled back", name).
			Do("see why: `%s`", cli.Hand("", "rotation", "explain", r.Name, "").Command)
	}
	return nil
}

// The phases, forward and back.
var (
	phasesForward = []string{"distribute", "reissue", "reissued", "retire", "done"}
	phasesBack    = []string{"undo-reissue", "undo-distribute", "rolled-back"}
)

// picture returns the ring view of a rotation, with its waves if they are known.
func (r rotationView) picture(waves *api.Rollout) ringview.View {
	v := ringview.View{Title: cli.Short(r.Name) + " on " + resource.Last(r.Cluster),
		About: resource.Last(r.AuthorityBefore) + " → " + resource.Last(r.AuthorityAfter) + " (" + r.Kind + ")",
		State: r.State, Since: r.PhaseTime, Steps: r.steps(), Waits: r.waits(waves), Next: r.Next, Hands: r.hands(),
		More: cli.Hand("", "rotation", "explain", r.Name, "").Command}
	if r.Kind == "takeover" {
		v.About = "take-over by the CA " + resource.Last(r.AuthorityAfter)
	}
	if r.Kind == "peer" {
		v.About = "a new peer CA for the internode ports"
	}
	if r.Kind == "system" {
		v.Title = cli.Short(r.Name) + " of the system CA"
	}
	if r.Emergency {
		v.Title = "EMERGENCY: " + v.Title
	}
	moving := map[string]api.NodeView{}
	if waves != nil {
		v.Until, v.What = waves.ExpectedEndTime, "this phase"
		for _, w := range waves.Waves {
			for _, n := range w.Nodes {
				moving[n.Node] = n
			}
		}
	}
	for _, m := range r.Members {
		v.Nodes = append(v.Nodes, r.drawn(m, moving))
	}
	if r.EndTime.IsZero() && r.State != "paused" && r.State != "halted" {
		v.Leave = "Ctrl-C ends this view only; the rotation goes on"
	}
	return v
}

func (r rotationView) steps() (out []ringview.Step) {
	names := phasesForward
	if slices.Contains(phasesBack, r.Phase) {
		names = phasesBack
	}
	now := slices.Index(names, r.Phase)
	for i, n := range names {
		s := ringview.Step{Name: n}
		switch {
		case i < now, i == now && !r.EndTime.IsZero():
			s.At = ringview.Over
		case i == now:
			s.At = ringview.Now
		}
		out = append(out, s)
	}
	return out
}

// drawn returns a member's cell in the picture: its problem, its current move, or its proof.
func (r rotationView) drawn(m api.MemberState, moving map[string]api.NodeView) ringview.Node {
	w, in := moving[m.Node]
	n := ringview.Node{Name: m.Name, Datacenter: m.Datacenter, Rack: m.Rack, Phase: "pending"}
	if n.Datacenter == "" {
		n.Datacenter, n.Rack = w.Datacenter, w.Rack
	}
	switch {
	case r.Phase == "done" || r.Phase == "rolled-back":
		n.Phase = "proved"
		if !m.Up {
			n.Phase = "down"
		}
	case m.State == "not-started":
		n.Phase = "not-started"
	case !m.Up && m.SetAside != "":
		n.Phase, n.Detail = "set-aside", m.SetAside
	case !m.Up && m.State == "unknown" && m.Liveness == nodehealth.Running:
		n.Phase, n.Detail = "unsettled", "no other node reports it"
	case !m.Up, m.Liveness == nodehealth.Stopped:
		n.Phase = "down"
	case m.Liveness == nodehealth.Unreachable:
		n.Phase, n.Detail = "no-agent", "its agent is not connected"
	case m.Node == "":
		n.Phase, n.Detail = "no-agent", "a member of the ring that CSM does not know"
	case in && slices.Contains([]string{"told", "moving", "unproved", "failed"}, w.Phase):
		n.Phase, n.Since, n.Detail = w.Phase, w.Since, w.Detail
	case m.State != "normal" && m.State != "unknown":
		n.Phase, n.Detail = "unsettled", m.State
	case r.proves(m):
		n.Phase, n.Since = "proved", w.Since
	}
	return n
}

// proves reports whether a member has all proofs that this phase requires.
func (r rotationView) proves(m api.MemberState) bool {
	if len(m.Stores) == 0 {
		return false
	}
	for _, s := range m.Stores {
		held := true
		switch r.Phase {
		case "distribute":
			held = !s.Behind && len(s.Unproved) == 0
		case "reissue", "reissued":
			held = s.Leaf == "after"
		case "undo-reissue":
			held = s.Leaf == "before"
		default: // an anchor goes
			held = !s.Behind
		}
		if !held || s.Moving {
			return false
		}
	}
	return true
}

// waits returns the reasons of the gates. Running waves are shown by their own reasons.
func (r rotationView) waits(waves *api.Rollout) (out []ringview.Wait) {
	for _, x := range r.Reasons {
		if x.Code == "waves" && waves != nil && len(waves.Awaits) > 0 {
			if r.State == "halted" {
				out = append(out, r.wait(x))
			}
			out = append(out, rolloutcli.Waits(*waves)...)
			continue
		}
		out = append(out, r.wait(x))
	}
	return out
}

func (r rotationView) wait(x api.Reason) ringview.Wait {
	atLeast := !x.Since.IsZero() && x.Since.Equal(r.firstLook)
	return ringview.Wait{Code: x.Code, Text: sentence(x), Remedy: x.Remedy, Since: x.Since, AtLeast: atLeast}
}

// hands are what a person may do to it now.
func (r rotationView) hands() (out []ringview.Hand) {
	if !r.EndTime.IsZero() {
		return nil
	}
	switch {
	case r.State == "paused" || r.State == "halted":
		out = append(out, cli.Hand("go on", "rotation", "resume", r.Name, cli.ReasonFlag))
	case r.needsOperator():
		out = append(out, cli.Hand("go on", "rotation", "retire", r.Name, "--dry-run"))
	default:
		out = append(out, cli.Hand("stop", "rotation", "pause", r.Name, cli.ReasonFlag))
	}
	if r.Phase == "distribute" || !r.KeyLost && slices.Contains([]string{"reissue", "reissued"}, r.Phase) {
		out = append(out, cli.Hand("back", "rotation", "rollback", r.Name, cli.ReasonFlag))
	}
	return out
}

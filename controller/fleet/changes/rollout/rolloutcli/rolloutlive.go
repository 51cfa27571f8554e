package rolloutcli

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// followRollout shows a rollout until it is at its end, halted or paused. want is the state that it is to come to.
func followRollout(s *cli.Session, r api.Rollout, raw json.RawMessage, want string) error {
	name := r.Name
	again := cli.Hand("", "rollout", "status", name, "--wait").Command
	err := s.Show(cli.Followed{Collection: CollectionOf(name), Again: again,
		Read: func(ctx context.Context) error { return cli.Refresh(ctx, s, op.GetRollout(name), &r, &raw) },
		Raw:  func() json.RawMessage { return raw },
		View: func(time.Time) ringview.View { return picture(r) },
		Over: func() bool { return isOver(r) },
		Running: func() error {
			return fault.New(fault.Running, "still-running", "%s is %s%s", cli.Short(name), r.State, firstAwait(r)).
				Do("%s; see `%s`", Outlook(r), again)
		}})
	if err != nil {
		return err
	}
	if err := s.Ended(raw, name, PictureText(picture(r), s.Now())); err != nil {
		return err
	}
	return endError(r, want)
}

// CollectionOf is the collection of a resource.
func CollectionOf(name string) string { return name[:strings.LastIndexByte(name, '/')] }

func firstAwait(r api.Rollout) string {
	if len(r.Awaits) == 0 {
		return ""
	}
	return ": " + r.Awaits[0].Message
}

// isOver: nothing more happens without a person.
func isOver(r api.Rollout) bool {
	return r.Name != "" && (!r.EndTime.IsZero() || r.State == "halted" || r.State == "paused" || isStuck(r))
}

// isStuck reports whether it waits for an obstacle that ends --wait. The controller lists obstacles first.
func isStuck(r api.Rollout) bool { return len(r.Awaits) > 0 && cli.EndsWait(r.Awaits[0].Obstacle) }

// Outlook reports whether the rollout continues by itself, or else what it needs.
func Outlook(r api.Rollout) string {
	for _, w := range r.Awaits {
		passes := !w.Until.IsZero() || slices.Contains([]string{"told", "moving", "other-moves", "aborting"}, w.Code)
		switch {
		case w.Obstacle != "":
			return "it waits for an operator: " + w.Remedy
		case !passes:
			return strings.TrimSuffix("it continues when this has ended ("+w.Message+"): "+w.Remedy, ": ")
		}
	}
	return "it continues by itself"
}

// endError is how a command ends that waited for it to come to a state.
func endError(r api.Rollout, want string) error {
	switch {
	case r.State == "done" || r.State == want:
		if n := countPhases(r)["failed"]; n > 0 && r.State != "aborted" {
			return fault.New(fault.Partial, "partly-done", "%s is %s: %s", cli.Short(r.Name), r.State, r.Note).
				Do("see which with `csm rollout status %s`", cli.Short(r.Name))
		}
		return nil
	case r.State != "paused" && r.State != "halted" && isStuck(r):
		return cli.NeedsOperator(r.Name, r.Awaits[0].Message, r.Awaits[0].Remedy)
	case r.State == "paused":
		return fault.New(fault.Running, "paused", "%s is paused: %s", cli.Short(r.Name), r.Note).
			Do("`csm rollout resume %s --reason ...`", cli.Short(r.Name))
	}
	return fault.New(fault.Internal, r.State, "%s is %s: %s", cli.Short(r.Name), r.State, r.Note).
		Do("see `csm rollout explain %s`", cli.Short(r.Name))
}

// picture of a rollout.
func picture(r api.Rollout) ringview.View {
	v := ringview.View{Title: cli.Short(r.Name) + " on " + resource.Last(r.Spec.Cluster), State: r.State, Since: r.StateTime,
		Note: r.Note, Waits: Waits(r), Next: r.Next,
		Until: r.ExpectedEndTime, What: "the end", More: cli.Hand("", "rollout", "explain", r.Name, "").Command}
	for _, w := range r.Waves {
		for _, x := range w.Nodes {
			v.Nodes = append(v.Nodes, drawNode(x))
		}
	}
	if !r.EndTime.IsZero() {
		return v
	}
	v.Leave = "Ctrl-C ends this view only; the rollout goes on"
	if r.Spec.Owner != "" { // who stops the waves of a rotation stops the rotation
		v.Hands = []ringview.Hand{cli.Hand("stop", "rotation", "pause", r.Spec.Owner, cli.ReasonFlag)}
		return v
	}
	hands := map[string]ringview.Hand{}
	for does, verb := range map[string]string{"stop": "pause", "go on": "resume", "end": "abort", "back": "rollback"} {
		hands[does] = cli.Hand(does, "rollout", verb, r.Name, cli.ReasonFlag)
	}
	switch r.State {
	case "paused", "halted":
		v.Hands = []ringview.Hand{hands["go on"], hands["end"], hands["back"]}
	case "running":
		v.Hands = []ringview.Hand{hands["stop"], hands["back"]}
	case "rolling-back":
		v.Hands = []ringview.Hand{hands["stop"]}
	}
	return v
}

func drawNode(n api.NodeView) ringview.Node {
	return ringview.Node{Name: resource.Last(n.Node), Datacenter: n.Datacenter, Rack: n.Rack, Phase: n.Phase, Since: n.Since,
		Detail: n.Detail}
}

// Waits are the reasons as the server says them.
func Waits(r api.Rollout) (out []ringview.Wait) {
	for _, w := range r.Awaits {
		since := w.Since
		if since.IsZero() {
			since = r.AwaitsSince
		}
		out = append(out, ringview.Wait{Code: w.Code, Text: w.Message, Remedy: w.Remedy, Since: since, Until: w.Until})
	}
	return out
}

// PictureText is a picture of any size without colours.
func PictureText(v ringview.View, now time.Time) string {
	return linesText(ringview.Lines(v, now, 0, 0))
}

func linesText(lines []term.Line) string {
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(l.String() + "\n")
	}
	return b.String()
}

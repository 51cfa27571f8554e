package securingcli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// show prints a migration, or follows it with --wait. verb is the command that led here.
func show(s *cli.Session, m api.Migration, raw json.RawMessage, verb string) error {
	name := m.Name
	if !s.Wait || verb == "pause" || verb == "abort" {
		return s.Print(term.View{Object: raw, Prose: true, Text: rolloutcli.PictureText(picture(m), s.Now()), Name: func(any) string { return name }})
	}
	if err := follow(s, &m, &raw, commandFor(m, "status")+" --wait", noTask, &destination{}); err != nil {
		return err
	}
	return outcome(s, m, raw)
}

// follow shows and updates a migration until it stops running, or until needsUser holds. again is the command that resumes.
func follow(s *cli.Session, m *api.Migration, raw *json.RawMessage, again string, nextTask func(api.Migration) ringview.Wait,
	out *destination) error {
	name := m.Name
	return s.Show(cli.Followed{Collection: rolloutcli.CollectionOf(name), Again: again,
		Read: func(ctx context.Context) error {
			before := slices.Clone(m.Awaits)
			err := cli.Refresh(ctx, s, op.GetMigration(name), m, raw)
			m.Awaits = steadyWaits(before, m.Awaits)
			return err
		},
		Raw: func() json.RawMessage { return *raw },
		View: func(time.Time) ringview.View {
			v := picture(out.advise(*m))
			if task := nextTask(*m); task.Code != "" {
				v.Waits, v.Hands, v.Leave = []ringview.Wait{task}, nil, ""
			}
			return v
		},
		Over: func() bool { return m.State != "running" || nextTask(*m).Code != "" },
		Running: func() error {
			return fault.New(fault.Running, "still-running", "%s is still running", resource.Last(name)).Do("see `%s`", again)
		}})
}

func noTask(api.Migration) ringview.Wait { return ringview.Wait{} }

// steadyWaits keeps showing a lasting wait while the agents only check whether its cause is still there.
func steadyWaits(before, now []api.Reason) []api.Reason {
	isChecking := len(now) == 1 && now[0].Code == "checking"
	lasts := func(r api.Reason) bool {
		return r.Except != "" || slices.Contains([]string{"member-down", "hints", "busy"}, r.Code)
	}
	if isChecking && slices.ContainsFunc(before, lasts) {
		return before
	}
	return now
}

// outcome returns the error, and so the exit code, for a migration that has stopped running.
func outcome(s *cli.Session, m api.Migration, raw json.RawMessage) error {
	name := m.Name
	err := s.Ended(raw, name, rolloutcli.PictureText(picture(m), s.Now()))
	switch {
	case err != nil || m.State == "done" || m.State == "rolled-back":
		return err
	case m.State == "paused":
		return fault.New(fault.Running, "paused", "%s is paused: %s", resource.Last(name), m.Note).Do("`%s`", commandFor(m, "resume"))
	}
	return fault.New(fault.Internal, "migration-stopped", "%s is %s: %s", resource.Last(name), m.State, m.Note).
		Do("see `%s`", commandFor(m, "status"))
}

func commandFor(m api.Migration, verb string) string {
	return "csm migration " + verb + " -c " + resource.Last(m.Cluster)
}

func picture(m api.Migration) ringview.View {
	v := ringview.View{Title: resource.Last(m.Name) + " on " + resource.Last(m.Cluster), State: m.State, Since: m.StateTime, Note: m.Note,
		More: commandFor(m, "status")}
	if m.Back {
		v.About = "the way back"
	}
	if m.Estimate != nil {
		v.About = m.Estimate.Text
	}
	places := map[string]ringview.Place{"gated": ringview.Now, "running": ringview.Now, "done": ringview.Over}
	for i, p := range m.Passes {
		position := i + 1
		if m.Back {
			position, p.Title = len(m.Passes)-i, "undo: "+p.Title
		}
		v.Steps = append(v.Steps, ringview.Step{Name: fmt.Sprintf("%d %s", position, p.Title), At: places[p.State]})
	}
	for _, n := range m.Nodes {
		switch hasStep := n.Phase == "restarting" || n.Phase == "failed"; {
		case n.Detail != "" && !hasStep: // only a node that is down has one then
			n.Phase, n.Detail = "down", ""
		case n.Phase == "done":
			n.Phase = "proved" // the word that the progress bar counts
		}
		v.Nodes = append(v.Nodes, ringview.Node{Name: resource.Last(n.Node), Datacenter: n.Datacenter, Rack: n.Rack, Phase: n.Phase, Detail: n.Detail})
	}
	for _, w := range m.Awaits {
		v.Waits = append(v.Waits, ringview.Wait{Code: w.Code, Text: w.Message, Remedy: w.Remedy, Since: w.Since, Until: w.Until})
	}
	hand := func(does, verb string) {
		if !m.EndTime.IsZero() { // it may not be the newest
			verb += " " + resource.Last(m.Name)
		}
		v.Hands = append(v.Hands, ringview.Hand{Does: does, Command: commandFor(m, verb) + " --reason '…'"})
	}
	switch m.State {
	case "running":
		v.Leave = "Ctrl-C ends this view only; the run goes on"
		if m.Secure != nil && !m.Back {
			v.Leave += " until it needs your passwords"
		}
		hand("stop", "pause")
	case "paused", "halted":
		hand("go on", "resume")
	}
	if !m.Back && changesSettings(m) {
		hand("back", "rollback")
	}
	return v
}

package migrationcli

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type migration struct {
	Name, Cluster, Goal, State, Note string
	Back                             bool
	Passes                           []struct {
		Number       int
		Title, State string
	}
	Nodes                          []struct{ Node, Datacenter, Rack, Phase, Detail string }
	Awaits                         []reason
	CreateTime, StateTime, EndTime time.Time
	Revision                       uint64
}

type reason struct {
	Code, Message, Remedy string
	Since, Until          time.Time
}

// show prints a migration, or follows it with --wait. verb is the command that led here.
func show(s *cli.Session, raw json.RawMessage, verb string) error {
	var m migration
	if err := cli.Decode(raw, &m); err != nil {
		return err
	}
	name := m.Name
	if !s.Wait || verb == "pause" || verb == "abort" {
		return s.Print(ui.View{Object: raw, Text: rolloutcli.PictureText(m.picture(), s.Now()), Name: func(any) string { return name }})
	}
	again := m.command("status") + " --wait"
	err := s.Show(cli.Followed{Collection: rolloutcli.CollectionOf(name), Again: again,
		Read: func(ctx context.Context) error {
			x, body, err := cli.ReadIn[migration](ctx, s, name, nil)
			if err == nil {
				m, raw = x, body
			}
			return err
		},
		Raw:  func() json.RawMessage { return raw },
		View: func(time.Time) ringview.View { return m.picture() },
		Over: func() bool { return m.State != "running" },
		Running: func() error {
			return fault.New(fault.Running, "still-running", "%s is still running", resource.Last(name)).Do("see `%s`", again)
		}})
	if err == nil {
		err = s.Ended(raw, name, rolloutcli.PictureText(m.picture(), s.Now()))
	}
	switch {
	case err != nil || m.State == "done" || m.State == "rolled-back":
		return err
	case m.State == "paused":
		return fault.New(fault.Running, "paused", "%s is paused: %s", resource.Last(name), m.Note).Do("`%s`", m.command("resume"))
	}
	return fault.New(fault.Internal, "migration-stopped", "%s is %s: %s", resource.Last(name), m.State, m.Note).Do("see `%s`", m.command("status"))
}

func (m migration) command(verb string) string {
	return "csm migration " + verb + " -c " + resource.Last(m.Cluster)
}

func (m migration) picture() ringview.View {
	v := ringview.View{Title: resource.Last(m.Name) + " on " + resource.Last(m.Cluster), State: m.State, Since: m.StateTime, Note: m.Note,
		More: m.command("status")}
	if m.Back {
		v.About = "the way back"
	}
	places := map[string]ringview.Place{"gated": ringview.Now, "running": ringview.Now, "done": ringview.Over}
	for _, p := range m.Passes {
		v.Steps = append(v.Steps, ringview.Step{Name: fmt.Sprintf("%d %s", p.Number, p.Title), At: places[p.State]})
	}
	for _, n := range m.Nodes {
		if n.Phase == "done" {
			n.Phase = "proved" // the word that the progress bar counts
		}
		v.Nodes = append(v.Nodes, ringview.Node{Name: resource.Last(n.Node), Datacenter: n.Datacenter, Rack: n.Rack, Phase: n.Phase, Detail: n.Detail})
	}
	for _, w := range m.Awaits {
		v.Waits = append(v.Waits, ringview.Wait{Code: w.Code, Text: w.Message, Remedy: w.Remedy, Since: w.Since, Until: w.Until})
	}
	hand := func(does, verb string) {
		v.Hands = append(v.Hands, ringview.Hand{Does: does, Command: m.command(verb) + " --reason '…'"})
	}
	switch m.State {
	case "running":
		v.Leave = "Ctrl-C ends this view only; the migration goes on"
		hand("stop", "pause")
	case "paused", "halted":
		hand("go on", "resume")
	}
	if !m.Back && m.Goal != "restart" {
		hand("back", "back")
	}
	return v
}

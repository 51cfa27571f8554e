package fleetcli

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func clusterHealth(a *cli.App) *cobra.Command {
	var ask bool
	c := &cobra.Command{Use: "health [CLUSTER]", Short: "Show ring health as its members report it, and what blocks each node",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "Shows for each member what the others report: its gossip state, and whether its ranges can be read at LOCAL_QUORUM, QUORUM and ALL.\n" +
			"With --ask every agent checks now, and the command waits for the results (at most --timeout). Exit code 10 when a node must not be changed.",
		Example: "  csm cluster health prod-eu\n  csm cluster health prod-eu --ask\n  csm cluster health prod-eu -o json | jq '.held'"}
	c.Flags().BoolVar(&ask, "ask", false, "let every agent check now, and wait")
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		v, raw, err := readHealth(s, name, ask)
		if err != nil {
			return err
		}
		if err := s.Print(term.View{Object: raw, Table: healthTable(s, v), Note: healthNote(v)}); err != nil {
			return err
		}
		sayWork(s, name)
		if len(v.Held) > 0 {
			return fault.New(fault.Differs, "ring-held", "%d nodes of %s must not be changed now", len(v.Held), cli.Short(name)).
				Do("the reasons are listed above; `csm cluster health %s --ask` checks again", cli.Short(name))
		}
		return nil
	})
}

// readHealth reads how the ring is; with ask it waits until every enrolled member has answered, or says what is there by then.
func readHealth(s *cli.Session, name string, ask bool) (v api.RingHealth, raw json.RawMessage, err error) {
	var asked api.Asked
	if ask && !s.DryRun {
		if asked, _, err = cli.Send(s, op.AskClusterHealth(name)); err != nil {
			return v, nil, err
		}
	}
	return awaitAnswers(s, name, asked.Look, askFor)
}

// RefreshClients lets the agents list their clients before a plan is read, even for --dry-run: their last list can be an hour
// old. A caller who may not ask gets a plan from that list.
func RefreshClients(s *cli.Session, cluster string) {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	asked, _, err := cli.Do(ctx, s, op.AskClusterHealth(cluster))
	if err != nil {
		return
	}

	v, _, err := awaitAnswers(s, cluster, asked.Look, RefreshFor)
	if err != nil || s.Machine() { // the plan reports a controller that fails
		return
	}
	if !allAnswered(v, asked.Look) {
		s.Say("note: not every agent has listed its clients within %s, so the plan may miss a recent one", RefreshFor)
	}
}

func awaitAnswers(s *cli.Session, cluster string, seq int, limit time.Duration) (api.RingHealth, json.RawMessage, error) {
	for end := time.Now().Add(limit); ; {
		v, raw, err := cli.Get(s, op.CheckClusterHealth(cluster))
		if err != nil || allAnswered(v, seq) {
			return v, raw, err
		}
		if time.Now().After(end) || cli.Pause(s.Cmd.Context(), 500*time.Millisecond) != nil {
			return v, raw, nil
		}
	}
}

// RefreshFor limits the wait of RefreshClients, and is enough for a healthy ring. Tests whose agents never answer shorten it.
var RefreshFor = 15 * time.Second

// askFor is how long answers are waited for: a look takes a minute at most where members have just died.
const askFor = 75 * time.Second

func allAnswered(v api.RingHealth, seq int) bool {
	for _, m := range v.Members {
		if m.Node != "" && m.Look < seq {
			return false
		}
	}
	return true
}

func healthTable(s *cli.Session, v api.RingHealth) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "MEMBER"}, {Name: "ADDRESS"}, {Name: "GOSSIP"}, {Name: "LOCAL_QUORUM"},
		{Name: "QUORUM"}, {Name: "ALL"}, {Name: "AT WORK"}, {Name: "ANSWERED"}, {Name: "HOST ID", Wide: true}}}
	for _, m := range v.Members {
		name := resource.Last(m.Node)
		if m.Node == "" {
			name = "(not enrolled)"
		}
		var works []string
		for _, w := range m.Works {
			works = append(works, strings.TrimSpace(w.Kind+" "+w.Detail))
		}
		if len(works) == 0 && m.Unseen != "" {
			works = []string{"? " + m.Unseen}
		}
		t.Add(name, m.Address, gossipCell(m.Witnesses), answerCell(m.Witnesses, "LOCAL_QUORUM"),
			answerCell(m.Witnesses, "QUORUM"), answerCell(m.Witnesses, "ALL"), strings.Join(works, "; "), s.Ago(m.SeenTime), m.HostID)
	}
	return t
}

// gossipCell counts how the witnesses see a member.
func gossipCell(ws []api.Witness) string {
	up, worst := 0, ""
	for _, w := range ws {
		switch {
		case w.Lacks:
			worst = "unseen"
		case !w.Up:
			worst = "down"
		case w.State != "normal":
			worst = w.State
		default:
			up++
		}
	}
	return strings.TrimSpace(fmt.Sprintf("%d of %d up %s", up, len(ws), worst))
}

// answerCell counts at how many witnesses a range of the member was read.
func answerCell(ws []api.Witness, level string) string {
	ok, all := 0, 0
	for _, w := range ws {
		if w.Probe == nil {
			continue
		}
		for _, a := range w.Probe.Answers {
			if a.Consistency == level {
				all++
				if a.Ok {
					ok++
				}
			}
		}
	}
	if all == 0 {
		return "-"
	}
	return fmt.Sprintf("%d of %d", ok, all)
}

func healthNote(v api.RingHealth) string {
	var out []string
	for _, h := range v.Held {
		for _, r := range h.Reasons {
			out = append(out, fmt.Sprintf("%s is held (%s): %s", resource.Last(h.Node), r.Code, r.Text))
		}
	}
	unprobed := map[string]bool{}
	for _, m := range v.Members {
		for _, w := range m.Witnesses {
			if w.Unprobed != "" && !unprobed[w.Node] {
				unprobed[w.Node] = true
				out = append(out, fmt.Sprintf("%s read no ranges: %s", resource.Last(w.Node), w.Unprobed))
			}
		}
	}
	if len(v.SingleReplica) > 0 {
		out = append(out, "keyspaces with data of one replica, which is unreadable while its node restarts: "+
			strings.Join(v.SingleReplica, ", "))
	}
	return strings.Join(out, "\n")
}

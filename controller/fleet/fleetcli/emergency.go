package fleetcli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// reissued is one node in the report of an emergency.
type reissued struct {
	Node    string `json:"node"`
	Result  string `json:"result"`
	Detail  string `json:"detail,omitempty"`
	Seconds int    `json:"seconds,omitempty"`
}

// Reissue returns `csm cluster reissue`.
func Reissue(a *cli.App) *cobra.Command {
	var each time.Duration
	c := &cobra.Command{Use: "reissue", Short: "In an emergency, renew the certificates of all nodes now, one node at a time",
		Args: cobra.NoArgs,
		Long: "Each node creates a new key, gets a certificate, installs and reloads it, and a neighbour proves it. Then the next node starts, without a pause.\n" +
			"Nodes whose certificate expires first go first. Verification, freezes, HOLD files and rollback work as always. A node that is blocked is left out, and\n" +
			"stops no other. The command stops at the first install that fails; the other nodes keep their certificates. If you run it again, that node\n" +
			"goes last. It restarts no node.\n" +
			"Exit code 0 when all nodes are done, 8 when nodes were skipped or one failed.",
		Example: "  csm cluster reissue -c prod-eu --reason 'INC-4711' --dry-run\n  csm cluster reissue -c prod-eu --reason 'INC-4711' --plan HASH"}
	c.Flags().Var(duration.Flag(&each, 10*time.Minute), "each", "time limit for one node")
	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		nodes, _, _, err := cli.List(s, op.ListNodes(cluster), 0)
		if err != nil {
			return err
		}
		able, left := ReissuePlan(nodes)
		p := cli.Change{Verb: "reissue", Name: cluster, Etag: PlanOf(able), Grave: true}
		for _, n := range able {
			_, end := n.WorstStore()
			p.Effects = append(p.Effects,
				fmt.Sprintf("%s takes new certificates (the first of the old ones ends %s)", cli.Short(n.Name), s.At(end)))
		}
		for _, l := range left {
			p.Effects = append(p.Effects, fmt.Sprintf("%s is left out: %s", l.Node, l.Detail))
		}
		if err := s.Confirm(p); err != nil || s.DryRun {
			return err
		}
		s.Timeout = each
		return reportReissue(s, append(reissue(s, able), left...))
	})
}

// ReissuePlan leaves out the nodes that cannot renew, and orders the others by expiry. Nodes whose last install failed go
// last, because another failure stops the run. Pure.
func ReissuePlan(nodes []api.Node) (able []api.Node, left []reissued) {
	var retried []api.Node
	for _, n := range nodes {
		judged, obstacle := healthFacts(n)
		switch why := judged.WhyNoRenewal(obstacle); {
		case why != "":
			left = append(left, reissued{Node: cli.Short(n.Name), Result: "left-out", Detail: why})
		case judged.LastInstallFailed(obstacle):
			retried = append(retried, n)
		default:
			able = append(able, n)
		}
	}

	slices.SortStableFunc(able, byExpiry)
	slices.SortStableFunc(retried, byExpiry)
	return append(able, retried...), left
}

func byExpiry(a, b api.Node) int {
	_, x := a.WorstStore()
	_, y := b.WorstStore()
	return x.Compare(y)
}

// healthFacts returns what the API shows of a node, and the first obstacle that the controller has found.
func healthFacts(n api.Node) (facts nodehealth.Facts, obstacle nodehealth.Obstacle) {
	a := n.Agent
	facts = nodehealth.Facts{Name: n.Name, State: n.State, StateReason: n.StateReason,
		Agent: nodehealth.Agent{Version: a.Version, Mode: a.Mode, Hold: a.Hold, Connected: a.Connected, Pushed: a.Pushed,
			Transition: a.TransitionTime}}
	for _, s := range n.Stores {
		facts.Stores = append(facts.Stores, nodehealth.Store{State: s.State})
	}

	if z := n.Frozen; z != nil {
		facts.Frozen = &nodehealth.ActiveFreeze{Scope: z.Scope, Actor: z.Actor, Reason: z.Reason, Until: z.Until}
	}
	if o := n.Obstacle; o != nil {
		obstacle = nodehealth.Obstacle{Code: o.Code, Store: o.Store, Message: o.Message, Remedy: o.Remedy}
	}
	return facts, obstacle
}

// PlanOf is what a plan's hash stands for: these nodes in this order, with the certificates that they have now.
func PlanOf(nodes []api.Node) string {
	var b strings.Builder
	for _, n := range nodes {
		b.WriteString(n.Name)
		for _, st := range n.Stores {
			b.WriteString(" " + st.LeafSHA256)
		}
		b.WriteString("\n")
	}
	return b.String()
}

func reissue(s *cli.Session, nodes []api.Node) (out []reissued) {
	failed := ""
	for i, n := range nodes {
		name := cli.Short(n.Name)
		if failed != "" {
			out = append(out, reissued{Node: name, Result: "not-begun", Detail: "stopped at " + failed})
			continue
		}
		s.Say("%d of %d: %s", i+1, len(nodes), name)
		began := s.Now()
		blocked, err := reissueOne(s, n.Name)
		r := reissued{Node: name, Result: "proved", Seconds: int(s.Now().Sub(began).Seconds())}
		if err != nil {
			r.Result, r.Detail = "failed", fault.From(err).Message
		}
		if err != nil && !blocked {
			failed = name
		}
		out = append(out, r)
	}
	return out
}

// reissueOne renews a node. blocked means that the node failed before an install, so the others may go on.
func reissueOne(s *cli.Session, name string) (blocked bool, err error) {
	r, _, err := cli.Send(s, op.RenewNode(name, api.RenewBody{Reason: "emergency: " + s.Reason}))
	if err != nil {
		return false, err
	}

	n, _, err := waitForNode(s, name, "", r)
	return failedBeforeInstall(n, r.Generation, err), err
}

// failedBeforeInstall reports whether err is a refusal, or the end of a wait for a blocked node. The plan shows only a
// node's first obstacle, and none that came later.
func failedBeforeInstall(n api.Node, generation int, err error) bool {
	if !fault.HasReason(err, "still-running") {
		return fault.HasReason(err, "move-refused")
	}

	installed := slices.ContainsFunc(n.Stores, func(st api.Store) bool { return st.Installed >= generation })
	if installed || n.Claim != nil {
		return false
	}

	judged, obstacle := healthFacts(n)
	return judged.WhyNoRenewal(obstacle) != ""
}

func reportReissue(s *cli.Session, all []reissued) error {
	t := &term.Table{Columns: []term.Column{{Name: "NODE"}, {Name: "RESULT"}, {Name: "SECONDS", Right: true}, {Name: "DETAIL"}}}
	var items []any
	good := 0
	for _, r := range all {
		t.Add(r.Node, r.Result, fmt.Sprint(r.Seconds), r.Detail)
		items = append(items, r)
		if r.Result == "proved" {
			good++
		}
	}
	if err := s.Print(term.View{Object: all, Items: items, Table: t, Name: func(i any) string { return i.(reissued).Node }}); err != nil {
		return err
	}
	if good < len(all) {
		return fault.New(fault.Partial, "not-all", "%d of %d nodes have new certificates", good, len(all)).
			Do("fix the problems in DETAIL, then run the command again. Do NOT restart Cassandra on the other nodes")
	}
	return nil
}

package fleetcli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Node is the noun node.
func Node(a *cli.App) *cobra.Command {
	c := cli.Group("node", "Nodes: renew, replace, remove; join requests; push over SSH",
		nodeList(a), nodeGet(a), nodeApprove(a), nodeRenew(a), nodeCycleLinks(a),
		nodeSetNames(a), nodeMoves(a),
		nodeSuspend(a),
		nodeResume(a), nodeReplace(a), nodeRejoin(a),
		nodeRemove(a),
		forgetCommand(a, "node"),
		FreezeCommand(a, "node", "freeze"), FreezeCommand(a, "node", "unfreeze"))
	c.Long = "To add a node, use `csm cluster join-command NODE`. To see why a node waits, use `csm why NODE`."
	return c
}

func nodesView(s *cli.Session, ns []api.Node) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "NODE"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "MODE", Style: cli.StateStyle}, {Name: "CONNECTED", Style: cli.StateStyle}, {Name: "DC/RACK"},
		{Name: "STORES", Style: cli.StateStyle}, {Name: "EXPIRES", Style: cli.Expiry}, {Name: "NAMES", Wide: true},
		{Name: "CASSANDRA", Wide: true}, {Name: "AGENT", Wide: true}, {Name: "WHY"}}}
	firstWith := map[string]string{} // by the text of WHY

	for _, n := range ns {
		stores, until := n.WorstStore()
		mode := n.Agent.Mode
		if n.Agent.Hold != "" {
			mode += "*"
		}
		if n.State == "active" { // an active agent does not mean that Cassandra runs
			n.State = cmp.Or(n.Liveness, n.State)
		}
		if first, repeated := firstWith[n.Why]; repeated && s.Format() != "wide" {
			n.Why = "like " + first
		} else if n.Why != "" && n.Why != nodehealth.AllWell {
			firstWith[n.Why] = cli.Short(n.Name)
		}
		t.Add(cli.Short(n.Name), n.State, mode, connectedCell(n),
			strings.Trim(n.Instance.Datacenter+"/"+n.Instance.Rack, "/"), stores, s.Ago(until),
			cli.NamesCell(n.Names.DNS, n.Names.IPs), n.Instance.Version, n.Agent.Version, plainWhy(n.Why))
	}
	return term.View{Table: t}
}

func nodeList(a *cli.App) *cobra.Command {
	var pending bool
	c := &cobra.Command{Use: "list", Short: "List nodes of a cluster, or of all", Args: cobra.NoArgs,
		Example: "  csm node list\n  csm node list -c prod-eu -o wide\n  csm node list --pending"}
	c.Flags().BoolVar(&pending, "pending", false, "hosts that wait for 'csm node approve'")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if pending {
			return listRequests(s, false)
		}
		return cli.PrintItems(s, op.ListNodes(s.ClusterOrAll()), 0, nodesView)
	})
}

func nodeGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NODE", Short: "Show a node: agent, Cassandra, keystores and problems",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "With --wait-ready the command first waits until the node's Cassandra runs, and CSM has proved the stores that it wrote.\n" +
			"Exit code 9 when --timeout ends first.",
		Example: "  csm node get prod-eu/n7\n  csm node get prod-eu/n8 --wait-ready\n  csm node get n7 -c prod-eu -o json"}
	wait := c.Flags().Bool("wait-ready", false, "wait until Cassandra runs and its certificate is proved")
	return a.OnNode(c, func(s *cli.Session, name string) error {
		n, raw, err := cli.Get(s, op.GetNode(name))
		if err != nil {
			return err
		}
		if !*wait {
			return printNode(s, n, raw)
		}

		done, err := cli.Await(s, op.GetNode(name), &n, &raw, func() string { return awaitedOfNode(n) })
		if err != nil {
			return err
		}
		if err := printNode(s, n, raw); err != nil || done {
			return err
		}
		return fault.New(fault.Running, "still-running", "the time ended while waiting for %s", awaitedOfNode(n)).
			Do("see `csm why %s`", cli.Short(name))
	})
}

// awaitedOfNode says what a starting node still lacks, or returns "".
func awaitedOfNode(n api.Node) string {
	if n.Liveness != nodehealth.Running {
		return "Cassandra to run on " + cli.Short(n.Name)
	}

	for _, store := range n.Stores {
		if store.State == "moving" || store.State == "installed-unproven" {
			return "a handshake that proves the certificate of " + cli.Short(n.Name)
		}
	}
	return ""
}

func printNode(s *cli.Session, n api.Node, raw json.RawMessage) error {
	if f := s.Format(); f != "table" && f != "wide" {
		return s.Print(term.View{Object: raw})
	}
	var p term.Pairs
	p.Add("node", "%s", n.Name)
	p.Add("why", "%s", plainWhy(n.Why))
	p.Add("state", "%s", strings.TrimSpace(n.State+"  "+n.StateReason))
	p.Add("liveness", "%s", n.Liveness)
	p.Add("uid", "%s  incarnation %d", n.UID, n.Incarnation)
	p.Add("names", "%s", strings.Join(append(n.Names.DNS, n.Names.IPs...), ", "))
	agent := "has not joined"
	if !n.Agent.JoinTime.IsZero() {
		agent = fmt.Sprintf("%s  mode %s  connected %s (%s, %s)", n.Agent.Version, n.Agent.Mode, cli.YesNo(n.Agent.Connected),
			n.Agent.Controller, s.Ago(n.Agent.TransitionTime))
	}
	p.Add("agent", "%s", agent)
	if n.Agent.Connected {
		p.Add("controller", "%s", n.Agent.WhyController)
	}
	p.Add("HOLD", "%s", n.Agent.Hold)
	if i := n.Instance; i.ListenAddress != "" {
		p.Add("cassandra", "%s  %s  %s/%s  %s:%d  cql %d  running %s", i.Version, i.ClusterName, i.Datacenter, i.Rack,
			i.ListenAddress, i.StoragePort, i.NativePort, cli.YesNo(i.Running))
	}
	for _, st := range n.Stores {
		p.Add("verified", "%s", verifiersText(n.Name, st.Verifiers))
		p.Add("not verified", "%s", st.WhyUnproved)
	}
	if n.Frozen != nil {
		p.Add("frozen", "%s", s.FreezeText(*n.Frozen))
	}
	for _, c := range problemsOf(n) {
		p.Add(c.Severity, "%s", strings.TrimSpace(c.Message+"\n"+c.Remedy))
	}
	if err := s.Print(term.View{Pairs: p}); err != nil || len(n.Stores) == 0 {
		return err
	}
	fmt.Fprintln(s.Out)
	t := &term.Table{Columns: []term.Column{{Name: "STORE"}, {Name: "FORMAT"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "LEAF"}, {Name: "PROVEN"}, {Name: "EXPIRES", Style: cli.Expiry}, {Name: "RENEWS"},
		{Name: "GENERATION"}, {Name: "KEYSTORE"}, {Name: "TRUSTSTORE", Wide: true}, {Name: "DETAIL", Wide: true}}}
	for _, st := range n.Stores {
		gen := fmt.Sprint(st.Installed)
		if st.Generation != st.Installed {
			gen += fmt.Sprintf(" -> %d", st.Generation)
		}
		t.Add(resource.Last(st.Name), st.Format, st.State, cli.Finger(st.LeafSHA256), cli.Finger(st.ProvenSHA256),
			s.Ago(st.NotAfter), s.Ago(st.RenewAt), gen, st.KeystorePath, st.TruststorePath, st.Detail)
	}
	return s.Print(term.View{Table: t})
}

func verifiersText(node string, verifiers []api.PortVerifier) string {
	var parts []string
	for _, v := range verifiers {
		by := resource.Last(v.Node)
		if v.Node == node {
			by = "the node itself (no neighbour could check it)"
		}
		parts = append(parts, fmt.Sprintf("%s port %d by %s", v.Port.Kind, v.Port.Port, by))
	}
	return strings.Join(parts, ", ")
}

func nodeSetNames(a *cli.App) *cobra.Command {
	var names api.NamesBody
	c := &cobra.Command{Use: "set-names NODE", Short: "Set the names in a node's certificates", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long:              "The names apply to the next certificate. `csm node renew` requests one now.",
		Example:           "  csm node set-names prod-eu/n7 --dns n7.example --ip 10.0.0.7 --yes"}
	c.Flags().StringSliceVar(&names.DNS, "dns", nil, "DNS names")
	c.Flags().StringSliceVar(&names.IPs, "ip", nil, "addresses")
	return a.OnNode(c, func(s *cli.Session, name string) error {
		n, raw, err := cli.SendConfirmed(s, op.SetNodeNames(name, names))
		if err != nil {
			return err
		}
		if slices.ContainsFunc(n.Stores, func(store api.Store) bool { return store.WantedSHA256 != "" }) {
			s.Say("the present certificate keeps its names; `csm node renew %s` replaces it now", cli.Short(name))
		}
		return s.PrintRaw(raw, nodesView(s, []api.Node{n}))
	})
}

func nodeSuspend(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "suspend NODE", Short: "Suspend a node's agent until `resume`; files on the node stay",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long:    "The node keeps its access to Cassandra. If its disk or keys are stolen, use `csm node remove --stolen`.",
		Example: "  csm node suspend prod-eu/n7 --reason 'disk swap' --yes"}
	return a.OnNode(c, func(s *cli.Session, name string) error {
		return changeState(s, name, op.SuspendNode(name, api.ReasonBody{Reason: s.Reason}))
	})
}

// changeState sends a confirmed request, and prints the node's state after it.
func changeState(s *cli.Session, name string, r op.Request[api.Node]) error {
	if err := s.NeedReason(); err != nil {
		return err
	}
	n, raw, err := cli.SendConfirmed(s, r)
	if err != nil {
		return err
	}
	return s.PrintRaw(raw, term.View{Text: fmt.Sprintf("%s is %s\n", cli.Short(name), n.State)})
}

func nodeMoves(a *cli.App) *cobra.Command {
	var limit int
	c := &cobra.Command{Use: "moves NODE", Short: "List the certificate changes of a node, and how neighbours proved them",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Example: "  csm node moves prod-eu/n7\n  csm node moves prod-eu/n7 -o json | jq '.items[0].proofs'"}
	c.Flags().IntVar(&limit, "limit", 20, "maximum number of results; 0 for all")
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.NodeName(args[0])
		if err != nil {
			return err
		}
		items, raws, doc, err := cli.List(s, op.ListMoves(name), limit)
		if err != nil {
			return err
		}
		t := &term.Table{Columns: []term.Column{{Name: "BEGAN"}, {Name: "STORE"}, {Name: "KIND"},
			{Name: "OUTCOME", Style: cli.StateStyle}, {Name: "BEFORE"}, {Name: "AFTER"}, {Name: "TOOK", Right: true},
			{Name: "PROVED BY"}, {Name: "DETAIL", Wide: true}}}
		for _, m := range items {
			took := ""
			if m.Seconds > 0 {
				took = fmt.Sprintf("%.1fs", m.Seconds)
			}
			t.Add(s.Ago(m.OpenTime), resource.Last(m.Store), m.Kind, cli.Pick(m.Outcome, m.State), cli.Finger(m.BeforeSHA256),
				cli.Finger(m.AfterSHA256), took, proofsCell(m.Proofs), m.Detail)
		}
		return s.Print(term.View{Object: doc, Items: raws, Table: t})
	})
}

// proofsCell gives each cause once, because an agent repeats a failed probe many times.
func proofsCell(ps []api.Proof) string {
	var out []string
	explained := map[string]bool{"": true}
	for _, p := range ps {
		cell := fmt.Sprintf("%s:%d %s", resource.Last(p.Prober), p.Port.Port, p.Verdict)
		if p.Verdict == "unknown" && !explained[p.Detail] {
			cell += " (" + p.Detail + ")"
			explained[p.Detail] = true
		}
		out = append(out, cell)
	}
	return strings.Join(out, ", ")
}

func nodeRenew(a *cli.App) *cobra.Command {
	var store string
	c := &cobra.Command{Use: "renew NODE", Short: "Renew the certificates of a node", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "The node creates a new key, gets a certificate, installs and reloads it, and a neighbour proves it. With --wait the command shows progress:\n" +
			"exit code 0 when the certificate is proved, 1 when it was rolled back or failed, 3 when the node refused it, 9 when --timeout ended first\n" +
			"or an operator must act.",
		Example: "  csm node renew prod-eu/n7 --wait --timeout 5m\n  csm node renew prod-eu/n7 --store client --reason 'key rotation'"}
	c.Flags().StringVar(&store, "store", "", "only this keystore (default all)")
	return a.OnNode(c, func(s *cli.Session, name string) error {
		r, raw, err := cli.Send(s, op.RenewNode(name, api.RenewBody{Store: store, Reason: s.Reason}))
		if err != nil {
			return err
		}
		if !s.Wait || s.DryRun {
			return s.Print(term.View{Object: raw, Prose: true, Text: fmt.Sprintf("%s: %s\n", cli.Short(name), plainWhy(r.Node.Why)),
				Name: func(any) string { return name }})
		}
		n, raw, err := waitForNode(s, name, store, r)
		if err != nil {
			return err
		}
		return printNode(s, n, raw)
	})
}

// waitForNode follows a node until its stores have the generation installed.
func waitForNode(s *cli.Session, name, store string, r api.Renewal) (api.Node, json.RawMessage, error) {
	n, generation := r.Node, r.Generation
	ctx, cancel := context.WithTimeout(s.Cmd.Context(), s.Timeout)
	defer cancel()
	line := s.Progress()
	moved := false
	var raw json.RawMessage
	line.Show("%s: %s", cli.Short(name), plainWhy(n.Why))
	if err := stuck(n, store); err != nil {
		line.Done()
		return n, nil, err
	}
	err := watchNode(ctx, s, name, generation, &n, &raw, func() error {
		moved = moved || n.Claim != nil
		done, err := outcome(n, store, generation, moved)
		if done && n.Why == nodehealth.AllWell {
			line.Show("%s: renewed", cli.Short(name))
		} else {
			line.Show("%s: %s", cli.Short(name), plainWhy(n.Why))
		}
		if err == nil && done {
			return cli.ErrDone
		}
		if err == nil && n.Claim == nil {
			err = refusedMove(s, name, store, generation)
		}
		return cmp.Or(err, stuck(n, store))
	})
	line.Done()
	if err != nil && s.Cmd.Context().Err() == nil && ctx.Err() != nil {
		return n, raw, timedOut(n)
	}
	if fault.HasReason(err, "unreachable") {
		return n, raw, fault.From(err).Do("the request stands; once a controller answers, `csm node get %s` shows the result", cli.Short(name))
	}
	if err == nil && raw == nil {
		n, raw, err = cli.Get(s, op.GetNode(name))
	}
	return n, raw, err
}

// watchNode keeps n and raw current after the revision since. It calls check after each change, and from time to time.
func watchNode(ctx context.Context, s *cli.Session, name string, since int, n *api.Node, raw *json.RawMessage, check func() error) error {
	return cli.Watch(ctx, s, op.ListNodes(resource.Parent(name)), since, func(seen api.Node, body json.RawMessage) error {
		switch {
		case seen.Name == name:
			*n, *raw = seen, body
		case body != nil:
			return nil
		}
		return check()
	})
}

// stuck is the error for a node whose renewal is not worth waiting for, or nil.
func stuck(n api.Node, store string) error {
	switch o := n.Obstacle; {
	case o == nil, n.Claim != nil, !cli.EndsWait(o.Code), store != "" && o.Store != "" && o.Store != store:
		return nil
	case o.Code == "store-contested": // outcome has an exit code for it
		return nil
	}
	return cli.NeedsOperator(n.Name, n.Obstacle.Message, n.Obstacle.Remedy)
}

func connectedCell(n api.Node) string {
	if n.Agent.Pushed && !n.Agent.Connected {
		return "push"
	}
	return cli.YesNo(n.Agent.Connected)
}

// timedOut is the error when --timeout ends before the renewal.
func timedOut(n api.Node) error {
	name := cli.Short(n.Name)
	err := fault.New(fault.Running, "still-running", "%s has not finished: %s", name, n.Why)
	switch {
	case n.Claim != nil:
		return err.Do("it continues by itself; see `csm why %s`", name)
	case n.Obstacle != nil:
		return cli.NeedsOperator(n.Name, n.Obstacle.Message, n.Obstacle.Remedy)
	case !n.Agent.Connected && !n.Agent.Pushed:
		return err.Do("it continues when the agent connects; run `csm-agent doctor` on the node")
	}
	return err.Do("the request stays; see `csm why %s`", name)
}

// refusedMove finds a move of this generation that the node itself refused: nothing was written, and what it says has to
// be put right first. Such a move can be over before its claim was ever seen here.
func refusedMove(s *cli.Session, name, store string, generation int) error {
	moves, _, _, err := cli.List(s, op.ListMoves(name), 5)
	if err != nil {
		return err
	}
	for _, m := range moves {
		if m.Generation >= generation && m.Outcome == "refused" && (store == "" || resource.Last(m.Store) == store) {
			return fault.New(fault.Refused, "move-refused", "%s refused to install the new certificate: %s", cli.Short(name), m.Detail).
				Do("nothing was written; see `csm node moves %s`", cli.Short(name))
		}
	}
	return nil
}

// outcome reports whether a renewal is over. moved is whether a move was seen since it was asked for: a store that was
// rolled back before that says nothing about this one.
func outcome(n api.Node, store string, generation int, moved bool) (done bool, err error) {
	done = len(n.Stores) > 0
	for _, st := range n.Stores {
		if store != "" && resource.Last(st.Name) != store {
			continue
		}
		switch {
		case st.Installed >= generation && (st.State == "proven" || st.State == "installed-unproven"):
			continue
		case st.State == "failed", st.State == "contested", st.State == "rolled-back" && moved && n.Claim == nil:
			return false, fault.New(fault.Internal, "move-"+st.State, "%s: store %s is %s: %s", cli.Short(n.Name),
				resource.Last(st.Name), st.State, st.Detail).
				Do("see `csm node moves %s`; after rolled-back the previous keystore is in use", cli.Short(n.Name))
		}
		done = false
	}
	return done, nil
}

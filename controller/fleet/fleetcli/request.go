package fleetcli

import (
	"encoding/json"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Request is the noun join-request: hosts that ask to join.
func Request(a *cli.App) *cobra.Command {
	return cli.Group("join-request", "Hosts that ask to join", requestList(a), requestGet(a),
		requestVerb(a, op.ApproveRequest, "approve", "Approve a join; the agent gets its identity when it asks again"),
		requestVerb(a, op.DenyRequest, "deny", "Deny a join; the agent is told why"))
}

func requestName(s *cli.Session, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	return resource.JoinRequest(s.Target.Tenant, arg)
}

func requestTable(s *cli.Session, rs []api.JoinRequest) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "REQUEST"}, {Name: "NODE"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "METHOD", Wide: true}, {Name: "FROM"}, {Name: "SINCE"}, {Name: "NAMES", Wide: true}, {Name: "BY", Wide: true},
		{Name: "WHY"}}}
	for _, r := range rs {
		why := r.Reason
		if r.State == "pending" {
			why = strings.Join(r.Doubts, "; ")
		}
		t.Add(resource.Last(r.Name), cli.Short(r.Node), r.State, r.Method, r.Peer, s.Ago(r.CreateTime),
			cli.NamesCell(r.Names.DNS, r.Names.IPs), resource.ActorName(r.Decider), why)
	}
	return t
}

func requestList(a *cli.App) *cobra.Command {
	var all bool
	c := &cobra.Command{Use: "list", Short: "List hosts that wait for approval", Args: cobra.NoArgs,
		Example: "  csm node join-request list\n  csm node join-request list --all -o wide"}
	c.Flags().BoolVar(&all, "all", false, "also requests that were approved or denied")
	return a.Run(c, func(s *cli.Session, _ []string) error { return listRequests(s, all) })
}

// listRequests shows those that are pending, or all; -o json is the list as REST gives it when all are wanted.
func listRequests(s *cli.Session, all bool) error {
	items, raws, doc, err := cli.List(s, op.ListRequests(s.TenantName()), 0)
	if err != nil {
		return err
	}
	if !all {
		var open []api.JoinRequest
		left := []any{}
		for i, r := range items {
			if r.State == "pending" {
				open, left = append(open, r), append(left, raws[i])
			}
		}
		items, raws = open, left
		if doc, err = json.Marshal(map[string]any{"items": left}); err != nil {
			return err
		}
	}
	return s.Print(term.View{Object: doc, Items: raws, Table: requestTable(s, items)})
}

func requestGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get REQUEST", Short: "Show a request, and why it needs approval", Args: cobra.ExactArgs(1),
		ValidArgsFunction: cli.Complete(a, cli.InTenant(op.ListRequests)),
		Example:           "  csm node join-request get abcdefghij\n  csm node join-request get abcdefghij -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintGet(s, op.GetRequest(requestName(s, args[0])), requestDetails)
	})
}

func requestDetails(_ *cli.Session, r api.JoinRequest) term.View {
	var p term.Pairs
	p.Add("request", "%s", r.Name)
	p.Add("node", "%s", cli.Short(r.Node))
	p.Add("state", "%s", strings.TrimSpace(r.State+"  "+resource.ActorName(r.Decider)+"  "+r.Reason))
	for _, d := range r.Doubts {
		p.Add("why", "%s", d)
	}
	p.Add("names", "%s", strings.Join(append(r.Names.DNS, r.Names.IPs...), ", "))
	p.Add("from", "%s (ring %s, listens on %s)", r.Peer, r.Ring, r.ListenAddress)
	p.Add("new key", "%s", r.KeySHA256)
	p.Add("method", "%s", r.Method)
	p.Add("evidence", "%s", evidence(r))
	if r.Method != "token" {
		p.Add("attested", "%s", strings.Join(append(r.Attested.DNS, r.Attested.IPs...), ", "))
		p.Add("key in use", "%s", r.CassandraKeySHA256)
	}
	return term.View{Pairs: p}
}

// evidence is what the join was believed by, in one line.
func evidence(r api.JoinRequest) string {
	if r.Method == "token" {
		return "join token " + resource.Last(r.Token)
	}
	return "it holds the key that Cassandra uses today; the certificate of that key chains to anchor " + resource.Last(r.Anchor)
}

func requestVerb(a *cli.App, decision func(string, api.Word) op.Request[api.JoinRequest], verb, short string) *cobra.Command {
	c := &cobra.Command{Use: verb + " REQUEST", Short: short, Args: cobra.ExactArgs(1),
		ValidArgsFunction: cli.Complete(a, cli.InTenant(op.ListRequests)),
		Example:           "  csm node join-request " + verb + " abcdefghij --reason 'change 4711' --yes"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if verb == "deny" {
			if err := s.NeedReason(); err != nil {
				return err
			}
		}
		return decide(s, decision(requestName(s, args[0]), api.Word{Reason: s.Reason}))
	})
}

func decide(s *cli.Session, decision op.Request[api.JoinRequest]) error {
	r, raw, err := cli.SendConfirmed(s, decision)
	if err != nil {
		return err
	}
	return s.PrintRaw(raw, term.View{Table: requestTable(s, []api.JoinRequest{r})})
}

// nodeApprove approves the one pending request of a node.
func nodeApprove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "approve NODE", Short: "Approve a host that asks to join as this node", Args: cobra.ExactArgs(1),
		Example: "  csm node approve prod-eu/n7 --yes\n  csm node approve n7 -c prod-eu --reason 'change 4711' --dry-run"}
	return a.OnNode(c, func(s *cli.Session, name string) error {
		return decide(s, op.ApproveNode(name, api.Word{Reason: s.Reason}))
	})
}

package fleetcli

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type requestView struct {
	Name, Cluster, Node, Method, State, Peer, Ring, HostID, ListenAddress, Decider, Reason, KeySha256, CassandraKeySha256, Anchor, Token, ETag string
	Doubts                                                                                                                                     []string
	Names, Attested                                                                                                                            struct{ DNS, IPs []string }
	CreateTime, DecideTime                                                                                                                     time.Time
}

// Request is the noun request: hosts that ask to join.
func Request(a *cli.App) *cobra.Command {
	return cli.Group("request", "Requests of hosts to join", requestList(a), requestGet(a),
		requestVerb(a, "approve", "Approve a join; the agent gets its identity when it asks again"),
		requestVerb(a, "deny", "Deny a join; the agent is told why"))
}

func requestNames(a *cli.App, cmd *cobra.Command) []string {
	return a.Offered(cmd, func(s *cli.Session) string { return s.TenantName() + "/requests" }, resource.Last)
}

func requestName(s *cli.Session, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	return resource.JoinRequest(s.Target.Tenant, arg)
}

func requestTable(s *cli.Session, rs []requestView) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "REQUEST"}, {Name: "NODE"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "METHOD", Wide: true}, {Name: "FROM"}, {Name: "SINCE"}, {Name: "NAMES", Wide: true}, {Name: "BY", Wide: true},
		{Name: "WHY"}}}
	for _, r := range rs {
		why := r.Reason
		if r.State == "pending" {
			why = strings.Join(r.Doubts, "; ")
		}
		t.Add(resource.Last(r.Name), cli.Short(r.Node), r.State, r.Method, r.Peer, s.Ago(r.CreateTime),
			cli.NamesCell(r.Names.DNS, r.Names.IPs), cli.ActorName(r.Decider), why)
	}
	return t
}

func requestList(a *cli.App) *cobra.Command {
	var all bool
	c := &cobra.Command{Use: "list", Short: "List hosts that wait for approval", Args: cobra.NoArgs,
		Example: "  csm request list\n  csm request list --all -o wide"}
	c.Flags().BoolVar(&all, "all", false, "also requests that were approved or denied")
	return a.Run(c, func(s *cli.Session, _ []string) error { return listRequests(s, all) })
}

// listRequests shows those that are pending, or all; -o json is the list as REST gives it when all are wanted.
func listRequests(s *cli.Session, all bool) error {
	items, raws, doc, err := cli.List[requestView](s, s.TenantName()+"/requests", nil, 0)
	if err != nil {
		return err
	}
	if !all {
		var open []requestView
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
	return s.Print(ui.View{Object: doc, Items: raws, Table: requestTable(s, items)})
}

func requestGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get REQUEST", Short: "Show a request, and why it needs approval", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return requestNames(a, cmd) }),
		Example:           "  csm request get abcdefghij\n  csm request get abcdefghij -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, raw, err := cli.Read[requestView](s, requestName(s, args[0]), nil)
		if err != nil {
			return err
		}
		return printRequest(s, r, raw)
	})
}

func printRequest(s *cli.Session, r requestView, raw json.RawMessage) error {
	if f := s.Format(); f != "table" && f != "wide" {
		return s.Print(ui.View{Object: raw})
	}
	var p ui.Pairs
	p.Add("request", "%s", r.Name)
	p.Add("node", "%s", cli.Short(r.Node))
	p.Add("state", "%s", strings.TrimSpace(r.State+"  "+cli.ActorName(r.Decider)+"  "+r.Reason))
	for _, d := range r.Doubts {
		p.Add("why", "%s", d)
	}
	p.Add("names", "%s", strings.Join(append(r.Names.DNS, r.Names.IPs...), ", "))
	p.Add("from", "%s (ring %s, listens on %s)", r.Peer, r.Ring, r.ListenAddress)
	p.Add("new key", "%s", r.KeySha256)
	p.Add("method", "%s", r.Method)
	p.Add("evidence", "%s", r.evidence())
	if r.Method != "token" {
		p.Add("attested", "%s", strings.Join(append(r.Attested.DNS, r.Attested.IPs...), ", "))
		p.Add("key in use", "%s", r.CassandraKeySha256)
	}
	return s.Print(ui.View{Pairs: p})
}

// evidence is what the join was believed by, in one line.
func (r requestView) evidence() string {
	if r.Method == "token" {
		return "join token " + resource.Last(r.Token)
	}
	return "it holds the key that Cassandra uses today; the certificate of that key chains to anchor " + resource.Last(r.Anchor)
}

func requestVerb(a *cli.App, verb, short string) *cobra.Command {
	c := &cobra.Command{Use: verb + " REQUEST", Short: short, Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return requestNames(a, cmd) }),
		Example:           "  csm request " + verb + " abcdefghij --reason 'change 4711' --yes"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name := requestName(s, args[0])
		if verb == "deny" {
			if err := s.NeedReason(); err != nil {
				return err
			}
		}
		return decide(s, name+":"+verb)
	})
}

func decide(s *cli.Session, path string) error {
	var r requestView
	ans, err := s.PostConfirmed(path, map[string]any{"reason": s.Reason})
	if err != nil {
		return err
	}
	if err := cli.Decode(ans.Body, &r); err != nil {
		return err
	}
	return s.Print(ui.View{Object: ans.Body, Table: requestTable(s, []requestView{r})})
}

// nodeApprove approves the one pending request of a node.
func nodeApprove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "approve NODE", Short: "Approve a host that asks to join as this node", Args: cobra.ExactArgs(1),
		Example: "  csm node approve prod-eu/n7 --yes\n  csm node approve n7 -c prod-eu --reason 'change 4711' --dry-run"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.NodeName(args[0])
		if err != nil {
			return err
		}
		return decide(s, name+":approve")
	})
}

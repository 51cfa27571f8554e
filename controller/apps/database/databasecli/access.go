package databasecli

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlecli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func access(a *cli.App) *cobra.Command {
	return cli.Group("access", "Request and end temporary access to a cluster", requestAccess(a), listAccess(a), getAccess(a), revokeAccess(a))
}

func requestAccess(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "request", Short: "Request a role for some time, and get its bundle once approved", Args: cobra.NoArgs,
		Long: "A second person must approve. Until then csm exits with 9: repeat the command afterwards, or use --wait. " +
			"The time starts when the bundle is made.",
		Example: "  csm db access request -c prod-eu --role shop_reader --ttl 2h --reason 'incident 4711' --wait"}
	role := c.Flags().String("role", "", "Cassandra role whose permissions you need")
	duration := c.Flags().String("ttl", "1h", "how long, at most 24h")
	out := c.Flags().String("out", "", "file for the bundle (default: secure-connect-access-ID.zip)")
	_ = c.MarkFlagRequired("role") // fails only for an unknown flag
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		if err := cli.Unused(*out); *out != "" && err != nil { // before the time starts
			return err
		}
		request := op.CreateAccessRequest(cluster, api.NewAccessRequest{Role: *role, Duration: *duration, Reason: s.Reason})
		if s.DryRun {
			_, _, err := cli.SendConfirmed(s, request)
			return err
		}
		r, _, err := cli.Send(s, request)
		if err != nil {
			return err
		}
		s.Say("request %s is granted until %s", resource.Last(r.Name), s.At(r.ExpireTime))
		return bundlecli.Download(s, r.Bundle, *out)
	})
}

func accessView(s *cli.Session, r api.AccessRequest) term.View {
	var p term.Pairs
	p.Add("Request", "%s", resource.Last(r.Name))
	p.Add("Requester", "%s", r.Requester)
	p.Add("Role", "%s", r.Role)
	p.Add("Reason", "%s", r.Reason)
	p.Add("Bundle", "%s", resource.Last(r.Bundle))
	p.Add("Login role", "%s", r.LoginRole)
	addProgress(s, &p, api.DatabaseRole{State: r.State, Problem: r.Problem, Drift: r.Drift, EndReason: r.EndReason, Proofs: r.Proofs,
		CreateTime: r.CreateTime, LastUseTime: r.LastUseTime, ExpireTime: r.ExpireTime, EndTime: r.EndTime})
	return term.View{Pairs: p}
}

func listAccess(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the temporary access of the last 90 days", Args: cobra.NoArgs,
		Long: "Requests that wait for approval are in `csm approval list`.", Example: "  csm db access list -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		all, raws, doc, err := cli.List(s, op.ListAccessRequests(cluster), 0)
		if err != nil {
			return err
		}
		slices.SortFunc(all, func(a, b api.AccessRequest) int { return b.CreateTime.Compare(a.CreateTime) })
		t := &term.Table{Columns: []term.Column{{Name: "ID"}, {Name: "REQUESTER"}, {Name: "ROLE"}, {Name: "STATE", Style: cli.StateStyle},
			{Name: "EXPIRES"}, {Name: "LAST USE"}, {Name: "REASON"}}}
		for _, r := range all {
			t.Add(resource.Last(r.Name), r.Requester, r.Role, r.State, ago(s, r.ExpireTime), ago(s, r.LastUseTime), r.Reason)
		}
		return s.Print(term.View{Object: doc, Items: raws, Table: t})
	})
}

func getAccess(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get ID", Short: "Show temporary access with the proofs of its end", Args: cobra.ExactArgs(1),
		Long: "A request has the ID of its approval.", Example: "  csm db access get k3m7q2xw4d -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		return cli.PrintGet(s, op.GetAccessRequest(cluster+"/accessRequests/"+resource.Last(args[0])), accessView)
	})
}

func revokeAccess(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "revoke ID", Short: "End temporary access early", Args: cobra.ExactArgs(1),
		Long: "`csm db access get` shows the state ended once every node has proved it.", Example: "  csm db access revoke k3m7q2xw4d -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		return cli.PrintConfirmed(s, op.RevokeAccessRequest(cluster+"/accessRequests/"+resource.Last(args[0])), accessView)
	})
}

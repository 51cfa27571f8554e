// Package issuancecli is `csm certificate`.
package issuancecli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/verifycli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun certificate.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("certificate", "Issue, find and revoke certificates; their templates and policies",
		certificateList(a),
		certificateGet(a), certificateShow(a), certificateIssue(a), certificateIssueBatch(a),
		certificateRenew(a), certificateTakeKey(a), certificateKeys(a), certificateExport(a), certificateRevoke(a),
		certificateSearch(a), certificateImport(a), verifycli.Command())
}

func certificateTable(s *cli.Session, cs ...api.Certificate) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "CERTIFICATE"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "FOR"},
		{Name: "NAMES"}, {Name: "EXPIRES", Style: cli.Expiry}, {Name: "ISSUED"},
		{Name: "ISSUER"}, {Name: "TEMPLATE", Wide: true}, {Name: "ALGORITHM", Wide: true}, {Name: "SERIAL", Wide: true},
		{Name: "BY", Wide: true}}}
	for _, c := range cs {
		who := c.Subject
		switch {
		case c.Node != "":
			who = cli.Short(c.Node) + " " + c.Store
		case c.Identity != "":
			who = resource.ActorName(c.Identity)
		}
		names := cli.NamesCell(c.DNS, c.IPs)
		if c.Withheld {
			names = "(withheld)"
		}
		t.Add(cli.Finger(resource.Last(c.Name)), c.State, who, names, s.Ago(c.NotAfter),
			s.Ago(c.CreateTime), resource.Last(c.Issuer), c.Template, c.Algorithm, c.Serial, resource.ActorName(c.Actor))
	}
	return t
}

func certificateList(a *cli.App) *cobra.Command {
	var found, system bool
	var filter, order string
	var limit int
	c := &cobra.Command{Use: "list", Short: "List certificates", Args: cobra.NoArgs,
		Long: "Lists issued certificates, newest first. With --found it lists certificates that agents found in files and keystores on their nodes, and those that were imported, from any CA.\n" +
			"The table leaves out the certificates of CSM's own probes and logins, unless you add -o wide or a filter.\n" +
			"Filters: internal=false, state=active, cluster=prod-eu, node=prod-eu/n7, issuer=…, template=node, serial=…, notAfter<30d, dns:part; with --found: known=false, import=….",
		Example: "  csm certificate list -c prod-eu\n  csm certificate list --filter 'notAfter<30d AND state=active' --order-by notAfter\n  csm certificate list --found --filter known=false"}
	c.Flags().BoolVar(&found, "found", false, "certificates that agents found on their nodes")
	c.Flags().BoolVar(&system, "system", false, "identities of controllers, agents and administrators")
	c.Flags().StringVar(&filter, "filter", "", "conditions, joined by AND")
	c.Flags().StringVar(&order, "order-by", "", "createTime, notAfter, each with ' desc'")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of results; 0 for all")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if s.Target.Cluster != "" && !system {
			filter = strings.TrimSuffix("cluster="+s.Target.Cluster+" AND "+filter, " AND ")
			if s.Cluster == "" && !found && !s.Machine() {
				s.Say("note: only the default cluster %s is listed; `csm certificate search TEXT` finds the others", s.Target.Cluster)
			}
		}
		if found {
			return listFound(s, op.ListFoundCertificates(s.TenantName()).With(op.Filter(filter), op.OrderBy(order)), limit)
		}
		r := op.ListCertificates(s.TenantName())
		if system {
			r = op.ListSystemCertificates()
		}

		if s.Format() == "table" && !system && !s.Cmd.Flags().Changed("filter") {
			filter = strings.TrimSuffix("internal=false AND "+filter, " AND ")
		}
		return listCertificates(s, r.With(op.Filter(filter), op.OrderBy(order)), limit)
	})
}

func countCertificates(n int) string {
	if n == 1 {
		return "1 certificate"
	}
	return fmt.Sprintf("%d certificates", n)
}

func listCertificates(s *cli.Session, r op.Request[op.Page[api.Certificate]], limit int) error {
	if s.Streams() {
		return cli.Stream(s, r, limit)
	}
	return cli.PrintItems(s, r, limit, func(s *cli.Session, items []api.Certificate) term.View {
		v := term.View{Table: certificateTable(s, items...)}
		if limit > 0 && len(items) == limit {
			v.Note = fmt.Sprintf("the first %d; --limit 0 shows all", limit)
		}
		return v
	})
}

func listFound(s *cli.Session, r op.Request[op.Page[api.FoundCertificate]], limit int) error {
	if s.Streams() {
		return cli.Stream(s, r, limit)
	}
	return cli.PrintItems(s, r, limit, foundView)
}

func foundView(s *cli.Session, items []api.FoundCertificate) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "NODE"}, {Name: "PATH"}, {Name: "FORMAT"}, {Name: "SUBJECT"},
		{Name: "EXPIRES", Style: cli.Expiry}, {Name: "KEY"}, {Name: "BY CSM"}, {Name: "MODE"},
		{Name: "ENTRY", Wide: true}, {Name: "ISSUER", Wide: true}, {Name: "ALGORITHM", Wide: true}, {Name: "SHA256", Wide: true}}}
	for _, f := range items {
		place := cli.Short(f.Node)
		if source := resource.Segment(f.Node, "imports"); source != "" {
			place = "import " + source
		}
		t.Add(place, f.Path, f.Format, f.Subject, s.Ago(f.NotAfter), cli.YesNo(f.HasPrivateKey), cli.YesNo(f.Known != ""),
			f.Mode, f.Entry, f.Issuer, f.Algorithm, f.SHA256)
	}
	return term.View{Table: t}
}

func certificateGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get CERTIFICATE", Short: "Show a certificate", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.CertificateNames),
		Example:           "  csm certificate get 9f2c01ab\n  csm certificate get 9f2c01ab -o json | jq -r .pem"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.CertificateName(args[0])
		if err != nil {
			return err
		}
		return cli.PrintGet(s, op.GetCertificate(name), certificateView)
	})
}

func certificateView(s *cli.Session, v api.Certificate) term.View {
	var p term.Pairs
	p.Add("certificate", "%s", v.Name)
	p.Add("state", "%s", v.State)
	if v.Archived {
		p.Add("archived", "yes")
	}
	if v.Withheld {
		p.Add("withheld", "its content was shredded or lost")
	}
	if !v.RevokeTime.IsZero() {
		p.Add("revoked", "%s: %s", s.At(v.RevokeTime), v.RevokeReason)
	}
	p.Add("subject", "%s", v.Subject)
	p.Add("names", "%s", strings.Join(append(append(v.DNS, v.IPs...), v.URIs...), ", "))
	p.Add("node", "%s", v.Node)
	p.Add("store", "%s", v.Store)
	p.Add("identity", "%s", v.Identity)
	p.Add("issuer", "%s", v.Issuer)
	p.Add("serial", "%s", v.Serial)
	p.Add("template", "%s version %d", v.Template, v.TemplateVersion)
	if len(v.Policies) > 0 {
		p.Add("policies", "%s", strings.Join(v.Policies, ", "))
	}
	p.Add("key", "%s", v.Algorithm)
	p.Add("valid from", "%s", s.At(v.NotBefore))
	p.Add("valid until", "%s", s.At(v.NotAfter))
	p.Add("renews", "%s", s.At(v.RenewTime))
	p.Add("asked for by", "%s", resource.ActorName(v.Actor))
	return term.View{Pairs: p}
}

func certificateSearch(a *cli.App) *cobra.Command {
	var limit int
	c := &cobra.Command{Use: "search TEXT", Short: "Search certificates by name, serial number or fingerprint", Args: cobra.ExactArgs(1),
		Example: "  csm certificate search n7.example\n  csm certificate search 10.0.0.7 -o name"}
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of results; 0 for all")
	return a.Run(c, func(s *cli.Session, args []string) error {
		return listCertificates(s, op.SearchCertificates(s.TenantName(), op.SearchCertificatesQuery{Query: args[0]}), limit)
	})
}

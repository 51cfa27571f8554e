package accesscli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// App returns the constructor of `csm app`. more are its subcommands from other features.
func App(more ...func(*cli.App) *cobra.Command) func(*cli.App) *cobra.Command {
	return func(a *cli.App) *cobra.Command {
		commands := []*cobra.Command{listApps(a), getApp(a), registerApp(a), updateApp(a), deleteApp(a)}
		for _, build := range more {
			commands = append(commands, build(a))
		}
		return cli.Group("app", "Applications, their certificate names and their owners", commands...)
	}
}

func completeApps(a *cli.App) cobra.CompletionFunc {
	return cli.Complete(a, cli.InTenant(op.ListApplications))
}

func appName(s *cli.Session, arg string) string { return s.NameIn("applications", arg) }

func listApps(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List applications; a developer sees only their own", Args: cobra.NoArgs,
		Example: "  csm app list\n  csm app list -T - -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		columns := []term.Column{{Name: "APPLICATION"}, {Name: "TENANT", Wide: s.Target.Tenant != "-"}, {Name: "OWNERS"},
			{Name: "NAMES"}, {Name: "CA"}, {Name: "DESCRIPTION", Wide: true}}
		return cli.PrintList(s, op.ListApplications(s.TenantName()), columns, func(app api.Application) []string {
			return []string{resource.Last(app.Name), resource.Segment(app.Name, "tenants"), strings.Join(app.Owners, ", "),
				cli.NamesCell(app.DNS, app.IPs, app.URIs), cli.Pick(resource.Last(app.Authority), "any"), app.Description}
		})
	})
}

func getApp(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get APP", Short: "Show an application", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeApps(a),
		Example:           "  csm app get orders"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintGet(s, op.GetApplication(appName(s, args[0])), appView)
	})
}

func appView(s *cli.Session, app api.Application) term.View {
	s.Warn(app.Warnings)
	var p term.Pairs
	p.Add("application", "%s", app.Name)
	p.Add("description", "%s", app.Description)
	p.Add("owners", "%s", cli.Pick(strings.Join(app.Owners, ", "), "none"))
	p.Add("names", "%s", strings.Join(slices.Concat(app.DNS, app.IPs, app.URIs), "\n"))
	p.Add("CA", "%s", cli.Pick(resource.Last(app.Authority), "any"))
	p.Add("templates", "%s", cli.Pick(strings.Join(app.Templates, ", "), "any"))
	p.Add("self-renewal", "%s", cli.YesNo(app.SelfRenewal != nil && *app.SelfRenewal))
	if app.AllowNodeNames != nil && *app.AllowNodeNames {
		p.Add("names of nodes", "allowed")
	}
	return term.View{Pairs: p}
}

// appFlags holds the values of the flags that define an application.
type appFlags api.ApplicationBody

func (v *appFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringArrayVar(&v.Owners, "owner", nil, "user or group that may get its certificates; repeat for more")
	f.StringSliceVar(&v.DNS, "dns", nil, "DNS names; *.DOMAIN stands for every name below DOMAIN")
	f.StringSliceVar(&v.IPs, "ip", nil, "IP addresses")
	f.StringArrayVar(&v.URIs, "uri", nil, "URI, such as a SPIFFE ID; repeat for more")
	f.StringVar(&v.Authority, "ca", "", "the only CA that its owners may use (default any of the tenant)")
	f.StringSliceVar(&v.Templates, "template", nil, "the only templates that its owners may use (default any)")
	v.SelfRenewal = f.Bool("self-renewal", false, "let its files renew themselves with csm app refresh; a new application may, unless =false")
	v.AllowNodeNames = f.Bool("allow-node-names", false, "let its certificates have names of nodes, as Sidecar needs; its owners can pose as those nodes")
	f.StringVar(&v.Description, "description", "", "what the application is")
}

// body returns the request for old with the fields whose flags are set. An empty value clears a field.
func (v *appFlags) body(s *cli.Session, old api.Application) api.ApplicationBody {
	nonEmpty := func(list []string) []string { return slices.DeleteFunc(list, func(v string) bool { return v == "" }) }
	return api.ApplicationBody{
		Owners:      cli.Given(s, "owner", subjectsOf(nonEmpty(v.Owners)), old.Owners),
		DNS:         cli.Given(s, "dns", v.DNS, old.DNS),
		IPs:         cli.Given(s, "ip", v.IPs, old.IPs),
		URIs:        cli.Given(s, "uri", nonEmpty(v.URIs), old.URIs),
		Authority:   cli.Given(s, "ca", v.Authority, old.Authority),
		Templates:   cli.Given(s, "template", v.Templates, old.Templates),
		Description: cli.Given(s, "description", v.Description, old.Description),
		SelfRenewal: cli.Given(s, "self-renewal", v.SelfRenewal, nil),

		AllowNodeNames: cli.Given(s, "allow-node-names", v.AllowNodeNames, nil),
	}
}

func registerApp(a *cli.App) *cobra.Command {
	var flags appFlags
	c := &cobra.Command{Use: "create APP",
		Short: "Register an application with its names and owners",
		Args:  cobra.ExactArgs(1),
		Long: "An owner with the role developer can get, list, download, renew and revoke certificates for these names, and no others.\n" +
			"A name belongs to one application of the tenant. Without --uri, the application gets a SPIFFE ID.\n\n" + subjectHelp,
		Example: "  csm app create orders --owner alice --dns orders.example.com --ca main\n" +
			"  csm app create billing --owner group:corp/billing --dns '*.billing.example.com'"}
	flags.add(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		b := flags.body(s, api.Application{})
		return cli.PrintOutcome(s, op.CreateApplication(s.TenantName(), api.NewApplicationBody{ID: args[0], Owners: b.Owners, DNS: b.DNS,
			IPs: b.IPs, URIs: b.URIs, Authority: b.Authority, Templates: b.Templates, Description: b.Description,
			SelfRenewal: b.SelfRenewal, AllowNodeNames: b.AllowNodeNames}), appView)
	})
}

func updateApp(a *cli.App) *cobra.Command {
	var flags appFlags
	c := &cobra.Command{Use: "update APP", Short: "Change the names or owners of an application", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeApps(a),
		Long:              "Each flag replaces its whole list, and an empty value clears it. Certificates that were issued stay valid.",
		Example:           "  csm app update orders --owner alice --owner bob\n  csm app update orders --dns orders.example.com,shop.example.com"}
	flags.add(c)
	c.MarkFlagsOneRequired("owner", "dns", "ip", "uri", "ca", "template", "description", "self-renewal", "allow-node-names")
	return a.Run(c, func(s *cli.Session, args []string) error {
		old, _, err := cli.Get(s, op.GetApplication(appName(s, args[0])))
		if err != nil {
			return err
		}
		return cli.PrintOutcome(s, op.UpdateApplication(old.Name, flags.body(s, old)).With(op.IfMatch(old.ETag)), appView)
	})
}

func deleteApp(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete APP", Short: "Delete an application, and end its bundles, certificates and database roles",
		Long:              "Its open sessions lose access within seconds, in every cluster; the plan names them. Its keyspaces stay.",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeApps(a), Example: "  csm app delete orders"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.SayConfirmed(s, op.DeleteApplication(appName(s, args[0])), "deleted the application %s", args[0])
	})
}

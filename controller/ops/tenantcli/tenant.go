// Package tenantcli holds the commands of csm tenant.
package tenantcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns csm tenant.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("tenant", "Tenants, which own CAs, keys, templates, policies and clusters",
		create(a), list(a), get(a), update(a), setQuota(a), suspend(a), resume(a), export(a), remove(a),
		residency(a), bind(a), unbind(a),
		fleetcli.FreezeCommand(a, "tenant", "freeze"), fleetcli.FreezeCommand(a, "tenant", "unfreeze"))
}

// tenantName returns the full name of the tenant in the arguments, or else of the context's tenant.
func tenantName(s *cli.Session, args []string) (string, error) {
	id := strings.TrimPrefix(cli.Pick(cli.First(args), s.Target.Tenant), "tenants/")
	return resource.Tenant(id), resource.CheckID("tenant", id)
}

// run is App.Run for a command whose argument is a tenant.
func run(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.ValidArgsFunction = cli.Complete(a, cli.InSystem(op.ListTenants))
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := tenantName(s, args)
		if err != nil {
			return err
		}
		return do(s, name)
	})
}

func table(tenants ...api.Tenant) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "TENANT"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "CLUSTERS", Right: true},
		{Name: "NODES", Right: true}, {Name: "CAS", Right: true}, {Name: "DISPLAY NAME"}}}
	for _, v := range tenants {
		var clusters, nodes, authorities string
		if v.Usage != nil { // absent for a role in only one cluster
			nodes, authorities = fmt.Sprint(v.Usage.Nodes), fmt.Sprint(v.Usage.Authorities)
		}
		if v.Usage != nil || v.Clusters > 0 {
			clusters = fmt.Sprint(v.Clusters)
		}
		t.Add(resource.Last(v.Name), v.State, clusters, nodes, authorities, v.DisplayName)
	}
	return t
}

func tenantView(s *cli.Session, v api.Tenant) term.View {
	notes := []string{s.Notes(v.Frozen, nil), quotaNote(v)}
	if len(v.Regions) > 0 {
		notes = append(notes, "bound to "+strings.Join(v.Regions, ", "))
	}
	if x := v.Suspended; x != nil {
		notes = append(notes, fmt.Sprintf("suspended since %s by %s: %s", s.At(x.Since), resource.ActorName(x.Actor), x.Reason))
	}
	note := strings.Join(strings.FieldsFunc(strings.Join(notes, "\n"), func(r rune) bool { return r == '\n' }), "\n")
	return term.View{Table: table(v), Note: note}
}

func create(a *cli.App) *cobra.Command {
	body := api.NewTenant{Quota: &api.Quota{}}
	c := &cobra.Command{Use: "create NAME", Short: "Create a tenant", Args: cobra.ExactArgs(1),
		Long:    "A new tenant is empty. Give it a CA with `csm ca create -T NAME`, and give its users roles with `csm access grant`.",
		Example: "  csm tenant create acme\n  csm tenant create payments --display-name 'Payments team' --max-clusters 3 --max-nodes 60"}
	c.Flags().StringVar(&body.DisplayName, "display-name", "", "name for people to read")
	c.Flags().StringSliceVar(&body.Regions, "regions", nil, "bind the tenant to these regions; see csm tenant bind")
	applyFlags := quotaFlags(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		body.ID = args[0]
		applyFlags(body.Quota)
		return cli.PrintSend(s, op.CreateTenant(body), tenantView)
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the tenants in which you have a role", Args: cobra.NoArgs,
		Example: "  csm tenant list\n  csm tenant list -o name"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintItems(s, op.ListTenants(), 0, func(_ *cli.Session, all []api.Tenant) term.View {
			return term.View{Table: table(all...)}
		})
	})
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get [NAME]", Short: "Show a tenant with its quota and usage", Args: cobra.MaximumNArgs(1),
		Example: "  csm tenant get\n  csm tenant get default -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, _ := tenantName(s, args) // the controller reports a malformed name
		return cli.PrintGet(s, op.GetTenant(name), tenantView)
	})
}

func suspend(a *cli.App) *cobra.Command {
	return changeState(a, "suspend", func(s *cli.Session, name string, why api.TenantReason) error {
		return cli.PrintConfirmed(s, op.SuspendTenant(name, why), tenantView)
	}, &cobra.Command{
		Short: "Suspend a tenant: refuse its changes and its applications' certificates",
		Long: "Nodes keep renewing their certificates, so no cluster expires. Applications get no new certificates. Users can still\n" +
			"read and revoke. `csm status` warns until the tenant is resumed or deleted.",
		Example: "  csm tenant suspend acme --reason 'invoice unpaid' --dry-run\n  csm tenant suspend acme --reason 'invoice unpaid' --plan HASH"})
}

func resume(a *cli.App) *cobra.Command {
	return changeState(a, "resume", func(s *cli.Session, name string, why api.TenantReason) error {
		return cli.PrintSend(s, op.ResumeTenant(name, why), tenantView)
	}, &cobra.Command{Short: "End the suspension of a tenant",
		Example: "  csm tenant resume acme --reason 'invoice paid'"})
}

func remove(a *cli.App) *cobra.Command {
	return changeState(a, "delete", func(s *cli.Session, name string, why api.TenantReason) error {
		if _, _, err := cli.SendConfirmed(s, op.DeleteTenant(name, why)); err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: map[string]string{"name": name, "state": "deleted"}, Text: cli.Short(name) + " is deleted\n"})
	}, &cobra.Command{
		Short: "Delete a tenant and destroy its keys, for good",
		Long: "The tenant must be suspended and have no clusters. Its CAs are retired, and its templates and policies are deleted.\n" +
			"Its archive becomes unreadable. Recent certificates and audit events stay, and the name cannot be used again.\n" +
			"Run `csm tenant export` first.",
		Example: "  csm tenant delete acme --reason 'contract ended' --dry-run\n  csm tenant delete acme --reason 'contract ended' --plan HASH"})
}

func changeState(a *cli.App, verb string, change func(*cli.Session, string, api.TenantReason) error, c *cobra.Command) *cobra.Command {
	c.Use, c.Args = verb+" NAME", cobra.ExactArgs(1)
	return run(a, c, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		return change(s, name, api.TenantReason{Reason: s.Reason})
	})
}

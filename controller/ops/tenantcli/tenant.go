// Package tenantcli holds the commands of csm tenant.
package tenantcli

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command returns csm tenant.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("tenant", "Manage tenants, which own CAs, keys, templates, policies and clusters",
		create(a), list(a), get(a), setQuota(a), suspend(a), resume(a), export(a), remove(a),
		residency(a), bind(a), unbind(a),
		fleetcli.FreezeCommand(a, "tenant", "freeze"), fleetcli.FreezeCommand(a, "tenant", "unfreeze"))
}

type tenantView struct {
	Name, ETag, DisplayName, State string
	Regions                        []string
	Clusters                       int
	CreateTime                     time.Time
	Frozen                         *view.Freeze
	Suspended                      *struct {
		Actor, Reason string
		Since         time.Time
	}
	// Quota and Usage are missing for controllers of earlier releases, and for a role in only one cluster.
	Quota, Usage map[string]uint32
}

// tenantName returns the full name of the tenant in the arguments, or else of the context's tenant.
func tenantName(s *cli.Session, args []string) (string, error) {
	id := strings.TrimPrefix(cli.Pick(cli.First(args), s.Target.Tenant), "tenants/")
	return resource.Tenant(id), resource.CheckID("tenant", id)
}

// run is App.Run for a command whose argument is a tenant.
func run(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.ValidArgsFunction = a.CompleteWith(func(cmd *cobra.Command) []string {
		return a.Offered(cmd, func(*cli.Session) string { return "tenants" }, resource.Last)
	})
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := tenantName(s, args)
		if err != nil {
			return err
		}
		return explainOldController(do(s, name))
	})
}

func explainOldController(err error) error {
	if fault.HasReason(err, "no-such-path") || fault.HasReason(err, "method-not-allowed") {
		return fault.New(fault.Unavailable, "not-upgraded", "the controller runs an earlier release, which lacks this command").
			Do("upgrade the controllers: `csm upgrade plan`")
	}
	return err
}

func table(tenants ...tenantView) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "TENANT"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "CLUSTERS", Right: true},
		{Name: "NODES", Right: true}, {Name: "CAS", Right: true}, {Name: "DISPLAY NAME"}}}
	for _, v := range tenants {
		used := func(field string) string {
			if n, known := v.Usage[field]; known {
				return fmt.Sprint(n)
			}
			return ""
		}
		clusters := ""
		if v.Usage != nil || v.Clusters > 0 {
			clusters = fmt.Sprint(v.Clusters)
		}
		t.Add(resource.Last(v.Name), v.State, clusters, used("nodes"), used("authorities"), v.DisplayName)
	}
	return t
}

func show(s *cli.Session, body []byte) error {
	var v tenantView
	if err := cli.Decode(body, &v); err != nil {
		return err
	}
	notes := []string{s.Notes(v.Frozen, nil), quotaNote(v)}
	if len(v.Regions) > 0 {
		notes = append(notes, "bound to "+strings.Join(v.Regions, ", "))
	}
	if x := v.Suspended; x != nil {
		notes = append(notes, fmt.Sprintf("suspended since %s by %s: %s", s.At(x.Since), cli.ActorName(x.Actor), x.Reason))
	}
	note := strings.Join(strings.FieldsFunc(strings.Join(notes, "\n"), func(r rune) bool { return r == '\n' }), "\n")
	return s.Print(ui.View{Object: json.RawMessage(body), Table: table(v), Note: note})
}

func create(a *cli.App) *cobra.Command {
	var displayName string
	c := &cobra.Command{Use: "create NAME", Short: "Create a tenant", Args: cobra.ExactArgs(1),
		Long:    "A new tenant is empty. Give it a CA with `csm ca create -T NAME`, and give its users roles with `csm access grant`.",
		Example: "  csm tenant create acme\n  csm tenant create payments --display-name 'Payments team' --max-clusters 3 --max-nodes 60"}
	c.Flags().StringVar(&displayName, "display-name", "", "name for people to read")
	regions := c.Flags().StringSlice("regions", nil, "bind the tenant to these regions; see csm tenant bind")
	quota := quotaFlags(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		body := map[string]any{"id": args[0], "displayName": displayName, "quota": quota(nil)}
		if len(*regions) > 0 { // earlier releases refuse the field
			body["regions"] = *regions
		}
		ans, err := s.Post("tenants", body)
		if err != nil || s.DryRun {
			return explainOldController(err)
		}
		return show(s, ans.Body)
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the tenants in which you have a role", Args: cobra.NoArgs,
		Example: "  csm tenant list\n  csm tenant list -o name"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List[tenantView](s, "tenants", nil, 0)
		if err != nil {
			return explainOldController(err)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: table(items...)})
	})
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get [NAME]", Short: "Show a tenant with its quota and usage", Args: cobra.MaximumNArgs(1),
		Example: "  csm tenant get\n  csm tenant get default -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		ans, err := s.Get(resource.Tenant(strings.TrimPrefix(cli.Pick(cli.First(args), s.Target.Tenant), "tenants/")), nil)
		if err != nil {
			return err
		}
		return show(s, ans.Body)
	})
}

func suspend(a *cli.App) *cobra.Command {
	return changeState(a, "suspend", (*cli.Session).PostConfirmed, &cobra.Command{
		Short: "Suspend a tenant: refuse its changes and its applications' certificates",
		Long: "Nodes keep renewing their certificates, so no ring expires. Applications get no new certificates. Users can still\n" +
			"read and revoke. `csm status` warns until the tenant is resumed or deleted.",
		Example: "  csm tenant suspend acme --reason 'invoice unpaid' --dry-run\n  csm tenant suspend acme --reason 'invoice unpaid' --plan HASH"})
}

func resume(a *cli.App) *cobra.Command {
	return changeState(a, "resume", (*cli.Session).Post, &cobra.Command{Short: "End the suspension of a tenant",
		Example: "  csm tenant resume acme --reason 'invoice paid'"})
}

func remove(a *cli.App) *cobra.Command {
	return changeState(a, "delete", (*cli.Session).PostConfirmed, &cobra.Command{
		Short: "Delete a tenant and destroy its keys, for good",
		Long: "The tenant must be suspended and have no clusters. Its CAs are retired, and its templates and policies are deleted.\n" +
			"Its archive becomes unreadable. Recent certificates and audit events stay, and the name cannot be used again.\n" +
			"Run `csm tenant export` first.",
		Example: "  csm tenant delete acme --reason 'contract ended' --dry-run\n  csm tenant delete acme --reason 'contract ended' --plan HASH"})
}

func changeState(a *cli.App, verb string, post func(*cli.Session, string, any) (*cli.Answer, error), c *cobra.Command) *cobra.Command {
	c.Use, c.Args = verb+" NAME", cobra.ExactArgs(1)
	return run(a, c, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		ans, err := post(s, name+":"+verb, map[string]any{"reason": s.Reason})
		switch {
		case err != nil || s.DryRun:
			return err
		case verb == "delete":
			return s.Print(ui.View{Object: map[string]string{"name": name, "state": "deleted"}, Text: cli.Short(name) + " is deleted\n"})
		}
		return show(s, ans.Body)
	})
}

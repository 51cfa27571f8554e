package notifycli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func silences(a *cli.App) *cobra.Command {
	return cli.Group("silence", "Keep some alerts from people for a time", addSilence(a), listSilences(a), removeSilence(a))
}

// silenceName splits ID, system/ID or a full name.
func silenceName(s *cli.Session, arg string) (scope, id string, err error) {
	scope, id = s.TenantName(), arg
	if parent, last, full := strings.Cut(arg, "/silences/"); full {
		scope, id = parent, last
	} else if last, system := strings.CutPrefix(arg, "system/"); system {
		scope, id = "system", last
	}
	return scope, id, resource.CheckID("silence", id)
}

func addSilence(a *cli.App) *cobra.Command {
	var body api.NewSilence
	c := &cobra.Command{Use: "create NAME", Short: "Silence the alerts of a resource or of a type until a time", Args: cobra.ExactArgs(1),
		Long: "Silenced alerts stay open and visible, and a SIEM still gets them. Those that outlast the silence are sent when it\n" +
			"ends. A silence named system/NAME can cover the controllers and all tenants.",
		Example: "  csm notify silence create rack-move -c prod-eu --alert agent-away --until 4h --reason 'rack 4 moves'\n" +
			"  csm notify silence create system/repair --resource system/controllers/csm2 --until 1d --reason INC-4711"}
	c.Flags().StringVar(&body.Resource, "resource", "", "only alerts at or below this full resource name, or CLUSTER/NODE; -c names a cluster")
	c.Flags().StringVar(&body.AlertType, "alert", "", "only alerts of this type")
	c.Flags().StringVar(&body.Until, "until", "", "end of the silence: a time span like 4h, or a time like 2026-01-31T18:00:00Z")
	_ = c.MarkFlagRequired("until")
	return a.Run(c, func(s *cli.Session, args []string) error {
		scope, id, err := silenceName(s, args[0])
		if err := cmp.Or(err, s.NeedReason()); err != nil {
			return err
		}
		if body.Resource != "" && namedCluster(s) != "" {
			return fault.New(fault.Invalid, "usage", "a silence has one resource").Do("give either -c or --resource")
		}
		if first, _, _ := strings.Cut(body.Resource, "/"); strings.Count(body.Resource, "/") == 1 && first != "system" && first != "tenants" {
			if body.Resource, err = s.NodeName(body.Resource); err != nil {
				return err
			}
		}
		body.ID, body.Reason, body.Resource = id, s.Reason, cmp.Or(body.Resource, namedCluster(s))
		return cli.PrintSend(s, op.CreateTenantSilence(scope, body), func(s *cli.Session, x api.Silence) term.View {
			return term.View{Table: silenceTable(s, x)}
		})
	})
}

func silenceTable(s *cli.Session, all ...api.Silence) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "SILENCE"}, {Name: "RESOURCE"}, {Name: "ALERTS"}, {Name: "ENDS"}, {Name: "BY"},
		{Name: "REASON"}}}
	for _, x := range all {
		t.Add(shortName(x.Name), x.Resource, cmp.Or(x.AlertType, "all"), s.Ago(x.ExpireTime), resource.ActorName(x.Creator), x.Reason)
	}
	return t
}

func listSilences(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the silences of the system and of the tenant", Args: cobra.NoArgs,
		Example: "  csm notify silence list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		all, view, err := listBoth(s, op.ListTenantSilences)
		if err != nil {
			return err
		}
		view.Table = silenceTable(s, all...)
		return s.Print(view)
	})
}

func removeSilence(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "End a silence now", Args: cobra.ExactArgs(1),
		Example: "  csm notify silence delete rack-move"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		scope, id, err := silenceName(s, args[0])
		if err != nil {
			return err
		}
		return cli.SaySend(s, op.DeleteTenantSilence(scope+"/silences/"+id), "the silence %s has ended", args[0])
	})
}

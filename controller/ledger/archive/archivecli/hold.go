package archivecli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const systemHold = "a hold of the system, which covers all tenants"

func hold(a *cli.App) *cobra.Command {
	return cli.Group("hold", "Legal holds, which stop all deletion from the archive", place(a), listHolds(a), release(a))
}

func holdsView(s *cli.Session, holds []api.LegalHold) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "HOLD"}, {Name: "COVERS"}, {Name: "PLACED"}, {Name: "BY"}, {Name: "REASON"}}}
	for _, h := range holds {
		covers, _, _ := strings.Cut(h.Name, "/legalHolds/")
		t.Add(resource.Last(h.Name), covers, s.Ago(h.CreateTime), resource.ActorName(h.Actor), h.Reason)
	}
	return term.View{Table: t}
}

func place(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create NAME", Short: "Place a legal hold", Args: cobra.ExactArgs(1),
		Long:    "While a hold exists, no record of the tenant is deleted, and the tenant can be neither shredded nor deleted.",
		Example: "  csm audit retention hold create case-2027-14 -T acme --reason 'preservation notice of 12 January'"}
	return scoped(a, c, systemHold, func(s *cli.Session, scope string, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		return cli.PrintSend(s, op.PlaceLegalHold(scope, api.NewLegalHold{ID: args[0], Reason: s.Reason}), cli.One(holdsView))
	})
}

func listHolds(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List legal holds", Args: cobra.NoArgs,
		Long:    "Lists the holds of all tenants that you may see. With --tenant, it lists only that tenant's.",
		Example: "  csm audit retention hold list\n  csm audit retention hold list --system"}
	return scoped(a, c, "the holds of the system, which cover all tenants", func(s *cli.Session, scope string, _ []string) error {
		if scope == "system" {
			return cli.PrintItems(s, op.ListSystemLegalHolds(), 0, holdsView)
		}
		r := op.ListLegalHolds(cli.Given(s, "tenant", scope, resource.Tenant("-")))
		return cli.PrintItems(s, r, 0, func(s *cli.Session, holds []api.LegalHold) term.View {
			view := holdsView(s, holds)
			// Only system-wide roles may read these, so an error here is no error of the command.
			if system, _, _, _ := cli.List(s, op.ListSystemLegalHolds(), 1); len(system) > 0 {
				view.Note = "a hold of the system covers all tenants: csm audit retention hold list --system"
			}
			return view
		})
	})
}

func release(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Release a legal hold", Args: cobra.ExactArgs(1),
		Long:    "After the last hold is released, records whose retention period has ended are deleted within the hour.",
		Example: "  csm audit retention hold delete case-2027-14 -T acme --reason 'the case is closed'"}
	return scoped(a, c, systemHold, func(s *cli.Session, scope string, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		name := args[0]
		if !strings.Contains(name, "/legalHolds/") {
			name = scope + "/legalHolds/" + name
		}
		r := op.ReleaseLegalHold(name, api.HoldRelease{Reason: s.Reason})
		return cli.SayConfirmed(s, r, "released the legal hold %s", resource.Last(name))
	})
}

package archivecli

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type legalHold struct {
	Name, Actor, Reason string
	CreateTime          time.Time
}

const systemHold = "a hold of the system, which covers all tenants"

func hold(a *cli.App) *cobra.Command {
	return cli.Group("hold", "Legal holds, which stop all deletion from the archive", place(a), listHolds(a), release(a))
}

func holdTable(s *cli.Session, holds ...legalHold) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "HOLD"}, {Name: "COVERS"}, {Name: "PLACED"}, {Name: "BY"}, {Name: "REASON"}}}
	for _, h := range holds {
		covers, _, _ := strings.Cut(h.Name, "/legalHolds/")
		t.Add(resource.Last(h.Name), covers, s.Ago(h.CreateTime), cli.ActorName(h.Actor), h.Reason)
	}
	return t
}

func place(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "place NAME", Short: "Place a legal hold", Args: cobra.ExactArgs(1),
		Long:    "While a hold exists, no record of the tenant is deleted, and the tenant can be neither shredded nor deleted.",
		Example: "  csm retention hold place case-2027-14 -T acme --reason 'preservation notice of 12 January'"}
	return scoped(a, c, systemHold, func(s *cli.Session, scope string, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		ans, err := s.Post(scope+"/legalHolds", map[string]string{"id": args[0], "reason": s.Reason})
		if err != nil || s.DryRun {
			return err
		}
		var h legalHold
		if err := cli.Decode(ans.Body, &h); err != nil {
			return err
		}
		return s.Print(ui.View{Object: ans.Body, Table: holdTable(s, h)})
	})
}

func listHolds(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List legal holds", Args: cobra.NoArgs,
		Long:    "Lists the holds of all tenants that you may see. With --tenant, it lists only that tenant's.",
		Example: "  csm retention hold list\n  csm retention hold list --system"}
	return scoped(a, c, "the holds of the system, which cover all tenants", func(s *cli.Session, scope string, _ []string) error {
		if scope != "system" && !s.Cmd.Flags().Changed("tenant") {
			scope = resource.Tenant("-")
		}
		items, raws, doc, err := cli.List[legalHold](s, scope+"/legalHolds", nil, 0)
		if err != nil {
			return err
		}
		view := ui.View{Object: doc, Items: raws, Table: holdTable(s, items...)}
		if scope != "system" {
			// Only system-wide roles may read these, so an error here is no error of the command.
			if system, _, _, _ := cli.List[legalHold](s, "system/legalHolds", nil, 1); len(system) > 0 {
				view.Note = "a hold of the system covers all tenants: csm retention hold list --system"
			}
		}
		return s.Print(view)
	})
}

func release(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "release NAME", Short: "Release a legal hold", Args: cobra.ExactArgs(1),
		Long:    "After the last hold is released, records whose retention period has ended are deleted within the hour.",
		Example: "  csm retention hold release case-2027-14 -T acme --reason 'the case is closed'"}
	return scoped(a, c, systemHold, func(s *cli.Session, scope string, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		name := args[0]
		if !strings.Contains(name, "/legalHolds/") {
			name = scope + "/legalHolds/" + name
		}
		if _, err := s.PostConfirmed(name+":release", map[string]string{"reason": s.Reason}); err != nil || s.DryRun {
			return err
		}
		s.Say("released the legal hold %s", resource.Last(name))
		return nil
	})
}

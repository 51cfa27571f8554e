package systemcli

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
)

// Events is the command events.
func Events(a *cli.App) *cobra.Command {
	var follow bool
	var limit int
	c := &cobra.Command{Use: "events", Short: "Show recent events", Args: cobra.NoArgs,
		Example: "  csm events\n  csm events -f\n  csm events -f -o jsonl"}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "keep running and show new events")
	c.Flags().IntVar(&limit, "limit", 20, "number of events")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if follow {
			return s.Follow("events", s.PrintEvent)
		}
		return printAudit(s, "", limit)
	})
}

// Audit is the noun audit.
func Audit(a *cli.App) *cobra.Command {
	var filter string
	var limit int
	c := &cobra.Command{Use: "search", Short: "Search the audit log", Args: cobra.NoArgs,
		Example: "  csm audit search --filter 'refused=true'\n  csm audit search --filter 'time>-2h AND resource=tenants/default/clusters/prod-eu/'"}
	c.Flags().StringVar(&filter, "filter", "", "actor=, tenant=, command=, resource=, refused=true, time<, time>")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of results; 0 for all")
	return cli.Group("audit", "The audit log", a.Run(c, func(s *cli.Session, _ []string) error { return printAudit(s, filter, limit) }))
}

func printAudit(s *cli.Session, filter string, limit int) error {
	q := url.Values{}
	if filter != "" {
		q.Set("filter", filter)
	}
	type entry struct {
		Revision                                uint64
		Time                                    time.Time
		Actor, Command, Reason, Refused, Tenant string
		Touched                                 []struct{ Type, Name string }
	}
	if s.Streams() {
		return s.Stream("system/auditEntries", q, limit)
	}
	items, raws, doc, err := cli.List[entry](s, "system/auditEntries", q, limit)
	if err != nil {
		return err
	}
	t := &ui.Table{Columns: []ui.Column{{Name: "WHEN"}, {Name: "WHO"}, {Name: "COMMAND"}, {Name: "RESOURCE"}, {Name: "RESULT", Style: cli.StateStyle}, {Name: "REASON"}, {Name: "REVISION", Wide: true, Right: true}}}
	for i := len(items) - 1; i >= 0; i-- { // the newest last, as in a log
		e := items[i]
		what, result := "", "done"
		if len(e.Touched) > 0 {
			what = e.Touched[0].Name
			if n := len(e.Touched); n > 1 {
				what += fmt.Sprintf(" +%d", n-1)
			}
		}
		if e.Refused != "" {
			result = "refused: " + e.Refused
		}
		command := e.Command[strings.LastIndexByte(e.Command, '.')+1:]
		t.Add(s.Ago(e.Time), cli.ActorName(e.Actor), command, what, result, e.Reason, fmt.Sprint(e.Revision))
	}
	return s.Print(ui.View{Object: doc, Items: raws, Table: t})
}

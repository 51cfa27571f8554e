package databasecli

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type campaign struct {
	Name, Title, State               string
	Logins, Kept, Revoked, Undecided int
	DueTime                          time.Time
}

type item struct {
	Role, Source, Holder, Owner, Decision, Decider, Outcome string
	MemberOf, Access                                        []string
	SinceTime, LastUseTime                                  time.Time
}

func review(a *cli.App) *cobra.Command {
	return cli.Group("review", "Review who has access to a ring", startReview(a), listReviews(a), getReview(a),
		decide(a, "keep", "Record that a login keeps its access"), decide(a, "revoke", "End the access of a login"),
		closeReview(a), exportReview(a))
}

func reviewName(cluster, arg string) string { return cluster + "/accessReviews/" + resource.Last(arg) }

func campaigns(s *cli.Session, all ...campaign) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "NAME"}, {Name: "STATE"}, {Name: "DUE"}, {Name: "KEPT", Right: true},
		{Name: "REVOKED", Right: true}, {Name: "UNDECIDED", Right: true}, {Name: "TITLE"}}}
	for _, r := range all {
		t.Add(resource.Last(r.Name), r.State, ago(s, r.DueTime), strconv.Itoa(r.Kept), strconv.Itoa(r.Revoked), strconv.Itoa(r.Undecided), r.Title)
	}
	return t
}

func items(s *cli.Session, all ...item) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "ROLE"}, {Name: "SOURCE"}, {Name: "OWNER"}, {Name: "SINCE"}, {Name: "LAST USE"},
		{Name: "DECISION"}, {Name: "DECIDER", Wide: true}, {Name: "HOLDER", Wide: true}, {Name: "ACCESS"}}}
	for _, i := range all {
		decision := cmp.Or(i.Decision, "-")
		if i.Outcome != "" {
			decision += " (" + i.Outcome + ")"
		}
		t.Add(i.Role, i.Source, cmp.Or(i.Owner, "-"), ago(s, i.SinceTime), ago(s, i.LastUseTime), decision, i.Decider, i.Holder,
			strings.ReplaceAll(cli.NamesCell(i.Access), `"`, ""))
	}
	return t
}

// printOne prints the answer to a change as a table of one row.
func printOne[T any](s *cli.Session, table func(*cli.Session, ...T) *ui.Table, answer *cli.Answer, err error) error {
	if err != nil || s.DryRun {
		return err
	}
	var one T
	if err := cli.Decode(answer.Body, &one); err != nil {
		return err
	}
	return s.Print(ui.View{Object: answer.Body, Table: table(s, one)})
}

func startReview(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "start NAME", Short: "Start a review of all roles that can log in", Args: cobra.ExactArgs(1),
		Long: "The review also lists the roles that CSM does not own.", Example: "  csm db review start 2026-q4 -c prod-eu --due 14d"}
	title := c.Flags().String("title", "", "title (default: the name)")
	due := c.Flags().String("due", "14d", "time after which csm status reports the review as overdue")
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		answer, err := s.Post(cluster+"/accessReviews", map[string]any{"id": args[0], "title": *title, "dueIn": *due})
		return printOne(s, campaigns, answer, err)
	})
}

func listReviews(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the access reviews of a ring", Args: cobra.NoArgs,
		Long: "The newest 50 closed reviews are kept.", Example: "  csm db review list -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		all, raws, doc, err := cli.List[campaign](s, cluster+"/accessReviews", nil, 0)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: campaigns(s, all...)})
	})
}

func getReview(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show who has what, since when, and its last use", Args: cobra.ExactArgs(1),
		Long:    "Security officers and auditors see all logins. Other users see those that they own.",
		Example: "  csm db review get 2026-q4 -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		all, raws, doc, err := cli.List[item](s, reviewName(cluster, args[0])+"/items", nil, 0)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: items(s, all...)})
	})
}

func decide(a *cli.App, decision, short string) *cobra.Command {
	c := &cobra.Command{Use: decision + " NAME ROLE", Short: short, Args: cobra.ExactArgs(2),
		Long:    "The role's owner or a security officer decides. --reason becomes the comment of the decision.",
		Example: "  csm db review " + decision + " 2026-q4 alice@corp -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		send := s.Post
		if decision == "revoke" {
			send = s.PostConfirmed
		}
		answer, err := send(reviewName(cluster, args[0])+":decide", map[string]any{"role": args[1], "decision": decision, "comment": s.Reason})
		return printOne(s, items, answer, err)
	})
}

func closeReview(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "close NAME", Short: "Close an access review", Args: cobra.ExactArgs(1),
		Long: "Undecided logins keep their access, and the result says so.", Example: "  csm db review close 2026-q4 -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		answer, err := s.PostConfirmed(reviewName(cluster, args[0])+":close", nil)
		return printOne(s, campaigns, answer, err)
	})
}

func exportReview(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "export NAME", Short: "Write a review with all its decisions to stdout", Args: cobra.ExactArgs(1),
		Long: "Writes CSV, or JSON with -o json.", Example: "  csm db review export 2026-q4 -c prod-eu > 2026-q4.csv"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		format := "csv"
		if s.Format() == "json" {
			format = "json"
		}
		answer, err := s.Get(reviewName(cluster, args[0])+":export", url.Values{"format": {format}})
		if err == nil {
			_, err = s.Out.Write(answer.Body)
		}
		return err
	})
}

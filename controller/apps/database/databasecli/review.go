package databasecli

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func review(a *cli.App) *cobra.Command {
	return cli.Group("review", "Review who has access to a cluster", startReview(a), listReviews(a), getReview(a),
		decide(a, "keep", "Record that a login keeps its access"), decide(a, "revoke", "End the access of a login"),
		closeReview(a), exportReview(a))
}

func reviewName(cluster, arg string) string { return cluster + "/accessReviews/" + resource.Last(arg) }

func reviewsView(s *cli.Session, all []api.AccessReview) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "NAME"}, {Name: "STATE"}, {Name: "DUE"}, {Name: "KEPT", Right: true},
		{Name: "REVOKED", Right: true}, {Name: "UNDECIDED", Right: true}, {Name: "TITLE"}}}
	for _, r := range all {
		t.Add(resource.Last(r.Name), r.State, ago(s, r.DueTime), strconv.Itoa(r.Kept), strconv.Itoa(r.Revoked), strconv.Itoa(r.Undecided), r.Title)
	}
	return term.View{Table: t}
}

func itemsView(s *cli.Session, all []api.AccessReviewItem) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "ROLE"}, {Name: "SOURCE"}, {Name: "OWNER"}, {Name: "SINCE"}, {Name: "LAST USE"},
		{Name: "DECISION"}, {Name: "DECIDER", Wide: true}, {Name: "HOLDER", Wide: true}, {Name: "ACCESS"}}}
	for _, i := range all {
		decision := cmp.Or(i.Decision, "-")
		if i.Outcome != "" {
			decision += " (" + i.Outcome + ")"
		}
		t.Add(i.Role, i.Source, cmp.Or(i.Owner, "-"), ago(s, i.SinceTime), ago(s, i.LastUseTime), decision, i.Decider, i.Holder,
			strings.ReplaceAll(strings.Join(i.Access, "; "), `"`, ""))
	}
	return term.View{Table: t}
}

func startReview(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "start NAME", Short: "Start a review of all roles that can log in", Args: cobra.ExactArgs(1),
		Long: "The review also lists the roles that CSM does not own.", Example: "  csm db review start 2026-q4 -c prod-eu --due 14d"}
	title := c.Flags().String("title", "", "title (default: the name)")
	due := c.Flags().String("due", "14d", "time after which csm status reports the review as overdue")
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		body := api.NewAccessReview{ID: args[0], Title: *title, DueIn: *due}
		return cli.PrintSend(s, op.CreateAccessReview(cluster, body), cli.One(reviewsView))
	})
}

func listReviews(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the access reviews of a cluster", Args: cobra.NoArgs,
		Long: "The newest 50 closed reviews are kept.", Example: "  csm db review list -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		return cli.PrintItems(s, op.ListAccessReviews(cluster), 0, reviewsView)
	})
}

func getReview(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show who has what, since when, and its last use", Args: cobra.ExactArgs(1),
		Long:    "Security officers and auditors see all logins. Other users see those that they own.",
		Example: "  csm db review get 2026-q4 -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		return cli.PrintItems(s, op.ListAccessReviewItems(reviewName(cluster, args[0])), 0, itemsView)
	})
}

func decide(a *cli.App, decision, short string) *cobra.Command {
	c := &cobra.Command{Use: decision + " NAME ROLE", Short: short, Args: cobra.ExactArgs(2),
		Long:    "The role's owner or a security officer decides. --reason becomes the comment of the decision.",
		Example: "  csm db review " + decision + " 2026-q4 alice@corp -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		r := op.DecideAccessReview(reviewName(cluster, args[0]), api.AccessDecision{Role: args[1], Decision: decision, Comment: s.Reason})
		if decision == "revoke" {
			return cli.PrintConfirmed(s, r, cli.One(itemsView))
		}
		return cli.PrintSend(s, r, cli.One(itemsView))
	})
}

func closeReview(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "close NAME", Short: "Close an access review", Args: cobra.ExactArgs(1),
		Long: "Undecided logins keep their access, and the result says so.", Example: "  csm db review close 2026-q4 -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		return cli.PrintConfirmed(s, op.CloseAccessReview(reviewName(cluster, args[0])), cli.One(reviewsView))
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
		file, _, err := cli.Get(s, op.ExportAccessReview(reviewName(cluster, args[0]), op.ExportAccessReviewQuery{Format: format}))
		if err == nil {
			_, err = s.Out.Write(file)
		}
		return err
	})
}

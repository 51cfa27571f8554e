package commands

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

// groups sorts the top-level commands for `csm --help`.
var groups = []struct{ title, commands string }{
	{"Clusters", "cluster node protection migration rollout rotation"},
	{"Applications", "app db bundle gateway pipeline"},
	{"Certificates", "certificate ca acme inventory"},
	{"People", "user access approval tenant account context"},
	{"Audit and alerts", "audit compliance report notify"},
	{"Controllers", "system backup key job"},
}

// firstDay opens `csm --help`.
const firstDay = `  csm-controller dev              # start a trial; it prints the next steps
  csm examine 10.0.0.1            # show how safe a cluster is, without setup
  csm login ada                   # log in to your controllers
  csm cluster create prod --ca root               # add a cluster
  csm cluster join-command prod/n1 --ip 10.0.0.1  # join a node
  csm cluster adopt prod          # if it has TLS: take over its certificates
  csm cluster secure prod         # turn on TLS and logins while it runs
  csm db grant -c prod --app web --keyspace shop  # connect an application
  csm status                      # is it fine?
  csm doctor                      # if not: each problem, and what to do`

// guesses are the words that people try for a command, where its name alone would not find it first.
var guesses = map[string][]string{
	"cluster get":   {"status"},
	"node renew":    {"renew"},
	"rotation plan": {"rotate"},
	"user link":     {"web", "ui", "browser"},
}

func addSuggestions(root *cobra.Command) {
	for path, words := range guesses {
		c, _, _ := root.Find(strings.Fields(path))
		c.SuggestFor = append(c.SuggestFor, words...)
	}
}

// under adds further commands below a noun.
func under(noun func(*cli.App) *cobra.Command, more ...func(*cli.App) *cobra.Command) func(*cli.App) *cobra.Command {
	return func(a *cli.App) *cobra.Command {
		c := noun(a)
		for _, sub := range more {
			c.AddCommand(sub(a))
		}
		return c
	}
}

// useOverview replaces the help of the root, unless -v asks for all commands and flags.
func useOverview(root *cobra.Command) {
	root.Example = firstDay
	full := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c != root || root.Flag("verbose").Changed {
			full(c, args)
			return
		}
		fmt.Fprint(c.OutOrStdout(), overview(root))
	})
}

func overview(root *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s.\n\nStart here:\n%s\n", root.Short, firstDay)
	var shown, others []string
	for _, g := range groups {
		fmt.Fprintf(&b, "\n%s:\n", g.title)
		for name := range strings.FieldsSeq(g.commands) {
			c, _, _ := root.Find([]string{name})
			fmt.Fprintf(&b, "  %-12s %s\n", name, c.Short)
			shown = append(shown, name)
		}
	}
	for _, c := range root.Commands() {
		if c.IsAvailableCommand() && !slices.Contains(shown, c.Name()) && !strings.Contains(firstDay, "csm "+c.Name()+" ") {
			others = append(others, c.Name())
		}
	}
	fmt.Fprintf(&b, "\nOthers: %s\n\n", strings.Join(others, ", "))
	return b.String() + "Use \"csm COMMAND --help\" for more. Add -v to see the global flags,\nsuch as -c CLUSTER, -o json and --dry-run.\n"
}

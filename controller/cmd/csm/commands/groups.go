package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// groups sorts the top-level commands for `csm --help`.
var groups = []struct{ title, commands string }{
	{"See what is going on", "status doctor why check events job service-level forecast"},
	{"Rings and nodes", "cluster node push pod-rule rollout rotation migration trust gateway emergency"},
	{"Certificates and CAs", "certificate inventory scan app bundle request acme pipeline template policy ca ceremony offline"},
	{"People and tenants", "login logout whoami account user session apikey trust-rule group role access approval tenant directory db"},
	{"Audit and notifications", "audit compliance finding report notify retention ledger"},
	{"Keys", "key hsm vault"},
	{"Controllers", "system backup upgrade drill"},
	{"This program", "context get api version completion help"},
}

func group(root *cobra.Command) {
	for _, g := range groups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title + ":"})
		for _, c := range root.Commands() {
			if slices.Contains(strings.Fields(g.commands), c.Name()) {
				c.GroupID = g.title
			}
		}
	}
	last := groups[len(groups)-1].title
	root.SetHelpCommandGroupID(last)
	root.SetCompletionCommandGroupID(last)
}

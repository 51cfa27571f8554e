package logincli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// APIKey returns the `csm user apikey` command.
func APIKey(a *cli.App) *cobra.Command {
	return cli.Group("apikey", "API keys, with which programs act for a user", apiKeyCreate(a), apiKeyList(a), apiKeyDelete(a))
}

func apiKeyCreate(a *cli.App) *cobra.Command {
	var user, scope string
	var permissions []string
	var ttl cli.Span
	c := &cobra.Command{Use: "create LABEL", Short: "Create an API key, and print it once", Args: cobra.ExactArgs(1),
		Long: "The key has the roles of its user. --permission and --scope narrow them.\n" +
			"Pass the key to csm in CSM_API_KEY or with --api-key-file, and to REST as a bearer token.",
		Example: "  csm user apikey create monitoring --permission '*:list,*:get' > monitoring.key\n" +
			"  csm user apikey create 'deploy pipeline' --user ci --scope tenants/default --ttl 30d"}
	c.Flags().StringVar(&user, "user", "", "local user that the key acts for (default: you)")
	c.Flags().StringSliceVar(&permissions, "permission", nil,
		"allow only these permissions, such as certificate:issue or *:list")
	c.Flags().StringVar(&scope, "scope", "", "allow only tenants/T, tenants/T/clusters/C or tenants/T/applications/A")
	c.Flags().Var(&ttl, "ttl", "lifetime of the key (default 90d; with only gateway:serve, 90d from its last use)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		// An unset variable in a script must not produce a key without limits.
		if c.Flags().Changed("scope") && scope == "" || c.Flags().Changed("permission") && len(permissions) == 0 {
			return fault.New(fault.Invalid, "usage", "--scope or --permission is empty").
				Do("give it a value, or leave it out for a key without that limit")
		}
		for i := range permissions {
			permissions[i] = strings.TrimSpace(permissions[i])
		}
		body := api.NewAPIKey{Label: args[0], Permissions: permissions, Scope: scope, TTL: ttl.String()}
		switch {
		case user != "":
			return asTyped(user, cli.PrintSend(s, op.CreateAPIKey(userName(user), body), newKeyView))
		case s.HasSession():
			return cli.PrintSend(s, op.CreateOwnAPIKey(body), newKeyView)
		}
		return fault.New(fault.Invalid, "usage", "an API key acts for a user, and you are not logged in as one").
			Do("add --user NAME; `csm user create NAME --no-password` creates a user for a program")
	})
}

func newKeyView(s *cli.Session, k api.APIKey) term.View {
	life := "expires " + s.At(k.ExpireTime)
	if k.Renews {
		life = "lasts while it is in use"
	}
	s.Say("created the API key %s, which %s; it is not shown again", resource.Last(k.Name), life)
	return term.View{Text: k.Key + "\n"}
}

func apiKeyList(a *cli.App) *cobra.Command {
	var o owner
	c := &cobra.Command{Use: "list", Short: "List your API keys, or those of other users", Args: cobra.NoArgs,
		Long: "The time of last use is accurate to an hour.", Example: "  csm user apikey list\n  csm user apikey list --all"}
	o.addFlags(c)
	columns := []term.Column{{Name: "ID"}, {Name: "LABEL"}, {Name: "USER"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "EXPIRES"}, {Name: "LAST USED"}, {Name: "LIMITS"}, {Name: "CREATED", Wide: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		r := listOf(s, o, op.ListOwnAPIKeys, op.ListUserAPIKeys, op.ListAPIKeys)
		return asTyped(o.user, cli.PrintList(s, r, columns, func(k api.APIKey) []string {
			return []string{resource.Last(k.Name), k.Label, strings.TrimPrefix(k.Subject, "user:"), k.State, s.Ago(k.ExpireTime),
				agoOrNever(s, k.LastUseTime), strings.TrimSpace(k.Scope + " " + strings.Join(k.Permissions, ",")), s.Ago(k.CreateTime)}
		}))
	})
}

func apiKeyDelete(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete ID", Short: "Delete an API key; it stops working at once",
		Long: "ID is the key's ID from `csm user apikey list`, or the key itself.\n" +
			"The keys, login links and join tokens that were made with it end too.", Args: cobra.ExactArgs(1),
		Example: "  csm user apikey delete 7hq2mc4xk5tdw3yz"}
	orphan := c.Flags().Bool("orphan", false, "keep what was made with this key, such as its own successor")
	return a.Run(c, func(s *cli.Session, args []string) error {
		id, _, _ := strings.Cut(strings.TrimPrefix(resource.Last(args[0]), "csmk_"), "_") // the secret stays out of the URL
		err := ownOrAny(s, op.DeleteOwnAPIKey("account/apiKeys/"+id, op.DeleteOwnAPIKeyQuery{Orphan: *orphan}),
			op.DeleteAPIKey("system/apiKeys/"+id, op.DeleteAPIKeyQuery{Orphan: *orphan}))
		return done(s, err, "deleted the API key %s", id)
	})
}

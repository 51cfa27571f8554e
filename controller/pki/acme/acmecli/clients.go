package acmecli

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func createKey(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create DIRECTORY", Short: "Create a key with which clients register, and print it once",
		Long:    "A client needs the key only to register. Its account keeps working after the key has expired.",
		Example: "  csm acme key create server\n  csm acme key create server --app orders --uses 20 --ttl 30d"}
	app := c.Flags().String("app", "", "limit the accounts to this application's names, and add its SPIFFE ID to their certificates")
	uses := c.Flags().Uint32("uses", 1, "how many accounts the key can register")
	ttl := c.Flags().String("ttl", "7d", "how long the key can register accounts")
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		// An unset variable in a script must not produce a key for all names.
		if c.Flags().Changed("app") && *app == "" || *uses == 0 {
			return fault.New(fault.Invalid, "usage", "--app is empty, or --uses is 0").Do("give it a value, or leave it out")
		}
		r := op.CreateACMEKey(name, api.NewACMEKey{Application: *app, Uses: int(*uses), TTL: *ttl})
		return cli.PrintSend(s, r, func(s *cli.Session, k api.ACMEKey) (v term.View) {
			v.Pairs.Add("key id", "%s", k.KeyID)
			v.Pairs.Add("hmac key", "%s", k.HmacKey)
			s.Say("the key expires %s; it is not shown again", s.At(k.ExpireTime))
			return v
		})
	})
}

func listKeys(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list DIRECTORY", Short: "List the keys that are not used up", Example: "  csm acme key list server"}
	columns := []term.Column{{Name: "ID"}, {Name: "APPLICATION"}, {Name: "USES LEFT", Right: true}, {Name: "EXPIRES"}, {Name: "CREATED BY"}}
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		return cli.PrintList(s, op.ListACMEKeys(name), columns, func(k api.ACMEKey) []string {
			return []string{k.KeyID, resource.Last(k.Application), strconv.Itoa(k.UsesLeft), s.Ago(k.ExpireTime),
				resource.ActorName(k.CreatedBy)}
		})
	})
}

func deleteKey(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete DIRECTORY ID", Short: "Delete a key", Long: "The accounts that it has registered stay.",
		Example: "  csm acme key delete server 7hq2mc4xk5tdw3yz6rbn2fj4ae"}
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		return deleteWith(s, cli.SaySend, "key", op.DeleteACMEKey(name+"/acmeKeys/"+resource.Last(c.Flags().Arg(1))))
	})
}

func listAccounts(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list DIRECTORY", Short: "List the accounts of a directory", Example: "  csm acme account list server"}
	columns := []term.Column{{Name: "ID"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "APPLICATION"}, {Name: "CONTACT"},
		{Name: "LAST ORDER"}, {Name: "KEY", Wide: true}, {Name: "CLIENT", Wide: true}}
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		return cli.PrintList(s, op.ListACMEAccounts(name), columns, func(account api.ACMEAccount) []string {
			return []string{resource.Last(account.Name), account.State, resource.Last(account.Application),
				strings.ReplaceAll(strings.Join(account.Contact, ","), "mailto:", ""), cmp.Or(s.Ago(account.LastOrderTime), "never"),
				account.BindingKey, account.Client}
		})
	})
}

func deleteAccount(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete DIRECTORY ID", Short: "Delete an account",
		Long:    "Its certificates stay valid. In an open directory, the client can register again without a key.",
		Example: "  csm acme account delete server k5tdw3yz6rbn2fj4ae7hq2mc4x"}
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		id := strings.TrimPrefix(resource.Last(c.Flags().Arg(1)), "acme:")
		return deleteWith(s, cli.SayConfirmed, "account", op.DeleteACMEAccount(name+"/acmeAccounts/"+id))
	})
}

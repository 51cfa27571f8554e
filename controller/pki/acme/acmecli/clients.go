package acmecli

import (
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type key struct {
	KeyID, HMACKey, Application, CreatedBy string
	UsesLeft                               int
	ExpireTime                             time.Time
}

func createKey(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create DIRECTORY", Short: "Create a key with which clients register, and print it once",
		Long:    "A client needs the key only to register. Its account keeps working after the key has expired.",
		Example: "  csm acme key create server\n  csm acme key create server --app orders --uses 20 --ttl 30d"}
	app := c.Flags().String("app", "", "limit the accounts to this application's names, and add its SPIFFE ID to their certificates")
	uses := c.Flags().Uint32("uses", 1, "how many accounts the key can register")
	ttl := c.Flags().String("ttl", "7d", "how long the key can register accounts")
	return withDirectory(a, c, func(s *cli.Session, name string, _ []string) error {
		// An unset variable in a script must not produce a key for all names.
		if c.Flags().Changed("app") && *app == "" || *uses == 0 {
			return fault.New(fault.Invalid, "usage", "--app is empty, or --uses is 0").Do("give it a value, or leave it out")
		}
		answer, err := s.Post(name+"/acmeKeys", map[string]any{"application": *app, "uses": *uses, "ttl": *ttl})
		if err != nil || s.DryRun {
			return err
		}
		var k key
		if err := cli.Decode(answer.Body, &k); err != nil {
			return err
		}
		var p ui.Pairs
		p.Add("key id", "%s", k.KeyID)
		p.Add("hmac key", "%s", k.HMACKey)
		s.Say("the key expires %s; it is not shown again", s.At(k.ExpireTime))
		return s.Print(ui.View{Object: answer.Body, Pairs: p})
	})
}

func listKeys(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list DIRECTORY", Short: "List the keys that are not used up", Example: "  csm acme key list server"}
	return withDirectory(a, c, func(s *cli.Session, name string, _ []string) error {
		all, raws, doc, err := cli.List[key](s, name+"/acmeKeys", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "ID"}, {Name: "APPLICATION"}, {Name: "USES LEFT", Right: true}, {Name: "EXPIRES"},
			{Name: "CREATED BY"}}}
		for _, k := range all {
			t.Add(k.KeyID, resource.Last(k.Application), strconv.Itoa(k.UsesLeft), s.Ago(k.ExpireTime), cli.ActorName(k.CreatedBy))
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func deleteKey(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete DIRECTORY ID", Short: "Delete a key", Long: "The accounts that it has registered stay.",
		Example: "  csm acme key delete server 7hq2mc4xk5tdw3yz6rbn2fj4ae"}
	return withDirectory(a, c, func(s *cli.Session, name string, args []string) error {
		return deleteWith(s, s.Send, "key", name+"/acmeKeys/"+resource.Last(args[0]))
	})
}

func listAccounts(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list DIRECTORY", Short: "List the accounts of a directory", Example: "  csm acme account list server"}
	return withDirectory(a, c, func(s *cli.Session, name string, _ []string) error {
		all, raws, doc, err := cli.List[struct {
			Name, State, Client, Application, BindingKey string
			Contact                                      []string
			LastOrderTime                                time.Time
		}](s, name+"/acmeAccounts", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "ID"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "APPLICATION"}, {Name: "CONTACT"},
			{Name: "LAST ORDER"}, {Name: "KEY", Wide: true}, {Name: "CLIENT", Wide: true}}}
		for _, account := range all {
			ordered := "never"
			if !account.LastOrderTime.IsZero() {
				ordered = s.Ago(account.LastOrderTime)
			}
			t.Add(resource.Last(account.Name), account.State, resource.Last(account.Application),
				strings.ReplaceAll(strings.Join(account.Contact, ","), "mailto:", ""), ordered, account.BindingKey, account.Client)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func deleteAccount(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete DIRECTORY ID", Short: "Delete an account",
		Long:    "Its certificates stay valid. In an open directory, the client can register again without a key.",
		Example: "  csm acme account delete server k5tdw3yz6rbn2fj4ae7hq2mc4x"}
	return withDirectory(a, c, func(s *cli.Session, name string, args []string) error {
		return deleteWith(s, s.SendConfirmed, "account", name+"/acmeAccounts/"+strings.TrimPrefix(resource.Last(args[0]), "acme:"))
	})
}

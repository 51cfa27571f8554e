package keyringcli

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func locations(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "locations", Short: "Show where each private key is: in an HSM, in Vault, sealed, or in a file",
		Args: cobra.NoArgs, Example: "  csm key locations\n  csm key locations -o wide",
		Long: "The list shows where CSM put each key. To check that a token still has a key, run `csm key hsm keys`.\n" +
			"With -o wide, it also says why a key is outside an HSM or Vault."}
	columns := []term.Column{{Name: "PURPOSE"}, {Name: "OWNER"}, {Name: "PLACE"}, {Name: "KEYS", Right: true}, {Name: "ALGORITHM"},
		{Name: "DETAIL"}, {Name: "WHY OUTSIDE", Wide: true}}
	shorten := strings.NewReplacer("tenants/", "", "system/authorities/", "", "system/controllers/", "", "authorities/", "",
		"issuers/", "", "clusters/", "")

	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListKeyLocations(), columns, func(k api.PrivateKey) []string {
			count := ""
			if k.Count > 0 {
				count = strconv.Itoa(k.Count)
			}
			return []string{k.Purpose, shorten.Replace(k.Owner), k.Place, count, k.Algorithm, k.Detail, k.Reason}
		})
	})
}

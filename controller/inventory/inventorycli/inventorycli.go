// Package inventorycli is `csm inventory`.
package inventorycli

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

func placeOf(u api.InventoryUse) string {
	if u.Source == "network" {
		return u.Location
	}
	return cli.Short(u.Resource) + ":" + u.Location
}

func ownerOf(i api.InventoryItem) string {
	return cmp.Or(strings.Join(i.Owners, ", "), cli.Short(cmp.Or(i.Application, i.Cluster)), "-")
}

func statusOf(i api.InventoryItem) string {
	if i.Revoked {
		return i.Status + ", revoked"
	}
	if i.Missing != "" {
		return i.Status + ", incomplete"
	}
	return i.Status
}

// Command returns the `csm inventory` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("inventory", "All certificates and expiry dates; network scans and forecasts",
		list(a), get(a), expiries(a))
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list [WORD]", Short: "List certificates, the first to expire first", Args: cobra.MaximumNArgs(1),
		Long:    "WORD is a part of a name, a path or an address. With --cluster, it lists only that cluster's certificates.",
		Example: "  csm inventory list --status unmanaged --expires-within 30d\n  csm inventory list 10.2.0.7"}
	f := c.Flags()
	terms := []struct {
		field string
		value *string
	}{
		{"status=", f.String("status", "", "managed, issued or unmanaged")},
		{"source=", f.String("source", "", "store, file, import or network")},
		{"owner=", f.String("owner", "", "an owner, such as group:dba")},
		{"notAfter<", f.String("expires-within", "", "a time such as 30d; includes expired certificates that are still used")},
	}
	limit := f.Int("limit", 1000, "most certificates to list; 0 lists all")
	return a.Run(c, func(s *cli.Session, args []string) error {
		var filter []string
		for _, t := range terms {
			if *t.value != "" {
				filter = append(filter, t.field+strconv.Quote(*t.value))
			}
		}
		if s.Cmd.Flags().Changed("cluster") {
			filter = append(filter, "cluster="+strconv.Quote(a.Cluster))
		}
		for _, word := range args {
			filter = append(filter, strconv.Quote(word))
		}
		all, raws, doc, err := cli.List(s, op.ListInventory(s.TenantName()).With(op.Filter(strings.Join(filter, " "))), *limit)
		if err != nil {
			return err
		}
		view := term.View{Object: doc, Items: raws, Table: table(s, all)}
		if len(all) == *limit && *limit > 0 {
			view.Note = "there may be more; --limit 0 lists all"
		}
		return s.Print(view)
	})
}

func table(s *cli.Session, all []api.InventoryItem) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "SHA256"}, {Name: "SUBJECT"}, {Name: "EXPIRES"}, {Name: "STATUS"}, {Name: "OWNER"},
		{Name: "USED AT"}, {Name: "SINCE"}, {Name: "ISSUER", Wide: true}}}
	for _, i := range all {
		where := "-"
		if len(i.Uses) > 0 {
			where = placeOf(i.Uses[0])
		}
		where += few.AndMore(i.UseCount - 1)
		t.Add(cli.Finger(i.SHA256), cmp.Or(i.Subject, cli.NamesCell(i.DNS, i.IPs, i.URIs)), s.Ago(i.NotAfter), statusOf(i), ownerOf(i),
			where, s.Ago(i.Since), i.Issuer)
	}
	return t
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get SHA256", Short: "Show a certificate and every place where it is used", Args: cobra.ExactArgs(1),
		Long: "The start of the fingerprint is enough. -o json includes the certificate as PEM.", Example: "  csm inventory get 9f2c01ab"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := find(s, args[0])
		if err != nil {
			return err
		}
		i, raw, err := cli.Get(s, op.GetInventoryItem(name))
		if err != nil {
			return err
		}
		var p term.Pairs
		for _, pair := range [][2]string{{"sha256", i.SHA256}, {"subject", i.Subject}, {"issuer", i.Issuer}, {"key", i.KeyAlgorithm},
			{"names", strings.Join(slices.Concat(i.DNS, i.IPs, i.URIs), ", ")}, {"expires", s.At(i.NotAfter)},
			{"status", statusOf(i)}, {"owner", ownerOf(i)}} {
			p.Add(pair[0], "%s", pair[1])
		}
		if i.Missing != "" {
			p.Add("missing", "%s", i.Missing)
		}
		for _, u := range i.Uses {
			p.Add(u.Source, "%s since %s", placeOf(u), s.At(u.Since))
		}
		return s.Print(term.View{Object: raw, Pairs: p})
	})
}

// find returns the full name of the one certificate whose fingerprint begins with arg.
func find(s *cli.Session, arg string) (string, error) {
	if strings.HasPrefix(arg, "tenants/") {
		return arg, nil
	}
	prefix := strings.ToLower(strings.ReplaceAll(arg, ":", ""))
	if len(prefix) == 64 {
		return s.NameIn("inventory", prefix), nil
	}
	all, _, _, err := cli.List(s, op.ListInventory(s.TenantName()).With(op.Filter(strconv.Quote(prefix))), 0)
	all = slices.DeleteFunc(all, func(i api.InventoryItem) bool { return !strings.HasPrefix(resource.Last(i.Name), prefix) })
	switch {
	case err != nil:
		return "", err
	case len(all) == 0:
		return "", fault.New(fault.NotFound, "no-certificate", "no fingerprint in the inventory begins with %q", arg).
			Do("search by name with `csm inventory list WORD`")
	case len(all) > 1:
		return "", fault.New(fault.Invalid, "ambiguous", "%d fingerprints begin with %q", len(all), arg).Do("give more digits")
	}
	return all[0].Name, nil
}

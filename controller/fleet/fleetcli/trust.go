package fleetcli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/pki/authority/authoritycli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func ruleText(r *api.Rule) string {
	if r == nil || len(r.DNS)+len(r.Networks) == 0 {
		return "each join is asked"
	}
	words := append(append([]string{}, r.DNS...), r.Networks...)
	if r.FirstNodes > 0 {
		words = append(words, fmt.Sprintf("first %d alone", r.FirstNodes))
	}
	if r.AnySource {
		words = append(words, "from any address")
	}
	return strings.Join(words, " ")
}

// Trust is the noun trust.
func Trust(a *cli.App) *cobra.Command {
	return cli.Group("trust", "Trusted CAs of clusters", trustList(a), trustGet(a), anchorAdd(a), anchorRemove(a))
}

// TrustName reads a trust domain's name: full, short, or that of the context's cluster when empty.
func TrustName(s *cli.Session, arg string) (string, error) {
	if strings.HasPrefix(arg, "tenants/") {
		return arg, nil
	}
	c, err := s.ClusterName(arg)
	return trustDomainOf(c), err
}

func trustDomainOf(cluster string) string {
	return resource.TrustDomain(resource.Segment(cluster, "tenants"), resource.Last(cluster))
}

func anchorTable(s *cli.Session, anchors []api.Anchor) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "TRUST"}, {Name: "ANCHOR"}, {Name: "KIND"},
		{Name: "STATE", Style: cli.StateStyle}, {Name: "SUBJECT"}, {Name: "CA EXPIRES", Style: cli.Expiry},
		{Name: "OWNER"}, {Name: "JOIN UNTIL", Style: cli.Expiry}, {Name: "RULE"}, {Name: "REASON", Wide: true}, {Name: "BY", Wide: true}}}
	for _, x := range anchors {
		rule, until := "", ""
		if x.Kind == "external" {
			rule, until = ruleText(x.Rule), s.Ago(x.ExpireTime)
		}
		t.Add(resource.Last(resource.Parent(x.Name)), cli.Finger(x.SHA256), x.Kind, x.State, x.Subject, s.Ago(x.NotAfter),
			x.Owner, until, rule, x.Reason, resource.ActorName(x.Creator))
	}
	return t
}

func trustList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the trust anchors of all clusters", Args: cobra.NoArgs,
		Example: "  csm cluster trust list\n  csm cluster trust list -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintItems(s, op.ListTrustDomains(s.TenantName()), 0, func(s *cli.Session, items []api.TrustDomain) term.View {
			var all []api.Anchor
			for _, d := range items {
				all = append(all, d.Anchors...)
			}
			return term.View{Table: anchorTable(s, all)}
		})
	})
}

func trustGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get [CLUSTER]", Short: "Show the trust anchors of a cluster", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.Complete(a, cli.InTenant(op.ListTrustDomains)),
		Example:           "  csm cluster trust get prod-eu\n  csm cluster trust get prod-eu -o json"}
	return a.On(c, TrustName, func(s *cli.Session, name string) error {
		return cli.PrintGet(s, op.GetTrustDomain(name), func(s *cli.Session, d api.TrustDomain) term.View {
			return term.View{Table: anchorTable(s, d.Anchors)}
		})
	})
}

func anchorAdd(a *cli.App) *cobra.Command {
	var file, owner, expires string
	var rule api.Rule
	c := &cobra.Command{Use: "add-anchor [CLUSTER]", Short: "Register the CA that signed the current certificates of a cluster",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, cli.InTenant(op.ListTrustDomains)),
		Long: "Nodes with a certificate of this CA can join by proving that they hold its key. Hosts join without approval if their names match --dns and --network and\n" +
			"two enrolled nodes see them in the ring. All others wait for `csm node approve`. No truststore changes.",
		Example: "  csm cluster trust add-anchor prod-eu --file corporate-root.pem --owner 'PKI team' --reason 'current CA' --until 720h \\\n" +
			"    --dns '*.prod.example' --network 10.1.0.0/16 --first-nodes 2\n  csm cluster trust add-anchor prod-eu --file root.pem --owner pki@example --reason 'each join is asked' --until 2027-01-31"}
	f := c.Flags()
	f.StringVar(&file, "file", "", "CA certificate, PEM or DER; - for stdin")
	f.StringVar(&owner, "owner", "", "team or person who runs that CA")
	f.StringVar(&expires, "until", "", "end of the registration: a time span like 30d, a date, or a time")
	f.StringSliceVar(&rule.DNS, "dns", nil, "DNS names that need no approval; * matches within one label")
	f.StringSliceVar(&rule.Networks, "network", nil, "networks whose addresses need no approval")
	f.IntVar(&rule.FirstNodes, "first-nodes", 0, "number of nodes (at most 2) that may join before two others can confirm them")
	f.BoolVar(&rule.AnySource, "any-source", false, "accept requests from addresses that are not the node's own (NAT)")
	for _, n := range []string{"file", "owner", "until"} {
		_ = c.MarkFlagRequired(n)
	}
	return a.On(c, TrustName, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		end, err := when(s.Now(), expires)
		if err != nil {
			return err
		}
		pem, err := authoritycli.CertificateFiles(s, file)
		if err != nil {
			return err
		}
		body := api.AnchorBody{PEM: pem, Owner: owner, Reason: s.Reason, ExpireTime: end, Rule: &rule}
		return cli.PrintSend(s, op.AddAnchor(name, body), func(s *cli.Session, v api.Anchor) term.View {
			return term.View{Table: anchorTable(s, []api.Anchor{v}), Note: "compare its SHA-256 with the owner's: " + v.SHA256}
		})
	})
}

// when reads a time span from now, a date (its end) or a time.
func when(now time.Time, v string) (time.Time, error) {
	if d, err := cli.ParseSpan(v); err == nil {
		return now.Add(d).UTC(), nil
	}
	if t, err := time.Parse(time.DateOnly, v); err == nil {
		return t.Add(24*time.Hour - time.Second), nil
	}
	if t, err := time.Parse(time.RFC3339, v); err == nil {
		return t, nil
	}
	return time.Time{}, fault.New(fault.Invalid, "bad-expiry", "%.40q is neither a time span nor a date", v).
		Do("write it like 30d, 720h, 2027-01-31 or 2027-01-31T12:00:00Z")
}

func anchorRemove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remove-anchor CLUSTER SHA256", Short: "Remove the registration of an external CA; no truststore changes",
		Args: cobra.ExactArgs(2), ValidArgsFunction: cli.Complete(a, cli.InTenant(op.ListTrustDomains)),
		Example: "  csm cluster trust remove-anchor prod-eu 9f2c1a --reason 'all nodes have joined' --dry-run\n  csm cluster trust remove-anchor prod-eu 9f2c1a --reason 'all nodes have joined' --plan HASH"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := TrustName(s, args[0])
		if err != nil {
			return err
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		d, _, err := cli.Get(s, op.GetTrustDomain(name))
		if err != nil {
			return err
		}
		x, err := oneAnchor(d, args[1])
		if err != nil {
			return err
		}
		_, raw, err := cli.SendConfirmed(s, op.RemoveAnchor(x.Name, api.Why{Reason: s.Reason}))
		if err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: raw, Text: "removed " + cli.Finger(x.SHA256) + "\n"})
	})
}

func oneAnchor(d api.TrustDomain, prefix string) (api.Anchor, error) {
	var found []api.Anchor
	for _, x := range d.Anchors {
		if strings.HasPrefix(x.SHA256, strings.ToLower(prefix)) && x.Kind == "external" {
			found = append(found, x)
		}
	}
	if len(found) == 1 {
		return found[0], nil
	}
	return api.Anchor{}, fault.New(fault.NotFound, "no-anchor", "%d external anchors of %s begin with %.64q", len(found),
		cli.Short(d.Name), prefix).Do("see `csm cluster trust get %s`", cli.Short(d.Name))
}

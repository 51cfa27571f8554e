// Package authoritycli is `csm ca`.
package authoritycli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun ca.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("ca", "Certificate authorities, and ceremonies for an offline root",
		caList(a), caGet(a), caCreate(a), caUpdate(a), caIssuer(a), caChain(a), caExport(a),
		caRetire(a), caRenew(a), caRekey(a), caCSR(a), caInstall(a), caImport(a), caSign(a), caCrossSign(a), caCrossRemove(a), caCRL(a))
}

func caList(a *cli.App) *cobra.Command {
	var system bool
	c := &cobra.Command{Use: "list", Short: "List CAs", Args: cobra.NoArgs, Example: "  csm ca list\n  csm ca list --system"}
	c.Flags().BoolVar(&system, "system", false, "the CA for identities of controllers, agents and administrators")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if system {
			return cli.PrintItems(s, op.ListSystemAuthorities(), 0, authoritiesView)
		}
		if err := cli.PrintItems(s, op.ListAuthorities(s.TenantName()), 0, authoritiesView); err != nil {
			return err
		}
		sayWaitingRequests(s)
		return nil
	})
}

// sayWaitingRequests adds to a list that is whole without it, so a role that may not read requests gets no error.
func sayWaitingRequests(s *cli.Session) {
	requests, _, _, err := cli.List(s, op.ListIssuerRequests(s.TenantName()), 0)
	if err != nil && !fault.Is(err, fault.Refused) && !fault.Is(err, fault.NotFound) {
		s.Warn([]string{"failed to list the requests that wait for an external CA: " + err.Error()})
	}

	for _, r := range requests {
		ca := resource.Segment(r.Name, "authorities")
		s.Say("the request for %s in %s waits for its answer: csm ca install %s --chain FILE -T %s", ca, r.Region, ca, s.Target.Tenant)
	}
}

func authoritiesView(s *cli.Session, items []api.Authority) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "CA"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "ALGORITHM"},
		{Name: "KEYS"}, {Name: "REGIONS"}, {Name: "ROOT EXPIRES", Style: cli.Expiry}, {Name: "ROOT SHA256", Wide: true},
		{Name: "CREATED"}}}
	for _, i := range items {
		var regions []string
		var root api.Issuer
		for _, is := range i.Issuers {
			if is.Kind == "root" {
				root = is
			} else if is.Kind == "issuing" && is.State == "active" && !slices.Contains(regions, is.Region) {
				regions = append(regions, is.Region)
			}
		}
		if isShredded(i) {
			i.State = "shredded"
		}
		if i.NoKey {
			i.KeyProtection = "none"
		}
		t.Add(resource.Last(i.Name), i.State, signing(i), i.KeyProtection, strings.Join(regions, ","),
			s.Ago(root.NotAfter), root.SHA256, s.Ago(i.CreateTime))
	}
	return term.View{Table: t}
}

// isShredded reports whether keys of the authority were destroyed, and none is left.
func isShredded(a api.Authority) (shredded bool) {
	for _, i := range a.Issuers {
		if len(i.Keys) > 0 && !i.Keys[0].Shredded {
			return false
		}
		shredded = shredded || len(i.Keys) > 0
	}
	return shredded
}

// signing says with what an authority signs.
func signing(a api.Authority) string {
	if a.Signatures == "hybrid" {
		return a.Algorithm + " hybrid"
	}
	return a.Algorithm
}

func issuerTable(s *cli.Session, is []api.Issuer) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "ISSUER"}, {Name: "KIND"}, {Name: "REGION"},
		{Name: "STATE", Style: cli.StateStyle}, {Name: "SUBJECT"}, {Name: "EXPIRES", Style: cli.Expiry}, {Name: "KEYS"}, {Name: "SHA256"},
		{Name: "SHARDS", Wide: true, Right: true}, {Name: "URL ID", Wide: true}}}
	for _, i := range is {
		t.Add(resource.Last(i.Name), i.Kind, i.Region, i.State, i.Subject, s.Ago(i.NotAfter), keysOf(i),
			cli.Finger(i.SHA256), fmt.Sprint(i.Shards), i.PublicID)
	}
	return t
}

// keysOf says with which keys an issuer signs, and where they are: "P-384 (hsm), ML-DSA-65 (sealed-by-hsm)".
func keysOf(i api.Issuer) string {
	var out []string
	for _, k := range i.Keys {
		if k.Shredded {
			k.Place = "shredded"
		}
		out = append(out, k.Algorithm+" ("+k.Place+")")
	}
	return strings.Join(out, ", ")
}

func caGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get CA", Short: "Show a CA with its issuers, and what uses it", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.AuthorityNames), Example: "  csm ca get main\n  csm ca get system"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintGet(s, op.GetAuthority(s.AuthorityName(args[0])), func(s *cli.Session, v api.Authority) term.View {
			return term.View{Table: issuerTable(s, v.Issuers), Note: describeUses(v.UsedBy)}
		})
	})
}

func describeUses(uses []api.AuthorityUse) string {
	if len(uses) == 0 {
		return ""
	}
	lines := []string{"Used by, and how to move each to a CA NEW:"}
	for _, u := range uses {
		lines = append(lines, fmt.Sprintf("  %s %s: %s", u.Kind, cmp.Or(u.Detail, resource.Last(u.Name)), u.Remedy))
	}
	return strings.Join(lines, "\n")
}

func caCreate(a *cli.App) *cobra.Command {
	var body api.CreateAuthority
	var validity cli.Span
	c := &cobra.Command{Use: "create CA", Short: "Create a CA: its root, and an issuing CA for each region",
		Args: cobra.ExactArgs(1), Long: keyHelp,
		Example: "  csm ca create main --region eu-west,us-east,ap-south\n  csm ca create prod --region eu-west --key-protection hsm\n" +
			"  csm ca create corp --levels 2\n  csm ca create prod --region eu-west --parent ca:corp"}
	f := c.Flags()
	f.StringVar(&body.DisplayName, "display-name", "", "display name")
	f.StringVar(&body.Algorithm, "algorithm", "P-384", "P-384, P-521 or RSA-4096")
	keyProtectionFlag(c, &body.KeyProtection)
	f.StringVar(&body.Signatures, "signatures", "", signaturesHelp)
	f.StringVar(&body.SecondKey, "second-key", "", "post-quantum key of the root: ML-DSA-65 (default) or ML-DSA-87")
	f.StringVar(&body.Parent, "parent", "",
		"who signs the issuing CAs: ca:CA, another CA, or vault:MOUNT[/issuer/NAME], a PKI engine of Vault (default a root made here)")
	f.IntVar(&body.Levels, "levels", 0, "levels of CAs that may stand below the root (default 1: its issuing CAs)")
	f.Var(&validity, "ttl", "lifetime of the root certificate, like 3650d (default 15 years)")
	f.StringSliceVar(&body.Regions, "region", nil, "create an issuing CA for each of these regions (default: the system's, if it has only one)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		body.ID, body.Validity = args[0], validity.String()
		if !c.Flags().Changed("region") && body.Levels <= 1 {
			body.Regions = onlyRegion(s)
		}
		return cli.PrintOutcome(s, op.CreateAuthority(s.TenantName(), body), func(s *cli.Session, v api.Authority) term.View {
			s.Warn(v.Warnings)
			return term.View{Table: issuerTable(s, v.Issuers), Note: "authority " + resource.Last(v.Name)}
		})
	})
}

// onlyRegion returns nil if the system has several regions.
func onlyRegion(s *cli.Session) []string {
	st, _, _ := cli.Get(s, op.GetSystem()) // the caller may not read it
	if len(st.Regions) != 1 {
		return nil
	}
	return []string{resource.Last(st.Regions[0].Name)}
}

const signaturesHelp = "hybrid (a post-quantum key signs beside the classical one) or classical (default hybrid where possible)"

func caIssuer(a *cli.App) *cobra.Command {
	var body api.CreateIssuerRequest
	c := &cobra.Command{Use: "create-issuer CA", Short: "Create an issuing CA for a region", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.AuthorityNames), Example: "  csm ca create-issuer main --region us-east"}
	c.Flags().StringVar(&body.Region, "region", "", "region of the issuing CA")
	c.Flags().StringVar(&body.Parent, "parent", "",
		"who signs it: ca:CA, another CA, or vault:MOUNT[/issuer/NAME], a PKI engine of Vault (default the root of the CA, or the engine that signed last)")
	_ = c.MarkFlagRequired("region")
	return a.Run(c, func(s *cli.Session, args []string) error {
		v, raw, err := cli.Send(s, op.CreateIssuer(s.AuthorityName(args[0]), body))
		if err != nil {
			return err
		}
		return printIssuer(s, v, raw)
	})
}

func printIssuer(s *cli.Session, v api.Issuer, raw json.RawMessage) error {
	s.Warn(v.Warnings)
	if v.Name == "" { // a dry run created none
		return nil
	}
	all, _, err := cli.Get(s, op.GetAuthority(resource.Parent(v.Name)))
	if err != nil {
		return err
	}
	return s.Print(term.View{Object: raw, Table: issuerTable(s, []api.Issuer{v}), Note: succession(v, all.Issuers)})
}

// succession describes which issuer a new one replaces, and how to undo that. It is empty for a region's first issuer.
func succession(young api.Issuer, all []api.Issuer) string {
	var before []string
	for _, i := range all {
		if i.Name != young.Name && i.Kind == "issuing" && i.State == "active" && i.Region == young.Region {
			before = append(before, resource.Last(i.Name))
		}
	}
	if len(before) == 0 || young.State != "active" {
		return ""
	}
	return fmt.Sprintf("%s signs for %s from now on, in the place of %s. If that was not meant: `csm ca retire %s/%s --reason mistake`",
		resource.Last(young.Name), young.Region,
		strings.Join(before, " and "), cli.Short(resource.Parent(young.Name)), resource.Last(young.Name))
}

func caChain(a *cli.App) *cobra.Command {
	var region string
	var anchors, cross bool
	c := &cobra.Command{Use: "chain CA", Short: "Print the certificates of the issuing CAs and of the root as PEM",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Example: "  csm ca chain main > chain.pem\n  csm ca chain main --anchors | openssl x509 -noout -fingerprint -sha256"}
	c.Flags().StringVar(&region, "region", "", "only the issuer of this region, and the root")
	c.Flags().BoolVar(&anchors, "anchors", false, "only the trust anchors")
	c.Flags().BoolVar(&cross, "cross", false,
		"only the cross-certificates that other CAs signed for this one: servers send them after the issuing CA")
	return a.Run(c, func(s *cli.Session, args []string) error {
		name := s.AuthorityName(args[0])
		var pem op.File
		var err error
		switch {
		case cross:
			pem, err = crossChains(s, name)
		case anchors:
			pem, _, err = cli.Get(s, op.GetAnchors(name))
		default:
			pem, _, err = cli.Get(s, op.GetChain(name, op.GetChainQuery{Region: region}))
		}
		if err != nil {
			return err
		}
		return printNamedPEM(s, name, pem)
	})
}

func printNamedPEM(s *cli.Session, name string, pem []byte) error {
	return s.Print(term.View{Object: map[string]string{"name": name, "pem": string(pem)}, Text: string(pem)})
}

func caRetire(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "retire CA[/ISSUER]", Short: "Retire an issuer: it signs revocation lists only", Args: cobra.ExactArgs(1),
		Example: "  csm ca retire main/eu-west-1 --reason replaced --dry-run"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := issuerName(s, args[0])
		if err != nil {
			return err
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		v, raw, err := cli.SendConfirmed(s, op.RetireIssuer(name, api.ReasonBody{Reason: s.Reason}))
		if err != nil {
			return err
		}

		if s.Warn(v.Warnings); v.Name == "" { // only the plan was shown
			return nil
		}
		return s.Print(term.View{Object: raw, Table: issuerTable(s, []api.Issuer{v})})
	})
}

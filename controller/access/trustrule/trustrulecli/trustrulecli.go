// Package trustrulecli is `csm access trust-rule`.
package trustrulecli

import (
	"encoding/json"
	"maps"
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

// Command returns the `csm access trust-rule` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("trust-rule", "Let pipelines and pods log in with their OIDC ID tokens",
		create(a), list(a), get(a), update(a), remove(a), login(a))
}

const collection, noun = "trustRules", "trust rule"

func claims(r api.TrustRule) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(r.Claims)) {
		all = append(all, name+"="+strings.Join(r.Claims[name], " or "))
	}
	return all
}

func roles(r api.TrustRule) string {
	var all []string
	for _, b := range r.Roles {
		all = append(all, resource.Last(b.Role)+" on "+b.Scope)
	}
	return cli.Pick(strings.Join(all, ", "), "none")
}

func ruleView(s *cli.Session, r api.TrustRule) term.View {
	keys := "fetched from the issuer"
	if r.JWKS != "" {
		keys = "stored in the rule"
	}
	var p term.Pairs
	p.Add("subject", "%s", r.Subject)
	p.Add("issuer", "%s", r.Issuer)
	p.Add("keys", "%s", keys)
	p.Add("audience", "%s", r.Audience)
	for _, claim := range claims(r) {
		p.Add("claim", "%s", claim)
	}
	p.Add("roles", "%s", roles(r))
	p.Add("token lifetime", "%s", r.TTL)
	if !r.ExpireTime.IsZero() {
		p.Add("expires", "%s", s.At(r.ExpireTime))
	}
	return term.View{Pairs: p}
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show a trust rule", Example: "  csm access trust-rule get deploy"}
	return a.RunOn(collection, noun, c, func(s *cli.Session, name string) error { return cli.PrintGet(s, op.GetTrustRule(name), ruleView) })
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List trust rules", Args: cobra.NoArgs, Example: "  csm access trust-rule list"}
	columns := []term.Column{{Name: "NAME"}, {Name: "ISSUER"}, {Name: "CLAIMS"}, {Name: "ROLES"}, {Name: "AUDIENCE", Wide: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListTrustRules(s.TenantName()), columns, func(r api.TrustRule) []string {
			return []string{resource.Last(r.Name), r.Issuer, strings.Join(claims(r), ", "), roles(r), r.Audience}
		})
	})
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a trust rule with its roles", Example: "  csm access trust-rule delete deploy",
		Long: "Its access tokens stop working. The certificates that they requested stay valid."}
	return a.RunOn(collection, noun, c, func(s *cli.Session, name string) error {
		return cli.SayConfirmed(s, op.DeleteTrustRule(name), "deleted the trust rule %s", resource.Last(name))
	})
}

func login(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "login NAME", Short: "Exchange an ID token for an access token, and print it", Args: cobra.ExactArgs(1),
		Long:    "login needs no other credential and stores nothing. Pass the access token to later commands in CSM_API_KEY.",
		Example: "  CSM_API_KEY=$(csm access trust-rule login deploy --id-token-file token.jwt)"}
	file := c.Flags().String("id-token-file", "-", "file that holds the ID token, or - for stdin")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := a.OpenAnonymous(cmd)
		if err != nil {
			return err
		}
		if s.DryRun {
			return fault.New(fault.Invalid, "usage", "a login has no dry run").Do("leave --dry-run out")
		}
		idToken, err := s.ReadText(*file)
		if err != nil {
			return err
		}
		accessToken, raw, err := Exchange(s, args[0], string(idToken))
		if err != nil {
			return err
		}
		return s.Print(term.View{Object: raw, Text: accessToken + "\n"})
	}
	return c
}

// Exchange logs in by a rule, given by its ID or full name, and returns the access token with the whole response.
func Exchange(s *cli.Session, rule, idToken string) (string, json.RawMessage, error) {
	name, err := s.CheckedNameIn(collection, noun, rule)
	if err != nil {
		return "", nil, err
	}
	idToken = strings.TrimSpace(idToken)
	token, raw, err := cli.Get(s, op.ExchangeIDToken(api.TokenExchange{Rule: name, IDToken: idToken}))
	if err == nil {
		s.Say("logged in as %s; the access token expires %s", token.Subject, s.At(token.ExpireTime))
	}
	return token.AccessToken, raw, err
}

// Package trustrulecli is `csm trust-rule`.
package trustrulecli

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command returns the `csm trust-rule` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("trust-rule", "Let pipelines and pods log in with their OIDC ID tokens",
		create(a), list(a), get(a), update(a), remove(a), login(a))
}

type ruleView struct {
	body
	Name, Subject, ETag string
	Roles               []struct{ Role, Scope string }
}

func (r ruleView) claims() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(r.Claims)) {
		all = append(all, name+"="+strings.Join(r.Claims[name], " or "))
	}
	return all
}

func (r ruleView) roles() string {
	var all []string
	for _, b := range r.Roles {
		all = append(all, resource.Last(b.Role)+" on "+b.Scope)
	}
	return cli.Pick(strings.Join(all, ", "), "none")
}

func ruleName(s *cli.Session, arg string) (string, error) {
	if strings.HasPrefix(arg, "tenants/") {
		return arg, nil
	}
	return s.TenantName() + "/trustRules/" + arg, resource.CheckID("trust rule", arg)
}

func withRule(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := ruleName(s, args[0])
		if err != nil {
			return err
		}
		return do(s, name)
	})
}

func show(s *cli.Session, answer *cli.Answer, err error) error {
	if err != nil {
		return err
	}
	var r ruleView
	if err := cli.Decode(answer.Body, &r); err != nil {
		return err
	}
	keys := "fetched from the issuer"
	if r.JWKS != "" {
		keys = "stored in the rule"
	}
	var p ui.Pairs
	p.Add("subject", "%s", r.Subject)
	p.Add("issuer", "%s", r.Issuer)
	p.Add("keys", "%s", keys)
	p.Add("audience", "%s", r.Audience)
	for _, claim := range r.claims() {
		p.Add("claim", "%s", claim)
	}
	p.Add("roles", "%s", r.roles())
	p.Add("token lifetime", "%s", r.TTL)
	return s.Print(ui.View{Object: answer.Body, Pairs: p})
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show a trust rule", Example: "  csm trust-rule get deploy"}
	return withRule(a, c, func(s *cli.Session, name string) error {
		answer, err := s.Get(name, nil)
		return show(s, answer, err)
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List trust rules", Args: cobra.NoArgs, Example: "  csm trust-rule list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		all, raws, doc, err := cli.List[ruleView](s, s.TenantName()+"/trustRules", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "NAME"}, {Name: "ISSUER"}, {Name: "CLAIMS"}, {Name: "ROLES"}, {Name: "AUDIENCE", Wide: true}}}
		for _, r := range all {
			t.Add(resource.Last(r.Name), r.Issuer, strings.Join(r.claims(), ", "), r.roles(), r.Audience)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a trust rule with its roles", Example: "  csm trust-rule delete deploy",
		Long: "Its access tokens stop working. The certificates that they requested stay valid."}
	return withRule(a, c, func(s *cli.Session, name string) error {
		_, err := s.SendConfirmed(cli.Call{Method: http.MethodDelete, Path: "/v1/" + name})
		if err == nil && !s.DryRun {
			s.Say("deleted the trust rule %s", resource.Last(name))
		}
		return err
	})
}

func login(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "login NAME", Short: "Exchange an ID token for an access token, and print it", Args: cobra.ExactArgs(1),
		Long:    "login needs no other credential and stores nothing. Pass the access token to later commands in CSM_API_KEY.",
		Example: "  CSM_API_KEY=$(csm trust-rule login deploy --id-token-file token.jwt)"}
	file := c.Flags().String("id-token-file", "-", "file that holds the ID token, or - for stdin")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := a.OpenAnonymous(cmd)
		if err != nil {
			return err
		}
		if s.DryRun {
			return fault.New(fault.Invalid, "usage", "a login has no dry run").Do("leave --dry-run out")
		}
		idToken, err := s.ReadInput(*file)
		if err != nil {
			return err
		}
		accessToken, answer, err := Exchange(s, args[0], string(idToken))
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: answer.Body, Text: accessToken + "\n"})
	}
	return c
}

// Exchange logs in by a rule, given by its ID or full name, and returns the access token with the whole response.
func Exchange(s *cli.Session, rule, idToken string) (string, *cli.Answer, error) {
	name, err := ruleName(s, rule)
	if err != nil {
		return "", nil, err
	}
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	answer, err := s.Client.Do(ctx, cli.Call{Method: http.MethodPost, Path: "/v1/auth:exchange",
		Body: map[string]string{"rule": name, "idToken": strings.TrimSpace(strings.TrimPrefix(idToken, "\ufeff"))}})
	if err != nil {
		return "", nil, err
	}
	var result struct {
		AccessToken, Subject string
		ExpireTime           time.Time
	}
	if err := cli.Decode(answer.Body, &result); err != nil {
		return "", nil, err
	}
	s.Say("logged in as %s; the access token expires %s", result.Subject, s.At(result.ExpireTime))
	return result.AccessToken, answer, nil
}

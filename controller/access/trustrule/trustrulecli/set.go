package trustrulecli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var issuerAliases = map[string]string{"github": "https://token.actions.githubusercontent.com", "gitlab": "https://gitlab.com"}

type ruleFlags struct {
	set                             *pflag.FlagSet
	issuer, audience, ttl, jwks, ca string
	claims                          []string
}

func addFlags(c *cobra.Command) *ruleFlags {
	f := &ruleFlags{set: c.Flags()}
	f.set.StringVar(&f.issuer, "issuer", "", "the claim iss of the tokens; github and gitlab stand for the hosted services")
	f.set.StringVar(&f.audience, "audience", "", "the claim aud of the tokens (default for a new rule: csm)")
	f.set.StringArrayVar(&f.claims, "claim", nil, "NAME=VALUE that a token must have; * matches any text; repeat a NAME to accept either value")
	f.set.StringVar(&f.ttl, "ttl", "", "lifetime of an access token (default for a new rule: 15m)")
	f.set.StringVar(&f.jwks, "jwks", "", "file with the issuer's keys, if controllers cannot fetch them")
	f.set.StringVar(&f.ca, "issuer-ca", "", "PEM file with the root of the issuer's HTTPS certificate")
	return f
}

// apply changes the fields whose flags were given.
func (f *ruleFlags) apply(s *cli.Session, b *api.TrustRuleBody) error {
	b.Issuer, b.Audience = cli.Pick(issuerAliases[f.issuer], f.issuer, b.Issuer), cli.Pick(f.audience, b.Audience)
	b.TTL = cli.Pick(f.ttl, b.TTL)
	if f.set.Changed("claim") {
		b.Claims = map[string][]string{}
	}
	for _, claim := range f.claims {
		name, value, ok := strings.Cut(claim, "=")
		if !ok {
			return fault.New(fault.Invalid, "usage", "--claim %.80q has no value", claim).Do("write it like --claim repository=acme/orders")
		}
		name = strings.TrimSpace(name)
		b.Claims[name] = append(b.Claims[name], strings.TrimSpace(value))
	}
	if err := f.readFile(s, "jwks", f.jwks, &b.JWKS); err != nil {
		return err
	}
	return f.readFile(s, "issuer-ca", f.ca, &b.CA)
}

// readFile clears the field if the flag was given without a path.
func (f *ruleFlags) readFile(s *cli.Session, flag, path string, field *string) error {
	if f.set.Changed(flag) {
		*field = ""
	}
	if path == "" {
		return nil
	}
	content, err := s.ReadText(path)
	if *field = strings.TrimSpace(string(content)); err == nil && *field == "" {
		return fault.New(fault.Invalid, "usage", "the file of --%s is empty", flag).Do("check %s", path)
	}
	return err
}

func create(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create NAME", Short: "Create a trust rule", Args: cobra.ExactArgs(1),
		Long: "A token that matches the rule logs in as the subject trustrule:TENANT/NAME. --role grants that subject a role on the\n" +
			"tenant, or on the cluster of --cluster. `csm access grant` can add more.",
		Example: "  csm access trust-rule create deploy --issuer github --claim repository=acme/orders --claim ref=refs/heads/main --role developer\n" +
			"  csm access trust-rule create checks --issuer https://gitlab.example.com --claim 'project_path=shop/*' --role viewer"}
	flags := addFlags(c)
	role := c.Flags().String("role", "", "role to grant to the rule")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if flags.issuer == "" || len(flags.claims) == 0 {
			return fault.New(fault.Invalid, "usage", "a trust rule needs an issuer and a claim").Do("add --issuer and --claim")
		}
		b := api.TrustRuleBody{Audience: "csm"}
		if err := flags.apply(s, &b); err != nil {
			return err
		}
		body := api.NewTrustRule{ID: args[0], Role: *role, Cluster: resource.Last(s.Cluster),
			Issuer: b.Issuer, Audience: b.Audience, Claims: b.Claims, TTL: b.TTL, JWKS: b.JWKS, CA: b.CA}
		return cli.PrintSend(s, op.CreateTrustRule(s.TenantName(), body), ruleView)
	})
}

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME", Short: "Change which tokens a trust rule accepts",
		Long:    "--claim replaces all claims. An empty --jwks or --issuer-ca removes the stored one. The rule's access tokens stop working.",
		Example: "  csm access trust-rule update jenkins --jwks keys.json"}
	flags := addFlags(c)
	return a.RunOn(collection, noun, c, func(s *cli.Session, name string) error {
		r, _, err := cli.Get(s, op.GetTrustRule(name))
		if err != nil {
			return err
		}
		b := api.TrustRuleBody{Issuer: r.Issuer, Audience: r.Audience, Claims: r.Claims, TTL: r.TTL, JWKS: r.JWKS, CA: r.CA}
		if err := flags.apply(s, &b); err != nil {
			return err
		}
		return cli.PrintSend(s, op.UpdateTrustRule(name, b).With(op.IfMatch(r.ETag)), ruleView)
	})
}

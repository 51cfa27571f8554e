// Package accesscli is `csm access`, `csm access role`, `csm user group` and `csm app`.
package accesscli

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const (
	systemScope = "system"

	subjectHelp = "A subject is user:NAME, group:NAME, apikey:ID, certificate:NAME or trustrule:TENANT/NAME. Write a user or group of an\n" +
		"LDAP or OIDC source as user:SOURCE/NAME or group:SOURCE/NAME. A plain NAME means user:NAME."
	scopeHelp = "The scope is the current tenant, or one cluster with -c, or the whole system with --system."
)

// Access returns the `csm access` command.
func Access(a *cli.App) *cobra.Command {
	return cli.Group("access", "Roles in CSM and who has them; trust rules for pipelines and pods",
		grant(a), revoke(a), listBindings(a), canI(a),
		explain(a), report(a))
}

// subjectOf completes a plain user name.
func subjectOf(arg string) string {
	if kind, _, ok := strings.Cut(arg, ":"); ok && !strings.Contains(kind, "/") {
		return arg
	}
	return "user:" + arg
}

func subjectsOf(args []string) []string {
	subjects := make([]string, len(args))
	for i, arg := range args {
		subjects[i] = subjectOf(arg)
	}
	return subjects
}

// scopeOf returns the scope that the flags name. It ignores the context's cluster, which would narrow a grant unnoticed.
func scopeOf(s *cli.Session, system bool) (string, error) {
	switch {
	case system && (s.Cluster != "" || s.Cmd.Flags().Changed("tenant")):
		return "", fault.New(fault.Invalid, "usage", "--system cannot be combined with a tenant or cluster").Do("name one scope")
	case system:
		return systemScope, nil
	case s.Cluster != "":
		return s.ClusterName(s.Cluster)
	}
	return s.TenantName(), nil
}

func scopeText(scope string) string {
	tenant, cluster := resource.Segment(scope, "tenants"), resource.Segment(scope, "clusters")
	switch {
	case scope == systemScope:
		return scope
	case cluster != "":
		return "cluster " + tenant + "/" + cluster
	case resource.Parent(scope) != "":
		return "application " + tenant + "/" + resource.Last(scope)
	}
	return "tenant " + tenant
}

func bindingsView(s *cli.Session, bindings []api.RoleBinding) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "SUBJECT"}, {Name: "ROLE"}, {Name: "SCOPE"}, {Name: "STATE",
		Style: cli.StateStyle},
		{Name: "EXPIRES"}, {Name: "GRANTED", Wide: true}, {Name: "BY", Wide: true}}}
	for _, b := range bindings {
		t.Add(b.Subject, resource.Last(b.Role), scopeText(b.Scope), b.State, expiry(s, b.ExpireTime), s.Ago(b.CreateTime),
			resource.ActorName(b.CreatedBy))
	}
	return term.View{Table: t}
}

func expiry(s *cli.Session, t time.Time) string {
	if t.IsZero() {
		return "never"
	}
	return s.At(t)
}

func isCluster(scope string) bool { return resource.Segment(scope, "clusters") != "" }

// bindingCommand builds a command that takes a role and a subject.
func bindingCommand(a *cli.App, c *cobra.Command, do func(s *cli.Session, scope string, body api.RoleBindingBody) error) *cobra.Command {
	var system bool
	c.Args, c.ValidArgsFunction = cobra.ExactArgs(2), completeRoles(a)
	c.Flags().BoolVar(&system, "system", false, "the whole system, with all tenants")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if strings.Contains(args[0], ":") {
			return fault.New(fault.Invalid, "usage", "%.80q is not a role", args[0]).
				Do("write the role first: csm access %s %s %s", c.Name(), args[1], args[0])
		}
		scope, err := scopeOf(s, system)
		if err != nil {
			return err
		}
		return do(s, scope, api.RoleBindingBody{Role: args[0], Subject: subjectOf(args[1])})
	})
}

func grant(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "grant ROLE SUBJECT", Short: "Give a role to a user, group, API key or certificate holder",
		Long: scopeHelp + "\nYou can grant only permissions that you hold there yourself.\n\n" + subjectHelp,
		Example: "  csm access grant developer alice\n  csm access grant operator group:corp/dbas -c prod-eu\n" +
			"  csm access grant auditor bob --system --ttl 14d"}
	var ttl cli.Span
	c.Flags().Var(&ttl, "ttl", "lifetime of the binding (default: no expiry)")
	return bindingCommand(a, c, func(s *cli.Session, scope string, body api.RoleBindingBody) error {
		body.TTL = cli.Given(s, "ttl", time.Duration(ttl).String(), "") // a typed 0 must not mean forever
		r := op.GrantTenantRole(scope, body)
		if isCluster(scope) {
			r = op.GrantClusterRole(scope, body)
		}
		return cli.PrintOutcome(s, r, func(s *cli.Session, b api.RoleBinding) term.View {
			warnOfUnknownSource(s, b.Subject)
			return bindingsView(s, []api.RoleBinding{b})
		})
	})
}

// warnOfUnknownSource only warns, because roles may be granted before the controllers are configured for a source.
func warnOfUnknownSource(s *cli.Session, subject string) {
	_, qualified, _ := strings.Cut(subject, ":")
	name, _, hasSource := strings.Cut(qualified, "/")
	if !hasSource || strings.HasPrefix(subject, "trustrule:") {
		return
	}
	options, _, err := cli.Get(s, op.GetLoginOptions())
	if err == nil && !slices.ContainsFunc(options.Sources, func(source api.SourceInfo) bool { return source.Name == name }) {
		s.Say("warning: this controller has no login source %q, so the role has no effect yet", name)
	}
}

func revoke(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "revoke ROLE SUBJECT", Short: "Take a role away",
		Long:    scopeHelp + "\nThe change applies to the next request, and ends watches that needed the role.\n\n" + subjectHelp,
		Example: "  csm access revoke developer alice\n  csm access revoke operator group:corp/dbas -c prod-eu"}
	return bindingCommand(a, c, func(s *cli.Session, scope string, body api.RoleBindingBody) error {
		r := op.RevokeTenantRole(scope, body)
		if isCluster(scope) {
			r = op.RevokeClusterRole(scope, body)
		}
		return cli.SaySend(s, r, "revoked %s on %s from %s", body.Role, scopeText(scope), body.Subject)
	})
}

func listBindings(a *cli.App) *cobra.Command {
	var role string
	c := &cobra.Command{Use: "list [SUBJECT]", Short: "List role bindings", Args: cobra.MaximumNArgs(1),
		Long:    "Lists all bindings that you may see. With -T or -c, it lists only those of that tenant or cluster.",
		Example: "  csm access list\n  csm access list alice\n  csm access list --role administrator"}
	c.Flags().StringVar(&role, "role", "", "only bindings of this role")
	return a.Run(c, func(s *cli.Session, args []string) error {
		var terms []string
		if role != "" {
			terms = append(terms, "role="+strconv.Quote(role))
		}
		if len(args) > 0 {
			terms = append(terms, "subject="+strconv.Quote(subjectOf(args[0])))
		}
		scope, err := scopeOf(s, s.Cluster == "" && !s.Cmd.Flags().Changed("tenant"))
		if err != nil {
			return err
		}
		if scope == systemScope && !allowed(s, "roleBinding:list", systemScope) {
			scope = resource.Tenant("-")
		}
		r := op.ListTenantRoleBindings(scope)
		if isCluster(scope) {
			r = op.ListClusterRoleBindings(scope)
		}
		return cli.PrintItems(s, r.With(op.Filter(strings.Join(terms, " AND "))), 0, bindingsView)
	})
}

package accesscli

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const checkHelp = "RESOURCE is a full name, or a name below the current tenant such as clusters/prod-eu or applications/orders.\n" +
	"The default is the current cluster or tenant. The exit code is 0 if the permission holds and 3 if not."

func check(s *cli.Session, permission, name string) (api.AccessResult, error) {
	answer, _, err := cli.Get(s, op.CanI(api.AccessChecks{Checks: []api.AccessCheck{{Permission: permission, Name: name}}}))
	if len(answer.Results) == 0 {
		return api.AccessResult{}, err
	}
	return answer.Results[0], err
}

// allowed is for choosing between two requests. After an error, the next request reports it.
func allowed(s *cli.Session, permission, name string) bool {
	r, _ := check(s, permission, name)
	return r.Allowed
}

func resourceOf(s *cli.Session, args []string) (string, error) {
	switch name := strings.Trim(strings.TrimPrefix(cli.First(args), "/v1/"), "/"); {
	case name == "" && s.Target.Cluster != "":
		return s.ClusterName("")
	case name == "":
		return s.TenantName(), nil
	case name == systemScope || strings.HasPrefix(name, "system/") || strings.HasPrefix(name, "tenants/"):
		return name, nil
	case name == "events":
		return systemScope, nil
	case !strings.Contains(name, "/"):
		return "", fault.New(fault.Invalid, "usage", "%.80q does not say what kind of resource it is", name).
			Do("write clusters/%[1]s, applications/%[1]s or tenants/%[1]s", name)
	default:
		return s.TenantName() + "/" + name, nil
	}
}

func verdict(r api.AccessResult) string {
	if r.Allowed {
		return "yes"
	}
	if len(r.Within) == 0 {
		return "no"
	}
	scopes := make([]string, len(r.Within))
	for i, scope := range r.Within {
		scopes[i] = scopeText(scope)
	}
	return "no, only on " + strings.Join(scopes, ", ")
}

// exitUnless turns a verdict into the exit code.
func exitUnless(allowed bool) error {
	if allowed {
		return nil
	}
	return fault.New(fault.Refused, "not-allowed", "")
}

func canI(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "can-i PERMISSION [RESOURCE]", Short: "Check whether you have a permission", Long: checkHelp,
		Args: cobra.RangeArgs(1, 2),
		Example: "  csm access can-i node:renew -c prod-eu\n  csm access can-i certificate:issue applications/orders\n" +
			"  csm access can-i backup:create system"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := resourceOf(s, args[1:])
		if err != nil {
			return err
		}
		r, err := check(s, args[0], name)
		if err != nil {
			return err
		}
		object := map[string]any{"name": name, "allowed": r.Allowed, "within": append([]string{}, r.Within...)}
		if err := s.Print(term.View{Object: object, Prose: true, Text: verdict(r) + "\n"}); err != nil {
			return err
		}
		return exitUnless(r.Allowed)
	})
}

func explain(a *cli.App) *cobra.Command {
	var subject string
	var groups []string
	c := &cobra.Command{Use: "explain PERMISSION [RESOURCE]", Short: "Show why a permission holds or not, binding by binding",
		Args: cobra.RangeArgs(1, 2),
		Long: checkHelp + "\n--as uses the groups that the user's source reported last. Before a first login, name them with --group.",
		Example: "  csm access explain node:renew -c prod-eu\n  csm access explain certificate:issue applications/orders --as alice\n" +
			"  csm access explain rollout:start -c prod-eu --as corp/bob --group corp/dbas"}
	c.Flags().StringVar(&subject, "as", "", "explain for this subject instead of you")
	c.Flags().StringArrayVar(&groups, "group", nil, "with --as: a further group of the subject, as SOURCE/NAME")
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := resourceOf(s, args[1:])
		if err != nil {
			return err
		}
		body := api.ExplainAccessBody{Permission: args[0], Name: name}
		if subject != "" {
			for i, g := range groups {
				groups[i] = "group:" + strings.TrimPrefix(g, "group:")
			}
			body.Subject, body.Groups = subjectOf(subject), groups
		} else if len(groups) > 0 {
			return fault.New(fault.Invalid, "usage", "--group needs --as").Do("name the subject with --as")
		}
		e, raw, err := cli.Get(s, op.ExplainAccess(body))
		if err != nil {
			return err
		}
		if err := printExplanation(s, e, raw, args[0], name); err != nil {
			return err
		}
		return exitUnless(e.Allowed)
	})
}

func printExplanation(s *cli.Session, e api.AccessExplanation, raw json.RawMessage, permission, name string) error {
	var p term.Pairs
	p.Add("subject", "%s", e.Subject)
	p.Add("permission", "%s on %s", permission, name)
	p.Add("allowed", "%s", verdict(api.AccessResult{Allowed: e.Allowed, Within: e.Within}))
	p.Add("blocked", "%s", e.Blocked)
	p.Add("roles that have it", "%s", strings.Join(e.Roles, ", "))
	if len(e.Bindings) == 0 {
		p.Add("bindings", "none")
	}
	if err := s.Print(term.View{Object: raw, Pairs: p}); err != nil || s.Machine() || len(e.Bindings) == 0 {
		return err
	}
	t := &term.Table{Columns: []term.Column{{Name: "ROLE"}, {Name: "SCOPE"}, {Name: "GRANTED TO"}, {Name: "ALLOWS"},
		{Name: "REASON"}}}
	for _, b := range e.Bindings {
		t.Add(resource.Last(b.Role), scopeText(b.Scope), b.Subject, cli.YesNo(b.Allows), b.Reason)
	}
	fmt.Fprintln(s.Out)
	return s.Print(term.View{Table: t})
}

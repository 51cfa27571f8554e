package accesscli

import (
	"fmt"
	"path"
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

func definedBy(r api.Role) string {
	if r.BuiltIn {
		return "built-in"
	}
	return scopeText(strings.TrimSuffix(r.Name, "/roles/"+resource.Last(r.Name)))
}

// Role returns the `csm access role` command.
func Role(a *cli.App) *cobra.Command {
	return cli.Group("role", "Built-in and custom roles", listRoles(a), getRole(a), listPermissions(a), createRole(a),
		updateRole(a), deleteRole(a))
}

func completeRoles(a *cli.App) cobra.CompletionFunc {
	return cli.Complete(a, cli.InTenant(op.ListTenantRoles))
}

// roleCommand adds --system, and passes do the name of the system or of the tenant.
func roleCommand(a *cli.App, c *cobra.Command, do func(s *cli.Session, scope string, args []string) error) *cobra.Command {
	var system bool
	c.Flags().BoolVar(&system, "system", false, "roles of the system, which can be granted in every tenant")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if system {
			return do(s, systemScope, args)
		}
		return do(s, s.TenantName(), args)
	})
}

// roleName takes an ID or a full name.
func roleName(scope, arg string) string {
	if strings.Contains(arg, "/") {
		return arg
	}
	return scope + "/roles/" + arg
}

func listRoles(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the roles that can be granted", Args: cobra.NoArgs,
		Example: "  csm access role list"}
	columns := []term.Column{{Name: "ROLE"}, {Name: "DEFINED BY"}, {Name: "PERMISSIONS", Right: true}, {Name: "DESCRIPTION"}}
	return roleCommand(a, c, func(s *cli.Session, scope string, _ []string) error {
		return cli.PrintList(s, op.ListTenantRoles(scope), columns, func(r api.Role) []string {
			return []string{resource.Last(r.Name), definedBy(r), fmt.Sprint(len(r.Permissions) + len(r.OwnerPermissions)), r.Description}
		})
	})
}

func getRole(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get ROLE", Short: "Show a role with its permissions", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeRoles(a), Example: "  csm access role get operator"}
	return roleCommand(a, c, func(s *cli.Session, scope string, args []string) error {
		return cli.PrintGet(s, op.GetTenantRole(roleName(scope, args[0])), roleView)
	})
}

func roleView(_ *cli.Session, r api.Role) term.View {
	var p term.Pairs
	p.Add("role", "%s", resource.Last(r.Name))
	p.Add("defined by", "%s", definedBy(r))
	p.Add("description", "%s", r.Description)
	p.Add("permissions", "%s", byResource(r.Permissions))
	p.Add("on own applications", "%s", byResource(r.OwnerPermissions))
	return term.View{Pairs: p}
}

// byResource writes sorted permissions as one line for each kind of resource.
func byResource(permissions []string) string {
	var lines []string
	for _, permission := range permissions {
		kind, verb, _ := strings.Cut(permission, ":")
		if n := len(lines) - 1; n >= 0 && strings.HasPrefix(lines[n], kind+": ") {
			lines[n] += ", " + verb
		} else {
			lines = append(lines, kind+": "+verb)
		}
	}
	return strings.Join(lines, "\n")
}

func listPermissions(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "permissions", Short: "List all permissions with the roles that have them", Args: cobra.NoArgs,
		Long:    "The administrator has every permission. \"(own)\" means only on applications that the subject owns.",
		Example: "  csm access role permissions\n  csm access role permissions | grep rollout"}
	return roleCommand(a, c, func(s *cli.Session, scope string, _ []string) error {
		items, _, _, err := cli.List(s, op.ListTenantRoles(scope), 0)
		if err != nil {
			return err
		}
		var all []string
		holders := map[string][]string{}
		for _, r := range items {
			if r.Name == "system/roles/administrator" {
				all = r.Permissions
				continue
			}
			for _, p := range r.Permissions {
				holders[p] = append(holders[p], resource.Last(r.Name))
			}
			for _, p := range r.OwnerPermissions {
				holders[p] = append(holders[p], resource.Last(r.Name)+" (own)")
			}
		}
		t := &term.Table{Columns: []term.Column{{Name: "PERMISSION"}, {Name: "ROLES BESIDE ADMINISTRATOR"}}}
		var objects []any
		for _, p := range all {
			t.Add(p, strings.Join(holders[p], ", "))
			objects = append(objects, map[string]any{"name": p, "roles": append([]string{"administrator"}, holders[p]...)})
		}
		return s.Print(term.View{Object: map[string]any{"items": objects}, Items: objects, Table: t})
	})
}

// roleEdit holds the flags that change a role.
type roleEdit struct {
	description             string
	allow, allowOwn, remove []string
}

func (e *roleEdit) flags(c *cobra.Command) {
	c.Flags().StringVar(&e.description, "description", "", "what the role is for")
	c.Flags().StringSliceVar(&e.allow, "allow", nil, "permissions to add; * stands for any resource or verb")
	c.Flags().StringSliceVar(&e.allowOwn, "allow-own", nil, "permissions to add for owned applications only")
	c.Flags().StringSliceVar(&e.remove, "remove", nil, "permissions to remove; * stands for any resource or verb")
}

func (e *roleEdit) apply(s *cli.Session, r *api.Role) error {
	for _, pattern := range e.remove {
		matches := func(permission string) bool { ok, _ := path.Match(pattern, permission); return ok }
		if !slices.ContainsFunc(slices.Concat(r.Permissions, r.OwnerPermissions), matches) {
			return fault.New(fault.Invalid, "bad-permission", "the role has no permission %.80q to remove", pattern).
				Do("`csm access role get` shows its permissions")
		}
		r.Permissions, r.OwnerPermissions = slices.DeleteFunc(r.Permissions, matches), slices.DeleteFunc(r.OwnerPermissions,
			matches)
	}
	r.Permissions, r.OwnerPermissions = append(r.Permissions, e.allow...), append(r.OwnerPermissions, e.allowOwn...)
	r.Description = cli.Given(s, "description", e.description, r.Description)
	return nil
}

func createRole(a *cli.App) *cobra.Command {
	var edit roleEdit
	var from string
	c := &cobra.Command{Use: "create ROLE", Short: "Create a custom role", Args: cobra.ExactArgs(1),
		Long: "The role belongs to the current tenant, or to the system with --system. You can put only permissions into it that\n" +
			"you hold there yourself. A * is replaced by the permissions that it matches now, so an upgrade adds none.",
		Example: "  csm access role create night-shift --allow node:renew,node:get,node:list\n" +
			"  csm access role create careful-operator --from operator --remove 'cluster:release,*:forget' --system"}
	edit.flags(c)
	c.Flags().StringVar(&from, "from", "", "start with the permissions of this role")
	return roleCommand(a, c, func(s *cli.Session, scope string, args []string) (err error) {
		var r api.Role
		if from != "" {
			if r, _, err = cli.Get(s, op.GetTenantRole(roleName(scope, from))); err != nil {
				return err
			}
			r.Description = ""
		}
		if err := edit.apply(s, &r); err != nil {
			return err
		}
		body := api.NewRoleBody{ID: args[0], Description: r.Description, Permissions: r.Permissions, OwnerPermissions: r.OwnerPermissions}
		return cli.PrintOutcome(s, op.CreateTenantRole(scope, body), roleView)
	})
}

func updateRole(a *cli.App) *cobra.Command {
	var edit roleEdit
	c := &cobra.Command{Use: "update ROLE", Short: "Add or remove permissions of a custom role", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeRoles(a), Long: "The change applies at once to everyone who has the role.",
		Example: "  csm access role update night-shift --allow rollout:pause --remove node:renew"}
	edit.flags(c)
	c.MarkFlagsOneRequired("description", "allow", "allow-own", "remove")
	return roleCommand(a, c, func(s *cli.Session, scope string, args []string) error {
		r, _, err := cli.Get(s, op.GetTenantRole(roleName(scope, args[0])))
		if err != nil {
			return err
		}
		if err := edit.apply(s, &r); err != nil {
			return err
		}
		body := api.RoleBody{Description: r.Description, Permissions: r.Permissions, OwnerPermissions: r.OwnerPermissions}
		return cli.PrintOutcome(s, op.UpdateTenantRole(roleName(scope, args[0]), body).With(op.IfMatch(r.ETag)), roleView)
	})
}

func deleteRole(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete ROLE", Short: "Delete a custom role that is granted to no one", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeRoles(a), Example: "  csm access role delete night-shift"}
	return roleCommand(a, c, func(s *cli.Session, scope string, args []string) error {
		return cli.SaySend(s, op.DeleteTenantRole(roleName(scope, args[0])), "deleted the role %s", args[0])
	})
}

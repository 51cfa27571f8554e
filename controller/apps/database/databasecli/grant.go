package databasecli

import (
	"cmp"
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

// grantFlags name a role that belongs to no file, and one of its grants.
type grantFlags struct {
	app, role string
	api.DataGrant
}

func (g *grantFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&g.app, "app", "", "application; its role has the same name")
	f.StringVar(&g.role, "role", "", "any other Cassandra role")
	f.StringVar(&g.Keyspace, "keyspace", "", "keyspace, or * for all")
	f.StringVar(&g.Table, "table", "", "only this table of the keyspace")
	c.MarkFlagsOneRequired("app", "role")
	c.MarkFlagsMutuallyExclusive("app", "role")
}

func (g *grantFlags) name() string { return cmp.Or(g.app, g.role) }

func (g *grantFlags) matches(other api.DataGrant) bool {
	return other.Keyspace == g.Keyspace && other.Table == g.Table && other.Function == "" && other.Mbean == ""
}

// coversFunctions reports whether a grant is on the functions of a keyspace from which the command takes everything.
func (g *grantFlags) coversFunctions(other api.DataGrant) bool {
	return other.Function != "" && other.Keyspace == g.Keyspace && g.Table == "" && len(g.Permissions) == 0
}

// read returns the role with its ETag, and whether any role is declared as its member. The role is zero unless CSM owns a live one.
func (g *grantFlags) read(s *cli.Session, cluster string) (role api.DatabaseRole, etag string, hasMembers bool, err error) {
	all, _, _, err := cli.List(s, op.ListDatabaseRoles(cluster, op.ListDatabaseRolesQuery{}).With(op.Linearizable()), 0)
	for _, r := range all {
		switch {
		case r.State != "active" && r.State != "pending":
		case r.Role == g.name():
			role, etag, err = cli.GetForUpdate(s, op.GetDatabaseRole(r.Name))
		case slices.Contains(r.MemberOf, g.name()):
			hasMembers = true
		}
	}
	return role, etag, hasMembers, err
}

func grant(a *cli.App) *cobra.Command {
	var g grantFlags
	c := &cobra.Command{Use: "grant", Short: "Give an application or a role access to a keyspace", Args: cobra.NoArgs,
		Long: "Creates the role and registers the application, if they are new. A role of the roles file changes only there.",
		Example: "  csm db grant -c prod-eu --app orders --keyspace shop\n" +
			"  csm db grant -c prod-eu --role support --keyspace shop --permission SELECT"}
	g.add(c)
	c.Flags().StringSliceVar(&g.Permissions, "permission", []string{"SELECT", "MODIFY"}, "Cassandra permissions to add")
	_ = c.MarkFlagRequired("keyspace") // fails only for an unknown flag
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		var unregistered bool
		if g.app != "" {
			_, _, err := cli.Get(s, op.GetApplication(s.TenantName()+"/applications/"+g.app))
			if unregistered = fault.Is(err, fault.NotFound); unregistered {
				err = resource.CheckID("application", g.app)
			}
			if err != nil {
				return err
			}
		}
		old, etag, hasMembers, err := g.read(s, cluster)
		if err != nil {
			return err
		}
		grants := append(old.Grants, g.DataGrant) // the controller merges grants on one resource
		request := op.CreateDatabaseRole(cluster, api.NewDatabaseRole{Role: g.name(), Grants: grants})
		if old.Name != "" {
			request = op.UpdateDatabaseRole(old.Name, api.DatabaseRoleChange{Grants: &grants}).With(op.IfMatch(etag))
		}
		if err := sendRole(s, request); err != nil {
			return err
		}
		if old.Name == "" && hasMembers {
			s.Say("warning: bundles and other members of the dropped role %q lack this access until you run `csm db apply -c %s`",
				g.name(), resource.Last(cluster))
		}
		if !unregistered {
			return nil
		}
		return cli.SaySend(s, op.CreateApplication(s.TenantName(), api.NewApplicationBody{ID: g.app}),
			"registered the application; next: csm bundle create %s -c %s", g.app, resource.Last(cluster))
	})
}

func revoke(a *cli.App) *cobra.Command {
	var g grantFlags
	c := &cobra.Command{Use: "revoke", Short: "Take back what `csm db grant` or `csm cluster secure` gave", Args: cobra.NoArgs,
		Long:    "Without --keyspace, CSM drops the whole role.",
		Example: "  csm db revoke -c prod-eu --app orders --keyspace shop --permission MODIFY\n  csm db revoke -c prod-eu --role support"}
	g.add(c)
	c.Flags().StringSliceVar(&g.Permissions, "permission", nil, "only these permissions")
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		old, etag, _, err := g.read(s, cluster)
		if err != nil {
			return err
		}
		if old.Name == "" {
			return fault.New(fault.NotFound, "no-database-role", "CSM owns no role %q", g.name()).Do("see `csm db roles`")
		}
		request := op.DeleteDatabaseRole(old.Name)
		if slices.ContainsFunc([]string{"keyspace", "table", "permission"}, c.Flags().Changed) {
			kept, lost := g.subtractFrom(old.Grants)
			if len(lost) == 0 {
				return fault.New(fault.NotFound, "no-such-grant", "the role %q has no such grant", old.Role).
					Do("name a --keyspace as `csm db roles %s` shows it", old.Role)
			}
			request = op.UpdateDatabaseRole(old.Name, api.DatabaseRoleChange{Grants: &kept}).With(op.IfMatch(etag))
		}
		if err := cli.ConfirmRequest(s, request); err != nil {
			return err
		}
		return sendRole(s, request)
	})
}

// subtractFrom returns the grants that remain, and the permissions that do not.
func (g *grantFlags) subtractFrom(grants []api.DataGrant) (kept []api.DataGrant, lost []string) {
	kept = []api.DataGrant{}
	for _, old := range grants {
		held := old.Permissions
		old.Permissions = nil
		for _, p := range held {
			named := slices.ContainsFunc(g.Permissions, func(name string) bool { return strings.EqualFold(name, p) })
			if g.coversFunctions(old) || g.matches(old) && (named || len(g.Permissions) == 0) {
				lost = append(lost, p)
			} else {
				old.Permissions = append(old.Permissions, p)
			}
		}
		if len(old.Permissions) > 0 {
			kept = append(kept, old)
		}
	}
	return kept, lost
}

// sendRole changes a role, and succeeds only if the ring has the change.
func sendRole(s *cli.Session, request op.Request[api.DatabaseRole]) error {
	r, raw, err := cli.Send(s, request)
	if err != nil || s.DryRun {
		return err
	}
	if r.State != "active" && r.State != "ended" {
		return fault.New(fault.Running, "still-running", "the role %q is still %s: %s", r.Role, r.State, cmp.Or(r.Problem, "the cluster is slow")).
			Do("CSM keeps trying; see `csm db roles %s`", r.Role)
	}
	var p term.Pairs
	p.Add("Role", "%s (%s)", r.Role, r.State)
	addGrants(&p, r.Grants)
	return s.PrintRaw(raw, term.View{Pairs: p})
}

package databaseapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DatabaseRole is a Cassandra role that CSM owns.
type DatabaseRole database.Role

// NewDatabaseRole is a role that belongs to no file.
type NewDatabaseRole roles.Spec

// DatabaseRoleChange changes a role that belongs to no file. A field that is left out keeps its value. A list replaces the old one.
type DatabaseRoleChange struct {
	Login       *bool              `json:"login,omitempty"`
	Identities  *[]string          `json:"identities,omitempty"`
	MemberOf    *[]string          `json:"memberOf,omitempty"`
	Grants      *[]roles.DataGrant `json:"grants,omitempty"`
	Datacenters *[]string          `json:"datacenters,omitempty"`
	Networks    *[]string          `json:"networks,omitempty"`
	Owner       *string            `json:"owner,omitempty" example:"user:alice"`
}

func (c DatabaseRoleChange) applyTo(s *roles.Spec) {
	s.Login, s.Owner, s.Grants = *cmp.Or(c.Login, &s.Login), *cmp.Or(c.Owner, &s.Owner), *cmp.Or(c.Grants, &s.Grants)
	s.Identities, s.MemberOf = *cmp.Or(c.Identities, &s.Identities), *cmp.Or(c.MemberOf, &s.MemberOf)
	s.Datacenters, s.Networks = *cmp.Or(c.Datacenters, &s.Datacenters), *cmp.Or(c.Networks, &s.Networks)
}

// RolePath is the path of a role.
type RolePath struct {
	rest.ClusterPath
	ID string `path:"databaseRole" maxLength:"63" example:"shop_reader"`
}

func (p RolePath) name() string { return p.Name() + "/databaseRoles/" + p.ID }

type (
	listRolesRequest struct {
		rest.ClusterPath
		rest.List
		State string `query:"state" enum:"pending,active,ending,ended" doc:"only roles in this state"`
	}
	createRoleRequest struct {
		rest.ClusterPath
		rest.Created
		Body NewDatabaseRole
	}
	getRoleRequest struct {
		RolePath
		rest.Read
	}
	updateRoleRequest struct {
		RolePath
		rest.Created
		Body DatabaseRoleChange
	}
	deleteRoleRequest struct {
		RolePath
		rest.Created
	}
)

func (s api) roleRoutes() {
	const all, one = "/databaseRoles", "/databaseRoles/{databaseRole}"
	s.Kind("databaseRoles", func(ctx context.Context, name string) (any, error) { return s.db.RoleByName(ctx, name) })
	rest.Handle(s.API, s.Watchable(operation("listDatabaseRoles", http.MethodGet, all, "List the Cassandra roles that CSM owns")),
		"databaseRole:list", s.listRoles)
	rest.Handle(s.API, operation("getDatabaseRole", http.MethodGet, one, "Get a Cassandra role with its drift and proofs"), "databaseRole:get",
		func(ctx context.Context, in *getRoleRequest) (*rest.One[DatabaseRole], error) {
			return oneRole(s.db.OwnedRole(ctx, in.name()))
		})

	op := operation("createDatabaseRole", http.MethodPost, all, "Create a Cassandra role, and wait up to 20 s for the ring")
	op.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, op, "databaseRole:create", func(ctx context.Context, in *createRoleRequest) (*rest.One[DatabaseRole], error) {
		if err := s.db.Create(ctx, in.Name(), roles.Spec(in.Body), rest.Actor(ctx)); err != nil {
			return nil, err
		}
		return oneRole(s.db.Await(ctx, in.Name(), in.Body.Name))
	})

	op = operation("updateDatabaseRole", http.MethodPost, one+":update", "Change a Cassandra role, and wait up to 20 s for the ring")
	rest.Handle(s.API, op, "databaseRole:update", func(ctx context.Context, in *updateRoleRequest) (*rest.One[DatabaseRole], error) {
		return oneRole(s.db.Update(ctx, in.name(), in.Body.applyTo, rest.Actor(ctx)))
	})

	rest.Handle(s.API, operation("deleteDatabaseRole", http.MethodDelete, one, "End a Cassandra role, and wait up to 20 s for the proof"),
		"databaseRole:delete", s.deleteRole)
	s.Dangerous(rest.Danger{Effects: []string{"the role is dropped; its sessions and its members lose its permissions"},
		Describe: func(ctx context.Context, c *rest.Call, p *plan.Plan) error { return s.describeLosses(ctx, c, p, nil) }},
		"deleteDatabaseRole")
	s.Dangerous(rest.Approvable(plan.ReachData, "add a role to", "the ring gets this role"), "createDatabaseRole")
	update := rest.Approvable(plan.ReachData, "update", "these settings of the role are replaced")
	update.Describe = func(ctx context.Context, c *rest.Call, p *plan.Plan) error {
		return cmp.Or(rest.DescribeBody(ctx, c, p), s.describeLosses(ctx, c, p, rest.BodyOf[DatabaseRoleChange](c).applyTo))
	}
	s.Dangerous(update, "updateDatabaseRole")
}

func (s api) describeLosses(ctx context.Context, c *rest.Call, p *plan.Plan, edit func(*roles.Spec)) error {
	r, err := s.db.OwnedRole(ctx, c.Name)
	if err != nil {
		return err
	}
	losses, err := s.db.Losses(ctx, clusterOf(c), r.Name, edit)
	body, bodyErr := c.Body()
	p.Version += strings.Join(losses, "\n")
	if omitted := approval.AddFitting(p, body, losses); omitted > 0 {
		p.Add("and %d more logins lose access", omitted)
	}
	return cmp.Or(err, bodyErr)
}

func oneRole(r database.Role, err error) (*rest.One[DatabaseRole], error) {
	return &rest.One[DatabaseRole]{ETag: rest.Etag(r.Revision), Body: DatabaseRole(r)}, err
}

func (s api) listRoles(ctx context.Context, in *listRolesRequest) (*rest.PageOutput[DatabaseRole], error) {
	if err := rest.PlainList(in.List, "database roles"); err != nil {
		return nil, err
	}
	all, err := s.db.OwnedRoles(ctx, in.Name())
	all = slices.DeleteFunc(all, func(r database.Role) bool { return in.State != "" && r.State != in.State })
	return rest.Listed(ctx, s.API, in.List, all, err, func(r database.Role) DatabaseRole { return DatabaseRole(r) },
		func(r database.Role) string { return r.FullName })
}

var howToEnd = map[string]string{
	database.FromFile:   "remove it from the roles file, and run `csm db apply`",
	database.FromGroup:  "remove the person from the directory group",
	database.FromBundle: "revoke the bundle",
}

func (s api) deleteRole(ctx context.Context, in *deleteRoleRequest) (*rest.One[DatabaseRole], error) {
	r, err := s.db.OwnedRole(ctx, in.name())
	if err != nil {
		return nil, err
	}
	if r.Source != database.FromAPI && r.Source != database.FromShell {
		return nil, fault.New(fault.Conflict, "other-source", "the role %q has the source %s", r.Name, r.Source).Do("%s", howToEnd[r.Source])
	}
	if err := s.db.Delete(ctx, r, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return oneRole(s.db.Await(ctx, in.Name(), r.Name))
}

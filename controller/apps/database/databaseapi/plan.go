package databaseapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DatabasePlan is the difference between a roles file and a ring.
type DatabasePlan database.Plan

// RolesFile is the body of a request to plan or apply.
type RolesFile struct {
	File     *string `json:"file,omitempty" example:"roles: [{name: reader}]" doc:"YAML; default: the file that was last applied"`
	FileName string  `json:"fileName,omitempty" maxLength:"256" example:"roles.yaml" doc:"for error messages"`
}

// ExportedRoles is a ring's roles as a roles file.
type ExportedRoles struct {
	File string `json:"file" example:"roles: [{name: reader}]" doc:"YAML; its comments name the roles that it leaves out"`
}

type exportRequest struct {
	rest.ClusterPath
	rest.Read
	Applied bool `query:"applied" doc:"get the file that was last applied, without drift and without the ring's other roles"`
}

type planRequest struct {
	rest.ClusterPath
	rest.Created
	Body RolesFile
}

func (s api) planRoutes() {
	rest.Handle(s.API, operation("exportDatabase", http.MethodGet, "/database:export", "Get the roles of a ring as a roles file"),
		"database:plan", s.export)
	rest.Handle(s.API, rest.WorksWithoutQuorum(operation("planDatabase", http.MethodPost, "/database:plan",
		"Compare a roles file with a ring")), "database:plan",
		func(ctx context.Context, in *planRequest) (*rest.Body[*DatabasePlan], error) {
			p, err := s.plan(ctx, in.Name(), in.Body)
			return &rest.Body[*DatabasePlan]{Body: (*DatabasePlan)(p)}, err
		})
	rest.Handle(s.API, operation("applyDatabase", http.MethodPost, "/database:apply", "Declare the roles of a ring; the leader then changes it"),
		"database:apply", s.apply)
	s.Dangerous(rest.Danger{Action: plan.RemoveAccess, Also: []string{plan.ReachData}, Describe: s.describeApply}, "applyDatabase")
}

func (s api) export(ctx context.Context, in *exportRequest) (_ *rest.Body[ExportedRoles], err error) {
	var file *roles.File
	var notes []string
	if in.Applied {
		file, err = s.db.Applied(ctx, in.Name())
	} else {
		file, notes, err = s.db.Export(ctx, in.Name())
	}
	if err != nil {
		return nil, err
	}
	return &rest.Body[ExportedRoles]{Body: ExportedRoles{file.YAML(notes)}}, nil
}

func (s api) plan(ctx context.Context, cluster string, body RolesFile) (*database.Plan, error) {
	if body.File == nil {
		return s.db.Plan(ctx, cluster, nil)
	}
	file, err := config.Text[roles.File](cmp.Or(body.FileName, "file"), []byte(*body.File))
	if err != nil {
		return nil, err
	}
	return s.db.Plan(ctx, cluster, &file)
}

func (s api) describeApply(ctx context.Context, c *rest.Call, out *plan.Plan) error {
	p, err := s.plan(ctx, clusterOf(c), rest.BodyOf[RolesFile](c))
	if err != nil {
		return err
	}
	if out.Version = p.Version(); len(p.MassRemovals) == 0 {
		out.Action = plan.ReachData
	}
	effects := slices.Concat(p.MassRemovals, p.Losses)
	for _, statement := range p.Statements {
		effects = append(effects, statement.Text)
	}
	for _, role := range p.Adopted {
		effects = append(effects, fmt.Sprintf("the existing role %q is declared, and stays as it is", role))
	}
	if effects = append(effects, p.Records...); len(effects) == 0 {
		out.Add("nothing changes")
	}
	body, err := c.Body()
	if omitted := approval.AddFitting(out, body, effects); omitted > 0 {
		out.Add("and %d more; `csm db plan` with the request's file shows all", omitted)
	}
	return err
}

func (s api) apply(ctx context.Context, in *planRequest) (*rest.Body[*DatabasePlan], error) {
	p, err := s.plan(ctx, in.Name(), in.Body)
	switch {
	case err != nil:
	case in.ValidateOnly:
		err = p.Refusal()
	case len(p.MassRemovals) > 0 && rest.RequestOf(ctx).Approval == "":
		err = fault.New(fault.Stale, "plan-hash", "the directory has changed since the plan was made").Do("send the request again")
	default:
		err = s.db.Apply(ctx, p, rest.Actor(ctx))
	}
	return &rest.Body[*DatabasePlan]{Body: (*DatabasePlan)(p)}, err
}

package databaseapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/firstroles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// administer is the permission to become a superuser of a ring without knowing a password.
const administer = "database:administer"

// LoginChanges is the body of a request that brings a superuser's password.
type LoginChanges struct {
	Superuser securing.RingLogin `json:"superuser" doc:"with its present password"`
	firstroles.LoginChanges
}

// OwnLoginChanges is the body of a request that CSM's own superuser carries out.
type OwnLoginChanges firstroles.LoginChanges

// Redacted implements rest.Redactor.
func (c OwnLoginChanges) Redacted() any {
	namesOf := func(logins []securing.RingLogin) []string {
		names := []string{}
		for _, l := range logins {
			names = append(names, l.Role)
		}
		return names
	}
	return map[string]any{"add": namesOf(c.Add), "grants": c.Grants, "change": namesOf(c.Change)}
}

// NewPersonalLogin asks for a superuser with the caller's name.
type NewPersonalLogin struct {
	Duration string `json:"duration" minLength:"1" maxLength:"32" example:"1h" doc:"5s to 24h"`
}

// ConfirmedLogins names logins that an operator knows.
type ConfirmedLogins struct {
	Roles []string `json:"roles" minItems:"1" maxItems:"250" example:"[\"reporting\"]" doc:"of the database's unknownLogins"`
}

type (
	setLoginsRequest struct {
		rest.ClusterPath
		rest.Created
		Body LoginChanges
	}
	changeLoginsRequest struct {
		rest.ClusterPath
		rest.Created
		Body OwnLoginChanges
	}
	confirmLoginsRequest struct {
		rest.ClusterPath
		rest.Created
		Body ConfirmedLogins
	}
	personalLoginRequest struct {
		rest.ClusterPath
		rest.Created
		Body NewPersonalLogin
	}
)

func (s api) loginRoutes() {
	rest.Handle(s.API, operation("setDatabaseLogins", http.MethodPost, "/database:setLogins",
		"Add applications or change passwords with a superuser's password; none is stored"), "database:connect", s.setLogins)

	rest.Handle(s.API, operation("changeDatabaseLogins", http.MethodPost, "/database:changeLogins",
		"Add applications or change passwords with CSM's own superuser; none is stored"), "database:connect", s.changeLogins)
	change := rest.Approvable(plan.ReachData, "change the logins of", "the requester gets the passwords of these roles")
	change.Secret = true
	s.Dangerous(change, "changeDatabaseLogins")

	rest.Handle(s.API, operation("confirmDatabaseLogins", http.MethodPost, "/database:confirmLogins",
		"Confirm logins that a secured ring had, and that no operator was known to have chosen"), "database:connect", s.confirmLogins)

	rest.Handle(s.API, operation("createPersonalLogin", http.MethodPost, "/database:createPersonalLogin",
		"Get a superuser with your name, which ends by itself"), administer, s.createPersonalLogin)
	personal := rest.Approvable(plan.ReachData, "get a personal login to", "the requester becomes a superuser of the ring for this time")
	personal.Secret = true
	s.Dangerous(personal, "createPersonalLogin")

	rest.Handle(s.API, operation("endPersonalLogin", http.MethodPost, "/databaseRoles/{databaseRole}:end",
		"End a personal login early, and list the roles that it has created"), "databaseRole:delete",
		func(ctx context.Context, in *deleteRoleRequest) (*rest.Body[database.PersonalLogin], error) {
			l, err := s.db.EndPersonalLogin(ctx, in.Name(), in.name(), rest.Actor(ctx))
			return &rest.Body[database.PersonalLogin]{Body: l}, err
		})
}

// setLogins takes no approval and no idempotency key, for the reasons of setUp.
func (s api) setLogins(ctx context.Context, in *setLoginsRequest) (*rest.One[Database], error) {
	rest.RequestOf(ctx).Idempotency = ""
	if err := firstroles.Update(ctx, s.db, in.Name(), &in.Body.Superuser, in.Body.LoginChanges, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.database(ctx, in.Name(), DatabaseLogin{})
}

func (s api) changeLogins(ctx context.Context, in *changeLoginsRequest) (*rest.One[Database], error) {
	rest.RequestOf(ctx).Idempotency = ""
	if len(in.Body.Change) > 0 { // any of these roles may be a superuser
		if err := rest.Authorize(ctx, administer, in.Name()); err != nil {
			return nil, err
		}
	}

	if err := firstroles.Update(ctx, s.db, in.Name(), nil, firstroles.LoginChanges(in.Body), rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.database(ctx, in.Name(), DatabaseLogin{})
}

func (s api) confirmLogins(ctx context.Context, in *confirmLoginsRequest) (*rest.One[Database], error) {
	if err := s.db.ConfirmLogins(ctx, in.Name(), in.Body.Roles, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.database(ctx, in.Name(), DatabaseLogin{})
}

func (s api) createPersonalLogin(ctx context.Context, in *personalLoginRequest) (*rest.Body[database.PersonalLogin], error) {
	rest.RequestOf(ctx).Idempotency = "" // a repeat could not return the password
	lifetime, err := rest.Span("duration", in.Body.Duration)
	if err != nil {
		return nil, err
	}

	l, err := s.db.CreatePersonalLogin(ctx, in.Name(), rest.PrincipalOf(ctx).Subject, lifetime, rest.Actor(ctx))
	return &rest.Body[database.PersonalLogin]{Body: l}, err
}

// endUnpermitted ends each personal login whose holder could no longer get one, for whatever reason.
func (s *api) endUnpermitted(ctx context.Context) error {
	logins, err := s.db.PersonalLogins(ctx)
	for _, l := range logins {
		cluster := resource.Parent(l.FullName)
		holder := s.OnBehalfOf(ctx, &rest.Principal{Subject: l.Holder, Stored: true}, "", "")

		refusal := rest.Authorize(holder, administer, cluster)
		if fault.Is(refusal, fault.Refused) {
			refusal = s.db.End(ctx, cluster, l.Name, "its holder is no administrator any more", "system")
		}
		err = errors.Join(err, refusal)
	}
	return err
}

package loginapi

import (
	"cmp"
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// checkMayActAs refuses a credential for a user who has rights that the caller lacks.
func (s *api) checkMayActAs(ctx context.Context, id string) error {
	if err := cmp.Or(rest.RefuseLimited(ctx), s.Env.Quorum.Linearize(ctx)); err != nil {
		return err
	}
	caller := rest.PrincipalOf(ctx)
	u, err := s.logins.User(ctx, id)
	if err != nil || u.UID == caller.UID {
		return err
	}
	other, err := state.Read(ctx, s.Env.Store, u.Principal)
	if err != nil {
		return err
	}
	rights, err := s.authorizer.RightsOf(ctx, caller)
	if err != nil {
		return err
	}
	return rights.MayActAs(other)
}

// checkSetsPasswords guards passwords, which have neither limits nor an expiry. A login link leads to one.
func (s *api) checkSetsPasswords(ctx context.Context) error {
	if err := rest.RefuseLimited(ctx); err != nil {
		return err
	}
	if rest.PrincipalOf(ctx).IsProgram() && s.logins.Config().LimitPrograms {
		return fault.New(fault.Refused, "person-needed", "only a person can do this (login.limit_programs)").
			Do("log in with `csm login`, or use a client certificate")
	}
	return nil
}

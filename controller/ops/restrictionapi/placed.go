package restrictionapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// placed returns the wanted restrictions that are in force on a name or below it. A freeze or hold without a
// stored level gets the one that its actor has now.
func (s api) placed(ctx context.Context, name string, wanted func(restriction.Kind, string) bool) ([]restriction.Restriction, error) {
	var all []restriction.Restriction
	var freezes []freeze.Freeze
	err := s.env.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		now := s.env.Clock.Now()
		if all, err = restriction.Within(ctx, q, name, now); err == nil {
			freezes, err = freeze.ListInForce(ctx, q, now)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(r restriction.Restriction) bool { return !wanted(r.Kind, r.Name) })
	lacksLevel := func(kind restriction.Kind, name string) bool {
		return wanted(kind, name) &&
			!slices.ContainsFunc(all, func(r restriction.Restriction) bool { return r.Kind == kind && r.Name == name })
	}
	for _, z := range freezes {
		if lacksLevel(restriction.Freeze, z.Scope) {
			level, err := s.levelOfActor(ctx, z.Actor, fleetdb.ScopeKind(z.Scope)+":freeze", z.Scope)
			if err != nil {
				return nil, err
			}
			all = append(all, restriction.Restriction{Kind: restriction.Freeze, Name: z.Scope, Level: level})
		}
	}
	if !lacksLevel(restriction.Hold, name) {
		return all, nil
	}
	hold, err := s.archive.Hold(ctx, resource.Segment(name, "tenants"), resource.Last(name))
	if err != nil {
		return all, unlessMissing(err)
	}
	level, err := s.levelOfActor(ctx, hold.Actor, "legalHold:place", name)
	return append(all, restriction.Restriction{Kind: restriction.Hold, Name: name, Level: restriction.Level{Scope: level.Scope}}), err
}

func (s api) levelOfActor(ctx context.Context, actor, permission, name string) (restriction.Level, error) {
	who, err := s.principalOf(ctx, actor)
	if err != nil {
		return restriction.Level{}, unlessMissing(err)
	}
	return s.levelOf(ctx, who, permission, name)
}

// principalOf returns the principal that an actor of the audit log would be now.
func (s api) principalOf(ctx context.Context, actor string) (*rest.Principal, error) {
	who := &rest.Principal{Actor: actor, Subject: actor}
	switch kind, id, _ := strings.Cut(actor, ":"); kind {
	case "spiffe":
		who.Subject = rest.CertificateSubject(resource.Last(actor))
	case rbac.APIKey:
		key, err := s.logins.APIKey(ctx, id)
		who.Subject, who.Method = key.Subject, rest.ByAPIKey
		who.Limit = &rest.Limit{Permissions: key.Permissions, Scopes: strings.Fields(key.Scope)}
		return who, err
	case rbac.User:
		source, name := username.Split(id)
		groups, err := s.logins.Groups(ctx, username.ID(cmp.Or(source, username.Local), name))
		for _, group := range groups {
			who.Groups = append(who.Groups, rest.GroupSubject(source, group))
		}
		return who, err
	}
	return who, nil
}

func unlessMissing(err error) error {
	if fault.Is(err, fault.NotFound) {
		return nil
	}
	return err
}

package database

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// GroupProblem says why the roles of a directory group do not follow the directory.
type GroupProblem struct {
	Group   string `json:"group" example:"corp/analysts"`
	Message string `json:"message"`
	Held    bool   `json:"held,omitempty" doc:"a mass removal waits for approval"`
}

// membersOf leaves out the people whom an administrator has disabled, so that they get no role. It keeps those who have a record: a
// revoked role must stay declared, or enabling its user would bring it back.
func (s *Service) membersOf(ctx context.Context, g roles.Group, recorded []Role) ([]string, error) {
	directory, ok := s.deps.Directories[g.Directory]
	if !ok {
		return nil, fault.New(fault.Invalid, "no-directory", "controller.yaml has no LDAP directory %.63q", g.Directory).
			Do("see `csm user directory list`; an OIDC provider cannot list the members of a group")
	}
	members, err := directory.Members(ctx, g.Group)
	if err != nil {
		return nil, err
	}

	disabled, err := state.Read(ctx, s.Store, login.DisabledByAdministrator)
	if err != nil {
		return nil, fmt.Errorf("read the disabled users: %w", err)
	}
	return slices.DeleteFunc(members, func(user string) bool {
		subject := rest.UserSubject(g.Directory, user)
		hasRecord := func(r Role) bool {
			return r.Holder == subject && r.Source == FromGroup && (r.Live() || r.RevokedBy != "")
		}
		return slices.Contains(disabled, subject) && !slices.ContainsFunc(recorded, hasRecord)
	}), nil
}

// confirmsLeavers reports whether the directory says of each of a group's last few members that she has left.
func (s *Service) confirmsLeavers(ctx context.Context, g roles.Group, left []string) bool {
	if len(left) > roles.FewLeavers {
		return false
	}

	for _, user := range left {
		hasLeft, err := s.deps.Directories[g.Directory].HasLeft(ctx, user, g.Group)
		if err != nil {
			s.Logger.WarnContext(ctx, "failed to look up a member who has left a group", "group", g.Key(), "user", user, "error", err)
		}
		if err != nil || !hasLeft {
			return false
		}
	}
	return true
}

// GroupHolding revokes the roles that a person has through directory groups when an administrator disables her user. They come back
// only if she leaves those groups and joins one again. Mere disuse of CSM must not end her access to a ring.
var GroupHolding = person.Holding{
	Stop: func(a *state.Apply, subject string) error {
		held, err := GroupRolesOf(a.Context(), a.Querier(), subject)
		if err != nil || len(held) == 0 {
			return err
		}
		disabled, err := login.DisabledByAdministrator(a.Context(), a.Querier())
		if err != nil || !slices.Contains(disabled, subject) {
			return err
		}

		for _, r := range held {
			if err := RevokeOwned(a, r, "the disabling of "+subject); err != nil {
				return fmt.Errorf("revoke %s: %w", r.FullName, err)
			}
		}
		return nil
	},
	Describe: func(ctx context.Context, q state.Querier, subject, _ string) (lines []string, _ error) {
		held, err := GroupRolesOf(ctx, q, subject)
		for _, r := range held {
			lines = append(lines, fmt.Sprintf("the login %s in %s is dropped", r.Name, resource.Parent(r.FullName)))
		}
		return lines, err
	},
}

// GroupRolesOf returns the live roles that a user has through directory groups, in all clusters. It returns none before state.Release13.
func GroupRolesOf(ctx context.Context, q state.Querier, subject string) ([]Role, error) {
	return liveRolesOf(ctx, q, FromGroup, subject)
}

// previousMembers returns the users who have access now, by the keys of their groups.
func previousMembers(recorded []Role) map[string][]string {
	members := map[string][]string{}
	for _, r := range recorded {
		if !r.Live() && r.RevokedBy == "" {
			continue
		}
		_, user := roles.UserOf(r.Name)
		for _, key := range r.desired.Groups {
			members[key] = append(members[key], user)
		}
	}
	return members
}

func holderOf(r roles.Role) string {
	if len(r.Groups) == 0 {
		return ""
	}
	directory, user := roles.UserOf(r.Name)
	return "user:" + directory + "/" + user
}

func describeRemoval(g roles.Group, left, previous []string) string {
	return fmt.Sprintf("%d of %d members have left %s: %s", len(left), len(previous), g.Key(), firstFew(left))
}

// SyncGroups makes the people's roles follow the directory. A group stays as it is while the directory fails, and while
// its answer would be a mass removal.
func (s *Service) SyncGroups(ctx context.Context, cluster string) error {
	c, err := s.Connection(ctx, cluster)
	if err != nil {
		return err
	}
	recorded, err := s.Roles(ctx, cluster)
	if err != nil {
		return err
	}
	members, problems := previousMembers(recorded), []GroupProblem{}
	for _, g := range c.Groups {
		now, err := s.membersOf(ctx, g, recorded)
		switch left, mass := roles.Leavers(members[g.Key()], now); {
		case ctx.Err() != nil:
			return fault.From(ctx.Err())
		case err != nil:
			problems = append(problems, GroupProblem{Group: g.Key(), Message: fmt.Sprintf("%.300s", fault.From(err).Message)})
		case mass && !s.confirmsLeavers(ctx, g, left):
			problems = append(problems, GroupProblem{Group: g.Key(), Held: true, Message: describeRemoval(g, left, members[g.Key()])})
		default:
			members[g.Key()] = now
		}
	}
	people, skipped := roles.People(c.Groups, members)
	d := declaration{recorded: recorded, wanted: map[string]bool{}}
	d.declare(FromGroup, people)
	if unserved := slices.Concat(skipped, d.conflicts); len(unserved) > 0 {
		directory, _ := roles.UserOf(unserved[0].Role)
		problems = append(problems, GroupProblem{Group: directory, Message: fmt.Sprintf("%.130s: %s", unserved[0].Role, unserved[0].Message)})
	}
	if err := s.change(ctx, cluster, systemActor, d.changes, c.groupsRevision); err != nil {
		return err
	}
	if found := encode(problems); !bytes.Equal(found, encode(c.GroupProblems)) {
		return s.propose(ctx, cluster, systemActor, &clusterv1.ReportDatabase{Cluster: cluster, GroupProblems: found})
	}
	return nil
}

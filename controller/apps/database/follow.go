package database

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

var eventPassOn = events.Type{Name: "database-role.pass-on", Severity: events.Low, Security: true,
	Doc: "The rights on what a bundle created were granted to its application's role, or to its other versions."}

// bundleLogin is the active role of a bundle's version.
type bundleLogin struct {
	Role
	identity, application string
	// siblings are the active roles of all versions of the bundle.
	siblings []string
}

// bundleLogins returns the logins among the recorded roles that the ring has.
func (s *Service) bundleLogins(ctx context.Context, cluster string, actual *roles.Ring, recorded []Role) (out []bundleLogin, err error) {
	active := map[string]Role{}
	for _, r := range recorded {
		if r.Source == FromBundle && r.State == Active && !r.droppedFrom(actual) {
			active[r.Name] = r
		}
	}
	all, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]bundle.Bundle, error) {
		return bundle.OfCluster(ctx, q, cluster)
	})
	for _, b := range all {
		versions := slices.DeleteFunc(b.Live(), func(v bundle.Version) bool { return active[v.Role].Name == "" })
		siblings := make([]string, len(versions))
		for i, v := range versions {
			siblings[i] = v.Role
			out = append(out, bundleLogin{active[v.Role], v.Identity, resource.Last(b.Application), siblings})
		}
	}
	return out, err
}

// follow keeps the logins of bundles equal to their applications' roles, as far as Cassandra lets CSM.
func (s *Service) follow(ctx context.Context, cluster string) error {
	revision := s.Store.Applied()
	recorded, err := s.rolesIn(ctx, cluster, Active)
	if err != nil {
		return err
	}
	r, err := s.open(ctx, cluster)
	if err != nil {
		return errUnfinished // the survey reports why
	}
	actual, node, err := r.read(ctx, r.contactPoints, recorded)
	if err != nil {
		return errUnfinished
	}
	logins, err := s.bundleLogins(ctx, cluster, actual, recorded)
	superuser := s.newSuperuserSession(cluster)
	defer superuser.close()

	for _, l := range logins {
		err = errors.Join(err, s.handOver(ctx, r, node, superuser, l, actual))
		if want, outdated := l.redeclared(actual); outdated {
			err = errors.Join(err, s.redeclare(ctx, cluster, l.Role, want, revision))
		}
	}
	return err
}

// handOverEnding precedes the end of bundles' logins, because follow may not have seen what they created last. A failure must not
// delay that end, so it is only logged.
func (s *Service) handOverEnding(ctx context.Context, r *ring, node ringdb.Node, actual *roles.Ring, all []Role) {
	superuser := s.newSuperuserSession(r.Cluster)
	defer superuser.close()

	for _, role := range all {
		if role.Source != FromBundle || role.Live() || len(actual.Permissions[role.Name]) == 0 {
			continue
		}

		b, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (bundle.Bundle, error) {
			return bundle.Get(ctx, q, role.Holder)
		})
		if err == nil {
			err = s.handOver(ctx, r, node, superuser, bundleLogin{Role: role, application: resource.Last(b.Application)}, actual)
		}
		if err != nil {
			s.Logger.WarnContext(ctx, "failed to pass on what a bundle created", "cluster", r.Cluster, "role", role.Name, "error", err)
		}
	}
}

func (s *Service) handOver(ctx context.Context, r *ring, node ringdb.Node, superuser *superuserSession, l bundleLogin, actual *roles.Ring) error {
	for _, h := range actual.Handovers(l.Name, l.application, l.siblings) {
		if !h.Possible {
			continue
		}

		var err error
		if h.BySuperuser {
			err = superuser.exec(ctx, TaskPassOn, h.CQL)
		} else {
			err = r.On(ctx, node, func(c *ringdb.Conn) error { return c.Exec(ctx, h.CQL) })
		}
		if err != nil {
			return err
		}
		s.Events.Record(ctx, eventPassOn.On(l.FullName).With("holder", l.Holder).With("statement", h.CQL))
	}
	return nil
}

// redeclared adds the identity that a stored role lacks, as one of Cassandra 4.1 does, and limits that a superuser has corrected.
// It leaves a role with other drift alone, because declaring a role also repairs it.
func (l bundleLogin) redeclared(actual *roles.Ring) (want roles.Role, outdated bool) {
	want = l.desired
	if limits, err := actual.CommonLimits(l.MemberOf); err == nil && actual.AlterLimits(l.Name, limits) == "" {
		want.Datacenters, want.Networks = limits.Datacenters, limits.Networks
	}
	unmapped := actual.Version5 && len(want.Identities) == 0
	if !unmapped && slices.Equal(want.Datacenters, l.Datacenters) && slices.Equal(want.Networks, l.Networks) {
		return want, false
	}
	drift := roles.Diff(actual, []roles.Role{want}, nil)
	if unmapped {
		want.Identities = []string{l.identity}
	}
	return want, len(drift.Statements)+len(drift.Problems) == 0
}

// redeclare changes a role that was read at a revision.
func (s *Service) redeclare(ctx context.Context, cluster string, r Role, want roles.Role, revision uint64) error {
	p := state.Proposal{Actor: systemActor, Tenant: resource.Segment(cluster, "tenants"), Command: &clusterv1.SetDatabaseRoles{
		Cluster: cluster, Changes: []*clusterv1.DatabaseRoleChange{loginChange(want, r.Holder, r.ExpireTime)}}}
	p.Precondition = &clusterv1.Precondition{Resource: r.FullName, Revision: revision} // its expiry may have moved
	_, err := s.Log.Propose(ctx, p)
	return err
}

// Mismatch is a difference between a bundle's login and its application's roles that CSM cannot remove.
type Mismatch struct {
	Role    string `json:"role"`
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

// maxMismatches keeps a survey's status within its command. The others appear as these are removed.
const maxMismatches = 10

func findMismatches(actual *roles.Ring, logins []bundleLogin) (out []Mismatch) {
	for _, l := range logins {
		if m := l.mismatch(actual); m.Message != "" && len(out) < maxMismatches {
			out = append(out, Mismatch{l.Name, clip.Ellipsis(m.Message, 200), clip.Ellipsis(m.Remedy, 700)})
		}
	}
	return out
}

func (l bundleLogin) mismatch(actual *roles.Ring) Mismatch {
	limits, err := actual.CommonLimits(l.MemberOf)
	if f := fault.From(err); err != nil {
		return Mismatch{Message: "may lack the limits of its roles: " + f.Message, Remedy: f.Remedy}
	}
	if alter := actual.AlterLimits(l.Name, limits); alter != "" {
		return Mismatch{Message: "has other data centre or network limits than its roles",
			Remedy: "replace it with `csm bundle renew " + resource.Last(l.Holder) + "`, or a superuser runs: " + alter}
	}
	if remedy := l.handoverRemedy(actual, l.siblings); remedy != "" {
		return Mismatch{Message: notPassedOn, Remedy: remedy}
	}
	if _, mapping := l.redeclared(actual); actual.Version5 && len(l.Identities) == 0 && !mapping {
		return Mismatch{Message: "cannot log in by certificate, because its role was changed outside CSM",
			Remedy: "`csm db apply` restores the role"}
	}
	return Mismatch{}
}

const notPassedOn = "has created a keyspace or table, and CSM may not pass its rights on to other versions"

// handoverRemedy returns the first few handovers that need a superuser, or "".
func (l bundleLogin) handoverRemedy(actual *roles.Ring, siblings []string) string {
	var statements []string
	for _, h := range actual.Handovers(l.Name, l.application, siblings) {
		if !h.Possible && len(statements) < 3 {
			statements = append(statements, h.CQL)
		}
	}
	if len(statements) == 0 {
		return ""
	}
	return "a superuser runs: " + strings.Join(statements, "; ")
}

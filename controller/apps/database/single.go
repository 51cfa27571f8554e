package database

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Login is the role of one bundle.
type Login struct {
	// Role must be a name that is never used again.
	Role string
	// Holder is the bundle's full name. Owner is the subject that decides in access reviews.
	Holder, Owner string
	Identities    []string
	// Password must be random, because its hash is stored. If it is empty, the role keeps its password.
	Password string
	// JMXPassword is for the nodes that have the stage jmx-login. If it is empty, the role cannot log in to JMX.
	JMXPassword string
	MemberOf    []string
	// Datacenter is where the application will connect.
	Datacenter string
	// Expires is when the leader ends the role. It is zero for no limit.
	Expires time.Time
}

// Check returns why the ring would refuse a login, and warnings for its user. It changes nothing.
func (s *Service) Check(ctx context.Context, cluster string, l Login) (warnings []string, err error) {
	if held, err := restored.IsHeld(ctx, s.Store); err != nil {
		return nil, err
	} else if held { // the leader would not create the role
		return nil, restored.ErrLocked()
	}
	if err := s.checkJMX(ctx, cluster, l); err != nil {
		return nil, err
	}
	want, actual, err := s.checkLogin(ctx, cluster, l)
	if err != nil {
		return nil, err
	}
	if _, err := actual.CommonLimits(l.MemberOf); err != nil {
		warnings = append(warnings, "the bundle may lack the limits of its roles: "+describe(err))
	}
	if len(want.Networks) > 0 {
		warnings = append(warnings, "like its role, the bundle works only from the CIDR groups "+firstFew(want.Networks)+
			"; through a gateway, the nodes see the gateway's address")
	}
	if len(want.Datacenters) > 0 && l.Datacenter != "" && !slices.Contains(want.Datacenters, l.Datacenter) {
		warnings = append(warnings, "like its role, the bundle works only in "+firstFew(want.Datacenters)+", but its file names "+
			l.Datacenter+"; create a bundle with --datacenter")
	}
	recorded, err := s.roles(ctx, `cluster = ? AND holder = ?`, cluster, l.Holder)
	if err != nil {
		return nil, err
	}
	older, err := s.bundleLogins(ctx, cluster, actual, recorded)
	for _, o := range older {
		if remedy := o.handoverRemedy(actual, []string{l.Role}); remedy != "" {
			warnings = append(warnings, "an older version "+notPassedOn+"; "+remedy)
		}
	}
	return warnings, err
}

// checkLogin is checkRole for a login, which gets the limits of its roles.
func (s *Service) checkLogin(ctx context.Context, cluster string, l Login) (roles.Role, *roles.Ring, error) {
	want, actual, err := s.readFor(ctx, cluster,
		roles.Spec{Name: l.Role, Login: true, Identities: l.Identities, MemberOf: l.MemberOf, Owner: l.Owner})
	if err != nil {
		return want, nil, err
	}
	if err := checkParents(cluster, actual, want.MemberOf); err != nil {
		return want, nil, err
	}
	if !actual.Version5 && l.Password != "" {
		want.Identities = nil
	}
	limits, err := actual.CommonLimits(want.MemberOf)
	if err != nil && !fault.HasReason(err, "limits-unknown") { // a ring whose limits CSM may not read still gets bundles
		return want, nil, err
	}
	want.Datacenters, want.Networks = limits.Datacenters, limits.Networks
	return want, actual, refusal(roles.Diff(actual, []roles.Role{want}, nil).Problems)
}

// checkRole returns a role in its normal form, with the password that it has, if the ring would accept it.
// before is zero for a new role.
func (s *Service) checkRole(ctx context.Context, cluster string, spec roles.Spec, before roles.Role) (roles.Role, error) {
	want, actual, err := s.readFor(ctx, cluster, spec)
	if err != nil {
		return want, err
	}
	if !actual.Authorizer {
		return want, noAuthorizer()
	}
	if err := actual.CheckKeepsLogin(spec); err != nil {
		return want, err
	}

	want.FromSecuring = before.FromSecuring
	if actual.HasSuperuser { // csm could revoke only a part
		want.Narrowed = actual.NarrowedKeyspaces(before.Spec, want.Spec)
	}
	diff := roles.Diff(actual, []roles.Role{want}, nil)
	if len(diff.ClosedKeyspaces) > 0 {
		return want, fault.From(refusal(diff.Problems)).InCase("keyspace-closed").
			Do("run `csm db connect -c %s --keyspace '%s' -T %s`, and try again",
				resource.Last(cluster), diff.ClosedKeyspaces[0], resource.Segment(cluster, "tenants"))
	}
	return want, refusal(diff.Problems)
}

func (s *Service) readFor(ctx context.Context, cluster string, spec roles.Spec) (roles.Role, *roles.Ring, error) {
	var problems config.Problems
	spec.Check(&problems, "role")
	want := roles.Role{Spec: spec}
	if list := problems.List(); len(list) > 0 {
		return want, nil, fault.New(fault.Invalid, "bad-role", "%s", list[0].Message).Do("%s", list[0].Remedy)
	}
	r, err := s.open(ctx, cluster)
	if err != nil {
		return want, nil, err
	}
	recorded, err := s.roles(ctx, `cluster = ? AND role = ?`, cluster, spec.Name)
	if err != nil {
		return want, nil, err
	}
	if len(recorded) > 0 && recorded[0].Live() {
		want.PasswordHash = recorded[0].desired.PasswordHash
	}
	actual, _, err := r.read(ctx, r.contactPoints, recorded)
	return want, actual, err
}

func loginChange(want roles.Role, holder string, expires time.Time) *clusterv1.DatabaseRoleChange {
	change := &clusterv1.DatabaseRoleChange{Role: want.Name, Source: FromBundle, Spec: encode(want), Holder: holder}
	if !expires.IsZero() {
		change.ExpireMs = expires.UnixMilli()
	}
	return change
}

func noAuthorizer() error {
	return fault.New(fault.Refused, "no-authorizer", "the cluster does not enforce permissions, so its roles would restrict nothing").
		Do("set `authorizer: CassandraAuthorizer` in cassandra.yaml on every node")
}

// refusal returns the problems of a plan as one fault, or nil.
func refusal(problems []roles.RoleProblem) error {
	if len(problems) == 0 {
		return nil
	}
	var lines []string
	for _, p := range problems[:min(len(problems), 10)] {
		lines = append(lines, p.Role+": "+p.Message)
	}
	return fault.New(fault.Refused, "role-impossible", "%s", strings.Join(slices.Compact(lines), "; ")).
		Do("nothing was changed; correct this and try again")
}

// Ensure records a login and waits until the ring has it. After the fault "role-pending", the leader keeps trying.
// Repeating the call is safe.
func (s *Service) Ensure(ctx context.Context, cluster string, l Login, actor string) error {
	want, _, err := s.checkLogin(ctx, cluster, l)
	if err != nil {
		return err
	}
	// Cassandra limits how often a password may change, so an unchanged one keeps its hash.
	if password := []byte(l.Password); l.Password != "" && bcrypt.CompareHashAndPassword([]byte(want.PasswordHash), password) != nil {
		hash, err := bcrypt.GenerateFromPassword(password, bcrypt.DefaultCost)
		if err != nil {
			return err
		}
		want.PasswordHash = string(hash)
	}
	if want.SealedJMX, err = s.sealJMX(ctx, cluster, l); err != nil {
		return err
	}
	change := loginChange(want, l.Holder, l.Expires)
	if err := s.change(ctx, cluster, actor, []*clusterv1.DatabaseRoleChange{change}, 0); err != nil {
		return err
	}
	r, err := s.Await(ctx, cluster, l.Role)
	switch {
	case err != nil || r.State == Active:
		return err
	case r.State != Pending:
		return r.conflict(FromBundle)
	}
	return errPending(r)
}

func errPending(r Role) error {
	return fault.New(fault.Unavailable, "role-pending", "the cluster does not have the role %q yet: %s", r.Name,
		cmp.Or(r.Problem, "the leader is busy with other roles")).Do("try again")
}

// SetExpiry moves the end of a live role, without a statement to the ring. It runs in Apply.
func SetExpiry(a *state.Apply, cluster, role string, expireMs int64) error {
	r, found, err := findRole(a.Context(), a.Querier(), `cluster = ? AND role = ?`, cluster, role)
	if err != nil || !found {
		return err
	}
	if !r.Live() {
		return r.conflict(FromBundle)
	}
	return updateRole(a, r.FullName, `expire_ms = ?`, expireMs)
}

// Create records a role that belongs to no file.
func (s *Service) Create(ctx context.Context, cluster string, spec roles.Spec, actor string) error {
	want, err := s.checkRole(ctx, cluster, spec, roles.Role{})
	if err != nil {
		return err
	}
	// Without an ID of its own, a retried request gets the first outcome instead of "role-exists".
	_, err = s.Log.Propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(cluster, "tenants"),
		Command: &clusterv1.SetDatabaseRoles{Cluster: cluster,
			Changes: []*clusterv1.DatabaseRoleChange{{Role: spec.Name, Source: FromAPI, Spec: encode(want)}}}})
	return err
}

// End records that a role must end, and returns at once. It does nothing if the role is unknown or no longer live.
func (s *Service) End(ctx context.Context, cluster, role, reason, actor string) error {
	if err := s.Quorum.Linearize(ctx); err != nil { // another controller may have just created the role
		return err
	}
	found, err := s.roles(ctx, `cluster = ? AND role = ?`, cluster, role)
	if err != nil || len(found) == 0 || !found[0].Live() {
		return err
	}
	return s.change(ctx, cluster, actor, []*clusterv1.DatabaseRoleChange{{Role: role, Source: found[0].Source, Reason: reason}}, 0)
}

package securing

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// PasswordsNeeded is the code of the reason that SetLogins resolves.
const PasswordsNeeded = "passwords-needed"

// The bounds of RecordMigrationRoles.
const maxCreated, maxCovered, maxRoleName = 256, 1000, 128

var rolesSet = events.Type{Name: "migration.roles", Severity: events.Medium, Security: true,
	Doc: "A migration wrote roles and their passwords on a ring, or retired the role cassandra."}

// RingLogin is a role of Cassandra with its password.
type RingLogin struct {
	Role     string `json:"role" minLength:"1" maxLength:"128" example:"admin"`
	Password string `json:"password" minLength:"1" maxLength:"1024" example:"X7KQ2M4ZP6RW3TBN5VHC2JDA4F"`
}

// RingGrant names the keyspaces that a login may use.
type RingGrant struct {
	Role      string   `json:"role" minLength:"1" maxLength:"128" example:"orders"`
	Keyspaces []string `json:"keyspaces" minItems:"1" maxItems:"100" example:"[\"shop\"]" doc:"also CREATE for keyspaces that it creates, or * for all"`
}

// RingLogins are the passwords that a person holds. The controllers keep them in memory while they write, and store none.
type RingLogins struct {
	Superuser    *RingLogin  `json:"superuser,omitempty" doc:"the new superuser; another password replaces a lost one"`
	Applications []RingLogin `json:"applications,omitempty" maxItems:"50" doc:"roles to create"`
	Current      *RingLogin  `json:"current,omitempty" doc:"an existing superuser, if the role cassandra has lost its default password"`
	FromFile     bool        `json:"fromFile,omitempty" doc:"refuse a superuser's password that differs from the one that was set, and replace nothing"`

	Keep   []string    `json:"keep,omitempty" maxItems:"50" doc:"existing logins that stay on a ring that had no logins"`
	Grants []RingGrant `json:"grants,omitempty" maxItems:"50" doc:"default: the existing keyspaces and CREATE at the first securing, later none"`
}

// RoleWork is what is due on the roles of a ring. All of it can be repeated.
type RoleWork struct {
	Cluster, Actor string
	RingLogins
	// Created are the roles of earlier requests. Covered are those that need no further grant.
	Created, Covered []string
	// Replicate raises and repairs the replicas of system_auth. KeepAccess grants existing roles all keyspaces.
	Replicate, KeepAccess bool
	// Connect creates the roles of CSM. Finish completes them by a superuser's login, and Retire then ends the role cassandra.
	Connect, Finish, Retire bool
	// OwnSuperuser, Review and MakesSuperuser are the stages csm-superuser, chosen-access and superuser.
	OwnSuperuser, Review, MakesSuperuser bool
	// IsFirst is as in isFirstSecuring, and WasOpen as in wasOpen. RolesWritten is false for a run's first request.
	IsFirst, WasOpen, RolesWritten bool
	// Known are the roles that earlier runs have created.
	Known []string
	// Warn tells the caller of a change that it may not expect. It may be nil.
	Warn func(text string) `json:"-"`
}

// A RoleWriter does the work on the ring, and returns all roles that can log in.
type RoleWriter func(context.Context, RoleWork) (covered []string, err error)

func (r *run) secureCommand() string {
	return "`csm cluster secure " + resource.Last(r.Spec.Cluster) + "`"
}

func passwordsNeeded(purpose cause.Code) Reason {
	return Reason{Code: PasswordsNeeded, NeedsPerson: true, Cause: cause.Cause{Code: purpose}}
}

func (r *run) lacksRoles() bool {
	return r.Secure != nil && !r.Back && !r.Secure.RolesWritten && len(r.roleStages()) > 0
}

// rolesDue reports whether the roles come next. They do as soon as the controllers can log in to all nodes.
func (r *run) rolesDue() bool {
	return r.lacksRoles() && !r.passInProgress() && r.reachesRoles(r.Level)
}

// SetLogins does the work on roles that is due, and records it.
func (m Migrations) SetLogins(ctx context.Context, name string, logins RingLogins, write RoleWriter, actor string) error {
	c := &clusterv1.RecordMigrationRoles{Migration: name}
	work, err := state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (RoleWork, error) {
		r, err := readRun(ctx, q, name)
		if err != nil {
			return RoleWork{}, err
		}
		f, err := readFacts(ctx, q, r.Spec, m.Clock.Now())
		if err != nil {
			return RoleWork{}, err
		}
		history, err := readHistory(ctx, q, r.Spec.Cluster)
		if err != nil {
			return RoleWork{}, err
		}

		work, err := r.roleWork(f, logins, actor)
		if f.isRelease13 {
			c.Superuser = work.superuser()
		}
		for _, earlier := range history {
			if earlier.Secure != nil {
				work.Known = append(work.Known, earlier.Secure.Created...)
			}
		}
		return work, cmp.Or(*f.clientsErr, err)
	})
	if err != nil || state.OnlyTries(ctx) {
		return err
	}
	c.Finished = work.Finish
	for _, l := range work.New() {
		c.Created = append(c.Created, l.Role)
	}
	if work.WasOpen {
		c.Created = append(c.Created, work.Keep...)
	}
	if c.Covered, err = write(ctx, work); err != nil {
		return err
	}
	c.Covered = union(nil, c.Covered, maxCovered)
	// With an ID of its own, the command does not carry the hash of the request, which holds passwords.
	_, err = m.Log.Propose(ctx, state.Proposal{ID: rand.Text(), Command: c, Actor: actor, Tenant: resource.Segment(name, "tenants")})
	return err
}

// New returns the logins that the ring is to have.
func (l RingLogins) New() []RingLogin {
	if l.Superuser == nil {
		return l.Applications
	}
	return append([]RingLogin{*l.Superuser}, l.Applications...)
}

// superuser returns the superuser that outlasts the role cassandra, or "".
func (l RingLogins) superuser() string {
	switch {
	case l.Superuser != nil:
		return l.Superuser.Role
	case l.Current != nil && l.Current.Role != nodeconfig.DefaultRole:
		return l.Current.Role
	}
	return ""
}

// roleWork decides what a request may do. It advances r, which must be a copy.
func (r *run) roleWork(f facts, logins RingLogins, actor string) (w RoleWork, err error) {
	const verb = "setLogins"
	s := r.Secure
	switch {
	case s == nil || r.Back || len(r.roleStages()) == 0:
		return w, r.errWrongState(verb, "it writes no roles")
	case r.State != Running:
		return w, r.errWrongState(verb, "it is "+r.State)
	case actor != r.Creator: // the caller becomes a superuser, which a second person may have approved for the creator
		return w, fault.New(fault.Refused, "not-creator", "only %s, who began this migration, can set its passwords", r.Creator).
			Do("%s takes it over; until an upgrade is finalized, run `csm migration abort --reason ...` first", r.secureCommand())
	}

	// The status asks for the passwords from such a copy too, and the leader may not have stored that step yet.
	asked := slices.ContainsFunc(r.advance(f), func(x Reason) bool { return x.Code == PasswordsNeeded })
	switch {
	case !s.RolesWritten && !r.rolesDue():
		return w, r.errWrongState(verb, "not all nodes accept TLS yet")
	case len(f.frozen) > 0:
		return w, fault.New(fault.Refused, "frozen", "%s", slices.Min(slices.Collect(maps.Values(f.frozen))))
	case s.skips(StageSuperuser):
		logins.Superuser = nil
	case !s.runs(StageSuperuser): // CSM may have its own
	case logins.Superuser == nil && (logins.Current == nil || logins.Current.Role == nodeconfig.DefaultRole):
		return w, fault.New(fault.Invalid, "bad-login", "the new superuser is missing").Do("send its role and password")
	}

	finish := asked && s.Finishing
	w = RoleWork{Cluster: r.Spec.Cluster, Actor: actor, RingLogins: logins, Created: s.Created, Covered: s.Covered,
		Replicate: s.runs(StageReplication) && !s.RolesWritten, KeepAccess: s.runs(StagePermissions) && !s.Finishing,
		Connect: !s.skips(StageLogins), Finish: finish, Retire: finish && s.runs(StageRetire), RolesWritten: s.RolesWritten,
		OwnSuperuser: slices.Contains(r.Spec.OptionalStages, StageOwnSuperuser), MakesSuperuser: s.runs(StageSuperuser)}

	if !s.RolesFinished { // otherwise no later request would take back the grant on all keyspaces
		w.Review, w.IsFirst, w.WasOpen = slices.Contains(r.Spec.OptionalStages, StageChosenAccess), r.isFirstSecuring(), r.wasOpen()
	}
	return w, nil
}

func decideRoles(in *state.Deciding, c *clusterv1.RecordMigrationRoles) (*result, error) {
	r, err := readRun(in.Context(), in.Querier(), c.Migration)
	if err != nil {
		return nil, err
	}
	s := r.Secure
	if s == nil || r.Ended != 0 {
		return nil, r.errWrongState("setLogins", "it is "+r.State)
	}
	in.Touch(state.Updated, r.name)
	event := rolesSet.On(r.name).With("roles", strings.Join(c.Created, " ")).With("retired", strconv.FormatBool(c.Finished && s.runs(StageRetire)))
	if !in.InForce(state.Release13) { // since then, this planned step pages no one
		event.Severity = events.High
	}
	in.Record(event)

	if c.Superuser != "" { // the first one stays, or a request by another superuser would turn it into an application
		s.Superuser = cmp.Or(s.superuser(), c.Superuser)
	}

	areFirst := !s.RolesWritten
	s.RolesWritten, s.RolesFinished, r.Progress = true, s.RolesFinished || c.Finished, in.Now.UnixMilli()
	s.Created, s.Covered = union(s.Created, c.Created, maxCreated), union(s.Covered, c.Covered, maxCovered)

	return r.advanceWith(in, func(f facts) error {
		if f.hasLogins && areFirst { // earlier answers lack the new replicas, or the agents' login
			r.requestHealth(f)
		}
		return nil
	})
}

// TakeOver lets the actor send the passwords from now on.
func (m Migrations) TakeOver(ctx context.Context, name, reason, actor string) error {
	_, err := m.propose(ctx, name, actor, reason, &clusterv1.TakeOverMigration{Migration: name})
	return err
}

func decideTakeOver(in *state.Deciding, c *clusterv1.TakeOverMigration) (*result, error) {
	r, err := readRun(in.Context(), in.Querier(), c.Migration)
	if err != nil {
		return nil, err
	}
	if r.Secure == nil || r.Back || r.Ended != 0 {
		return nil, r.errWrongState("takeOver", "it needs no passwords")
	}

	in.Touch(state.Updated, r.name)
	in.Record(controlled.On(r.name).With("verb", "takeOver").With("from", r.Creator))
	r.Creator = in.Envelope.GetActor()
	return r.result(in.Context(), in.Querier())
}

// union adds role names up to a limit. A role that does not fit blocks its clients' gate, which is the safe side.
func union(have, more []string, limit int) []string {
	for _, name := range more {
		if len(have) < limit && len(name) <= maxRoleName && !slices.Contains(have, name) {
			have = append(have, name)
		}
	}
	return have
}

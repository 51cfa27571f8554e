package database

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Bounds of a personal login's lifetime.
const minPersonal, maxPersonal = 5 * time.Second, 24 * time.Hour

var eventEndPersonal = events.Type{Name: "database-role.end-personal", Severity: events.Low, Security: true,
	Doc: "An administrator's personal superuser login is about to be dropped. The event lists the roles that it created, which stay."}

// PersonalLogin is an administrator's own superuser on a ring.
type PersonalLogin struct {
	Name       string    `json:"name" example:"tenants/default/clusters/prod-eu/databaseRoles/alice_k3m7q2xw"`
	Role       string    `json:"role" example:"alice_k3m7q2xw"`
	Password   string    `json:"password,omitempty" doc:"only in the answer that creates the login; CSM keeps no copy"`
	ExpireTime time.Time `json:"expireTime"`
	Made       []string  `json:"made,omitempty" doc:"only in the answer that ends the login: the roles that it has created, which stay"`
}

var notInRole = regexp.MustCompile(`[^a-z0-9]+`)

// personalRole names the person for Cassandra's audit log. The random part keeps two shells apart, and any name from being used again.
func personalRole(subject string) string {
	_, name, _ := strings.Cut(strings.ToLower(subject), ":")
	name = strings.Trim(notInRole.ReplaceAllString(clip.Bytes(name, 48), "_"), "_")
	return strings.TrimPrefix(name+"_"+strings.ToLower(rand.Text()[:8]), "_")
}

// CheckPersonalLogin returns why CSM cannot give a personal login for this long. It changes nothing.
func (s *Service) CheckPersonalLogin(ctx context.Context, cluster string, lifetime time.Duration) error {
	if lifetime < minPersonal || lifetime > maxPersonal {
		return fault.New(fault.Invalid, "bad-duration", "a personal login cannot last %s", lifetime).Do("ask for 5s to 24h")
	}
	if held, err := restored.IsHeld(ctx, s.Store); err != nil {
		return err
	} else if held { // the leader would not create the role
		return restored.ErrLocked()
	}

	if hash, err := s.SuperuserHash(ctx, cluster); err != nil {
		return fmt.Errorf("read CSM's superuser: %w", err)
	} else if hash == "" {
		return errNoSuperuser(cluster)
	}

	actual, err := s.ReadRing(ctx, cluster)
	if err != nil {
		return err
	}
	if !actual.HasSuperuser {
		return errNoSuperuser(cluster)
	}
	return nil
}

// CreatePersonalLogin gives a subject a superuser that the leader drops after its lifetime. It waits until the ring has the role.
func (s *Service) CreatePersonalLogin(ctx context.Context, cluster, subject string, lifetime time.Duration, actor string) (PersonalLogin, error) {
	if err := s.CheckPersonalLogin(ctx, cluster, lifetime); err != nil {
		return PersonalLogin{}, err
	}

	l := PersonalLogin{Role: personalRole(subject), Password: rand.Text(), ExpireTime: s.Clock.Now().Add(lifetime).UTC().Truncate(time.Millisecond)}
	l.Name = RoleName(cluster, l.Role)
	hash, err := bcrypt.GenerateFromPassword([]byte(l.Password), bcrypt.MinCost) // a random password needs no slow hash
	if err != nil {
		return PersonalLogin{}, fmt.Errorf("hash the password of %s: %w", l.Role, err)
	}

	change := &clusterv1.DatabaseRoleChange{Role: l.Role, Source: FromShell, Holder: subject, ExpireMs: l.ExpireTime.UnixMilli(),
		Spec: encode(roles.Role{Spec: roles.Spec{Name: l.Role, Login: true}, PasswordHash: string(hash)})}
	if err := s.change(ctx, cluster, actor, []*clusterv1.DatabaseRoleChange{change}, 0); err != nil || state.OnlyTries(ctx) {
		return PersonalLogin{}, err
	}

	r, err := s.Await(ctx, cluster, l.Role)
	if err != nil || r.State == Active {
		return l, err
	}
	if err := s.End(ctx, cluster, l.Role, "the ring did not take the role", actor); err != nil {
		return PersonalLogin{}, err
	}
	return PersonalLogin{}, errPending(r)
}

// EndPersonalLogin records that a personal login must end, and returns at once. name is a full name.
func (s *Service) EndPersonalLogin(ctx context.Context, cluster, name, actor string) (PersonalLogin, error) {
	r, err := s.RoleByName(ctx, name)
	if err != nil {
		return PersonalLogin{}, err
	}
	if r.Source != FromShell {
		return PersonalLogin{}, r.errOtherSource()
	}

	l := PersonalLogin{Name: name, Role: r.Name, ExpireTime: r.ExpireTime}
	reading, cancel := context.WithTimeout(ctx, lossesWithin)
	defer cancel()
	if actual, err := s.ReadRing(reading, cluster); err == nil { // otherwise only the audit log will have the list
		l.Made = actual.MadeBy(r.Name)
	}
	return l, s.End(ctx, cluster, r.Name, "its shell has exited", actor)
}

// PersonalLogins returns the live ones of all clusters.
func (s *Service) PersonalLogins(ctx context.Context) ([]Role, error) {
	return s.roles(ctx, `state IN ('pending', 'active') AND source = ?`, FromShell)
}

// recordMade precedes DROP ROLE, which erases what a personal login has created.
func (s *Service) recordMade(ctx context.Context, r Role, actual *roles.Ring) {
	made := clip.Ellipsis(strings.Join(actual.MadeBy(r.Name), " "), maxProblem)
	s.Events.Record(ctx, eventEndPersonal.On(r.FullName).With("role", r.Name).With("holder", r.Holder).With("made", made))
}

// Holding ties personal logins to their user. They end when the user is disabled or deleted.
var Holding = person.Holding{
	Rename: func(a *state.Apply, from, to string) error {
		logins, err := liveRolesOf(a.Context(), a.Querier(), FromShell, from)
		for _, r := range logins {
			err = errors.Join(err, updateRole(a, r.FullName, `holder = ?`, to))
		}
		return err
	},
	Stop: func(a *state.Apply, subject string) error {
		logins, err := liveRolesOf(a.Context(), a.Querier(), FromShell, subject)
		for _, r := range logins {
			err = errors.Join(err, End(a, resource.Parent(r.FullName), r.Name, "its user was disabled"))
		}
		return err
	},
	Describe: func(ctx context.Context, q state.Querier, subject, _ string) (lines []string, _ error) {
		logins, err := liveRolesOf(ctx, q, FromShell, subject)
		for _, r := range logins {
			lines = append(lines, "the personal superuser "+r.FullName+" is dropped")
		}
		return lines, err
	},
}

func liveRolesOf(ctx context.Context, q state.Querier, source, subject string) ([]Role, error) {
	if in, err := state.InForce(ctx, q, state.Release13); !in {
		return nil, err
	}
	return state.Collect(ctx, q, scanRole, selectRoles+`state IN ('pending', 'active') AND source = ? AND holder = ? ORDER BY name`,
		source, subject)
}

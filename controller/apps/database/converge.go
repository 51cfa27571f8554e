package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// errUnfinished makes the leader pause before it tries again. The roles say what they wait for.
var errUnfinished = errors.New("some roles wait")

// converge sends what the pending roles of a cluster lack. It starts from the ring as it is, so it needs no record of an
// interrupted attempt. A role becomes active only when a second reading shows no difference.
func (s *Service) converge(ctx context.Context, cluster string) error {
	pending, err := s.rolesIn(ctx, cluster, Pending)
	if err != nil || len(pending) == 0 {
		return err
	}
	if slices.ContainsFunc(pending, Role.awaitsFile) { // the roles that left the file go after those that replace them
		ending, err := s.rolesIn(ctx, cluster, Ending)
		if err != nil {
			return err
		}
		pending = append(pending, slices.DeleteFunc(ending, func(r Role) bool { return !r.leftFile() })...)
	}
	result, err := s.settle(ctx, cluster, nil, pending)
	return s.advance(ctx, cluster, pending, result, err)
}

// settlement is the ring after a round of statements, and what each role still waits for.
type settlement struct {
	actual *roles.Ring
	waits  map[string][]string
	// held are the roles that wait for a later round, which is no problem. pause is how long caches delay that round.
	held  map[string]bool
	pause time.Duration
}

// advance moves the roles that wait for nothing to the next phase. failure applies to all of them.
func (s *Service) advance(ctx context.Context, cluster string, all []Role, result settlement, failure error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(failure, ringdb.ErrClosed) {
		return errUnfinished
	}

	var out reports
	var unfinished error
	if result.pause > retryAfter {
		unfinished = errUnfinished
	}
	for _, r := range all {
		problem := strings.Join(result.waits[r.Name], "; ")
		if failure != nil {
			problem = describe(failure)
		}
		switch {
		case problem != "":
			out.add(r, r.phase, Progress{Problem: problem, Proofs: r.Proofs})
			unfinished = errUnfinished
		case result.held[r.Name]:
			out.add(r, r.phase, Progress{Proofs: r.Proofs})
		case !r.Live() && r.foreign(result.actual): // CSM gave no access, so there is no end to prove
			out.add(r, Ended, Progress{})
		case !r.Live():
			out.add(r, dropped, Progress{})
		case r.desired.HandBack:
			out.add(r, handedBack, Progress{})
		default:
			out.add(r, Active, Progress{PasswordTime: r.passwordTimeIn(result.actual)})
		}
	}
	return cmp.Or(s.report(ctx, cluster, systemActor, out), unfinished)
}

func describe(err error) string {
	f := fault.From(err)
	return strings.TrimSuffix(f.Message+"; "+f.Remedy, "; ")
}

// settle gives the ring the live ones of the roles and drops the others. It uses one of the nodes in through, or
// any node if that is nil.
func (s *Service) settle(ctx context.Context, cluster string, through []ringdb.Node, all []Role) (settlement, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return settlement{}, err
	}
	if through == nil {
		through = r.contactPoints
	}
	actual, node, err := r.read(ctx, through, all)
	if err != nil {
		return settlement{}, err
	}
	if actual, err = s.writeEarlyLogins(ctx, r, node, actual, all); err != nil {
		return settlement{}, err
	}

	s.handOverEnding(ctx, r, node, actual, all)

	pace := s.paceOf(cluster)
	now := &round{incomplete: pace.see(all, s.Clock.Now()), cacheTime: max(actual.CacheTime, r.Status.EndsWithin)}
	plan, waits := diff(actual, all), map[string][]string{}
	if len(plan.Statements) > 0 {
		if waits, err = s.send(ctx, r, node, actual, all, plan.Statements, now); err != nil {
			return settlement{}, r.explainReplicas(ctx, err)
		}
		if actual, _, err = r.read(ctx, []ringdb.Node{node}, all); err != nil {
			return settlement{}, err
		}
		plan = diff(actual, all)
	}
	result := settlement{actual: actual, waits: waits, held: map[string]bool{}}
	if now.holding {
		result.pause = pace.remaining(now.cacheTime, s.Clock.Now())
		for _, role := range all { // while one is pending, drop leaves the file's roles alone
			result.held[role.Name] = role.awaitsFile()
		}
	}
	result.explain(plan, now)
	return result, nil
}

// explain notes why each part of a plan is left after a round.
func (s settlement) explain(left roles.Plan, after *round) {
	for _, p := range left.Problems {
		s.waits[p.Role] = append(s.waits[p.Role], p.Message)
	}
	for _, missing := range left.Statements {
		switch {
		case len(s.waits[missing.Role]) > 0:
		case after.holding && after.failed != "":
			s.waits[missing.Role] = []string{fmt.Sprintf("%s waits until the role %q has its access", missing.Text, after.failed)}
		case after.holding:
			s.held[missing.Role] = true
		default:
			s.waits[missing.Role] = []string{"the ring still lacks: " + missing.Text}
		}
	}
}

func diff(actual *roles.Ring, all []Role) roles.Plan {
	var want []roles.Role
	var drop []string
	var personal roles.Plan
	for _, r := range all {
		switch {
		case r.Source == FromShell:
			own := actual.PersonalLogin(r.desired, r.Live())
			personal.Statements, personal.Problems = append(personal.Statements, own.Statements...), append(personal.Problems, own.Problems...)
		case r.Live():
			want = append(want, r.desiredIn(actual))
		case !r.foreign(actual):
			drop = append(drop, r.Name)
		}
	}

	plan := roles.Diff(actual, want, drop)
	plan.Statements, plan.Problems = append(personal.Statements, plan.Statements...), append(personal.Problems, plan.Problems...)
	return plan
}

// isOneTimeLogin reports whether CSM has made the role's name, which is never used again.
func (r Role) isOneTimeLogin() bool { return r.Source == FromBundle || r.Source == FromShell }

func (r Role) superuserTask() Task {
	if r.Source == FromShell {
		return TaskPersonalLogin
	}
	return TaskGrant
}

// foreign reports whether the ring has another's role of this name, and never had ours.
func (r Role) foreign(actual *roles.Ring) bool {
	if r.Source == FromShell { // its creator is CSM's superuser
		return false
	}

	_, exists := actual.Roles[r.Name]
	return exists && r.ActiveTime.IsZero() && !actual.Owns(r.Name)
}

// send runs the statements of a round in order, and returns Cassandra's refusals by role.
func (s *Service) send(ctx context.Context, r *ring, node ringdb.Node, actual *roles.Ring, all []Role, list []roles.RoleStatement,
	now *round) (map[string][]string, error) {
	byName, refused, pace := map[string]Role{}, map[string][]string{}, s.paceOf(r.Cluster)
	for _, role := range all {
		byName[role.Name] = role
	}
	superuser := s.newSuperuserSession(r.Cluster)
	defer superuser.close()

	for _, statement := range list {
		role, gives := byName[statement.Role], statement.Effect == roles.Gives
		revoked := !role.Live() && !role.leftFile()
		if gives && refused[role.Name] != nil || !revoked && now.holds(statement.Effect, pace.remaining(now.cacheTime, s.Clock.Now()) > 0) {
			continue
		}
		err := s.whileUnchanged(ctx, r.Cluster, role, func() error {
			if role.Source == FromShell && !gives {
				s.recordMade(ctx, role, actual)
			}
			if statement.BySuperuser {
				return superuser.exec(ctx, role.superuserTask(), statement.CQL)
			}
			return r.On(ctx, node, func(c *ringdb.Conn) error { return c.Exec(ctx, statement.CQL) })
		})
		// A new bundle or personal login replaces nothing, and a stream of them must not put off revocations.
		if gives && (!role.isOneTimeLogin() || !role.ActiveTime.IsZero()) {
			if ringdb.Refused(err) {
				now.failed = role.Name
			} else {
				pace.grant(s.Clock.Now())
			}
		}
		if ringdb.Refused(err) {
			refused[role.Name] = append(refused[role.Name], statement.Text+": "+fault.From(err).Message)
		} else if err != nil {
			return nil, err
		}
	}
	return refused, nil
}

// whileUnchanged runs work unless the role has changed since it was read. That check and the work share a lock with drop,
// so no CREATE ROLE can follow the role's DROP ROLE.
func (s *Service) whileUnchanged(ctx context.Context, cluster string, role Role, work func() error) error {
	return s.whileNotSending(cluster, func() error {
		now, err := s.Role(ctx, cluster, role.Name)
		if err != nil || now.generation != role.generation {
			return err
		}
		return work()
	})
}

// whileNotSending runs work while no other statement is on its way to the cluster.
func (s *Service) whileNotSending(cluster string, work func() error) error {
	lock, _ := s.sending.LoadOrStore(cluster, &sync.Mutex{})
	lock.(*sync.Mutex).Lock()
	defer lock.(*sync.Mutex).Unlock()
	return work()
}

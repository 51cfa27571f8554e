package database

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"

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
	result, err := s.settle(ctx, cluster, nil, pending)
	return s.advance(ctx, cluster, pending, Active, result, err)
}

// settlement is the ring after a round of statements, and what each role still waits for.
type settlement struct {
	actual *roles.Ring
	waits  map[string][]string
}

// advance moves the roles that wait for nothing to the next phase. failure applies to all of them.
func (s *Service) advance(ctx context.Context, cluster string, all []Role, next string, result settlement, failure error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var out reports
	var unfinished error
	for _, r := range all {
		problem := strings.Join(result.waits[r.Name], "; ")
		if failure != nil {
			problem = describe(failure)
		}
		switch {
		case problem != "":
			out.add(r, r.phase, Progress{Problem: problem, Proofs: r.Proofs})
			unfinished = errUnfinished
		case !r.Live() && r.foreign(result.actual): // CSM gave no access, so there is no end to prove
			out.add(r, Ended, Progress{})
		default:
			out.add(r, next, Progress{})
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
	plan, waits := diff(actual, all), map[string][]string{}
	if len(plan.Statements) > 0 {
		if waits, err = s.send(ctx, r, node, all, plan.Statements); err != nil {
			return settlement{}, err
		}
		if actual, _, err = r.read(ctx, []ringdb.Node{node}, all); err != nil {
			return settlement{}, err
		}
		plan = diff(actual, all)
	}
	for _, p := range plan.Problems {
		waits[p.Role] = append(waits[p.Role], p.Message)
	}
	for _, missing := range plan.Statements {
		if len(waits[missing.Role]) == 0 {
			waits[missing.Role] = []string{"the ring still lacks: " + missing.Text}
		}
	}
	return settlement{actual, waits}, nil
}

func diff(actual *roles.Ring, all []Role) roles.Plan {
	var want []roles.Role
	var drop []string
	for _, r := range all {
		if r.Live() {
			want = append(want, r.desired)
		} else if !r.foreign(actual) {
			drop = append(drop, r.Name)
		}
	}
	return roles.Diff(actual, want, drop)
}

// foreign reports whether the ring has another's role of this name, and never had ours.
func (r Role) foreign(actual *roles.Ring) bool {
	_, exists := actual.Roles[r.Name]
	return exists && r.ActiveTime.IsZero() && !actual.Owns(r.Name)
}

// send runs statements in order, and returns Cassandra's refusals by role. It skips those of a role that has changed
// meanwhile. That check and the statement share a lock with drop, so no CREATE ROLE can follow the role's DROP ROLE.
func (s *Service) send(ctx context.Context, r *ring, node ringdb.Node, all []Role, list []roles.RoleStatement) (map[string][]string, error) {
	generations, refused := map[string]uint64{}, map[string][]string{}
	for _, role := range all {
		generations[role.Name] = role.generation
	}
	for _, statement := range list {
		if refused[statement.Role] != nil {
			continue
		}
		err := s.whileNotSending(r.Cluster, func() error {
			now, err := s.Role(ctx, r.Cluster, statement.Role)
			if err != nil || now.generation != generations[statement.Role] {
				return err
			}
			return r.On(ctx, node, func(c *ringdb.Conn) error { return c.Exec(ctx, statement.CQL) })
		})
		if ringdb.Refused(err) {
			refused[statement.Role] = []string{statement.Text + ": " + fault.From(err).Message}
		} else if err != nil {
			return nil, err
		}
	}
	return refused, nil
}

// whileNotSending runs work while no other statement is on its way to the cluster.
func (s *Service) whileNotSending(cluster string, work func() error) error {
	lock, _ := s.sending.LoadOrStore(cluster, &sync.Mutex{})
	lock.(*sync.Mutex).Lock()
	defer lock.(*sync.Mutex).Unlock()
	return work()
}

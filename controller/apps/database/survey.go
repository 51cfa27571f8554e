package database

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// usePrecision keeps a busy role from causing a write at each survey.
const usePrecision = 5 * time.Minute

// errRingDown means that a survey has recorded that the ring does not listen.
var errRingDown = errors.New("the ring does not listen")

// errNoRolesYet means that a migration has stored CSM's login, and has yet to write its role.
var errNoRolesYet = errors.New("the ring does not have CSM's role yet")

// Survey records the settings of a ring, the roles in use, and drift. A ring that cannot be read is a result, not an error.
func (s *Service) Survey(ctx context.Context, cluster string) error {
	if err := s.survey(ctx, cluster); !errors.Is(err, errRingDown) {
		return err
	}
	return nil
}

// surveyWhenDue spares a ring with logins the refused login, and its operator the warning, between the two steps of errNoRolesYet.
func (s *Service) surveyWhenDue(ctx context.Context, cluster string) error {
	isEarly, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		return state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM ring_migrations WHERE cluster = ? AND end_ms = 0
			AND run ->> '$.Secure.ThroughAgents' AND NOT run ->> '$.Secure.RolesWritten'`, cluster).Scan(new(int)))
	})
	if err != nil {
		return fmt.Errorf("read the migration of %s: %w", cluster, err)
	}
	if isEarly {
		return errNoRolesYet
	}
	return s.survey(ctx, cluster)
}

// survey starts once more if a new login or CA has closed its sessions.
func (s *Service) survey(ctx context.Context, cluster string) error {
	err := s.surveyOnce(ctx, cluster)
	if errors.Is(err, ringdb.ErrClosed) {
		return s.surveyOnce(ctx, cluster)
	}
	return err
}

func (s *Service) surveyOnce(ctx context.Context, cluster string) error {
	c, err := s.Connection(ctx, cluster)
	if err != nil {
		return err
	}
	status, used := c.Status, map[string]int{}
	status.Problem, status.LoginRefused, status.RepairPercent = "", false, nil
	if percent, isLong := s.RepairPercent(cluster); isLong {
		status.RepairPercent = &percent
	}

	problem := s.inspect(ctx, cluster, &status, used)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(problem, ringdb.ErrClosed) {
		return problem
	}
	if problem != nil {
		status.Problem, status.LoginRefused = clip.Ellipsis(describe(problem), maxProblem), ringdb.WrongPassword(problem)
	}

	uses, err := s.LastUses(ctx, cluster)
	if err != nil {
		return err
	}
	maps.DeleteFunc(used, func(role string, _ int) bool {
		return roles.NameProblem(role) != "" || s.Clock.Since(uses[role]) < usePrecision
	})
	batches := Batches(slices.Sorted(maps.Keys(used)), func(role string) int { return len(role) })
	if len(batches) == 0 && !bytes.Equal(encode(status), encode(c.Status)) {
		batches = [][]string{nil}
	}
	for _, names := range batches {
		command := &clusterv1.ReportDatabase{Cluster: cluster, Status: encode(status), UsedRoles: names}
		if err := s.propose(ctx, cluster, systemActor, command); err != nil {
			return err
		}
	}

	if ringdb.PortClosed(problem) {
		return errRingDown
	}
	return nil
}

// inspect fills in status and used as far as it gets, and reports drift.
func (s *Service) inspect(ctx context.Context, cluster string, status *Status, used map[string]int) error {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return err
	}

	problem := s.inspectRing(ctx, r, cluster, status, used)
	return cmp.Or(r.Err(), problem)
}

func (s *Service) inspectRing(ctx context.Context, r *ring, cluster string, status *Status, used map[string]int) error {
	// The replication comes first, because it can be why the other reads fail.
	weakness, err := r.replication(ctx)
	if err == nil && weakness.Message != "" {
		weakness.Secured, err = s.keepsReplicas(ctx, cluster)
	}
	if err != nil {
		return err
	}
	status.Replication = weakness

	seen, err := s.readAfresh(ctx, r)
	if seen.Sessions != nil {
		status.Capabilities = seen.Capabilities
		maps.Copy(used, seen.Sessions)
	}
	if err != nil {
		return err
	}

	actual, recorded := seen.Ring, slices.Clone(seen.Recorded)
	status.MayReplicate, status.HasSuperuser = actual.MayReplicate(), actual.HasSuperuser
	if status.DefaultPassword, err = s.hasUnwatchedDefaultPassword(ctx, cluster, actual); err != nil {
		return err
	}
	status.Passwords = seePasswords(status.Passwords, actual, recorded)
	if err := s.inspectSecuring(ctx, cluster, actual, status); err != nil {
		return err
	}
	if status.UnknownSuperusers, err = s.findUnknownSuperusers(ctx, cluster, seen); err != nil {
		return err
	}
	if status.Undropped, err = s.findUndropped(ctx, cluster, seen); err != nil {
		return err
	}
	status.Broad = describeBroadAccess(actual, recorded)
	logins, err := s.bundleLogins(ctx, cluster, actual, recorded)
	if err != nil {
		return err
	}
	status.Mismatches = findMismatches(actual, logins)
	recorded, lost, err := s.withoutLostLogins(ctx, actual, recorded)
	if err != nil {
		return err
	}
	out := findDrift(actual, recorded)
	for _, role := range lost {
		out.add(role, Active, Progress{Problem: describeLost(role)})
	}
	return s.report(ctx, cluster, systemActor, out)
}

// findDrift compares the active and the ended roles with the ring.
func findDrift(actual *roles.Ring, recorded []Role) (out reports) {
	active := slices.DeleteFunc(slices.Clone(recorded), func(r Role) bool { return r.State != Active })
	plan := diff(actual, active)
	drift, blocked := differences(plan)
	excess := excessAccess(plan)

	for _, r := range recorded {
		switch r.State {
		case Active:
			out.add(r, Active, Progress{Drift: drift[r.Name], Problem: strings.Join(blocked[r.Name], "; "),
				Revived: cmp.Or(r.oldPasswordIn(actual), excess[r.Name]), PasswordTime: r.passwordTimeIn(actual)})
		case Ended:
			phase, progress := r.judgeEnded(actual)
			out.add(r, phase, progress)
		}
	}
	return out
}

// differences sorts a plan by role. Drift is what apply can undo, so a role that has a problem is only blocked.
func differences(plan roles.Plan) (drift, blocked map[string][]string) {
	drift, blocked = map[string][]string{}, map[string][]string{}
	for _, p := range plan.Problems {
		blocked[p.Role] = append(blocked[p.Role], p.Message)
	}
	for _, s := range plan.Statements {
		if blocked[s.Role] == nil {
			drift[s.Role] = append(drift[s.Role], s.Text)
		} else {
			blocked[s.Role] = append(blocked[s.Role], "it also needs "+s.Text)
		}
	}
	return drift, blocked
}

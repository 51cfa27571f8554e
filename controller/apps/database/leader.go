package database

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
)

const (
	// tick is how often the leader looks for expired roles and for tasks whose pause is over.
	tick = 500 * time.Millisecond
	// retryAfter is the least pause after a task that could not finish.
	retryAfter = 5 * time.Second
	// ringDownPause is short, so that the warning about a ring ends with its restart. A node that is down does no work for it.
	ringDownPause = 2 * time.Second
)

// task is one kind of work on one cluster. Tasks run side by side, so that neither a dead ring nor a large file delays a
// revocation.
type task struct{ kind, cluster string }

func (t task) String() string { return "database task " + t.kind + " of " + t.cluster }

// taskState is a task's latest run. A new generation ends the pause.
type taskState struct {
	running    bool
	generation uint64
	notBefore  time.Time
}

type taskKind struct {
	run   func(s *Service, ctx context.Context, cluster string) error
	pause time.Duration
}

var taskKinds = map[string]taskKind{
	Pending:  {(*Service).converge, tick},
	Ending:   {(*Service).drop, tick},
	dropped:  {(*Service).prove, tick},
	"expire": {(*Service).expire, tick},
	"survey": {(*Service).surveyWhenDue, 30 * time.Second},
	"follow": {(*Service).follow, 30 * time.Second},
	"groups": {(*Service).SyncGroups, time.Minute},

	"sessions":  {(*Service).followOldSessions, time.Second},
	"replicate": {(*Service).followMembers, 3 * time.Second},
}

// tasksDuringHold go on after a restore: they only read the ring, or end access that was revoked.
var tasksDuringHold = []string{"survey", "sessions", Ending, dropped}

// selectTasks makes a survey due after each restart of a migration and at its end, because the previous one is then outdated.
const selectTasks = `
SELECT state, cluster, max(generation) FROM database_roles WHERE state IN ('pending', 'ending', 'dropped') GROUP BY 1, 2
UNION ALL SELECT 'expire', cluster, max(generation) FROM database_roles WHERE ` + expired + ` GROUP BY 2
UNION ALL SELECT 'follow', cluster, max(generation) FROM database_roles WHERE state = 'active' AND source = 'bundle' GROUP BY 2
UNION ALL SELECT 'survey', cluster, login_revision + coalesce((SELECT run ->> 'Progress' FROM ring_migrations m
  WHERE m.cluster = databases.cluster AND end_ms = 0), 0) FROM databases
UNION ALL SELECT 'replicate', cluster, login_revision FROM databases WHERE status ->> 'mayReplicate'
UNION ALL SELECT 'sessions', cluster, max(change_ms) FROM database_old_sessions GROUP BY 2
UNION ALL SELECT 'groups', cluster, 0 FROM databases WHERE groups <> '[]'`

func (s *Service) dueTasks(ctx context.Context) (map[task]uint64, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (map[task]uint64, error) {
		due := map[task]uint64{}
		restore, err := restored.Read(ctx, q)
		if err != nil {
			return nil, err
		}
		_, err = state.Collect(ctx, q, func(row state.Scanner) (t task, err error) {
			var generation uint64
			err = row.Scan(&t.kind, &t.cluster, &generation)
			if tenantscope.Covers(ctx, t.cluster) && (!restore.Held || slices.Contains(tasksDuringHold, t.kind)) {
				due[t] = generation
			}
			return t, err
		}, selectTasks, s.Clock.Now().UnixMilli())
		return due, err
	})
}

// lead does the leader's work until ctx ends, or until no cluster is connected.
func (s *Service) lead(ctx context.Context) error {
	s.paces.Clear()
	s.replicaProgress.Clear()
	wake := s.Store.Watch(workSignal)
	defer wake.Close()
	ticker := s.Clock.NewTicker(tick)
	defer ticker.Stop()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	states, finished := map[task]*taskState{}, make(chan func())
	for {
		due, err := s.dueTasks(ctx)
		if err != nil || len(due) == 0 {
			return err
		}
		s.forgetEnded(states, due)
		for t, generation := range due {
			if last := states[t]; last != nil && (last.running || last.generation == generation && s.Clock.Now().Before(last.notBefore)) {
				continue
			}
			current := &taskState{running: true, generation: generation}
			states[t] = current
			running.Go(func() {
				pause := s.runTask(ctx, t)
				select {
				case finished <- func() { current.running, current.notBefore = false, s.Clock.Now().Add(pause) }:
				case <-ctx.Done():
				}
			})
		}
		select {
		case <-ctx.Done():
			return nil
		case record := <-finished:
			record()
		case <-wake.C():
		case <-ticker.Chan():
		}
	}
}

// forgetEnded drops the progress of clusters that are no longer connected.
func (s *Service) forgetEnded(states map[task]*taskState, due map[task]uint64) {
	for t, last := range states {
		if _, connected := due[task{kind: "survey", cluster: t.cluster}]; !connected && !last.running {
			delete(states, t)
			s.Panicked.Forget(t.String())
			s.replicaProgress.Delete(t.cluster)
			s.repairs.Delete(t.cluster)
		}
	}
}

// runTask returns the pause before the next run.
func (s *Service) runTask(ctx context.Context, t task) time.Duration {
	kind := taskKinds[t.kind]
	err := s.Attempt(ctx, t.String(), func() error { return kind.run(s, ctx, t.cluster) })
	if err == nil {
		return kind.pause
	}
	if errors.Is(err, errRingDown) || errors.Is(err, errNoRolesYet) {
		return ringDownPause
	}
	if !errors.Is(err, errUnfinished) && ctx.Err() == nil {
		s.Logger.Warn("failed to update database roles; will retry", "cluster", t.cluster, "task", t.kind, "error", err)
	}
	return max(kind.pause, retryAfter)
}

// Loops returns the background work of the service.
func (s *Service) Loops() []feature.Loop {
	return []feature.Loop{
		{Name: "update database roles", AfterRestore: feature.Live, Leader: true, ByTenant: true, Every: 2 * time.Second,
			Wake: []string{workSignal}, Run: s.lead},
		{Name: "change the agents' password", AfterRestore: feature.Held, Leader: true, ByTenant: true, Every: retryAfter, Rest: time.Second,
			Wake: []string{removal.EndSignal}, Run: s.ChangeAgentPasswords},
		{Name: "close idle CQL sessions", AfterRestore: feature.Local, Run: s.closeIdle},
	}
}

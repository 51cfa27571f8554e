package database

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

const (
	// A reading serves again for reuseFactor times as long as it took, so questions cost a ring at most a hundredth of its time.
	reuseFactor = 100
	// maxReuse outlasts the pause between two surveys.
	maxReuse = 45 * time.Second
)

// A Reading is what a ring has shown at one time. Its users share it, and must not change it.
type Reading struct {
	Capabilities
	Ring *roles.Ring
	// Recorded were read before the ring. A role that changed meanwhile has another generation, so a report about it is ignored.
	Recorded []Role
	// Sessions counts the open sessions of each role, on the nodes that have answered.
	Sessions map[string]int
	Time     time.Time

	revision   uint64
	reuseUntil time.Time
}

// Read returns a recent reading of a ring. No role of CSM has changed since.
func (s *Service) Read(ctx context.Context, cluster string) (Reading, error) {
	revision, err := s.rolesRevision(ctx, cluster)
	if err != nil {
		return Reading{}, err
	}
	if kept, isKept := s.readings.Load(cluster); isKept {
		if seen := kept.(Reading); seen.revision == revision && s.Clock.Now().Before(seen.reuseUntil) {
			return seen, nil
		}
	}
	return s.ReadAfresh(ctx, cluster)
}

// ReadAfresh reads a ring now.
func (s *Service) ReadAfresh(ctx context.Context, cluster string) (Reading, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return Reading{}, err
	}
	return s.readAfresh(ctx, r)
}

// rolesRevision is 0 for a cluster that is not connected.
func (s *Service) rolesRevision(ctx context.Context, cluster string) (uint64, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (revision uint64, err error) {
		err = q.QueryRowContext(ctx, `SELECT coalesce(max(revision), 0) FROM (SELECT revision FROM database_roles WHERE cluster = ?1
			UNION ALL SELECT login_revision FROM databases WHERE cluster = ?1)`, cluster).Scan(&revision)
		return revision, err
	})
}

// readAfresh returns the capabilities and the sessions even if it cannot read the roles.
func (s *Service) readAfresh(ctx context.Context, r *ring) (seen Reading, err error) {
	seen.Time = s.Clock.Now()
	if seen.revision, err = s.rolesRevision(ctx, r.Cluster); err != nil {
		return seen, err
	}

	var mu sync.Mutex
	sessions := map[string]int{}
	seen.Capabilities, err = r.capabilities(ctx, func(c *ringdb.Conn) error {
		open, err := c.Sessions(ctx)
		mu.Lock()
		defer mu.Unlock()
		for role, clients := range open {
			sessions[role] += len(clients)
		}
		return err
	})
	if err != nil {
		return seen, err
	}
	seen.Sessions = sessions

	if seen.Recorded, err = s.Roles(ctx, r.Cluster); err != nil {
		return seen, err
	}
	if seen.Ring, _, err = r.read(ctx, r.contactPoints, seen.Recorded); err != nil {
		return seen, err
	}

	seen.reuseUntil = seen.Time.Add(min(reuseFactor*s.Clock.Since(seen.Time), maxReuse))
	s.readings.Store(r.Cluster, seen)
	return seen, nil
}

// Openings returns the ways into a cluster that need no role, and the nodes whose ports CSM has not seen lately.
func (s *Service) Openings(ctx context.Context, cluster string) (all []rights.Opening, unseen []string, err error) {
	instances, err := s.instances(ctx, cluster)
	if err != nil {
		return nil, nil, fmt.Errorf("read the nodes of %s: %w", cluster, err)
	}

	for _, i := range instances {
		openings, isComplete := rights.OpeningsOf(i.InstanceFacts, s.Clock.Now())
		if !isComplete || !i.isConnected {
			unseen = append(unseen, i.node)
		}
		all = append(all, slices.DeleteFunc(openings, func(o rights.Opening) bool { return slices.Contains(all, o) })...)
	}
	return all, unseen, nil
}

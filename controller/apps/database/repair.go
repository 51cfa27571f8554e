package database

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

const (
	// shownAfter keeps the repair of a small ring, which takes moments, out of the status.
	shownAfter = 10 * time.Second
	// abandonedAfter is when a repair that no request has continued starts again. Another controller may have finished it.
	abandonedAfter = 10 * time.Minute
)

var authRepairing = health.Define(health.Kind{Type: "auth-repairing", Scope: health.Cluster, Severity: health.Info,
	Check: health.CheckControllers, Doc: "CSM is repairing system_auth, which takes minutes on a large ring."})

// keptRepair lets the next attempt on this controller continue a repair.
type keptRepair struct {
	ringdb.Repair
	// layout describes the replicas that it is for.
	layout         string
	began, updated time.Time
}

func (s *Service) keptRepair(cluster string) (kept keptRepair, isKept bool) {
	stored, _ := s.repairs.Load(cluster)
	kept, isKept = stored.(keptRepair)
	return kept, isKept && s.Clock.Since(kept.updated) < abandonedAfter
}

// RepairPercent returns how far this controller has come with a repair of system_auth. isLong is false unless one has taken a while.
func (s *Service) RepairPercent(cluster string) (percent int, isLong bool) {
	kept, isKept := s.keptRepair(cluster)
	return kept.Percent(), isKept && s.Clock.Since(kept.began) >= shownAfter
}

func (s *Service) repair(ctx context.Context, c *ringdb.Conn, cluster, layout string) error {
	kept, isKept := s.keptRepair(cluster)
	if !isKept || kept.layout != layout {
		kept = keptRepair{layout: layout, began: s.Clock.Now()}
	}

	err := c.RepairAuth(ctx, kept.Repair, func(r ringdb.Repair) {
		kept.Repair, kept.updated = r, s.Clock.Now()
		s.repairs.Store(cluster, kept)
	})
	if err == nil {
		s.repairs.Delete(cluster)
	}
	return err
}

// repairCondition has no message unless a repair is under way.
func (c Connection) repairCondition() health.Condition {
	if c.Status.RepairPercent == nil {
		return health.Condition{}
	}
	return authRepairing.On(Name(c.Cluster), "CSM has repaired %d %% of system_auth", *c.Status.RepairPercent).
		Do("keep all nodes up; the repair continues where it stops")
}

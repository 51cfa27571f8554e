package database

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// oneReplicaRepairEvery stands in for the read repair of a quorum, while some node of a larger data centre reads one replica.
const oneReplicaRepairEvery = time.Minute

// maxReplicationSteps is above the length of any plan.
const maxReplicationSteps = 6

var eventReplicate = events.Type{Name: "database.replicate", Severity: events.Medium, Security: true,
	Doc: "CSM sent a statement that changes the replication of system_auth."}

// replicaProgress lives only in the leader's memory. A new leader thus repairs once, which completes an interrupted repair.
type replicaProgress struct {
	// repaired describes the layout of the last complete repair. problem is the last failure that was logged.
	repaired, problem string
	// repairTime is when that repair ended.
	repairTime time.Time
}

// keepsReplicas reports whether a cluster's protections include the replicas of system_auth.
func (s *Service) keepsReplicas(ctx context.Context, cluster string) (bool, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		declared, err := protection.Read(ctx, q, cluster)
		return declared.Requires(nodeconfig.RoleReplicas), err
	})
}

func (s *Service) checkNotFrozen(ctx context.Context, cluster string) error {
	frozen, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (*freeze.Freeze, error) {
		return freeze.At(ctx, q, cluster, s.Clock.Now())
	})
	if err != nil {
		return fmt.Errorf("read the freezes of %s: %w", cluster, err)
	}
	if frozen != nil {
		return frozen.Refusal()
	}
	return nil
}

// followMembers carries out the plan of a secured cluster. While nothing changes, it reads three local tables of one node.
func (s *Service) followMembers(ctx context.Context, cluster string) error {
	if secured, err := s.keepsReplicas(ctx, cluster); err != nil || !secured {
		return err
	}
	if s.checkNotFrozen(ctx, cluster) != nil {
		return errUnfinished
	}
	r, err := s.open(ctx, cluster)
	if err != nil || r.Status.Problem != "" && !r.Status.Replication.Broken {
		return errUnfinished // the survey reports why, and tries less often
	}

	stored, _ := s.replicaProgress.Load(cluster)
	last, _ := stored.(replicaProgress)
	now := replicaProgress{repaired: last.repaired, repairTime: last.repairTime}
	if len(r.Status.OneReplicaReaders) > 0 && s.Clock.Since(last.repairTime) > oneReplicaRepairEvery {
		now.repaired = ""
	}

	wasRepaired := now.repaired
	err = r.Any(ctx, r.contactPoints, func(c *ringdb.Conn) error {
		return s.newReplicator(c, cluster, systemActor, r.contactPoints).run(ctx, &now)
	})
	if err != nil {
		now.problem = describe(err)
	} else if now.repaired != wasRepaired {
		now.repairTime = s.Clock.Now()
	}
	s.replicaProgress.Store(cluster, now)

	switch {
	case err != nil && now.problem == last.problem:
		return errUnfinished
	case err != nil || now.repaired == last.repaired && last.problem == "":
		return err
	}
	return s.Survey(ctx, cluster)
}

// Replicate carries out the plan for system_auth, and repairs its replicas. If session is nil, it uses CSM's own role.
func (s *Service) Replicate(ctx context.Context, cluster, actor string, session *ringdb.Conn) error {
	instances, err := s.instances(ctx, cluster)
	if err != nil {
		return err
	}
	var agents []ringdb.Node
	for _, i := range instances {
		agents = append(agents, contactPoint(i))
	}

	run := func(c *ringdb.Conn) error {
		return s.newReplicator(c, cluster, actor, agents).run(ctx, &replicaProgress{})
	}
	if session != nil {
		return run(session)
	}
	r, err := s.open(ctx, cluster)
	if err != nil {
		return err
	}
	return r.Any(ctx, agents, run)
}

// replicator holds the effects of a plan.
type replicator struct {
	read   func(context.Context) (layout, error)
	repair func(ctx context.Context, layout string) error
	alter  func(ctx context.Context, cql string) error
}

func (s *Service) newReplicator(c *ringdb.Conn, cluster, actor string, agents []ringdb.Node) replicator {
	read := func(ctx context.Context) (layout, error) { return readLayout(ctx, c, agents) }
	alter := func(ctx context.Context, cql string) error {
		if err := s.checkNotFrozen(ctx, cluster); err != nil {
			return err
		}

		// A statement without an answer may have taken effect, so only a refused one leaves no event.
		err := c.AlterAuth(ctx, cql)
		if !ringdb.Refused(err) {
			event := eventReplicate.On(Name(cluster)).With("statement", cql)
			if err != nil {
				event = event.With("error", fault.From(err).Message)
			}
			event.Actor = actor
			s.Events.Record(context.WithoutCancel(ctx), event)
		}
		return err
	}
	repair := func(ctx context.Context, layout string) error { return s.repair(ctx, c, cluster, layout) }
	return replicator{read: read, repair: repair, alter: alter}
}

// run reads the ring again after each repair and statement, so it never acts on an old layout.
func (r replicator) run(ctx context.Context, progress *replicaProgress) error {
	for range 2 * maxReplicationSteps {
		l, err := r.read(ctx)
		if err != nil {
			return err
		}

		steps, present := l.Plan(), fmt.Sprint(l.Options, l.hosts)
		switch {
		case progress.repaired != present && l.Repairable() && (len(steps) == 0 || steps[0].RepairFirst):
			if err := r.repair(ctx, present); err != nil {
				return fmt.Errorf("repair system_auth: %w", err)
			}
			progress.repaired = present
		case len(steps) == 0:
			return nil
		default:
			progress.repaired = "" // a later try must show again that all replicas are up
			if err := r.alter(ctx, steps[0].CQL); err != nil {
				return fmt.Errorf("alter system_auth: %w", err)
			}
		}
	}
	return fault.New(fault.Conflict, "replication-unstable", "the replication of system_auth does not stay as CSM sets it").
		Do("check that the nodes agree on the schema: `nodetool describecluster`")
}

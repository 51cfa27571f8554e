package database

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/database/replicas"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

var (
	authReplicationBroken = health.Define(health.Kind{Type: "auth-replication-broken", Scope: health.Cluster,
		Severity: health.Error, Check: health.CheckControllers,
		Doc: "The replicas of system_auth do not match the data centres, so logins or role changes fail."})
	datacenterJoining = health.Define(health.Kind{Type: "datacenter-joining", Scope: health.Cluster,
		Severity: health.Info, Check: health.CheckControllers,
		Doc: "An agent has joined from a data centre that has no replica of system_auth yet."})
)

// Weakness says what the replication of system_auth lacks. It is zero if it lacks nothing.
type Weakness struct {
	Message string `json:"message"`
	// Remedy is the plan, for a superuser.
	Remedy string `json:"remedy"`
	// Broken is set if logins or role changes fail already. Joining is set if only a future data centre is affected.
	Broken  bool `json:"broken,omitempty"`
	Joining bool `json:"joining,omitempty"`
	// Secured is set if the cluster must keep its replicas.
	Secured bool `json:"secured,omitempty"`
}

// layout also has the sorted host IDs, so that a replaced node counts as a change.
type layout struct {
	replicas.Layout
	hosts []string
}

// readLayout reads only tables that are local to the node. agents are the nodes as their agents report them.
func readLayout(ctx context.Context, c *ringdb.Conn, agents []ringdb.Node) (l layout, err error) {
	members, err := c.Members(ctx)
	if err != nil {
		return l, fmt.Errorf("read the ring's members: %w", err)
	}

	l.Nodes = map[string]int{}
	addresses := map[string]bool{}
	for _, m := range members {
		l.Nodes[m.Datacenter]++
		l.hosts, addresses[m.Address] = append(l.hosts, m.HostID), true
	}
	slices.Sort(l.hosts)

	joining := map[string]bool{}
	for _, a := range agents { // a decommissioned node has a host ID
		if a.HostID == "" && a.Datacenter != "" && l.Nodes[a.Datacenter] == 0 && !addresses[a.Address] {
			joining[a.Datacenter] = true
		}
	}
	l.Joining = slices.Sorted(maps.Keys(joining))

	l.Options, err = c.AuthReplication(ctx)
	return l, err
}

// ReplicationPlan reads a ring, and returns the steps that its system_auth needs.
func (s *Service) ReplicationPlan(ctx context.Context, cluster string) (steps []replicas.Step, err error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return nil, err
	}

	err = r.Any(ctx, r.contactPoints, func(c *ringdb.Conn) error {
		l, err := readLayout(ctx, c, r.contactPoints)
		steps = l.Plan()
		return err
	})
	return steps, err
}

func (r *ring) replication(ctx context.Context) (w Weakness, err error) {
	err = r.Any(ctx, r.contactPoints, func(c *ringdb.Conn) error {
		l, err := readLayout(ctx, c, r.contactPoints)
		if err != nil {
			return err
		}

		if w = judgeReplication(l.Layout, true); w.Broken {
			// The settings may be unreadable for the same cause. Cassandra's default is LOCAL_QUORUM.
			if settings, err := c.Settings(ctx); err == nil {
				w = judgeReplication(l.Layout, strings.HasPrefix(settings.ReadLevel, "LOCAL_"))
			}
		}
		return nil
	})
	return w, err
}

// explainReplicas names the replication as the cause of an error, if starting nodes would not help.
func (r *ring) explainReplicas(ctx context.Context, failure error) error {
	if !ringdb.LacksReplicas(failure) {
		return failure
	}
	w, err := r.replication(ctx)
	if err != nil || !w.Broken {
		return failure
	}

	f := fault.From(failure)
	return fault.New(f.Code, f.Reason, "%s (%s)", w.Message, f.Message).
		Do("`csm db check -c %s` shows how to correct the replication", resource.Last(r.Cluster))
}

func judgeReplication(l replicas.Layout, localReads bool) (w Weakness) {
	const risk = ", so one node that is down can stop logins and revocations"
	steps := l.Plan()
	w.Remedy = describeSteps(steps)

	switch failures := l.Failures(localReads); {
	case len(failures) > 0:
		w.Message, w.Broken = strings.Join(few.Items(failures, shownItems), "; "), true
	case len(l.Joining) > 0:
		w.Message, w.Joining = "logins in the new data centre "+firstFew(l.Joining)+" will fail until system_auth has a replica there", true
		w.Remedy = strings.TrimPrefix(w.Remedy+"; once its first node is in the ring, `csm db check` shows the statements that add it", "; ")
	case len(steps) == 0:
	case l.Simple() && len(l.Nodes) > 1:
		w.Message = "system_auth uses SimpleStrategy, whose replicas ignore data centres" + risk
	default:
		w.Message = "system_auth has too few replicas (" + firstFew(l.Shortages()) + ")" + risk
		if slices.Contains(slices.Collect(maps.Values(l.Nodes)), 2) {
			w.Remedy += "; add a third node to each data centre of two, because a quorum of two replicas is both"
		}
	}

	w.Message = clip.Ellipsis(w.Message, maxProblem)
	return w
}

func describeSteps(steps []replicas.Step) string {
	if len(steps) == 0 {
		return ""
	}

	var statements []string
	for _, step := range steps {
		statements = append(statements, "`"+step.CQL+"`")
	}
	when := "after"
	if steps[0].RepairFirst {
		when = "before and after"
	}
	return "as a superuser, run " + strings.Join(statements, ", then ") + "; " + when +
		" each statement run `nodetool repair --full system_auth` on every node"
}

// replicationCondition has no message if the replication lacks nothing.
func (c Connection) replicationCondition() health.Condition {
	w, kind := c.Status.Replication, authReplicationWeak
	if w.Broken {
		kind = authReplicationBroken
	} else if w.Joining {
		kind = datacenterJoining
	}

	condition, secure := kind.On(Name(c.Cluster), "%s", w.Message), "csm cluster secure "+resource.Last(c.Cluster)
	switch {
	case !w.Secured && w.Joining:
		return condition.Fix(w.Remedy, "csm db check").Via(health.OpenDatabase)
	case !w.Secured:
		return condition.Do(w.Remedy).Offer("csm db check", health.OpenDatabase)
	case !c.Status.MayReplicate:
		return condition.Fix("{} corrects the replication, and lets CSM do so from then on; by hand: "+w.Remedy, secure).
			Via(health.SecureCluster)
	case w.Joining:
		return condition.Do("start its nodes; CSM adds the replicas when they are in the ring")
	}
	return condition.Fix("CSM corrects this when all nodes are up and no freeze or restore holds it; {} tries now; by hand: "+w.Remedy, secure).
		Via(health.SecureCluster)
}

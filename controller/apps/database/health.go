package database

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RoleCounts counts the roles of one cluster.
type RoleCounts struct {
	Pending int `json:"pending"`
	Active  int `json:"active"`
	Ending  int `json:"ending"`
	Drifted int `json:"drifted" doc:"active roles that were changed outside CSM"`

	// The first problem of a pending role, an ending one and an active one.
	pendingProblem, endingProblem, activeProblem string
	// revived counts the roles with Progress.Revived, and firstRevived describes one.
	revived      int
	firstRevived string
}

// Counts returns the counts of all clusters that have roles.
func (s *Service) Counts(ctx context.Context) (map[string]RoleCounts, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (map[string]RoleCounts, error) {
		all := map[string]RoleCounts{}
		_, err := state.Collect(ctx, q, func(row state.Scanner) (cluster string, err error) {
			var c RoleCounts
			err = row.Scan(&cluster, &c.Pending, &c.Active, &c.Ending, &c.Drifted, &c.pendingProblem, &c.endingProblem, &c.activeProblem,
				&c.revived, &c.firstRevived)
			all[cluster] = c
			return cluster, err
		}, `SELECT cluster, sum(state = 'pending'), sum(state = 'active'), sum(state IN ('ending', 'dropped')), count(status -> 'drift'),
			coalesce(min(iif(state = 'pending', role || ': ' || (status ->> 'problem'), NULL)), ''),
			coalesce(min(iif(state IN ('ending', 'dropped'), role || ': ' || (status ->> 'problem'), NULL)), ''),
			coalesce(min(iif(state = 'active', role || ': ' || (status ->> 'problem'), NULL)), ''),
			count(status -> 'revived'), coalesce(min(role || ': ' || (status ->> 'revived')), '')
			FROM database_roles WHERE state <> 'ended' OR instr(status, '"revived"') GROUP BY cluster`)
		return all, err
	})
}

// Conditions returns what is wrong with the roles of all clusters.
func (s *Service) Conditions(ctx context.Context) (out []health.Condition, err error) {
	connections, err := s.Connections(ctx)
	if err != nil {
		return nil, err
	}
	if out, err = s.OldSessionConditions(ctx, ""); err != nil {
		return nil, err
	}

	counts, err := s.Counts(ctx)
	for _, c := range connections {
		own := counts[c.Cluster]
		out = append(out, slices.Concat(c.Conditions(own), c.defaultPasswordConditions(), c.revivedConditions(own))...)
		out = append(out, s.agentsPasswordConditions(c.Cluster)...)
	}
	return out, err
}

// EndingConditions names the logins that are ending without a problem, for the verdict. It leaves out an expiry, which is routine.
func (s *Service) EndingConditions(ctx context.Context) (out []health.Condition, _ error) {
	ending, err := s.roles(ctx, `state IN ('ending', 'dropped') AND spec ->> 'login' AND status ->> 'problem' IS NULL
		AND end_reason NOT LIKE '%expired'`)
	if err != nil {
		return nil, fmt.Errorf("read the roles that are ending: %w", err)
	}

	byCluster := map[string][]string{}
	for _, r := range ending {
		login := fmt.Sprintf("%.128q", r.Name)
		if r.Holder != "" {
			login += " of " + resource.Last(r.Holder)
		}
		cluster := resource.Parent(r.FullName)
		byCluster[cluster] = append(byCluster[cluster], login)
	}

	for _, cluster := range slices.Sorted(maps.Keys(byCluster)) {
		out = append(out, accessEnding.On(Name(cluster), "not every node has shown the end of these logins yet: %s", firstFew(byCluster[cluster])).
			Fix("this takes a few seconds; {} lists them", "csm db roles -c "+resource.Last(cluster)+" --state ending").
			Via(health.OpenDatabase))
	}
	return out, nil
}

var (
	accessEnding = health.Define(health.Kind{Type: "access-ending", Scope: health.Cluster, Severity: health.Warning, Advice: true,
		Exposes: true, Check: health.CheckSafety, Alerting: health.Never, Doc: "CSM is ending a login, which may work for a few more seconds."})
	accessNotEnded = health.Define(health.Kind{Type: "access-not-ended", Scope: health.Cluster,
		Severity: health.Error, Check: health.CheckControllers, NeedsCassandra: true, Exposes: true,
		Doc: "A database role should have ended, but may still work."})
	databaseUnreachable = health.Define(health.Kind{Type: "database-unreachable", Scope: health.Cluster,
		Severity: health.Warning, Check: health.CheckControllers, NeedsCassandra: true, During: health.Interruption,
		Doc: "The controllers cannot connect or log in to a cluster."})
	rolePending = health.Define(health.Kind{Type: "role-pending", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckControllers, NeedsCassandra: true, During: health.Interruption,
		Doc: "A database role could not be created or changed yet."})
	accessCannotEnd = health.Define(health.Kind{Type: "access-cannot-end", Scope: health.Cluster,
		Severity: health.Warning, Check: health.CheckControllers, During: health.AccessSetup,
		Doc: "The settings of a cluster do not let CSM end the access of a role."})
	roleDrift = health.Define(health.Kind{Type: "role-drift", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckControllers, Doc: "Database roles were changed outside CSM."})
	roleBlocked = health.Define(health.Kind{Type: "role-blocked", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckControllers, During: health.AccessSetup,
		Doc: "A database role differs from its declaration, and CSM cannot restore it."})
	authReplicationWeak = health.Define(health.Kind{Type: "auth-replication-weak", Scope: health.Cluster,
		Severity: health.Warning, Check: health.CheckControllers, Advice: true,
		Doc: "The keyspace system_auth has so few replicas that the loss of a node can stop logins."})
	databaseSettings = health.Define(health.Kind{Type: "database-settings", Scope: health.Cluster,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "Settings of Cassandra weaken the control of access."})
	broadAccess = health.Define(health.Kind{Type: "broad-access", Scope: health.Cluster, Severity: health.Info,
		Check: health.CheckControllers, Doc: "Applications have broader permissions than they may need."})
	groupRemovalHeld = health.Define(health.Kind{Type: "group-removal-held", Scope: health.Cluster,
		Severity: health.Error, Check: health.CheckControllers, WaitsFor: "database:apply",
		Doc: "CSM holds back a large removal from a directory group, so its members keep their access."})
	groupNotSynced = health.Define(health.Kind{Type: "group-not-synced", Scope: health.Cluster,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "CSM cannot read the members of a directory group."})
)

// Conditions returns what is wrong with the roles of one cluster.
func (c Connection) Conditions(counts RoleCounts) (out []health.Condition) {
	flag := " -c " + resource.Last(c.Cluster)
	problem := func(k *health.Kind, message string) health.Condition { return k.On(Name(c.Cluster), "%s", message) }

	var drift string
	if counts.Drifted > 0 {
		drift = fmt.Sprintf("roles changed outside CSM: %d", counts.Drifted)
	}
	var held, failed []string
	for _, p := range c.GroupProblems {
		if p.Held {
			held = append(held, p.Message)
		} else {
			failed = append(failed, p.Group+": "+p.Message)
		}
	}

	out = []health.Condition{
		problem(accessNotEnded, counts.endingProblem).Fix("CSM keeps trying; {} lists the roles", "csm db roles"+flag+" --state ending").
			Via(health.OpenDatabase),
		problem(databaseUnreachable, c.Status.Problem).Fix("{} tries again", "csm db check"+flag).Via(health.OpenDatabase),
		problem(rolePending, counts.pendingProblem).Fix("CSM keeps trying; {} lists the roles", "csm db roles"+flag+" --state pending").
			Via(health.OpenDatabase),
		problem(accessCannotEnd, c.Status.CannotEnd).Do("use CassandraAuthorizer and an authenticator on every node"),
		problem(roleDrift, drift).Fix("`csm db plan` shows the difference, and {} restores the roles", "csm db apply"+flag).
			Via(health.ApplyRoles),
		problem(roleBlocked, counts.activeProblem).
			Fix("the role differs from its declaration, and apply cannot restore it; {} lists all such roles", "csm db plan"+flag).
			Via(health.ApplyRoles),
		c.superuserCondition(),
		c.undroppedCondition(),
		c.replicationCondition(),
		c.repairCondition(),
		c.oneReplicaCondition(),
		c.settingsCondition(),
		problem(broadAccess, c.Status.Broad).Fix("{} finds the permissions that they use", "csm db observe"+flag+" --for 7d").
			Via(health.ObserveRoles),
		problem(groupRemovalHeld, firstFew(held)).
			Fix("these people keep their access; correct the directory, or run {} and have it approved", "csm db apply"+flag).
			Via(health.ApplyRoles),
		problem(groupNotSynced, firstFew(failed)).Do("see `csm user directory test`; CSM keeps trying"),
	}
	return slices.DeleteFunc(append(out, c.securingConditions()...), func(c health.Condition) bool { return c.Message == "" })
}

// settingsCondition has no message if the settings lack nothing.
func (c Connection) settingsCondition() health.Condition {
	condition := databaseSettings.On(Name(c.Cluster), "%s", firstFew(c.Status.Warnings))
	if c.Status.Partial && len(c.Status.Warnings) == 1 { // the one warning is about the nodes that did not answer
		condition.During = health.Interruption
	}
	return condition
}

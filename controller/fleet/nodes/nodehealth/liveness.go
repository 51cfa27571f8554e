package nodehealth

import (
	"cmp"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// The values of Node.Liveness. Only Running is good.
const (
	Running = "running"
	// Starting means that Cassandra runs, but not all its ports listen. A node that drains or leaves looks the same.
	Starting = "starting"
	Stopped  = "stopped"
	// Unreachable means that the agent should be connected and is not, so its last report may be outdated.
	Unreachable = "unreachable"
	// Unknown means that no agent is expected to report now.
	Unknown = "unknown"
)

// MaxAgentAbsence is how long an agent may be without a stream. A restart or a switch to another controller takes less.
const MaxAgentAbsence = 40 * time.Second

var (
	agentAway = health.Define(health.Kind{Type: "agent-away", Scope: health.Node, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckAgents, Runbook: "agent-not-heard", StopsRenewal: true, During: health.NodeRestart,
		Causes: []*health.Kind{health.LeafExpires}, Doc: "No controller has heard the agent for 40 seconds."})
	// CassandraStopped is the cause of the kinds that need Cassandra.
	CassandraStopped = health.Define(health.Kind{Type: "cassandra-stopped", Scope: health.Node,
		Severity: health.Warning, Check: health.CheckCassandra, Advice: true, Outage: true, During: health.NodeRestart,
		Doc: "Cassandra has run on the node, and none of its ports listens now."})
	cassandraStarting = health.Define(health.Kind{Type: "cassandra-starting", Scope: health.Node,
		Severity: health.Info, Check: health.CheckCassandra, During: health.NodeRestart,
		Doc: "Cassandra runs, but not all its ports listen: it is starting, joining, draining or leaving."})
)

// RemovalProposed is recorded by package removal.
var RemovalProposed = health.Define(health.Kind{Type: "removal-proposed", Scope: health.Node,
	Severity: health.Warning, Check: health.CheckAgents, Causes: []*health.Kind{agentAway, CassandraStopped}, WaitsFor: "node:remove",
	Doc: "The other members no longer list the node in the ring."})

// Liveness says whether Cassandra runs on the node.
func (n Facts) Liveness() string {
	switch {
	case n.State != active || n.Released != nil || n.Agent.Pushed && !n.Agent.Connected:
		return Unknown
	case !n.Agent.Connected:
		return Unreachable
	case !n.Running && !n.PortsKnown:
		return Unknown
	case slices.ContainsFunc(n.Findings, func(f Finding) bool { return f.Code == cassandraStarting.Type }):
		return Starting
	case !n.Running:
		return Stopped
	}
	return Running
}

func (n Facts) livenessProblems(now time.Time) []problem {
	switch n.Liveness() {
	case Unreachable:
		since := cmp.Or(n.Agent.Transition, n.Agent.Joined)
		c := agentAway.On(n.Name, "the agent has been disconnected since %s; its certificates are not renewed", duration.FormatTime(since)).
			From(since).Fix("run {} on the node: it names a stopped service, a wrong address, port or pin in agent.yaml, "+
			"and a clock that is off", "csm-agent doctor")
		return []problem{{Condition: c, expected: n.Claim != nil || now.Sub(since) < MaxAgentAbsence}}

	case Stopped:
		// A new node gets its certificates before its first start.
		hasRun := n.HasHostID || slices.ContainsFunc(n.Stores, func(s Store) bool { return s.Proved })
		c := CassandraStopped.On(n.Name, "Cassandra is stopped").Do("start Cassandra; if it does not start, read its system.log")
		return []problem{{Condition: c, expected: !hasRun}}

	case Starting:
		return []problem{{Condition: cassandraStarting.On(n.Name, "Cassandra is starting or shutting down: not all its ports listen").
			Fix("wait; if this lasts, run {} on the node", "nodetool info")}}
	}
	return nil
}

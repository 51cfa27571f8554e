package fleetdb

import (
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Signals are names that wake streams. They are not resources and cannot be read.

// TargetSignals returns the signals that fire when a node's target may have changed.
func TargetSignals(node string) []string {
	var out []string
	for _, scope := range Scopes(node) {
		out = append(out, scope+"/target")
	}
	return out
}

// RunEndSignal fires when a migration or a rotation of any cluster ends.
const RunEndSignal = "signals/runEnds"

// ProofSignal returns the signal that fires when a node is asked to probe, or when a proof of it is recorded.
func ProofSignal(node string) string { return node + "/proofs" }

// WaveSignal returns the signal that fires when a claim in the cluster ends. Refused agents may then retry.
func WaveSignal(cluster string) string { return cluster + "/wave" }

// AgentSignal returns the signal that fires when an agent is suspended, resumed or revoked.
func AgentSignal(uid string) string { return "system/agentSignals/" + uid }

func alarmName(index uint64) string { return "system/securityEvents/" + strconv.FormatUint(index, 10) }

// SignalTarget wakes the streams of the nodes in a scope, whose targets may have changed.
func SignalTarget(a *state.Apply, scope string) { a.Touch(state.Signalled, scope+"/target") }

// SignalWave wakes the agents of a cluster that wait for their turn.
func SignalWave(a *state.Apply, cluster string) { a.Touch(state.Signalled, WaveSignal(cluster)) }

// SignalProofs wakes the stream of a node that must probe or was probed.
func SignalProofs(a *state.Apply, node string) { a.Touch(state.Signalled, ProofSignal(node)) }

// Scopes returns the scopes that can freeze a node, narrowest first.
func Scopes(node string) []string {
	cluster := resource.Parent(node)
	return []string{node, cluster, resource.Parent(cluster), System}
}

// System is the scope that freezes everything.
const System = "system"

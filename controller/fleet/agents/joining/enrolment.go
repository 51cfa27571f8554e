package joining

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Enrolment is an approved join. Incarnation is the node's previous incarnation, or 0.
type Enrolment struct {
	Node, UID       string
	Incarnation     uint64
	Key             []byte
	Facts           *agentv1.AgentFacts
	Agent, Instance []byte
	Running         bool
	// Replaces is true if a different Cassandra instance replaces the node's previous one.
	Replaces bool
	// KeepsVolume is true for a new pod with the stores and the state folder of the previous one.
	KeepsVolume bool
}

// Enrol starts the node's next incarnation and revokes the identity of the previous one.
func Enrol(a *state.Apply, e Enrolment) (*clusterv1.JoinNodeReply, error) {
	if l, err := trust.LifecycleOf(a.Context(), a.Querier(), resource.Parent(e.Node)); err != nil {
		return nil, err
	} else if l.Released > 0 {
		return nil, l.Refusal(resource.Parent(e.Node))
	}
	if err := freeze.MayJoin(a, e.Node); err != nil {
		return nil, err
	}
	if err := restriction.Suspension.Lift(a, e.Node); err != nil {
		return nil, err
	}
	if err := endPreviousIncarnation(a, e); err != nil {
		return nil, err
	}
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`UPDATE nodes SET incarnation = ?, instance = ?, running = ?, changed = ?, updated_ms = ?, revision = ? WHERE name = ?`,
		e.Incarnation+1, e.Instance, state.Flag(e.Running), a.Index, now, a.Index, e.Node); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO agents (uid, incarnation, node, state, reason, mode, hold, machine, counter, facts, key_sha256, connected, controller, stream, transition_ms, joined_ms, asked)
		VALUES (?,?,?,?,'',?,?,?,?,?,?,0,'','',0,?,0)`, e.UID, e.Incarnation+1, e.Node, fleetdb.Active, int(e.Facts.Mode),
		e.Facts.Hold, e.Facts.Machine, e.Facts.GenerationCounter, e.Agent, e.Key, now); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, e.Node)
	fleetdb.SignalTarget(a, e.Node)
	return &clusterv1.JoinNodeReply{Node: e.Node, Uid: e.UID, Incarnation: e.Incarnation + 1}, nil
}

// SameRing refuses an agent whose Cassandra belongs to another ring. If the cluster has no Cassandra name yet, it
// records the agent's.
func SameRing(a *state.Apply, cluster string, i *agentv1.InstanceFacts) error {
	var want string
	if err := a.QueryRow(`SELECT cassandra_name FROM clusters WHERE name = ?`, cluster).Scan(&want); err != nil {
		return err
	}
	switch {
	case i.ClusterName == "" || i.ClusterName == want:
		return nil
	case want == "":
		_, err := a.Exec(`UPDATE clusters SET cassandra_name = ?, updated_ms = ?, revision = ? WHERE name = ?`,
			i.ClusterName, a.Now.UnixMilli(), a.Index, cluster)
		a.Touch(state.Updated, cluster)
		return err
	}
	return fault.New(fault.Refused, "wrong-ring", "this Cassandra belongs to the ring %.100q, %s is the ring %.100q",
		i.ClusterName, resource.Short(cluster), want).
		Do("check cluster_name in cassandra.yaml and the cluster that the agent is to join")
}

// endPreviousIncarnation ends the node's previous incarnation: it revokes the identity, lapses the claims and deletes the store
// records. If the same Cassandra keeps running, the store records stay. Those that contradict the new agent's report
// are dropped later.
func endPreviousIncarnation(a *state.Apply, e Enrolment) error {
	if e.Incarnation == 0 {
		return nil
	}
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`UPDATE agents SET state = ?, reason = 'replaced by a new incarnation', connected = 0, transition_ms = ? WHERE uid = ? AND incarnation = ?`,
		fleetdb.Revoked, now, e.UID, e.Incarnation); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE moves SET state = ?, closed_ms = ?, detail = 'the node was replaced' WHERE node = ? AND state = ?`,
		fleetdb.MoveLapsed, now, e.Node, fleetdb.MoveOpen); err != nil {
		return err
	}
	if err := forgetFiles(a, e); err != nil {
		return err
	}
	a.Touch(state.Signalled, fleetdb.AgentSignal(e.UID))
	fleetdb.SignalWave(a, resource.Parent(e.Node))
	return removal.Drop(a, e.Node)
}

func forgetFiles(a *state.Apply, e Enrolment) error {
	if e.KeepsVolume {
		return keepStores(a, e.Node)
	}
	if e.Running && !e.Replaces {
		// The proofs stay: without them, the node and a rotation that has issued leaves would block each other.
		// The new agent has no record of the files, so it has to write them again, outside any plan.
		_, err := a.Exec(`UPDATE stores SET generation = ?, reason = 'joined again', wish_move = 0, plan_hash = NULL WHERE node = ?`,
			a.Index, e.Node)
		return err
	}
	if _, err := a.Exec(`DELETE FROM stores WHERE node = ?`, e.Node); err != nil {
		return err
	}
	_, err := a.Exec(`DELETE FROM port_proofs WHERE node = ?`, e.Node)
	return err
}

// keepStores requests a move of each store, and drops the proofs, which were for the previous address. A store keeps its place in a
// rotation: which CA signs for it, and which certificate a rollback restores.
func keepStores(a *state.Apply, node string) error {
	stores, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT store FROM stores WHERE node = ? ORDER BY store`, node)
	if err != nil {
		return err
	}
	for _, name := range stores {
		s, _, err := fleetdb.ReadStore(a, node, name)
		if err != nil {
			return err
		}
		kind := agentv1.MoveKind_MOVE_KIND_UNSPECIFIED
		if s.Foreign() && s.Installed > 0 {
			kind = agentv1.MoveKind_MOVE_KIND_TRUST
		}
		if _, err := a.Exec(`UPDATE stores SET generation = ?, reason = 'new pod', wish_move = ?, plan_hash = NULL, proven_sha256 = NULL,
			unproved = 0, state = iif(state = ?, ?, state) WHERE name = ?`, a.Index, int(kind),
			int(agentv1.InstallState_INSTALL_STATE_PROVEN), int(agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN), s.Name); err != nil {
			return err
		}
	}
	_, err = a.Exec(`DELETE FROM port_proofs WHERE node = ?`, node)
	return err
}

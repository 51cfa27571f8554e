package registry

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Two machines can share one identity, because of a cloned image or a stolen state folder.

// recordMachines records the machines that used one identity, so that an operator can choose which to keep.
func recordMachines(a *state.Apply, n fleetdb.Node, says *agentv1.AgentFacts, instance *agentv1.InstanceFacts) error {
	var encoded []byte
	if err := a.QueryRow(`SELECT instance FROM nodes WHERE name = ?`, n.Name).Scan(&encoded); err != nil {
		return err
	}
	var known agentv1.InstanceFacts
	if err := proto.Unmarshal(encoded, &known); err != nil {
		return fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", n.Name)
	}
	for _, m := range []struct {
		machine []byte
		address string
	}{{n.Agent.Machine, known.ListenAddress}, {says.Machine, instance.ListenAddress}} {
		if len(m.machine) == 0 {
			continue
		}
		if _, err := a.Exec(`INSERT INTO agent_copies (uid, incarnation, machine, address, seen_ms) VALUES (?,?,?,?,?) ON CONFLICT DO NOTHING`,
			n.UID, n.Incarnation, m.machine, m.address, a.Now.UnixMilli()); err != nil {
			return err
		}
	}
	return nil
}

var copiedState = health.Define(health.Kind{Type: "copied-state", Scope: health.Node, Severity: health.Error,
	Check: health.CheckAgents, Runbook: "identity-conflict", Causes: []*health.Kind{nodehealth.AgentSuspended},
	Doc: "Two machines use the identity of one node."})

// copyCondition returns the copied-state condition if the node's identity was seen on several machines, and nil otherwise.
func copyCondition(ctx context.Context, q state.Querier, node string) (*health.Condition, error) {
	var since int64
	list, err := state.Collect(ctx, q, func(r state.Scanner) (string, error) {
		var machine []byte
		var address string
		var seen int64
		err := r.Scan(&machine, &address, &seen)
		since = max(since, seen)
		if address == "" {
			address = "an address it does not tell"
		}
		return fmt.Sprintf("%s (Cassandra at %s)", fleetdb.HexText(machine)[:min(12, 2*len(machine))], address), err
	}, `SELECT c.machine, c.address, c.seen_ms FROM agent_copies c JOIN nodes n ON n.uid = c.uid AND n.incarnation = c.incarnation
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.name = ? AND g.state = 'suspended' ORDER BY c.machine`, node)
	if err != nil || len(list) < 2 {
		return nil, err
	}
	c := copiedState.On(node, "the identity of this node came from machines %s", strings.Join(list, " and ")).From(state.Time(since)).
		Fix("keep one machine with {}; if the copy may be stolen, run `csm node rejoin "+resource.Short(node)+"` instead",
			"csm node resume "+resource.Short(node)+" --keep MACHINE --reason ... --yes").Via(health.ResumeNode)
	return &c, nil
}

// pinMachine binds a shared identity to one machine. keep is a prefix of that machine's hash, in hex.
func pinMachine(a *state.Apply, n fleetdb.Node, keep string) error {
	machines, err := state.Collect(a.Context(), a.Querier(), state.Bytes,
		`SELECT machine FROM agent_copies WHERE uid = ? AND incarnation = ? ORDER BY machine`, n.UID, n.Incarnation)
	if err != nil {
		return err
	}
	var found [][]byte
	for _, m := range machines {
		if strings.HasPrefix(hex.EncodeToString(m), strings.ToLower(keep)) {
			found = append(found, m)
		}
	}
	if len(found) != 1 {
		return fault.New(fault.Invalid, "which-machine",
			"%d of the %d machines that came with the identity of %s begin with %.64q", len(found), len(machines),
			resource.Short(n.Name), keep).
			Do("see them with `csm node get %s`", resource.Short(n.Name))
	}
	_, err = a.Exec(`UPDATE agents SET machine = ?, pinned = 1 WHERE uid = ? AND incarnation = ?`, found[0], n.UID, n.Incarnation)
	return err
}

// refuseCopy refuses a report if the identity is pinned to another machine. The pinned machine is not affected.
func refuseCopy(a *state.Apply, n fleetdb.Node, says *agentv1.AgentFacts) error {
	var pinned bool
	if err := a.QueryRow(`SELECT pinned FROM agents WHERE uid = ? AND incarnation = ?`, n.UID, n.Incarnation).Scan(&pinned); err != nil {
		return err
	}
	if !pinned || string(says.Machine) == string(n.Agent.Machine) {
		return nil
	}
	return fault.New(fault.Refused, "copied-state", "this host's state folder is a copy of that of %s, which stays",
		resource.Short(n.Name)).
		Do("remove the state folder here and let this host join as a node of its own: `csm cluster join-command`")
}

package registry

import (
	"bytes"
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Caller looks up the agent with the given identity. An unknown identity is Unauthenticated: it may belong to an older
// or a newer state.
func (f *Fleet) Caller(ctx context.Context, uid string, incarnation uint64) (fleetdb.Caller, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (fleetdb.Caller, error) {
		return fleetdb.CallerOf(ctx, q, uid, incarnation)
	})
}

// Report holds the facts that an agent sends about itself, its Cassandra and its stores.
type Report struct {
	UID         string
	Incarnation uint64
	Agent       *agentv1.AgentFacts
	Instance    *agentv1.InstanceFacts
	Stores      []*agentv1.StoreFacts
}

// Encode converts the report to a command. Equal reports encode to equal bytes, so callers can skip unchanged reports.
func (r Report) Encode() (*clusterv1.AgentReported, error) {
	agent, instance, err := fleetdb.EncodeFacts(r.Agent, r.Instance)
	if err != nil {
		return nil, err
	}
	c := &clusterv1.AgentReported{Uid: r.UID, Incarnation: r.Incarnation, Agent: agent, Instance: instance}
	if err := ring.EncodeView(c, r.Instance); err != nil {
		return nil, err
	}
	if err := ring.EncodeHealth(c, r.Instance); err != nil {
		return nil, err
	}
	if err := ring.EncodeClientList(c, r.Instance.GetClients()); err != nil {
		return nil, err
	}
	for _, s := range r.Stores {
		b, err := proto.Marshal(s)
		if err != nil {
			return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "a store's facts cannot be encoded")
		}
		c.Stores = append(c.Stores, b)
	}
	if n := proto.Size(c); n > 120<<10 {
		return nil, fault.New(fault.Invalid, "facts-too-large", "the report has %d bytes, there is room for %d", n, 120<<10)
	}
	return c, nil
}

// Connected records that this controller holds the agent's stream. It returns the fault agent-suspended if the agent is
// suspended. This report itself causes a suspension if it reveals a copied state folder.
func (f *Fleet) Connected(ctx context.Context, report *clusterv1.AgentReported, controller, stream string) error {
	return f.proposeReport(ctx, report, func(c *clusterv1.AgentReported) proto.Message {
		return &clusterv1.AgentConnected{Report: c, Controller: controller, Stream: stream}
	})
}

// Reported records facts that changed.
func (f *Fleet) Reported(ctx context.Context, report *clusterv1.AgentReported) error {
	return f.proposeReport(ctx, report, func(c *clusterv1.AgentReported) proto.Message { return c })
}

// proposeReport proposes a report. It omits a ring view that the state already has, and proposes the full report if Apply asks
// for the view.
func (f *Fleet) proposeReport(ctx context.Context, report *clusterv1.AgentReported,
	command func(*clusterv1.AgentReported) proto.Message) error {
	short, err := f.withoutKnownRing(ctx, report)
	if err != nil {
		return err
	}
	actor := fleetdb.AgentActor(report.Uid, report.Incarnation)
	r, err := state.ReplyAs[*clusterv1.AgentReportedReply](f.propose(ctx, "", actor, "", command(short)))
	if err == nil && r.RingWanted && len(report.Ring) == 0 {
		return fault.New(fault.Stale, "ring-view-lost", "the report names a view of the ring that the state no longer has").
			Do("connect again")
	}
	if err == nil && r.ClientsWanted {
		return fault.New(fault.Stale, "client-list-lost", "the report names a list of clients that the state no longer has").
			Do("connect again")
	}
	if err == nil && r.RingWanted {
		r, err = state.ReplyAs[*clusterv1.AgentReportedReply](f.propose(ctx, "", actor, "", command(report)))
	}
	return suspensionError(r, err)
}

func suspensionError(r *clusterv1.AgentReportedReply, err error) error {
	if err == nil && r.Suspended {
		return fleetdb.Caller{Node: r.Node, State: fleetdb.Suspended, Reason: r.Reason}.Allowed()
	}
	return err
}

// Disconnected records that a stream ended.
func (f *Fleet) Disconnected(ctx context.Context, uid string, incarnation uint64, stream string) error {
	_, err := f.propose(ctx, "", fleetdb.AgentActor(uid, incarnation), "",
		&clusterv1.AgentDisconnected{Uid: uid, Incarnation: incarnation, Stream: stream})
	return err
}

// Link is a stream that the state records as open.
type Link struct {
	Node, UID, Stream string
	Incarnation       uint64
}

// LinksOf returns the streams that the state records as open on a controller.
func (f *Fleet) LinksOf(ctx context.Context, controller string) ([]Link, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Link, error) {
		return state.Collect(ctx, q, func(r state.Scanner) (l Link, err error) {
			return l, r.Scan(&l.Node, &l.UID, &l.Stream, &l.Incarnation)
		},
			`SELECT node, uid, stream, incarnation FROM agents WHERE connected = 1 AND controller = ? ORDER BY node`, controller)
	})
}

// Suspend stops an agent until Resume; its streams are closed at once.
func (f *Fleet) Suspend(ctx context.Context, node, reason, actor string) error {
	return f.setState(ctx, node, fleetdb.Suspended, reason, actor)
}

// Resume lets a suspended agent act again.
func (f *Fleet) Resume(ctx context.Context, node, reason, actor string) error {
	return f.setState(ctx, node, fleetdb.Active, reason, actor)
}

// ResumeMachine resumes a suspended agent on one of the machines that used its identity, and refuses the other from
// then on. keep is a prefix of the machine's hash, in hex.
func (f *Fleet) ResumeMachine(ctx context.Context, node, keep, reason, actor string) error {
	_, err := f.propose(ctx, node, actor, reason, &clusterv1.SetAgentState{Node: node, State: fleetdb.Active, Reason: reason, Keep: keep})
	return err
}

// Revoke permanently revokes an agent's identity, so the host has to join again. The rest of its access follows from removal.End.
func (f *Fleet) Revoke(ctx context.Context, node, reason, actor string) error {
	return f.setState(ctx, node, fleetdb.Revoked, reason, actor)
}

// RecordTheft stores an end that only the ledger knows.
func (f *Fleet) RecordTheft(ctx context.Context, e removal.End) error {
	_, err := f.propose(ctx, e.Node, "system", "", &clusterv1.RecordNodeTheft{Node: e.Node, Incarnation: e.Incarnation, RevokedMs: e.Time.UnixMilli()})
	return err
}

func (f *Fleet) setState(ctx context.Context, node, to, reason, actor string) error {
	if reason == "" && to != fleetdb.Active {
		return fault.NoReason()
	}
	_, err := f.propose(ctx, node, actor, reason, &clusterv1.SetAgentState{Node: node, State: to, Reason: reason})
	return err
}

func applySetAgentState(a *state.Apply, c *clusterv1.SetAgentState) (*clusterv1.Empty, error) {
	if c.State != fleetdb.Active && c.State != fleetdb.Suspended && c.State != fleetdb.Revoked {
		return nil, fault.New(fault.Invalid, "bad-state", "an agent cannot be %.32q", c.State)
	}
	n, err := fleetdb.ReadNode(a, c.Node)
	if err != nil {
		return nil, err
	}
	if n.Incarnation == 0 {
		return nil, fault.New(fault.NotFound, "no-agent", "no agent has joined for %s", resource.Short(c.Node)).
			Do("revoke its join token; if the node will not come, run `csm node delete %s --reason ...`", resource.Short(c.Node))
	}
	if n.Agent.State == fleetdb.Revoked && c.State != fleetdb.Revoked {
		return nil, fault.New(fault.Refused, "agent-revoked", "the agent of %s is revoked: that is final", resource.Short(c.Node)).
			Do("let the host join again: `csm cluster join-command %s --rejoin`", resource.Short(c.Node))
	}
	if err := setSuspensionLevel(a, c); err != nil {
		return nil, err
	}
	if n.Agent.State == c.State && c.Keep == "" {
		return &clusterv1.Empty{}, nil
	}
	if c.State == fleetdb.Revoked {
		return &clusterv1.Empty{}, revokeAgent(a, n, removal.Removed, c.Reason)
	}
	if err := setAgent(a, n, c.State, c.Reason); err != nil || c.State != fleetdb.Active {
		return &clusterv1.Empty{}, err
	}
	if c.Keep != "" {
		return &clusterv1.Empty{}, pinMachine(a, n, c.Keep)
	}
	_, err = a.Exec(`DELETE FROM agent_copies WHERE uid = ? AND incarnation = ?`, n.UID, n.Incarnation)
	return &clusterv1.Empty{}, err
}

func setAgent(a *state.Apply, n fleetdb.Node, to, reason string) error {
	if to == fleetdb.Active {
		reason = ""
	}
	// Resuming resets the machine hash and the start counter. A copy that still exists is detected again.
	if _, err := a.Exec(`UPDATE agents SET state = ?, reason = ?, connected = 0, machine = CASE WHEN ? THEN NULL ELSE machine END, counter = CASE WHEN ? THEN 0 ELSE counter END
		WHERE uid = ? AND incarnation = ?`, to, reason, to == fleetdb.Active, to == fleetdb.Active, n.UID, n.Incarnation); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE nodes SET updated_ms = ?, revision = ? WHERE name = ?`, a.Now.UnixMilli(), a.Index, n.Name); err != nil {
		return err
	}
	if to == fleetdb.Revoked {
		// A revoked agent cannot report. End its claim so that other nodes stop waiting for it.
		if _, err := a.Exec(`UPDATE moves SET state = ?, closed_ms = ?, detail = 'the agent was revoked' WHERE node = ? AND state = ?`,
			fleetdb.MoveLapsed, a.Now.UnixMilli(), n.Name, fleetdb.MoveOpen); err != nil {
			return err
		}
	}
	a.Touch(state.Updated, n.Name)
	a.Touch(state.Signalled, fleetdb.AgentSignal(n.UID))
	fleetdb.SignalWave(a, n.Cluster)
	if to == fleetdb.Revoked {
		return removal.Drop(a, n.Name)
	}
	return nil
}

func revokeAgent(a *state.Apply, n fleetdb.Node, cause removal.Cause, reason string) error {
	if err := setAgent(a, n, fleetdb.Revoked, reason); err != nil {
		return err
	}
	return removal.RecordEnd(a, removal.End{Node: n.Name, Incarnation: n.Incarnation, Cause: cause, Time: a.Now})
}

// EndIdentity revokes the agent of a node whose host is replaced, unless it is already revoked.
func EndIdentity(a *state.Apply, node, reason string) error {
	n, err := fleetdb.ReadNode(a, node)
	if err != nil || n.Agent.State == fleetdb.Revoked {
		return err
	}
	if err := restriction.Suspension.Lift(a, node); err != nil {
		return err
	}
	return revokeAgent(a, n, removal.Replaced, reason)
}

func applyAgentConnected(a *state.Apply, c *clusterv1.AgentConnected) (*clusterv1.AgentReportedReply, error) {
	r, n, err := recordReport(a, c.GetReport(), true)
	if err != nil || r.Suspended {
		return r, err
	}
	if _, err = a.Exec(`UPDATE agents SET connected = 1, controller = ?, stream = ?, transition_ms = ? WHERE uid = ? AND incarnation = ?`,
		c.Controller, c.Stream, a.Now.UnixMilli(), n.UID, n.Incarnation); err != nil {
		return r, err
	}
	return r, updateRemovals(a, n)
}

func applyAgentReported(a *state.Apply, c *clusterv1.AgentReported) (*clusterv1.AgentReportedReply, error) {
	r, n, err := recordReport(a, c, false)
	if err != nil {
		return r, err
	}
	return r, updateRemovals(a, n)
}

// updateRemovals follows a report of the node.
func updateRemovals(a *state.Apply, n fleetdb.Node) error {
	switch {
	case n.RingMoved:
		return removal.Update(a, n.Cluster, n.Name)
	case n.HasStopped:
		return removal.CheckStopped(a, n.Name)
	case n.HasReturned:
		return removal.CheckReturned(a, n.Name)
	}
	return nil
}

func applyAgentDisconnected(a *state.Apply, c *clusterv1.AgentDisconnected) (*clusterv1.Empty, error) {
	var node string
	ok, err := state.Found(a.QueryRow(`SELECT node FROM agents WHERE uid = ? AND incarnation = ? AND stream = ? AND connected = 1`,
		c.Uid, c.Incarnation, c.Stream).Scan(&node))
	if err != nil || !ok {
		return &clusterv1.Empty{}, err
	}
	if _, err := a.Exec(`UPDATE agents SET connected = 0, transition_ms = ? WHERE uid = ? AND incarnation = ?`,
		a.Now.UnixMilli(), c.Uid, c.Incarnation); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, node)
	return &clusterv1.Empty{}, removal.CheckStopped(a, node)
}

// recordReport records an agent's facts, or suspends the agent if they show that two hosts share its identity. begins marks
// the first report of a stream, which is never discarded as stale.
func recordReport(a *state.Apply, c *clusterv1.AgentReported, begins bool) (*clusterv1.AgentReportedReply, fleetdb.Node, error) {
	n, err := fleetdb.NodeOfAgent(a, c.GetUid(), c.GetIncarnation())
	if err != nil {
		return nil, n, err
	}
	if n.Agent.State == fleetdb.Suspended {
		return &clusterv1.AgentReportedReply{Node: n.Name, Suspended: true, Reason: n.Agent.Reason}, n, nil
	}
	var agent agentv1.AgentFacts
	var instance agentv1.InstanceFacts
	if err := proto.Unmarshal(c.Agent, &agent); err != nil {
		return nil, n, fault.Wrap(err, fault.Invalid, "bad-facts", "the agent's facts cannot be read")
	}
	if err := proto.Unmarshal(c.Instance, &instance); err != nil {
		return nil, n, fault.Wrap(err, fault.Invalid, "bad-facts", "the instance's facts cannot be read")
	}
	if err := refuseCopy(a, n, &agent); err != nil {
		return nil, n, err
	}
	if why := evidenceOfCopy(n.Agent, &agent); why != "" {
		if err := recordMachines(a, n, &agent, &instance); err != nil {
			return nil, n, err
		}
		if err := setAgent(a, n, fleetdb.Suspended, why); err != nil {
			return nil, n, err
		}
		return &clusterv1.AgentReportedReply{Node: n.Name, Suspended: true, Reason: why}, n, fleetdb.RaiseAlarm(a,
			"copied-state", n.Name, why)
	}
	if _, err := a.Exec(`UPDATE agents SET mode = ?, hold = ?, machine = ?, counter = ?, facts = ? WHERE uid = ? AND incarnation = ?`,
		int(agent.Mode), agent.Hold, agent.Machine, agent.GenerationCounter, c.Agent, n.UID, n.Incarnation); err != nil {
		return nil, n, err
	}
	if _, err := a.Exec(`UPDATE nodes SET instance = ?, running = ?, updated_ms = ?, revision = ? WHERE name = ?`,
		c.Instance, state.Flag(instance.Running), a.Now.UnixMilli(), a.Index, n.Name); err != nil {
		return nil, n, err
	}
	n.HasStopped = n.Running && !instance.Running
	n.HasReturned = instance.Running && (begins || !n.Running)
	if err := storeupdate.ReportStores(a, n, c.Stores, begins); err != nil {
		return nil, n, err
	}
	var wanted bool
	wanted, n.RingMoved, err = ring.ReportView(a, n.RingReporter(), c, instance.HostId)
	if err != nil {
		return nil, n, err
	}
	var migration *agentv1.MigrationTarget
	if instance.Migration.GetLinks() != nil {
		if migration, err = nodetarget.Read(a.Context(), a.Querier(), n.Name); err != nil {
			return nil, n, err
		}
	}
	if err := ring.ReportHealth(a, n.RingReporter(), c, migration.GetLook()); err != nil {
		return nil, n, err
	}
	clientsWanted, err := ring.ReportClients(a, n.RingReporter(), c)
	if err != nil {
		return nil, n, err
	}
	if instance.Migration.GetStep() > 0 {
		a.Touch(state.Signalled, nodetarget.ReportSignal)
	}
	a.Touch(state.Updated, n.Name)
	return &clusterv1.AgentReportedReply{Node: n.Name, RingWanted: wanted, ClientsWanted: clientsWanted}, n, nil
}

// evidenceOfCopy returns the evidence that two hosts or processes share one state folder, or "" if there is none.
func evidenceOfCopy(known fleetdb.Agent, says *agentv1.AgentFacts) string {
	switch {
	case len(known.Machine) > 0 && len(says.Machine) > 0 && !bytes.Equal(known.Machine, says.Machine):
		return "copied-state: the same identity came from another machine"
	case says.GenerationCounter < known.Counter:
		return fmt.Sprintf("copied-state: the agent's start counter went back from %d to %d", known.Counter, says.GenerationCounter)
	}
	return ""
}

// AgentIdentity identifies an active or suspended agent.
type AgentIdentity struct {
	Node, UID   string
	Incarnation uint64
	Connected   bool
}

// Agents lists all active and suspended agents, sorted by node name.
func Agents(ctx context.Context, q state.Querier) ([]AgentIdentity, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (x AgentIdentity, err error) {
		return x, r.Scan(&x.Node, &x.UID, &x.Incarnation, &x.Connected)
	}, `SELECT n.name, n.uid, n.incarnation, g.connected FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE g.state <> ? ORDER BY n.name`,
		fleetdb.Revoked)
}

// RecordedStream returns the ID of the agent's stream if Connected would change nothing: the state already has an open
// stream on this controller, and the facts of the report. A new stream can then continue under that ID without a
// command. Otherwise it returns "".
func (f *Fleet) RecordedStream(ctx context.Context, report *clusterv1.AgentReported, controller string) (string, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (string, error) {
		// A stream from before a restore is recorded again, which shows that the node has reported since.
		restore, err := restored.Read(ctx, q)
		if err != nil {
			return "", err
		}
		var node, stream string
		var agent, instance []byte
		ok, err := state.Found(q.QueryRowContext(ctx, `SELECT n.name, g.stream, g.facts, n.instance
			FROM agents g JOIN nodes n ON n.name = g.node AND n.incarnation = g.incarnation
			WHERE g.uid = ? AND g.incarnation = ? AND g.state = ? AND g.connected = 1 AND g.controller = ? AND g.transition_ms >= ?`,
			report.Uid, report.Incarnation, fleetdb.Active, controller, restore.Time.UnixMilli()).Scan(&node, &stream, &agent, &instance))
		if err != nil || !ok || !bytes.Equal(agent, report.Agent) || !bytes.Equal(instance, report.Instance) {
			return "", err
		}
		if same, err := storeupdate.StoresRecorded(ctx, q, node, report.Stores); err != nil || !same {
			return "", err
		}
		if same, err := ring.HasReport(ctx, q, node, report); err != nil || !same {
			return "", err
		}
		return stream, nil
	})
}

//go:build linux && components

package released_test

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/metrics"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
)

// storedRing is the state of a fixture in this process, with today's decisions and scripted agents.
// Its clock starts when the fixture was made, so nothing in it ever expires. It connects to nothing.
type storedRing struct {
	t          *testing.T
	log        *statetest.Log
	fleet      *registry.Fleet
	migrations securing.Migrations
	run        securing.Migration
	logins     securing.RingLogins
	nodes      []*storedNode

	restarts int
	// widest is the most restarts that began in one turn.
	widest  int
	retired bool
}

// storedNode starts from the last report of the release's real agent.
type storedNode struct {
	name          string
	report        registry.Report
	file, running nodeconfig.Settings
	look          uint64
}

func (r *storedRing) must(doing string, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%s: %v", doing, err)
	}
}

func openStoredRing(t *testing.T, release released.Release) *storedRing {
	r, dir := &storedRing{t: t}, t.TempDir()
	r.must("unpack the fixture", released.Unpack(filepath.Join("testdata", release.Name()+".tar.gz"), dir))
	made, err := os.Stat(filepath.Join(dir, "answers.json"))
	r.must("read the fixture's time", err)

	data := filepath.Join(dir, "csm1", "data")
	var in datadir.Installation
	r.readJSON(filepath.Join(data, "node.json"), &in)
	if release == released.Sixth { // only its run needs passwords
		r.readJSON(filepath.Join(dir, "shop-passwords.json"), &r.logins)
	}

	stored := statetest.Folder{Dir: filepath.Join(data, "state"), ClusterID: in.SystemID, NodeID: in.NodeID}
	r.must("convert the state", conversion.Raise(t.Context(), stored.Dir, server.Modules()))
	r.log = stored.Open(t, made.ModTime(), server.Modules()...)
	store, clock := r.log.Store, r.log.Clock
	sealed := keyring.New(store, r.log, nil, in.Name)
	r.fleet = domain.AssembleOn(settings.DefaultConfig(), sealed, store, r.log, metrics.New(), clock).Fleet
	r.migrations = securing.Migrations{Store: store, Log: r.log, Clock: clock}

	r.readRun()
	r.must("read the nodes", store.View(t.Context(), r.readNodes))
	for _, n := range r.nodes {
		r.must("connect "+n.name, r.fleet.Connected(t.Context(), r.encode(n), in.Name, "today"))
	}
	return r
}

func (r *storedRing) readJSON(path string, into any) {
	r.t.Helper()
	text, err := os.ReadFile(path)
	r.must("read a file of the fixture", err)
	r.must("decode "+path, json.Unmarshal(text, into))
}

func (r *storedRing) readRun() {
	r.t.Helper()
	all, err := r.migrations.List(r.t.Context(), func(string) bool { return true })
	r.must("list the runs", err)
	if len(all) != 1 {
		r.t.Fatalf("got %d runs, want 1", len(all))
	}

	r.run, err = r.migrations.Get(r.t.Context(), all[0].Name)
	r.must("read the run", err)
}

func (r *storedRing) readNodes(ctx context.Context, q state.Querier) (err error) {
	r.nodes, err = state.Collect(ctx, q, scanNode, `SELECT n.name, n.uid, n.incarnation, a.facts, n.instance
		FROM nodes n JOIN agents a USING (uid, incarnation) ORDER BY n.name`)
	if err != nil {
		return err
	}

	for _, n := range r.nodes {
		n.report.Stores, err = state.Collect(ctx, q, scanStore, `SELECT facts FROM stores WHERE node = ? ORDER BY store`, n.name)
		if err != nil {
			return err
		}
	}
	return nil
}

func scanNode(row state.Scanner) (*storedNode, error) {
	n := &storedNode{report: registry.Report{Agent: &agentv1.AgentFacts{}, Instance: &agentv1.InstanceFacts{}}}
	var agent, instance []byte
	if err := row.Scan(&n.name, &n.report.UID, &n.report.Incarnation, &agent, &instance); err != nil {
		return nil, err
	}
	if err := errors.Join(proto.Unmarshal(agent, n.report.Agent), proto.Unmarshal(instance, n.report.Instance)); err != nil {
		return nil, err
	}

	facts := n.report.Instance.Migration
	n.file, n.running = *nodeconfig.FromProto(facts.File), *nodeconfig.FromProto(facts.Running)
	return n, nil
}

func scanStore(row state.Scanner) (*agentv1.StoreFacts, error) {
	var encoded []byte
	if err := row.Scan(&encoded); err != nil {
		return nil, err
	}

	facts := &agentv1.StoreFacts{}
	return facts, proto.Unmarshal(encoded, facts)
}

func (r *storedRing) encode(n *storedNode) *clusterv1.AgentReported {
	r.t.Helper()
	report, err := n.report.Encode()
	r.must("encode the report of "+n.name, err)
	return report
}

func (r *storedRing) control(verb string) {
	r.t.Helper()
	command := &clusterv1.SetMigration{Migration: r.run.Name, Verb: verb, Reason: "test"}
	r.must(verb, r.migrations.Set(r.t.Context(), command, r.run.Creator))
}

// runUntil lets the agents, the operator and the leader take turns until the run is in a state.
func (r *storedRing) runUntil(want string) {
	r.t.Helper()
	needsPasswords := func(w securing.Reason) bool { return w.Code == securing.PasswordsNeeded }

	for range 300 {
		r.log.Clock.Advance(5 * time.Second)
		before := r.restarts
		for _, n := range r.nodes {
			r.takeTurn(n)
		}
		r.widest = max(r.widest, r.restarts-before)

		r.wantLinks()
		r.must("advance the run", r.migrations.Watch(r.t.Context()))

		if r.readRun(); r.run.State == want {
			return
		}
		if slices.ContainsFunc(r.run.Awaits, needsPasswords) {
			r.must("send the passwords", r.migrations.SetLogins(r.t.Context(), r.run.Name, r.logins, r.writeRoles, r.run.Creator))
		}
	}
	r.t.Fatalf("got the state %s, which waits for %+v; want %s", r.run.State, r.run.Awaits, want)
}

func (r *storedRing) writeRoles(_ context.Context, work securing.RoleWork) (covered []string, _ error) {
	r.retired = r.retired || work.Retire
	return work.Covered, nil
}

// wantLinks fails if a node would dial another in a way that the other refuses.
func (r *storedRing) wantLinks() {
	r.t.Helper()
	for _, from := range r.nodes {
		for _, to := range r.nodes {
			dials, listens := from.running.Internode, to.running.Internode
			sameMode := dials.Mode == listens.Mode
			if !sameMode && !listens.Optional {
				r.t.Fatalf("%s runs %+v and %s runs %+v; want nodes that can link", from.name, dials, to.name, listens)
			}
		}
	}
}

func (r *storedRing) takeTurn(n *storedNode) {
	r.t.Helper()
	target, _, err := r.fleet.Target(r.t.Context(), n.name)
	r.must("read the target of "+n.name, err)

	if n.step(target.Migration) {
		r.restarts++
	}
	if target.Look > n.look || n.report.Instance.Ring == nil {
		r.answerHealthRequest(n, target)
	}

	facts := n.report.Instance.Migration
	facts.File, facts.Running = n.file.Proto(), n.running.Proto()
	r.must("report for "+n.name, r.fleet.Reported(r.t.Context(), r.encode(n)))
}

// step edits the file or restarts the node, as the target asks. A restart takes one turn.
func (n *storedNode) step(target *agentv1.MigrationTarget) (restarts bool) {
	facts := n.report.Instance.Migration

	switch {
	case facts.Phase == agentv1.StepPhase_STEP_PHASE_RESTARTING:
		facts.Phase, n.running = agentv1.StepPhase_STEP_PHASE_DONE, n.file

	case target.GetStep() == 0:
		facts.Step, facts.Phase = 0, agentv1.StepPhase_STEP_PHASE_UNSPECIFIED

	case target.Step != facts.Step:
		facts.Step, facts.Phase = target.Step, agentv1.StepPhase_STEP_PHASE_READY
		if want := nodeconfig.FromProto(target.Settings); want != nil {
			n.file = *want
		}
		if n.file == n.running && !target.Force {
			facts.Phase = agentv1.StepPhase_STEP_PHASE_DONE
		}

	case facts.Phase == agentv1.StepPhase_STEP_PHASE_READY && target.RestartUntil != nil:
		facts.Phase = agentv1.StepPhase_STEP_PHASE_RESTARTING
		return true
	}
	return false
}

// answerHealthRequest reports a healthy ring without clients, whose node refuses each attempt to get in.
func (r *storedRing) answerHealthRequest(n *storedNode, target *agentv1.Target) {
	now, instance := timestamppb.New(r.log.Clock.Now()), n.report.Instance
	n.look = target.Look

	instance.Ring = &agentv1.RingView{Source: "nodetool"}
	for _, member := range r.nodes {
		instance.Ring.Members = append(instance.Ring.Members, r.ringMember(member))
	}
	instance.Health = &agentv1.HealthFacts{Time: now, Look: target.Look, Keyspaces: r.keyspaces(instance.Datacenter), Hints: &agentv1.Hints{}}
	instance.Clients = &agentv1.ClientFacts{Time: now}

	links := &agentv1.LinkCheck{Look: target.Look, Encrypted: 4, Watches: target.Migration.GetWatch()}
	for _, name := range target.Migration.GetAttempts() {
		links.Attempts = append(links.Attempts, &agentv1.AccessAttempt{Name: name, Refused: true})
	}
	if target.Migration.GetHandshake() {
		other := r.nodes[(slices.Index(r.nodes, n)+1)%len(r.nodes)]
		links.HandshakePeer = other.report.Instance.ListenAddress
	}
	instance.Migration.Links = links
}

func (r *storedRing) ringMember(n *storedNode) *agentv1.RingMember {
	instance := n.report.Instance
	id, err := hex.DecodeString(strings.ReplaceAll(instance.HostId, "-", ""))
	r.must("decode the host ID of "+n.name, err)
	address, err := netip.ParseAddr(instance.ListenAddress)
	r.must("parse the address of "+n.name, err)

	return &agentv1.RingMember{HostId: id, Address: address.AsSlice(), Up: true, State: agentv1.RingState_RING_STATE_NORMAL,
		Datacenter: instance.Datacenter, Rack: instance.Rack}
}

// keyspaces has three replicas of the data and of the roles, or one on each node of a smaller ring.
func (r *storedRing) keyspaces(datacenter string) *agentv1.Keyspaces {
	list := &agentv1.Keyspaces{}
	for _, name := range []string{"shop", topology.AuthKeyspace} {
		list.Groups = append(list.Groups, &agentv1.KeyspaceGroup{Names: []string{name}, Strategy: topology.NetworkTopology,
			Factors: []*agentv1.ReplicationFactor{{Datacenter: datacenter, Replicas: uint32(min(len(r.nodes), 3))}}})
	}
	return list
}

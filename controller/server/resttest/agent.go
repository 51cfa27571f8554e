package resttest

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/port"
)

// Agent is the agent of a joined node. It reports only when the test tells it to.
type Agent struct {
	w           *World
	Node        string
	UID         string
	Incarnation uint64
	Agent       *agentv1.AgentFacts
	Instance    *agentv1.InstanceFacts
	Store       *agentv1.StoreFacts

	lastReport *clusterv1.AgentReported
}

// Join lets a node's agent join a cluster in mode manage and connect; nothing is installed. Its address is made up, and a
// connection to it fails the test.
func (w *World) Join(cluster, node string) *Agent {
	w.t.Helper()
	ctx := context.Background()
	token, _, err := w.Joining.CreateToken(ctx, cluster,
		joining.TokenSpec{Node: node, Names: nodenames.Names{DNS: []string{node + ".example"}, IPs: []string{"10.0.0.1"}}}, "test")
	w.must(err)
	facts := &agentv1.AgentFacts{Version: "v1", Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: 1, Machine: []byte(node)}
	inst := &agentv1.InstanceFacts{ClusterName: "ring", Datacenter: "dc1", Rack: "r1", ListenAddress: "10.0.0.1",
		StoragePort: 7000, NativePort: 9042, CassandraVersion: "5.0.8"}
	j, err := w.Joining.Join(ctx,
		joining.JoinSpec{Token: token, Key: certificate.Fingerprint([]byte(node)), Cluster: cluster, Peer: "10.0.0.1",
			Agent: facts, Instance: inst})
	w.must(err)
	a := &Agent{w: w, Node: j.Node, UID: j.UID, Incarnation: j.Incarnation, Agent: facts, Instance: inst,
		Store: &agentv1.StoreFacts{Store: "node", Format: agentv1.StoreFormat_STORE_FORMAT_PKCS12,
			State:        agentv1.InstallState_INSTALL_STATE_ABSENT,
			KeystorePath: "/etc/cassandra/tls/keystore.p12", TruststorePath: "/etc/cassandra/tls/truststore.p12",
			Ports: []*agentv1.Port{{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: "10.0.0.1", Port: 7000}}}}
	a.Reconnect()
	return a
}

// HangUpOnCQL gives the node a CQL port on loopback that closes each connection. A test needs it if the controller logs in to the ring.
func (a *Agent) HangUpOnCQL() {
	a.w.t.Helper()
	l, err := port.Listen()
	a.w.must(err)
	a.w.t.Cleanup(func() { _ = l.Close() })

	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_ = c.Close()
		}
	}()

	address := l.Addr().(*net.TCPAddr)
	a.Instance.RpcAddress, a.Instance.NativePort = address.IP.String(), uint32(address.Port)
	a.Report()
}

// Reconnect opens a new stream.
func (a *Agent) Reconnect() {
	a.w.t.Helper()
	a.w.streams++
	a.lastReport = a.report()
	a.w.must(a.w.Fleet.Connected(context.Background(), a.lastReport, "csm1", fmt.Sprint(a.w.streams)))
}

// Report sends the agent's facts again.
func (a *Agent) Report() {
	a.w.t.Helper()
	a.lastReport = a.report()
	a.w.must(a.w.Fleet.Reported(context.Background(), a.lastReport))
}

// ReportChanges sends the agent's facts only if they differ from its last report.
func (a *Agent) ReportChanges() {
	a.w.t.Helper()
	if !proto.Equal(a.report(), a.lastReport) {
		a.Report()
	}
}

// Install claims, issues, writes and reports the store's first certificate, as an agent does before Cassandra starts.
func (a *Agent) Install() {
	t, w, ctx := a.w.t, a.w, context.Background()
	t.Helper()
	n, err := w.Fleet.GetNode(ctx, a.Node)
	w.must(err)
	claim, _, err := w.Fleet.Claim(ctx, a.UID,
		&agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation, Store: "node", Generation: n.Stores[0].Generation,
			Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text(),
			KeystoreSha256: a.Store.KeystoreSha256, TruststoreSha256: a.Store.TruststoreSha256})
	w.must(err)
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	names, err := certificate.ParseNames(n.Names.DNS, n.Names.IPs, nil)
	w.must(err)
	csr, err := certificate.NewRequest(key, names)
	w.must(err)
	issued, err := w.Issue.Issue(ctx,
		issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default",
			Authority: "tenants/default/authorities/internal", Region: "eu",
			Template: "node", CSR: csr, Names: names, Node: a.Node, Incarnation: a.Incarnation, Store: "node", Claim: claim})
	w.must(err)
	leaf := certificate.Fingerprint(issued.Leaf())
	a.Store.LeafSha256, a.Store.KeystoreSha256, a.Store.TruststoreSha256 = leaf[:], leaf[:], leaf[:]
	a.Store.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	w.must(w.Fleet.Complete(ctx, a.UID, a.Incarnation,
		&agentv1.ReportMoveRequest{Claim: claim, Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, Store: a.Store, AfterSha256: leaf[:]}))
}

// Foreign makes the agent report a store that CSM did not write, and the inventory of its files.
func (a *Agent) Foreign(leaf []byte, anchors ...[]byte) {
	a.w.t.Helper()
	sum := certificate.Fingerprint(leaf)
	a.Store.State, a.Store.LeafSha256, a.Store.Anchors = agentv1.InstallState_INSTALL_STATE_FOREIGN, sum[:], nil
	seen := []ledger.Seen{{DER: leaf, Path: a.Store.KeystorePath, Entry: "node/0", Format: "PKCS12", HasPrivateKey: true, Mode: 0o600}}
	for n, d := range anchors {
		id := certificate.Fingerprint(d)
		a.Store.Anchors = append(a.Store.Anchors, id[:])
		seen = append(seen, ledger.Seen{DER: d, Path: a.Store.TruststorePath, Entry: fmt.Sprint(n), Format: "PKCS12", Mode: 0o600})
	}
	a.Report()
	_, err := ledger.ReportFound(context.Background(), a.w.Log.Store, a.w.Log, a.Node, "agent", seen)
	a.w.must(err)
}

func (a *Agent) report() *clusterv1.AgentReported {
	r, err := registry.Report{UID: a.UID, Incarnation: a.Incarnation, Agent: a.Agent, Instance: a.Instance,
		Stores: []*agentv1.StoreFacts{a.Store}}.Encode()
	a.w.must(err)
	return r
}

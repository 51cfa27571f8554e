//go:build components

package commands_test

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestANodeIsSuspendedFrozenRenamedAndForgotten(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ringOf("prod", "n1")
	u.prints(0, "cluster join-tokens prod", "n1")
	u.prints(0, "node moves prod/n1", "first", "unproven")
	u.prints(0, "node suspend prod/n1 --reason disk --yes")
	u.prints(0, "node get prod/n1", "suspended", "disk")
	u.prints(0, "node resume prod/n1 --reason swapped --yes")
	u.omits("node get prod/n1", "suspended")
	u.confirms("node freeze prod/n1 --reason incident")
	u.prints(0, "why prod/n1", "incident")
	u.prints(0, "node unfreeze prod/n1 --reason over --yes")
	u.omits("why prod/n1", "incident")
	u.prints(0, "node set-names prod/n1 --dns db1.example --ip 10.0.0.1 --yes")
	u.prints(0, "node get prod/n1", "db1.example")
	u.confirms("node remove prod/n1 --reason decommissioned")
	u.confirms("node delete prod/n1 --reason decommissioned")
	u.prints(4, "node get prod/n1")
}

func TestANodesPlanOutlastsItsReportsButNotAChangeOfItsNames(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	a := u.servingNode(u.w.Cluster("prod"), "n1", "dc1")
	hashOf := func(line string) string {
		dry := u.ok(u.run(u.words(line + " --dry-run")...))
		return u.find(`plan ([0-9a-f]{16})`, dry.err+dry.out)
	}

	for _, line := range []string{"node freeze prod/n1 --reason incident", "node remove prod/n1 --reason gone"} {
		outdated := hashOf(line)
		u.prints(0, "node set-names prod/n1 --ip 10.0.0.1 --yes --dns "+outdated+".example")
		if r := u.run(u.words(line + " --plan " + outdated)...); r.code == 0 {
			t.Fatalf("%s: a plan for other names was accepted", line)
		}

		hash := hashOf(line)
		a.Instance.Running = !a.Instance.Running
		a.Report()
		u.prints(0, line+" --plan "+hash)
	}
}

func TestANodeIsAskedToCycleItsLinks(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	a := u.servingNode(u.w.Cluster("prod"), "n1", "dc1")
	a.Instance.Links = &agentv1.LinkFacts{Old: 12, Peers: [][]byte{{10, 0, 0, 2}}}
	a.Report()
	u.prints(0, "node cycle-links prod/n1 --reason rotation --yes", "12")
	if target, _, err := u.w.Fleet.Target(t.Context(), a.Node); err != nil || target.Cycle == 0 {
		t.Errorf("the agent is not told: %v, %v", target, err)
	}
}

func TestJoinRequestsAreApprovedAndDenied(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	prod := u.w.Cluster("prod")
	u.prints(0, "cluster trust add-anchor prod --owner dba --until 720h --reason old --file "+u.file("root.pem", string(u.w.ForeignCA())))
	anchors, err := u.w.Fleet.JoinAnchors(t.Context(), prod)
	u.must(err)
	join := func(node string) error {
		names := nodenames.Names{DNS: []string{node + ".example"}}
		_, err := u.w.Joining.JoinByPossession(t.Context(), joining.PossessionSpec{Anchor: anchors[0], Node: node, Peer: "10.0.0.1",
			Key: sha256.Sum256([]byte(node)), CassandraKey: sha256.Sum256([]byte("old " + node)), Names: names, Attested: names,
			Challenge: sha256.Sum256([]byte(rand.Text())), NotAfter: u.w.Log.Clock.Now().Add(day),
			Agent:    &agentv1.AgentFacts{Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: 1},
			Instance: &agentv1.InstanceFacts{ClusterName: "ring"}})
		return err
	}
	request := func(node string) string {
		t.Helper()
		if err := join(node); !fault.HasReason(err, "approval-pending") {
			t.Fatalf("%s does not wait: %v", node, err)
		}
		return u.onlyID("node join-request list")
	}
	id := request("n1")
	u.wantText(u.run("doctor").out, "requests to join wait")
	u.prints(0, "node join-request get "+id, "n1.example")
	u.prints(0, "node join-request approve "+id+" --reason known --yes", "approved")
	u.must(join("n1"))
	request("n2")
	u.prints(0, "node approve prod/n2 --reason known --yes", "approved")
	u.must(join("n2"))
	u.prints(0, "node join-request deny "+request("n3")+" --reason stranger --yes", "denied")
	u.wantText(fmt.Sprint(join("n3")), "stranger")
}

func TestAPodRuleIsSetListedAndDeleted(t *testing.T) {
	t.Parallel()
	u, kubernetes := newUser(t), idtokentest.New(t)
	u.w.Cluster("prod")
	u.prints(0, "cluster pod-rule set dc1 -c prod --yes --namespace db --service-account cassandra --network 10.244.0.0/16 --issuer "+
		kubernetes.URL+" --keys "+u.file("keys.json", kubernetes.JWKS))
	u.prints(0, "cluster pod-rule list -c prod -o wide", "dc1", "cassandra", "10.244.0.0/16", kubernetes.URL)
	u.prints(0, "cluster pod-rule delete dc1 -c prod --yes")
	u.omits("cluster pod-rule list -c prod", "dc1")
}

// prove has the neighbour verify the certificate that a node serves.
func (u user) prove(node, neighbour *resttest.Agent) {
	u.t.Helper()
	ctx, fleet, store := u.t.Context(), u.w.Fleet, node.Store
	n, err := fleet.GetNode(ctx, node.Node)
	u.must(err)
	claim, _, err := fleet.Claim(ctx, node.UID, &agentv1.ClaimMoveRequest{Node: node.Node, Incarnation: node.Incarnation, Store: "node",
		Generation: n.Stores[0].Generation, Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text(),
		KeystoreSha256: store.KeystoreSha256, TruststoreSha256: store.TruststoreSha256})
	u.must(err)
	caller := fleetdb.Caller{UID: node.UID, Incarnation: node.Incarnation, Node: node.Node, Cluster: "tenants/default/clusters/prod"}
	tasks, _, err := fleet.RequestProofs(ctx, caller,
		&agentv1.RequestProofsRequest{Claim: claim, Store: "node", Ports: store.Ports, LeafSha256: store.LeafSha256},
		func(string, string) bool { return true })
	u.must(err)
	if len(tasks) != 1 {
		u.t.Fatalf("the neighbour has %d tasks, want 1", len(tasks))
	}
	u.must(fleet.RecordProof(ctx, neighbour.UID, neighbour.Incarnation, tasks[0],
		&agentv1.Proof{Port: store.Ports[0], Verdict: agentv1.Verdict_VERDICT_ACCEPTED, ServedSha256: store.LeafSha256}))
	store.State = agentv1.InstallState_INSTALL_STATE_PROVEN
	u.must(fleet.Complete(ctx, node.UID, node.Incarnation, &agentv1.ReportMoveRequest{Claim: claim, Store: store,
		Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, BeforeSha256: store.LeafSha256, AfterSha256: store.LeafSha256}))
}

func TestAnAdoptionEndsWhenEveryNodeIsProved(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	nodes := u.runningRing((*resttest.Agent).Install)
	u.prove(nodes[0], nodes[1])
	u.prints(0, "cluster adopt prod --dry-run", "Prove each certificate")
	u.prove(nodes[1], nodes[0])
	u.prints(0, "cluster adopt prod", "prod is managed", "csm node renew prod/n1")
}

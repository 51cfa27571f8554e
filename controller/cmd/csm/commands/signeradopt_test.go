//go:build components

package commands_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// shareKeystore gives the node one store for both ports.
func (n orderingNode) shareKeystore() {
	s := n.agent.Store
	s.Store, s.Ports = "node", append(s.Ports, &agentv1.Port{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: "10.0.0.1", Port: 7000})
	n.agent.Report()
}

// checkOwnLeaf returns why CSM would not sign for the node's store.
func (n orderingNode) checkOwnLeaf() error {
	return n.w.Log.Store.View(n.t.Context(), func(ctx context.Context, q state.Querier) error {
		return orders.CheckIssue(ctx, q, n.agent.Node, n.agent.Store.Store, nil, n.w.Log.Clock.Now())
	})
}

func (n orderingNode) planTakeOver() (hash, text string) {
	text = n.run("rotation", "plan", "-c", "prod", "--to", "internal", "-o", "json").out
	var plan struct{ Hash string }
	n.must(json.Unmarshal([]byte(text), &plan))
	return plan.Hash, text
}

func TestASharedKeystoreIsNotTakenOver(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.shareKeystore()
	n.agent.Foreign(n.issuing.Certificate.Raw, n.root.Certificate.Raw)

	hash, _ := n.planTakeOver()
	n.prints(3, "rotation start -c prod --to internal --reason test --plan "+hash, "share a keystore on n1", "client_encryption_options")
	if got := n.finding("cql-ca-unused").Next; got != orders.SplitRemedy {
		t.Errorf("got the remedy %q, want %q", got, orders.SplitRemedy)
	}
	if err := n.checkOwnLeaf(); !fault.HasReason(err, "cql-store-shared") {
		t.Errorf("a certificate of CSM: got %v, want a refusal", err)
	}
}

func TestASharedKeystoreOfCSMStillRenews(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.shareKeystore()
	n.agent.Install()

	if err := n.checkOwnLeaf(); err != nil {
		t.Errorf("got %v, want a certificate of CSM until nodes-only is done", err)
	}
	if got := n.finding("cql-ca-unused").Next; !strings.Contains(got, "csm cluster secure") {
		t.Errorf("got the remedy %q, want csm cluster secure", got)
	}
}

func TestATakeOverWaitsForTheAnswer(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.agent.Foreign(n.issuing.Certificate.Raw, n.root.Certificate.Raw)
	csr := n.mustOrder()

	if _, plan := n.planTakeOver(); !strings.Contains(plan, "cql-unsigned") {
		t.Errorf("got no wait for the CA in the plan:\n%s", plan)
	}
	if err := n.checkOwnLeaf(); !fault.HasReason(err, "signed-elsewhere") {
		t.Errorf("a certificate of CSM: got %v, want a refusal", err)
	}

	leaf := n.issuing.Sign(csr, n.w.Log.Clock.Now(), nil)
	n.prints(0, "ca answer corp "+n.file("n1.pem", string(certificate.EncodePEM(leaf, n.issuing.Certificate))))
	if _, plan := n.planTakeOver(); strings.Contains(plan, "cql-unsigned") {
		t.Errorf("got a wait after the answer:\n%s", plan)
	}
}

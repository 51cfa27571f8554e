package securing_test

import (
	"crypto/x509"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func (r *ring) propose(c proto.Message) {
	r.t.Helper()
	_, err := r.Log.Propose(r.t.Context(), state.Proposal{Command: c, Actor: "test", Tenant: "default"})
	r.must(err)
}

// nameCQLCA lets a person sign for the CQL ports.
func (r *ring) nameCQLCA() {
	const corp = "tenants/default/authorities/corp"
	root := signertest.NewRoot(r.t, "Company", r.Clock.Now())
	_, err := r.w.Authorities.Pin(r.t.Context(), corp, []*x509.Certificate{root.Certificate}, "test")
	r.must(err)

	r.propose(&clusterv1.SetSigner{Authority: corp, Signer: "person", KeyAlgorithm: "P-384"})
	r.propose(&clusterv1.SetClusterSigner{Cluster: r.spec.Cluster, Authority: corp})
}

func TestThePlanSaysThatItWaitsForAnotherCA(t *testing.T) {
	r := withOptionalStages(t, stock)
	r.nameCQLCA()

	p := r.plan()
	if got := strings.Join(p.Secure.Warnings, " "); !strings.Contains(got, "wait until corp has signed") {
		t.Errorf("got the warnings %q, want the wait for corp", got)
	}
	if len(p.Blockers) > 0 {
		t.Errorf("got the blockers %v, want none", p.Blockers)
	}
}

func TestAClusterOfAnotherCAGetsNoSharedKeystore(t *testing.T) {
	r := withOptionalStages(t, stock)
	r.nameCQLCA()
	r.spec.Skip = append(r.spec.Skip, nodeconfig.NodesOnly)

	if got := r.plan().Blockers; !slices.ContainsFunc(got, func(b securing.Reason) bool { return b.Code == "cql-store-shared" }) {
		t.Errorf("got the blockers %v, want cql-store-shared", got)
	}
}

func TestNodesOnlyStaysWhileAnotherCAWouldReachTheInternodePort(t *testing.T) {
	for store, isRefused := range map[string]bool{"node": true, "client": false} {
		t.Run(store, func(t *testing.T) {
			r := withOptionalStages(t, stock.After(nodeconfig.Require, false))
			for _, n := range r.nodes {
				n.Store.Store = store
			}
			r.spec.Add = []string{nodeconfig.NodesOnly}
			r.turn()
			r.start()
			r.until(securing.Done)
			r.nameCQLCA()

			err := r.set(securing.Back, nil, nil)
			if !isRefused {
				r.must(err)
				return
			}
			if !fault.HasReason(err, "cql-ca-in-use") {
				t.Fatalf("got %v, want a refusal", err)
			}

			r.propose(&clusterv1.SetClusterSigner{Cluster: r.spec.Cluster})
			r.must(r.set(securing.Back, nil, nil))
		})
	}
}

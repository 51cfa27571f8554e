package securing_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func (r *ring) exportOfFirstNode() string {
	settings, err := r.SecuredSettings(r.t.Context(), r.spec.Cluster)
	r.must(err)
	return fmt.Sprint(settings.Nodes[0].Keys)
}

func TestPlanAndExportMoveTheOutboundKeystore(t *testing.T) {
	r := withOptionalStages(t, stock.After(nodeconfig.Require, false))
	r.spec.Add = []string{nodeconfig.NodesOnly}
	hash := r.plan().Hash
	r.nodes[0].facts.Doors.HasOutboundKeystore = true
	r.turn()

	p, want := r.plan(), "outbound_keystore: /tls/keys -> /tls/csm-peers-accept.keys"
	if got := fmt.Sprint(p.Passes[0].Nodes[0].Changes); !strings.Contains(got, want) {
		t.Errorf("the plan: got %s, want %q in it", got, want)
	}
	if p.Hash != hash {
		t.Errorf("got the hash %s, want %s as without the outbound keystore", p.Hash, hash)
	}

	r.finish(r.spec)
	if got, want := r.exportOfFirstNode(), "outbound_keystore: /etc/cassandra/tls/csm-peers."; !strings.Contains(got, want) {
		t.Errorf("the export: got %s, want %q in it", got, want)
	}
}

func TestOnlyAPackagedCassandraNeedsADecisionAboutPackageUpgrades(t *testing.T) {
	r := withOptionalStages(t, stock)

	for path, want := range map[string]bool{
		"/etc/cassandra/cassandra.yaml":      true,
		"/etc/cassandra/conf/cassandra.yaml": true,
		"/opt/cassandra/conf/cassandra.yaml": false,
	} {
		for _, n := range r.nodes {
			n.Instance.ConfigPath = path
		}
		r.turn()

		if got := strings.Contains(fmt.Sprint(r.plan().Secure.Warnings), "package"); got != want {
			t.Errorf("%s: got a warning %t, want %t", path, got, want)
		}
	}
}

func TestThePlanWarnsOfPackageUpgradesOnlyIfItEditsTheScript(t *testing.T) {
	r := withOptionalStages(t, stock)
	r.spec.Skip = append(r.spec.Skip, nodeconfig.PostQuantum)

	for _, edits := range []bool{true, false} {
		for _, n := range r.nodes {
			n.facts.Doors.JmxNeedsNoLine = !edits
		}
		r.turn()

		p := r.plan()
		if got := strings.Contains(fmt.Sprint(p.Secure.Warnings), "package upgrade"); got != edits {
			t.Errorf("got a warning %t, want %t", got, edits)
		}
		if got := strings.Contains(fmt.Sprint(p.Passes)+r.exportOfFirstNode(), "the line jmx"); got != edits {
			t.Errorf("got the line in plan or export %t, want %t", got, edits)
		}
	}

	r.finish(r.spec)
	if got := r.protections().Required(); !slices.Contains(got, nodeconfig.JMXClosed) {
		t.Errorf("got the protections %v, want jmx among them", got)
	}
}

func TestAKeyExchangeThatANodeCannotHaveIsNotRequiredAgain(t *testing.T) {
	r := withOptionalStages(t, stock)
	r.finish(r.spec)
	reported := r.nodes[1].facts.Doors
	reported.CqlGroup, reported.Doors[2].Obstacle = "X25519", "Cassandra has not loaded BoringSSL"
	r.turn()

	conditions := fmt.Sprint(r.protections().Status().Conditions)
	for _, want := range []string{"has not loaded BoringSSL", "csm protection lower prod"} {
		if !strings.Contains(conditions, want) {
			t.Errorf("got %s, want %q in a remedy", conditions, want)
		}
	}

	lower := &clusterv1.LowerProtections{Cluster: r.spec.Cluster, Names: []string{nodeconfig.PostQuantum}}
	_, err := r.Log.Propose(t.Context(), state.Proposal{Command: lower, Actor: "ada"})
	r.must(err)
	r.finish(r.spec)
	if got := r.protections().Required(); slices.Contains(got, nodeconfig.PostQuantum) {
		t.Errorf("got the protections %v, want them without post-quantum", got)
	}
}

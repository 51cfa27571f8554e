package securing_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestAPlansHashCoversNoWords(t *testing.T) {
	r := newRing(t, 2, plaintext)
	p := r.plan()
	for i := range p.Passes {
		p.Passes[i].Title, p.Passes[i].Gates = "", nil
	}

	spec, err := json.Marshal(r.spec)
	r.must(err)
	passes, err := json.Marshal(p.Passes)
	r.must(err)
	outage := fmt.Sprintf(`{"IsUnknown":false,"Losses":["shop at LOCAL_QUORUM","shop at QUORUM"],"Logins":false,"Small":[%q,%q]}`,
		p.Passes[0].Nodes[0].Node, p.Passes[0].Nodes[1].Node)

	if want := fmt.Sprintf("%x", sha256.Sum256([]byte(string(spec)+string(passes)+outage))); p.Hash != want {
		t.Errorf("got the hash %s, want %s", p.Hash, want)
	}
}

func TestThePlanNamesGuardrailsOnlyWhenClientsStopBeingSuperusers(t *testing.T) {
	const want = "on n2 and 1 more, group_by_enabled: false"

	for skip, isNamed := range map[string]bool{securing.StageAudit: true, securing.StageRetire: true, securing.StageLogins: false} {
		r := toSecure(t, 3, stock, skip)
		for _, n := range r.nodes[1:] {
			n.Instance.Findings = []*agentv1.Finding{{Code: "guardrails", Severity: "info", Message: "group_by_enabled: false"}}
		}
		r.start()
		r.turn()

		p := r.plan().Secure
		if got := slices.Contains(p.Warnings, want); got != isNamed {
			t.Errorf("without %s: got the warnings %q, want the guardrail named: %t", skip, p.Warnings, isNamed)
		}
		if got := strings.Contains(fmt.Sprint(p.Notes), "need a grant"); got != isNamed {
			t.Errorf("without %s: got the notes %q, want the lost rights named: %t", skip, p.Notes, isNamed)
		}
	}
}

func TestARingThatHasBegunToUseThePeerCAFinishes(t *testing.T) {
	origin := stock.After(nodeconfig.Require, false)
	origin.Internode.Peers = nodeconfig.ServePeerCA
	r := withOptionalStages(t, origin)
	r.spec.Skip = append(r.spec.Skip, nodeconfig.NodesOnly)

	if got := stageState(r.plan(), nodeconfig.NodesOnly); got != "pending" {
		t.Errorf("got the stage %s, want pending", got)
	}
}

func TestARingThatHasLostThePeerCAAsAWholeReturnsStepByStep(t *testing.T) {
	r := withOptionalStages(t, stock)
	r.finish(r.spec)
	for _, n := range r.nodes {
		n.file.Internode.Peers, n.running.Internode.Peers = nodeconfig.NoPeerCA, nodeconfig.NoPeerCA
	}
	r.turn()

	if p := r.plan(); len(p.Passes) != 3 || p.Passes[0].Number != nodeconfig.Accept {
		t.Errorf("got the passes %+v, want 1 to 3", p.Passes)
	}
}

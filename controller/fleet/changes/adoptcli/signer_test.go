package adoptcli

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestThePlanNamesTheCAThatClientsSee(t *testing.T) {
	r := foreignRing()
	before := makePlan(r).Hash
	r.CQLCA = "corp"
	p := makePlan(r)

	text := p.text(func(words string) string { return words })
	if !strings.Contains(text, "must also trust the CA corp") || strings.Contains(text, "trust the CA root") {
		t.Errorf("got a plan that does not ask clients to trust only corp:\n%s", text)
	}
	if p.Hash == before {
		t.Error("got the same hash for another CA, want a new one")
	}
}

func TestASharedKeystoreBlocksARingWithoutStoresToo(t *testing.T) {
	for _, kind := range []string{"takeover", "rekey"} {
		r := foreignRing()
		r.Plan.Kind, r.Plan.Blockers = kind, []api.Reason{{Code: cqlStoreShared}}

		if got := blockers(r); len(got) != 1 || got[0].Code != cqlStoreShared {
			t.Errorf("%s: got %v, want %s", kind, got, cqlStoreShared)
		}
	}
}

func TestTheTakeOverStartsAfterTheLastAnswer(t *testing.T) {
	r := foreignRing()
	each(&r, func(n *api.Node) { n.Agent.Mode, n.Stores[0].Installed = "manage", n.Stores[0].Generation })
	r.Plan.Holds = []api.Reason{{Code: cqlUnsigned, Node: "n2"}}
	if got := progressOf(r).Phase; got != phaseSign {
		t.Errorf("got the phase %s, want %s", got, phaseSign)
	}

	r.Plan.Holds = nil
	if got := progressOf(r).Phase; got != phaseReplace {
		t.Errorf("got the phase %s, want %s", got, phaseReplace)
	}
}

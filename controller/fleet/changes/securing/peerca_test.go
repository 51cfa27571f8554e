package securing

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func before13(s *scene) { s.isRelease13 = false }

var keepsPreviousKeystore = onNodes("a", func(n *storeupdate.NodeStatus) { n.Stores = []storeupdate.StoreStatus{{Kept: true}} })

func TestThePeerCAEndsTheWayBackOfAnAdoption(t *testing.T) {
	nodesOnly := func(s *scene) { s.Spec.OptionalStages = []string{nodeconfig.NodesOnly} }
	hasPeerCA := func(s *scene) {
		for _, m := range s.members {
			m.Origin.Internode.Peers = nodeconfig.OnlyPeerCA
		}
	}

	r := inPass(t, nodeconfig.Accept, func(s *scene) any { return (&draft{run: s.run, facts: s.facts}).mustEndAdoption() })
	r.gives("true", "an adopted ring", nodesOnly, keepsPreviousKeystore)
	r.gives("false", "the adoption has ended", nodesOnly)
	r.gives("false", "the stage is skipped", keepsPreviousKeystore)
	r.gives("false", "the ring has the stage", nodesOnly, keepsPreviousKeystore, hasPeerCA)
	r.gives("false", "with controllers of 1.2", nodesOnly, keepsPreviousKeystore, before13)

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return (&draft{run: s.run, facts: s.facts}).whyNoPeerCA() })
	r.gives("", "an adopted ring", keepsPreviousKeystore)
	r.gives("", "no adoption, with controllers of 1.2", before13)
	r.gives(finalizeFirst, "with controllers of 1.2", keepsPreviousKeystore, before13)
	r.gives("run `csm cluster adopt ` first", "another CA", onNodes("a", func(n *storeupdate.NodeStatus) { n.Stores = []storeupdate.StoreStatus{{Theirs: true}} }))
}

func TestNoPassBeginsUntilTheAdoptionHasEnded(t *testing.T) {
	ending := func(s *scene) { s.Secure.EndsAdoption = true }

	r := inPass(t, nodeconfig.Accept, gateAt(beforePass, step.unfinishedAdoption))
	r.gives("adoption-ending", "a node keeps its keystore", ending, keepsPreviousKeystore)
	r.gives("", "it is deleted", ending)
	r.gives("", "the run keeps the way back", keepsPreviousKeystore)
	r.gives("", "the way back", ending, keepsPreviousKeystore, goingBack)
}

func TestWhatAStageTurnsOnIsAProtection(t *testing.T) {
	// The later stages include the first. The other two open nothing when they are lost, and a repair writes them with the logins.
	without := []string{StageCertificates, StageLocalLogins, nodeconfig.RestorePort}
	without = append(without, StageQuorumLogins) // it writes Cassandra's default, and logins-read-one-replica reports its loss

	for _, x := range stages {
		if x.set != nil && len(x.protections) == 0 && !slices.Contains(without, x.name) {
			t.Errorf("the stage %s changes settings, but CSM would not notice their loss", x.name)
		}
	}
}

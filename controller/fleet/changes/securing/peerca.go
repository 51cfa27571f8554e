package securing

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The stage nodes-only gives the internode port other stores. The rollback of an adoption could not undo that, so the run first lets
// package rotation retire the take-over.

func usesPeerCA(m *member) bool { return m.Origin.Internode.Peers != nodeconfig.NoPeerCA }

func (f facts) isAdopting() bool { return slices.ContainsFunc(f.nodes, protection.IsAdopting) }

func servesOtherCA(n storeupdate.NodeStatus) bool {
	return slices.ContainsFunc(n.Stores, func(s storeupdate.StoreStatus) bool { return s.Theirs })
}

func (d *draft) whyNoPeerCA() string {
	if slices.ContainsFunc(d.nodes, servesOtherCA) {
		return "run `csm cluster adopt " + resource.Last(d.Spec.Cluster) + "` first"
	}
	if d.isAdopting() && !d.isRelease13 {
		return finalizeFirst
	}
	return d.cluster.Obstacle(nodeconfig.NodesOnly)
}

// mustEndAdoption reports whether a node that keeps its previous keystore is to get the peer CA.
func (d *draft) mustEndAdoption() bool {
	return d.isRelease13 && d.isAdopting() && d.addsPeerCA(d.Spec.OptionalStages)
}

func (r *run) addsPeerCA(optionalStages []string) bool {
	lacksPeerCA := func(m *member) bool { return !trustsOnlyPeers(m.Origin.Internode) }
	return slices.Contains(optionalStages, nodeconfig.NodesOnly) && slices.ContainsFunc(r.members, lacksPeerCA)
}

// hasLastPass reports whether the stages so far restart the nodes in the last pass, so that a further one costs no restart.
func (d *draft) hasLastPass() bool { return d.needsPass(nodeconfig.Require) || d.addsPeerCA(d.chosen) }

func (d *draft) warnOfPeerCA(a *advice) {
	if d.Secure.EndsAdoption {
		a.warn("this ends the way back of the adoption: before the first restart, the agents delete the previous keystores. " +
			"To keep them for now, give `--skip nodes-only`; the cluster then stays at risk")
	}
	d.warnOfLoaders(a)
}

// unfinishedAdoption holds the first pass until the take-over has ended. The pass gives the internode port other stores, which a
// later rollback of the take-over could not undo.
func (s step) unfinishedAdoption() []Reason {
	if s.Secure == nil || !s.Secure.EndsAdoption {
		return nil
	}
	if s.Back || !s.isAdopting() {
		return nil
	}

	return []Reason{{Code: "adoption-ending", Cause: cause.Cause{Code: cause.AdoptionEnding}}}
}

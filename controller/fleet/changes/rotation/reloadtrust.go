package rotation

import (
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// trustsByReload reports whether a verified reload counts in place of a marker on internode ports that ask for no certificate.
// A marker is a new certificate of the previous CA, which CSM cannot issue in a take-over. README.md has the argument.
func (s *viewLoader) trustsByReload() bool { return s.r.kind == Takeover }

// reloadCaveat returns the plan's warning for a port with ByReload. The text is part of the plan's hash.
func reloadCaveat(members int) string {
	if members == 1 {
		return "asks for no certificate, and the node has no peer to dial: there is no trust to prove"
	}
	return "asks for no certificate (require_client_auth: false), so no handshake shows that Cassandra has loaded the new CA. " +
		"CSM verifies the truststore and the reload on every node, then replaces the certificate of one node first"
}

func (m Member) hasPort(match func(Port) bool) bool {
	return slices.ContainsFunc(m.Stores, func(s Store) bool { return slices.ContainsFunc(s.Ports, match) })
}

// Only readers use the functions below. They affect neither Apply nor the hash of a plan.

// endlessTakeoverReasons explains a take-over whose stored waves ask for a marker, which CSM cannot issue.
func endlessTakeoverReasons(v View) []Reason {
	asksForMarker := v.Kind == Takeover && v.Phase == phases.Distribute && strings.HasPrefix(resource.Last(v.Rollout.Name), rollout.Renew)
	if !asksForMarker {
		return nil
	}
	return []Reason{{Code: "marker-impossible", Obstacle: "marker-impossible", Cause: cause.Cause{Code: cause.MarkerImpossible}}}
}

// refuseEndlessTakeover refuses a take-over that planSigners blocks, because decideStart does not check that.
func (r *Rotations) refuseEndlessTakeover(ctx context.Context, w Wanted) error {
	p, err := r.Plan(ctx, w)
	if i := slices.IndexFunc(p.Blockers, func(x Reason) bool { return x.Code == cqlStoreShared }); i >= 0 {
		return explainGates(w.Cluster, p.Blockers[i:i+1])
	}
	return err
}

// doubtfulTrustReasons warns of the nodes that may refuse their peers after a take-over has halted halfway.
func doubtfulTrustReasons(v View) []Reason {
	var replaced bool
	var doubtful []string
	for _, m := range v.Members {
		replaced = replaced || slices.ContainsFunc(m.Stores, func(s Store) bool { return s.Leaf == phases.After })
		if m.isGated() && m.hasPort(func(p Port) bool { return p.ByReload }) {
			doubtful = append(doubtful, m.Node)
		}
	}
	if v.Phase != phases.Reissue || !replaced || len(doubtful) == 0 {
		return nil
	}
	return []Reason{{Code: "trust-by-reload", Cause: cause.Cause{Code: cause.TrustByReload, Others: shortNameList(doubtful)}}}
}

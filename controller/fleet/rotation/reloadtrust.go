package rotation

import (
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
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
	return []Reason{{Code: "marker-impossible", Obstacle: "marker-impossible",
		Message: "an internode port asks for no certificate, and this take-over waits for a certificate that only the other CA can issue",
		Remedy:  "run `csm rotation rollback --reason ...`, and start the take-over again"}}
}

// refuseEndlessTakeover refuses a take-over that planSigners blocks, because decideStart does not check that.
func (r *Rotations) refuseEndlessTakeover(ctx context.Context, w Wanted) error {
	p, err := r.Plan(ctx, w)
	if i := slices.IndexFunc(p.Blockers, func(x Reason) bool { return x.Code == cqlStoreShared }); i >= 0 {
		return explainGates(p.Blockers[i : i+1])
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
	return []Reason{{Code: "trust-by-reload",
		Message: "no handshake has shown that " + shortNameList(doubtful) + " loaded the new CA; if a reload failed there, " +
			"new connections to the nodes that already have a new certificate fail",
		Remedy: "look for SSLFactory errors in Cassandra's log there; correct them now, or run `csm rotation rollback --reason ...`"}}
}

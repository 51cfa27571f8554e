package rotation

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// isPlaintext reports whether a node is known to use TLS on neither port.
func isPlaintext(n *storeupdate.NodeStatus) bool {
	isOff := func(s *agentv1.TLSSection) bool { return s != nil && !s.Enabled && !s.Optional }
	return len(n.Stores) == 0 && isOff(n.Internode) && isOff(n.CQL)
}

func servesOnlyClients(p storeupdate.Proven) bool {
	isInternode := func(x storeupdate.PortProven) bool { return x.Kind == agentv1.PortKind_PORT_KIND_INTERNODE }
	return len(p.Ports) > 0 && !slices.ContainsFunc(p.Ports, isInternode)
}

// allowsFirstStore reports whether a claim writes a new store after a take-over has replaced every leaf, as securing does for a port
// without TLS. The gates would wait for a proof of that very store, and its leaf is like those that all members serve.
func (r row) allowsFirstStore(mv storeupdate.Moving) bool {
	isReplaced := r.kind == Takeover && r.phase == phases.Reissued
	return isReplaced && mv.Kind == agentv1.MoveKind_MOVE_KIND_FIRST
}

// noProberBlockers refuses a take-over whose only member with TLS asks for certificates, because no other agent has one to show.
// Only readers use it.
func noProberBlockers(v View) []Reason {
	withTLS := slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return m.Plaintext })
	if len(withTLS) != 1 || len(v.Members) == 1 {
		return nil
	}
	if !withTLS[0].hasPort(func(p Port) bool { return p.Exempt == "" && !p.ByReload }) {
		return nil
	}

	return []Reason{{Code: "no-prober", Node: withTLS[0].Name, Cause: cause.Cause{Code: cause.NoProber, Node: withTLS[0].Node}}}
}

package migration

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// StageEndpoints turns on require_endpoint_verification. The other doors have the names of their protections.
const StageEndpoints = "endpoints"

// doors are the stages that not every ring can have. A run has those in Spec.Doors.
var doors = []stage{
	{tlschange.NodesOnly, "let the internode port trust only a CA of this cluster's nodes", backByRestarts, []string{StageEncryption},
		func(s tlschange.Settings) bool { return s.Internode.Peers == tlschange.OnlyPeerCA }},
	{StageEndpoints, "compare each node's address with its certificate", backByRestarts, []string{StageEncryption},
		func(s tlschange.Settings) bool { return s.Internode.VerifyEndpoints }},
	{tlschange.JMXClosed, "keep JMX local, unless it asks for a login", backByRestarts, nil,
		func(s tlschange.Settings) bool { return s.JVM.GuardJMX }},
	{tlschange.PostQuantum, "prefer the key exchange X25519MLKEM768 on both ports", backByRestarts, []string{StageEncryption},
		func(s tlschange.Settings) bool { return s.JVM.PostQuantum }},
}

func isDoor(name string) bool {
	return name == StageLocalLogins || slices.ContainsFunc(doors, func(x stage) bool { return x.name == name })
}

func (r *run) closes(door string) bool { return slices.Contains(r.Spec.Doors, door) }

// usesTLSLinks reports whether links already depend on the nodes' certificates.
func (r *run) usesTLSLinks() bool {
	return slices.ContainsFunc(r.members, func(m *member) bool { return m.Origin.Internode.Mode != "none" })
}

// withDoors adds the run's doors to the settings of a level. A ring without TLS gets the peer CA with its first stores.
// Any other takes one step towards it in each pass.
func (r *run) withDoors(s tlschange.Settings, level int) tlschange.Settings {
	last := level >= tlschange.Require
	final := last || level >= tlschange.Accept && !r.Secure.Stepwise

	switch {
	case !r.closes(tlschange.NodesOnly):
	case final:
		s.Internode.Peers = tlschange.OnlyPeerCA
	case !r.Secure.Alone:
		s.Internode.Peers = max(s.Internode.Peers, tlschange.PeerTrust(level))
	}

	s.Internode.VerifyEndpoints = s.Internode.VerifyEndpoints || final && r.closes(StageEndpoints)
	s.JVM.GuardJMX = s.JVM.GuardJMX || last && r.closes(tlschange.JMXClosed)
	s.JVM.PostQuantum = s.JVM.PostQuantum || last && r.closes(tlschange.PostQuantum)
	return s
}

// newDoors returns the run's doors that some member lacked at the start.
func (r *run) newDoors() (names []string) {
	for _, x := range doors {
		if r.closes(x.name) && !r.allShow(x, func(m *member) tlschange.Settings { return m.Origin }) {
			names = append(names, x.name)
		}
	}
	if r.closes(StageLocalLogins) {
		names = append(names, StageLocalLogins)
	}
	return names
}

// peerPassTitle returns "" unless the pass only takes a step towards the peer CA.
func (r *run) peerPassTitle(pass int) string {
	if !r.closes(tlschange.NodesOnly) || !r.Secure.Stepwise || r.Secure.runs(StageCertificates) {
		return ""
	}
	return map[int]string{tlschange.Accept: "trust the nodes' own CA", tlschange.Encrypt: "use the nodes' own CA"}[pass]
}

func (r *run) describeDoors(level int) (out []SecureStage) {
	for _, x := range doors {
		v := SecureStage{x.name, x.title, "skipped", x.back}
		if r.allShow(x, func(m *member) tlschange.Settings { return *r.settingsAt(m, level) }) {
			v.State = "done"
		} else if r.closes(x.name) {
			v.State = "pending"
		}
		out = append(out, v)
	}
	return append(out, r.describeLocalLogins(level)...)
}

// jmxUsers holds the last pass for remote users of JMX that the operator has not agreed to cut off.
func (r *run) jmxUsers(f facts, level int) (out []Reason) {
	if r.Back || level != tlschange.Require || !r.closes(tlschange.JMXClosed) || slices.Contains(r.Spec.Add, tlschange.JMXClosed) ||
		slices.Contains(r.Allowed, allClients) {
		return nil
	}

	for _, n := range f.nodes {
		for _, client := range n.Migration.GetDoors().GetJmxClients() {
			if !r.allowsClient(client) {
				out = append(out, Reason{Code: "jmx-client", Node: n.Node, Except: client,
					Message: client + " uses the JMX port of " + resource.Last(n.Node) + ", which is about to become local",
					Remedy: "give JMX a login (docs/guides/doors.md). To go on regardless: `csm migration resume --allow-client " + client +
						" --reason ...`"})
			}
		}
	}
	return out
}

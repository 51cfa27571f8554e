package migration

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// changesLinks reports whether the links between nodes differ at two levels.
func (r *run) changesLinks(from, to int) bool {
	if r.Secure != nil && len(r.members) <= 1 { // it has no links
		return false
	}
	return r.anyDiffers(from, to, func(a, b settings) bool { return a.Internode != b.Internode })
}

func (s step) tightensLinks() bool { return !s.Back && s.changesLinks(s.from, s.to) }

// needsHandshakes reports whether the nodes begin to dial with TLS. Every pair of them must try that first.
func (s step) needsHandshakes() bool { return s.to == tlschange.Encrypt && s.tightensLinks() }

// needsEncryptedLinks reports whether the nodes begin to refuse links in plaintext.
func (s step) needsEncryptedLinks() bool { return s.to == tlschange.Require && s.tightensLinks() }

func (s step) failedHandshakes() (out []Reason) {
	if !s.needsHandshakes() {
		return nil
	}
	if down := s.downReasons("each pair of nodes must try a handshake before this pass"); len(down) > 0 {
		return down
	}

	for _, n := range s.nodes {
		switch c, name := n.Migration.GetLinks(), resource.Last(n.Node); {
		case c.GetHandshakeError() != "":
			out = append(out, Reason{Code: "handshake-failed", Node: n.Node,
				Message: fmt.Sprintf("%s failed a mutual handshake with %s: %s", name, s.describePeer(c.HandshakePeer), c.HandshakeError),
				Remedy:  handshakeRemedy(c)})
		case c.GetHandshakePeer() == "" && len(s.nodes) > 1:
			out = append(out, Reason{Code: "handshake-missing", Node: n.Node, Message: name + " has not reported its handshakes with the other nodes yet"})
		}
	}
	return out
}

func handshakeRemedy(c *agentv1.LinkCheck) string {
	if c.HandshakeUnanswered || strings.HasPrefix(c.HandshakeError, "dial tcp ") { // a stored report may have only the text
		return "check that the peer runs, and that no firewall or missing route closes its internode port; the agent tries again"
	}
	return "give both nodes the same cipher_suites and accepted_protocols, and compare their stores with `csm-agent doctor`; " +
		"after an edit, `csm migration resume --restart NODE --reason ...`"
}

// unknownLinks names the nodes that cannot tell whether the links that they have accepted are encrypted.
func (s step) unknownLinks() (out []Reason) {
	const logHelp = "set log_file in agent.yaml to Cassandra's system.log, with org.apache.cassandra.net at level INFO"
	if !s.needsEncryptedLinks() {
		return nil
	}

	for _, n := range s.nodes {
		c, name, x := n.Migration.GetLinks(), resource.Last(n.Node), Reason{Code: "links-unknown", Node: n.Node}
		switch {
		case s.isDown(n.Node): // it has no link
			continue
		case c.GetUnseen() != "":
			x.Message, x.Remedy = name+" cannot check its links: "+c.Unseen, logHelp
		case c.GetUnknown() > 0:
			x.Message = fmt.Sprintf("the log of %s does not show whether its links from %s are encrypted", name, strings.Join(c.UnknownPeers, ", "))
			x.Remedy = logHelp + "; if the log was rotated, " + s.redial(n.Node)
		case c.GetEncrypted()+c.GetPlaintext() == 0 && len(s.nodes) > 1:
			x.Message = name + " has reported no link from another node yet"
			x.Remedy = "if this lasts and the nodes share a machine, move " + name + " off 127.0.0.1: its peers dial from that address"
		default:
			continue
		}
		out = append(out, x)
	}
	return out
}

// plaintextLinks names the links that have fallen back. It does not hold a restart that the operator has asked for to end them.
func (s step) plaintextLinks() (out []Reason) {
	if !s.needsEncryptedLinks() {
		return nil
	}

	for _, m := range s.subjects {
		for _, peer := range s.node(m.node).Migration.GetLinks().GetPlaintextPeers() {
			if !m.Force && !s.isDown(m.node) {
				out = append(out, Reason{Code: "plaintext-link", Node: m.node,
					Message: fmt.Sprintf("the link from %s to %s is in plaintext", s.describePeer(peer), resource.Last(m.node)),
					Remedy:  "find what cuts TLS handshakes between them; then " + s.redial(m.node)})
			}
		}
	}
	return out
}

func (s step) redial(node string) string {
	if s.at == beforePatch {
		return "a restart of the pod " + resource.Last(node) + " makes its peers dial again"
	}
	return "`csm migration resume --restart " + resource.Last(node) + " --reason ...` makes its peers dial again"
}

// linkSettings returns the internode settings that a node runs with, or will start with. It returns nil if they are unknown.
func linkSettings(n *move.Standing) *tlschange.Internode {
	s := runningSettings(n)
	if !n.Running {
		s = fileSettings(n)
	}
	if s == nil || !n.Connected {
		return nil
	}
	return &s.Internode
}

func refusesPlaintext(s tlschange.Internode) bool { return s.Mode == "all" && !s.Optional }

// whyNoLink says what keeps a node from linking with a peer, and which option of the peer corrects it.
func whyNoLink(own, peer tlschange.Internode) (why, option string) {
	usesTLS := own.Mode != "none" || peer.Mode != "none"

	switch {
	case own.Mode != "all" && refusesPlaintext(peer):
		return "refuses plaintext", "optional: true"
	case own.Mode == "all" && !peer.AcceptsTLS():
		return "accepts no TLS", "optional: true and the stores"
	case peer.Mode == "all" && !own.AcceptsTLS():
		return "dials with TLS", "internode_encryption: none and optional: true"
	case peer.Mode != "all" && refusesPlaintext(own):
		return "dials in plaintext", "internode_encryption: all and optional: true"
	case usesTLS && !own.Peers.LinksWith(peer.Peers):
		return "trusts another CA", "the same stores"
	}
	return "", ""
}

// lostLinks returns a reason for each peer that a subject could lose by its new settings.
func (s step) lostLinks() (out []Reason) {
	changes := s.linkChanges(s.facts, s.subjects, s.to)
	for i := range s.nodes {
		for _, c := range changes {
			if reason, lost := c.loses(&s.nodes[i]); lost {
				if s.Spec.Goal == Restart && reason.Code == "peer-cut-off" {
					reason.Remedy = "undo the edit of server_encryption_options; to change the links, use `csm migration plan`"
				}
				out = append(out, reason)
				break
			}
		}
	}
	return out
}

// A linkChange is what a restart does to the internode settings of some nodes. from is zero if it is unknown.
type linkChange struct {
	from, to tlschange.Internode
	nodes    []string
}

// linkChanges groups the members by their change, so that a large ring is not compared pair by pair.
func (r *run) linkChanges(f facts, members []*member, level int) (out []linkChange) {
	for _, m := range members {
		c := linkChange{nodes: []string{m.node}}
		if now := linkSettings(f.node(m.node)); now != nil {
			c.from = *now
		}
		if r.Spec.Goal != Restart {
			c.to = r.settingsAt(m, level).Internode
		} else if file := fileSettings(f.node(m.node)); file != nil {
			c.to = file.Internode // a plain restart loads the file as it is
		} else {
			continue
		}
		if i := slices.IndexFunc(out, func(x linkChange) bool { return x.from == c.from && x.to == c.to }); i >= 0 {
			out[i].nodes = append(out[i].nodes, m.node)
		} else if c.from != c.to {
			out = append(out, c)
		}
	}
	return out
}

func (c linkChange) loses(peer *move.Standing) (_ Reason, lost bool) {
	i := slices.IndexFunc(c.nodes, func(node string) bool { return node != peer.Node })
	if i < 0 {
		return Reason{}, false
	}
	name, peerName, theirs := resource.Last(c.nodes[i]), resource.Last(peer.Node), linkSettings(peer)
	if theirs == nil { // the gates of the way forward have tried the links themselves
		stopsDialling, stopsAccepting := c.from.Mode == "all" && c.to.Mode != "all", c.from.AcceptsTLS() && !c.to.AcceptsTLS()
		return Reason{Code: "peer-unknown", Node: peer.Node,
			Message: fmt.Sprintf("%s could be cut off from %s, whose running TLS settings are unknown", name, peerName),
			Remedy:  "start the agent of " + peerName + "; if it is connected, check cassandra.yaml and restart that node"}, stopsDialling || stopsAccepting
	}
	why, option := whyNoLink(c.to, *theirs)
	already, _ := whyNoLink(c.from, *theirs)
	mayBeLinked := already == "" || c.from.Mode == "" // its present settings may be unknown
	return Reason{Code: "peer-cut-off", Node: peer.Node,
		Message: fmt.Sprintf("%s would be cut off from %s, which %s", name, peerName, why),
		Remedy:  fmt.Sprintf("set %s in server_encryption_options of %s, and restart it", option, peerName),
	}, why != "" && mayBeLinked
}

package securing

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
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
func (s step) needsHandshakes() bool { return s.to == nodeconfig.Encrypt && s.tightensLinks() }

// needsEncryptedLinks reports whether the nodes begin to refuse links in plaintext.
func (s step) needsEncryptedLinks() bool { return s.to == nodeconfig.Require && s.tightensLinks() }

// failedHandshakes holds the pass in which the nodes begin to dial with TLS, until each pair has completed a mutual handshake. A
// node whose peer refuses its certificate or its cipher suites would lose that peer at its restart.
//
// It holds only the beginning of the pass, because the handshakes of all pairs cost the size of the ring squared. lostLinks checks
// each restart within the pass.
func (s step) failedHandshakes() (out []Reason) {
	if !s.needsHandshakes() {
		return nil
	}
	if down := s.downReasons(cause.NeededForHandshake); len(down) > 0 {
		return down
	}

	for _, n := range s.nodes {
		switch c := n.Migration.GetLinks(); {
		case c.GetHandshakeError() != "":
			out = append(out, rollout.NodeReason("handshake-failed", n.Node, s.whyNoHandshake(c)))
		case c.GetHandshakePeer() == "" && len(s.nodes) > 1:
			out = append(out, rollout.NodeReason("handshake-missing", n.Node, cause.Cause{Code: cause.HandshakeMissing}))
		}
	}
	return out
}

func (s step) whyNoHandshake(c *agentv1.LinkCheck) cause.Cause {
	why := cause.Cause{Code: cause.HandshakeFailed, Others: s.describePeer(c.HandshakePeer), Detail: c.HandshakeError}
	if c.HandshakeUnanswered || strings.HasPrefix(c.HandshakeError, "dial tcp ") { // a stored report may have only the text
		why.Case = cause.PeerSilent
	}
	return why
}

// unknownLinks holds the pass that refuses plaintext while a node cannot tell whether the links that it has accepted are encrypted.
// Any of them may have fallen back to plaintext, and the pass would then split the ring.
//
// It holds only the beginning of the pass. The evidence is Cassandra's log, which may be rotated during a long pass.
func (s step) unknownLinks() (out []Reason) {
	if !s.needsEncryptedLinks() {
		return nil
	}

	for _, n := range s.nodes {
		c, why := n.Migration.GetLinks(), cause.Cause{}
		switch {
		case s.isDown(n.Node): // it has no link
			continue
		case c.GetUnseen() != "":
			why.Code, why.Detail = cause.LinksUnchecked, c.Unseen
		case c.GetUnknown() > 0:
			why.Code, why.Case, why.Others = cause.LinksUnlogged, s.redial(), strings.Join(c.UnknownPeers, ", ")
		case c.GetEncrypted()+c.GetPlaintext() == 0 && len(s.nodes) > 1:
			why.Code = cause.NoLinks
		default:
			continue
		}
		out = append(out, rollout.NodeReason("links-unknown", n.Node, why))
	}
	return out
}

// plaintextLinks holds the pass that refuses plaintext while a link has fallen back to it. Cassandra 5.0 does that if a firewall
// keeps ending its TLS handshakes, and the pass would then split the ring. It does not hold a restart that the operator has asked
// for to end such a link.
func (s step) plaintextLinks() (out []Reason) {
	if !s.needsEncryptedLinks() {
		return nil
	}

	for _, m := range s.subjects {
		for _, peer := range s.node(m.node).Migration.GetLinks().GetPlaintextPeers() {
			if !m.Force && !s.isDown(m.node) {
				out = append(out, rollout.NodeReason("plaintext-link", m.node, cause.Cause{Code: cause.PlaintextLink, Case: s.redial(), Others: s.describePeer(peer)}))
			}
		}
	}
	return out
}

func (s step) redial() cause.Code {
	if s.at == beforePatch {
		return cause.RestartPod
	}
	return cause.RestartNode
}

// linkSettings returns the internode settings that a node runs with, or will start with. It returns nil if they are unknown.
func linkSettings(n *storeupdate.NodeStatus) *nodeconfig.Internode {
	s := runningSettings(n)
	if !n.Running {
		s = fileSettings(n)
	}
	if s == nil || !n.Connected {
		return nil
	}
	return &s.Internode
}

func refusesPlaintext(s nodeconfig.Internode) bool { return s.Mode == "all" && !s.Optional }

// whyNoLink says what keeps a node from linking with a peer, and which option of the peer corrects it.
func whyNoLink(own, peer nodeconfig.Internode) (why, option string) {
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

// lostLinks holds a restart after which a subject could not link with a peer, and returns a reason for each such peer. For example,
// a node that refuses plaintext loses a peer that still dials in plaintext. It compares the settings that the peers have now,
// because an operator may have changed them since the pass began.
func (s step) lostLinks() (out []Reason) {
	changes := s.linkChanges(s.facts, s.subjects, s.to)
	for i := range s.nodes {
		for _, c := range changes {
			if reason, lost := c.loses(&s.nodes[i]); lost {
				if s.Spec.Goal == Restart && reason.Code == "peer-cut-off" {
					reason.Cause.Case = cause.LinksEdited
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
	from, to nodeconfig.Internode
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

func (c linkChange) loses(peer *storeupdate.NodeStatus) (_ Reason, lost bool) {
	i := slices.IndexFunc(c.nodes, func(node string) bool { return node != peer.Node })
	if i < 0 {
		return Reason{}, false
	}
	name, theirs := resource.Last(c.nodes[i]), linkSettings(peer)
	if theirs == nil { // the gates of the way forward have tried the links themselves
		stopsDialling, stopsAccepting := c.from.Mode == "all" && c.to.Mode != "all", c.from.AcceptsTLS() && !c.to.AcceptsTLS()
		return rollout.NodeReason("peer-unknown", peer.Node, cause.Cause{Code: cause.PeerUnknown, Others: name}), stopsDialling || stopsAccepting
	}
	why, option := whyNoLink(c.to, *theirs)
	already, _ := whyNoLink(c.from, *theirs)
	mayBeLinked := already == "" || c.from.Mode == "" // its present settings may be unknown
	return rollout.NodeReason("peer-cut-off", peer.Node, cause.Cause{Code: cause.PeerCutOff, Others: name, Detail: why, Advice: option}),
		why != "" && mayBeLinked
}

package migration

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// schemaPeerGates is the schema number from which decisions compare a node's next settings with those that its peers run.
const schemaPeerGates = 9670

// observedLevel returns the highest level that a node has reached, and at least r.Level. Nodes are ahead of the run after the
// restore of a backup, or if an operator went on by hand after an abort.
func (r *run) observedLevel(f facts) int {
	highest := r.Level
	for _, m := range r.members {
		for _, s := range []*tlschange.Settings{runningSettings(f.node(m.node)), fileSettings(f.node(m.node))} {
			for level := range r.Spec.lastPass() + 1 {
				if tlschange.Same(s, r.settingsAt(m, level)) {
					highest = max(highest, level)
					break
				}
			}
		}
	}
	return highest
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

// whyNoLink says what keeps a node from linking with a peer, and which option of the peer corrects it.
func whyNoLink(own, peer tlschange.Internode) (why, option string) {
	refusesPlaintext := func(s tlschange.Internode) bool { return s.Mode == "all" && !s.Optional }
	switch {
	case own.Mode != "all" && refusesPlaintext(peer):
		return "refuses plaintext", "optional: true"
	case own.Mode == "all" && !peer.AcceptsTLS():
		return "accepts no TLS", "optional: true and the stores"
	case peer.Mode == "all" && !own.AcceptsTLS():
		return "dials with TLS", "internode_encryption: none and optional: true"
	case peer.Mode != "all" && refusesPlaintext(own):
		return "dials in plaintext", "internode_encryption: all and optional: true"
	case (own.Mode != "none" || peer.Mode != "none") && !own.Peers.LinksWith(peer.Peers):
		return "trusts another CA", "the same stores"
	}
	return "", ""
}

// lostLinks returns a reason for each peer that one of the members could lose by restarting with the settings of a level.
func (r *run) lostLinks(f facts, members []*member, level int) (out []Reason) {
	if !f.checksPeers || r.Spec.Goal == Restart {
		return nil
	}
	changes := r.linkChanges(f, members, level)
	for i := range f.nodes {
		for _, c := range changes {
			if reason, lost := c.loses(&f.nodes[i]); lost {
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
		c := linkChange{to: r.settingsAt(m, level).Internode, nodes: []string{m.node}}
		if now := linkSettings(f.node(m.node)); now != nil {
			c.from = *now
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
		givesUpTLS := c.from.Mode == "all" && c.to.Mode != "all" || c.from.AcceptsTLS() && !c.to.AcceptsTLS()
		return Reason{Code: "peer-unknown", Node: peer.Node,
			Message: fmt.Sprintf("%s could be cut off from %s, whose running TLS settings are unknown", name, peerName),
			Remedy:  "start the agent of " + peerName + "; if it is connected, check cassandra.yaml and restart that node"}, givesUpTLS
	}
	why, option := whyNoLink(c.to, *theirs)
	already, _ := whyNoLink(c.from, *theirs)
	return Reason{Code: "peer-cut-off", Node: peer.Node,
		Message: fmt.Sprintf("%s would be cut off from %s, which %s", name, peerName, why),
		Remedy:  fmt.Sprintf("set %s in server_encryption_options of %s, and restart it", option, peerName),
	}, why != "" && (already == "" || c.from.Mode == "")
}

// checkWayBack refuses a rollback that would cut off a node, for as long as Apply does not check that.
func (m Migrations) checkWayBack(ctx context.Context, name string) error {
	if m.Store.InForce(schemaPeerGates) {
		return nil
	}
	return m.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		r, err := readRun(ctx, q, name)
		if err != nil || r.Back {
			return err
		}
		f, err := readFactsWithoutClients(ctx, q, r.Spec, m.Clock.Now())
		if err != nil {
			return err
		}
		r.followMembership(f)
		r.Back, f.checksPeers = true, true
		next, more := r.nextLevel()
		if lost := r.lostLinks(f, r.members, next); more && len(lost) > 0 {
			return state.NotUpgraded("%s", lost[0].Message)
		}
		return nil
	})
}

package rotation_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
)

// newPeerWorld is a ring of three whose only stores use a peer CA.
func newPeerWorld(t *testing.T) *world {
	w := serverWorld(t)
	w.rotations.Peers, w.store = w.authorities, "peers"
	root, name := w.nextPeerCA()
	w.must(w.authorities.CreatePeer(ctx, name, root, cluster, "eu"))

	w.grow(3)
	return w
}

func (w *world) nextPeerCA() (root, name string) {
	ca, err := w.authorities.Get(ctx, old)
	w.must(err)
	root = ca.AnchorOf(ca.Signing("eu", w.log.Clock.Now())).Name
	_, name = authority.PeersOf(ca.Issuers, root, cluster)
	return root, name
}

// loadPeerCAs makes a peer store trust the peer CAs of its claim.
func (m *member) loadPeerCAs() {
	if !peers.IsStore(m.store.Store) {
		return
	}
	ca, err := m.w.authorities.Get(ctx, old)
	m.w.must(err)

	for _, i := range ca.Issuers {
		if i.Kind == authority.Peer && (i.State == authority.Active || m.trusted[i.Name]) {
			m.trusted[i.Name] = true
			m.store.Anchors = append(m.store.Anchors, peers.Sum(&i))
		}
	}
}

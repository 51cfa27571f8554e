package node

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// succession holds the controllers' requests during a rotation of the system CA's root.
type succession struct {
	// roots are the roots to trust from now on; empty means no change.
	roots [][]byte
	// renewAt is when to renew the identity with this leaf.
	renewAt time.Time
	leaf    []byte
}

// askRenewal schedules a renewal of the identity at a random time, because a new root signs now. The caller holds n.mu.
func (n *Node) askRenewal(withinMs int64) {
	id := n.folder.Identity()
	if withinMs <= 0 || id == nil || bytes.Equal(n.succession.leaf, fingerprint(id.Chain[0].Raw)) {
		return
	}
	pause := time.Duration(jitter() * float64(withinMs) * float64(time.Millisecond))
	n.succession.leaf, n.succession.renewAt = fingerprint(id.Chain[0].Raw), n.o.Clock.Now().Add(pause)
	n.o.Clock.AfterFunc(pause, n.poke)
}

// renewalAsked reports whether an early renewal that the controllers requested is due.
func (n *Node) renewalAsked(id *state.Identity) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return bytes.Equal(n.succession.leaf, fingerprint(id.Chain[0].Raw)) && !n.o.Clock.Now().Before(n.succession.renewAt)
}

// adoptRoots saves the roots that a controller sent over the authenticated stream. It rejects roots that do not verify
// the agent's own identity, because the agent could not reconnect with them.
func (n *Node) adoptRoots() {
	n.mu.Lock()
	offered := n.succession.roots
	n.succession.roots = nil
	n.mu.Unlock()
	id := n.folder.Identity()
	if offered == nil || id == nil {
		return
	}
	roots, err := certificate.ParseAll(offered)
	if err == nil {
		v := identity.Verifier{Roots: func() []*x509.Certificate { return roots }, TrustDomain: id.TrustDomain, Kinds: []identity.Kind{identity.Agent}, Now: n.now,
			IgnoreExpiry: func(*x509.Certificate) bool { return true }}
		_, err = v.Verify(id.Chain)
	}
	if err == nil {
		err = n.folder.SaveBundle(roots)
	}
	if err != nil {
		n.log.Error("rejected the system CA roots that a controller sent", "error", err)
		return
	}
	n.log.Info("the roots of the system CA changed", "roots", len(roots))
	n.prepareHello()
}

// trusts are the roots that this agent's verifier uses now.
func (n *Node) trusts() (out [][]byte) {
	id := n.folder.Identity()
	if id == nil {
		return nil
	}
	for _, r := range id.Bundle {
		sum := sha256.Sum256(r.Raw)
		out = append(out, sum[:])
	}
	return out
}

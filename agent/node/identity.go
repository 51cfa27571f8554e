package node

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"log/slog"
	"time"

	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/join"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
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
		v := identity.Verifier{Roots: func() []*x509.Certificate { return roots }, TrustDomain: id.TrustDomain,
			Kinds: []identity.Kind{identity.Agent}, Now: n.now,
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

// renewIdentity renews the agent's own identity when its randomised renewal time has come, or if a wrong clock dated it
// in the future.
func (n *Node) renewIdentity(ctx context.Context) {
	id, now, own := n.folder.Identity(), n.now(), n.o.Clock.Now()
	n.mu.Lock()
	connected := n.online.Connected
	n.mu.Unlock()
	if id == nil || own.Before(n.renewAt) {
		return
	}
	if postdated := now.Before(id.Chain[0].NotBefore); !postdated && now.Before(id.RenewAt) && !n.renewalAsked(id) {
		return
	}
	expired := now.After(id.Chain[0].NotAfter)
	if !connected && !expired {
		return
	}
	n.renewAt = own.Add(identityBackoff.Jittered(n.renewTries, n.o.Jitter()))
	n.renewTries++
	var caller join.Caller = n.client
	if expired { // an expired identity cannot open a stream, but can be renewed within the grace period
		caller = connection.Apart{Controllers: n.o.Config.Controllers, TLS: connection.IdentityTLS(n.folder.Identity, n.now),
			Dialer: n.o.Dialer}
	}
	next, err := join.Renew(ctx, n.folder, caller, now, n.o.Jitter())
	if err != nil {
		n.notRenewed(id, expired, err)
		return
	}
	n.renewTries, n.renewSaid = 0, ""
	n.log.Info("identity renewed", "expires", next.Chain[0].NotAfter, "next", next.RenewAt)
	n.client.Reconnect()
}

// notRenewed logs why the renewal failed. Repeats go to debug level, because they may recur every few minutes for
// months.
func (n *Node) notRenewed(id *state.Identity, expired bool, err error) {
	level, said := slog.LevelDebug, connection.Kind(err)
	if said != n.renewSaid {
		level, n.renewSaid = slog.LevelWarn, said
		if expired {
			level = slog.LevelError
		}
	}
	if expired {
		n.log.Log(context.Background(), level,
			"the agent's identity has expired and was not renewed; it is asked for again every few minutes", "expired",
			id.Chain[0].NotAfter, "error", err, "do", nodestatus.ExpiredRemedy(id.Node))
		return
	}
	n.log.Log(context.Background(), level, "the agent's identity was not renewed", "expires", id.Chain[0].NotAfter, "error", err)
}

// expired reports whether the agent's identity has expired. If so, no stream opens until it is renewed.
func (n *Node) expired() bool {
	id := n.folder.Identity()
	return id != nil && n.now().After(id.Chain[0].NotAfter)
}

// identityBackoff is the pause after a failed renewal. The first retries are quick, because an operator may grant a
// recovering site its grace period while its agents are already asking.
var identityBackoff = backoff.Policy{First: 10 * time.Second, Max: 5 * time.Minute, Jitter: [2]float64{0.5, 1}}

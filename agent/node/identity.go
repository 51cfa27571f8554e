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

// identityRenewer is the part of the main loop that keeps the agent's own identity and its roots current.
type identityRenewer struct {
	*shared
	renewAt time.Time
	// renewTries counts consecutive failed renewals. renewSaid is the kind of error last logged.
	renewTries int
	renewSaid  string
}

// askRenewal schedules a renewal of the identity at a random time, because a new root signs now. The caller holds mu.
func (st *streamHandler) askRenewal(withinMs int64) {
	id := st.folder.Identity()
	if withinMs <= 0 || id == nil || bytes.Equal(st.succession.leaf, fingerprint(id.Chain[0].Raw)) {
		return
	}
	pause := time.Duration(jitter() * float64(withinMs) * float64(time.Millisecond))
	st.succession.leaf, st.succession.renewAt = fingerprint(id.Chain[0].Raw), st.o.Clock.Now().Add(pause)
	st.o.Clock.AfterFunc(pause, st.poke)
}

// renewalAsked reports whether an early renewal that the controllers requested is due.
func (ir *identityRenewer) renewalAsked(id *state.Identity) bool {
	ir.mu.Lock()
	defer ir.mu.Unlock()
	return bytes.Equal(ir.succession.leaf, fingerprint(id.Chain[0].Raw)) && !ir.o.Clock.Now().Before(ir.succession.renewAt)
}

// adoptRoots saves the roots that a controller sent over the authenticated stream. It rejects roots that do not verify
// the agent's own identity, because the agent could not reconnect with them.
func (ir *identityRenewer) adoptRoots() (isSaved bool) {
	ir.mu.Lock()
	offered := ir.succession.roots
	ir.succession.roots = nil
	ir.mu.Unlock()
	id := ir.folder.Identity()
	if offered == nil || id == nil {
		return false
	}
	roots, err := certificate.ParseAll(offered)
	if err == nil {
		v := identity.Verifier{Roots: func() []*x509.Certificate { return roots }, TrustDomain: id.TrustDomain,
			Kinds: []identity.Kind{identity.Agent}, Now: ir.now,
			IgnoreExpiry: func(*x509.Certificate) bool { return true }}
		_, err = v.Verify(id.Chain)
	}
	if err == nil {
		err = ir.folder.SaveBundle(roots)
	}
	if err != nil {
		ir.log.Error("rejected the system CA roots that a controller sent", "error", err)
		return false
	}
	ir.log.Info("the roots of the system CA changed", "roots", len(roots))
	return true
}

// trusts are the roots that this agent's verifier uses now.
func (sh *shared) trusts() (out [][]byte) {
	id := sh.folder.Identity()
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
func (ir *identityRenewer) renewIdentity(ctx context.Context) {
	id, now, own := ir.folder.Identity(), ir.now(), ir.o.Clock.Now()
	ir.mu.Lock()
	connected := ir.online.Connected
	ir.mu.Unlock()
	if id == nil || own.Before(ir.renewAt) {
		return
	}
	if postdated := now.Before(id.Chain[0].NotBefore); !postdated && now.Before(id.RenewAt) && !ir.renewalAsked(id) {
		return
	}
	expired := now.After(id.Chain[0].NotAfter)
	if !connected && !expired {
		return
	}
	ir.renewAt = own.Add(identityBackoff.Jittered(ir.renewTries, ir.o.Jitter()))
	ir.renewTries++
	var caller join.Caller = ir.client
	if expired { // an expired identity cannot open a stream, but can be renewed within the grace period
		caller = connection.Apart{Controllers: ir.o.Config.Controllers, TLS: connection.IdentityTLS(ir.folder.Identity, ir.now),
			Dialer: ir.o.Dialer}
	}
	next, err := join.Renew(ctx, ir.folder, caller, now, ir.o.Jitter())
	if err != nil {
		ir.notRenewed(id, expired, err)
		return
	}
	ir.renewTries, ir.renewSaid = 0, ""
	ir.log.Info("identity renewed", "expires", next.Chain[0].NotAfter, "next", next.RenewAt)
	ir.client.Reconnect()
}

// notRenewed logs why the renewal failed. Repeats go to debug level, because they may recur every few minutes for
// months.
func (ir *identityRenewer) notRenewed(id *state.Identity, expired bool, err error) {
	level, said := slog.LevelDebug, connection.Kind(err)
	if said != ir.renewSaid {
		level, ir.renewSaid = slog.LevelWarn, said
		if expired {
			level = slog.LevelError
		}
	}
	if expired {
		ir.log.Log(context.Background(), level,
			"the agent's identity has expired and was not renewed; it is asked for again every few minutes", "expired",
			id.Chain[0].NotAfter, "error", err, "do", nodestatus.ExpiredRemedy(id.Node))
		return
	}
	ir.log.Log(context.Background(), level, "the agent's identity was not renewed", "expires", id.Chain[0].NotAfter, "error", err)
}

// expired reports whether the agent's identity has expired. If so, no stream opens until it is renewed.
func (sh *shared) expired() bool {
	id := sh.folder.Identity()
	return id != nil && sh.now().After(id.Chain[0].NotAfter)
}

// identityBackoff is the pause after a failed renewal. The first retries are quick, because an operator may grant a
// recovering site its grace period while its agents are already asking.
var identityBackoff = backoff.Policy{First: 10 * time.Second, Max: 5 * time.Minute, Jitter: [2]float64{0.5, 1}}

package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/join"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// renewIdentity renews the agent's own identity when its randomised renewal time has come.
func (n *Node) renewIdentity(ctx context.Context) {
	id, now, own := n.folder.Identity(), n.now(), n.o.Clock.Now()
	n.mu.Lock()
	connected := n.online.Connected
	n.mu.Unlock()
	if id == nil || now.Before(id.RenewAt) && !n.renewalAsked(id) || own.Before(n.renewAt) {
		return
	}
	expired := now.After(id.Chain[0].NotAfter)
	if !connected && !expired {
		return
	}
	n.renewAt = own.Add(identityPause(n.renewTries, n.o.Jitter()))
	n.renewTries++
	var caller join.Caller = n.client
	if expired { // an expired identity cannot open a stream, but can be renewed within the grace period
		caller = connection.Apart{Controllers: n.o.Config.Controllers, TLS: connection.IdentityTLS(n.folder.Identity, n.now), Dialer: n.o.Dialer}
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
		n.log.Log(context.Background(), level, "the agent's identity has expired and was not renewed; it is asked for again every few minutes", "expired", id.Chain[0].NotAfter, "error", err, "do", expiredRemedy(id.Node))
		return
	}
	n.log.Log(context.Background(), level, "the agent's identity was not renewed", "expires", id.Chain[0].NotAfter, "error", err)
}

// expired reports whether the agent's identity has expired. If so, no stream opens until it is renewed.
func (n *Node) expired() bool {
	id := n.folder.Identity()
	return id != nil && n.now().After(id.Chain[0].NotAfter)
}

const (
	firstIdentityPause = 10 * time.Second
	lastIdentityPause  = 5 * time.Minute
)

// identityPause returns the delay after the given number of failed renewals. The first retries are quick, because an
// operator may grant a recovering site its grace period while its agents are already asking. jitter is in [0, 1).
func identityPause(tries int, jitter float64) time.Duration {
	p := min(firstIdentityPause<<min(tries, 16), lastIdentityPause)
	return time.Duration(float64(p) * (0.5 + 0.5*jitter))
}

// expiredRemedy explains how to recover an agent whose identity has expired.
func expiredRemedy(node string) string {
	return "it is renewed by itself for 180 days after its end; later, `csm system grace --until 24h --reason '...'` lets every agent renew for a day; when that is refused: " +
		"`csm cluster join-command " + resource.Last(resource.Parent(node)) + "/" + resource.Last(node) +
		" --rejoin`, put the token into the file of join.file, remove identity.json from the state folder, and start csm-agent"
}

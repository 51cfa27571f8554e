package node

import (
	"context"
	"net/netip"
	"slices"
	"time"
)

const (
	// closeSessionsFor bounds the helper's answer.
	closeSessionsFor = 20 * time.Second
	// closeSessionsAgain is the pause while the controllers still name a client.
	closeSessionsAgain = 10 * time.Second
)

type sessionCloser struct{ *shared }

// closeOldSessions closes the CQL connections that the target names, until ctx ends.
func (sc *sessionCloser) closeOldSessions(ctx context.Context) {
	var tried []string
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-sc.newTarget:
		case <-again:
			tried = nil
		}

		sc.mu.Lock()
		named := sc.target.GetOldSessions()
		sc.mu.Unlock()

		if len(named) == 0 {
			tried, again = nil, nil
		} else if !slices.Equal(named, tried) {
			sc.closeClients(ctx, named)
			tried, again = named, sc.o.Clock.After(closeSessionsAgain)
		}
	}
}

func (sc *sessionCloser) closeClients(ctx context.Context, named []string) {
	if sc.o.Cutter == nil {
		sc.log.Error("cannot close the sessions of a replaced password: this agent has no helper that may close connections")
		return
	}

	var clients []netip.AddrPort
	for _, text := range named {
		if client, err := netip.ParseAddrPort(text); err == nil {
			clients = append(clients, client)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, closeSessionsFor)
	defer cancel()
	closed, err := sc.o.Cutter.CloseClients(ctx, sc.o.Instance.Config, clients)
	if err != nil {
		sc.log.Error("failed to close the sessions of a replaced password; will retry", "error", err)
	} else if closed > 0 {
		sc.log.Info("closed the sessions of a replaced password", "count", closed)
	}
}

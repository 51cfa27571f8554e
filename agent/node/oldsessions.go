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

// closeOldSessions closes the CQL connections that the target names, until ctx ends.
func (n *Node) closeOldSessions(ctx context.Context) {
	var tried []string
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.newTarget:
		case <-again:
			tried = nil
		}

		n.mu.Lock()
		named := n.target.GetOldSessions()
		n.mu.Unlock()

		if len(named) == 0 {
			tried, again = nil, nil
		} else if !slices.Equal(named, tried) {
			n.closeClients(ctx, named)
			tried, again = named, n.o.Clock.After(closeSessionsAgain)
		}
	}
}

func (n *Node) closeClients(ctx context.Context, named []string) {
	if n.o.Cutter == nil {
		n.log.Error("cannot close the sessions of a replaced password: this agent has no helper that may close connections")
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
	closed, err := n.o.Cutter.CloseClients(ctx, n.o.Instance.Config, clients)
	if err != nil {
		n.log.Error("failed to close the sessions of a replaced password; will retry", "error", err)
	} else if closed > 0 {
		n.log.Info("closed the sessions of a replaced password", "count", closed)
	}
}

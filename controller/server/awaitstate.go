package server

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
)

// awaitState returns when the controller has a state to serve. Meanwhile it serves the saved revocation lists, and /readyz on the
// metrics port says why it waits. The other ports stay closed, so that clients go to another controller.
func (b Base) awaitState(ctx context.Context, node *consensus.Node) error {
	missing := node.MissingState()
	if missing == nil {
		return nil
	}
	b.Logger.Warn(missing.Message, "remedy", missing.Remedy)

	stopLists := b.serveSavedLists()
	defer stopLists()

	if b.Config.Metrics != "" {
		l, err := ports.Listen("metrics", b.Config.Metrics)
		if err != nil {
			return err
		}
		defer l.Close() // also if Serve has not begun, because the controller opens this port next

		server := ports.HTTPServer(ports.Refusing(missing), b.Logger)
		defer server.Close()
		go func() { _ = server.Serve(b.Config.TrustedProxies.Port("metrics").Listener(l)) }() // ends with the listener
	}

	return node.AwaitState(ctx)
}

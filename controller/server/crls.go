package server

import (
	"net"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
)

// sealGrace is how long startup waits for the seal before it serves the saved lists. A normal start is faster, and
// opens its ports only when it can answer every request.
const sealGrace = time.Second

// serveSavedLists publishes the saved revocation lists while the controller waits for the HSM or Vault of its seal.
// The port is free again when stop returns.
func (b Base) serveSavedLists() (stop func()) {
	if b.Installation.Rehearsal {
		return func() {}
	}
	server := ports.HTTPServer(revocation.SavedListsHandler(b.Identity.Dir.Path(datadir.CRLs), b.Clock, b.Logger), b.Logger)
	done := make(chan struct{})
	timer := time.AfterFunc(sealGrace, func() {
		defer close(done)
		l, err := net.Listen("tcp", b.Config.Listen.PKI)
		if err != nil {
			b.Logger.Warn("failed to serve the saved revocation lists while waiting for the seal", "error", err)
			return
		}
		_ = server.Serve(b.Config.TrustedProxies.Port("listen.pki").Listener(l)) // returns when stop closes the server, and closes l
	})
	return func() {
		if !timer.Stop() {
			_ = server.Close()
			<-done
		}
	}
}

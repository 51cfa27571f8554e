package server

import (
	"net"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
)

// sealGrace is how long startup waits for the seal before it serves the saved lists. A normal start is faster, and
// opens its ports only when it can answer every request.
const sealGrace = time.Second

// serveSavedLists publishes the saved revocation lists while the controller waits for the HSM or Vault of its seal.
// The port is free again when stop returns.
func (s *Server) serveSavedLists() (stop func()) {
	server := ports.HTTPServer(revocation.SavedListsHandler(datadir.Dir(s.cfg.DataDir).Path(datadir.CRLs), clockwork.NewRealClock(), s.log), s.log)
	done := make(chan struct{})
	timer := time.AfterFunc(sealGrace, func() {
		defer close(done)
		l, err := net.Listen("tcp", s.cfg.Listen.PKI)
		if err != nil {
			s.log.Warn("failed to serve the saved revocation lists while waiting for the seal", "error", err)
			return
		}
		_ = server.Serve(l) // returns when stop closes the server, and closes l
	})
	return func() {
		if !timer.Stop() {
			_ = server.Close()
			<-done
		}
	}
}

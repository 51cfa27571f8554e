package server

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server/superseded"
)

// supersession passes a stop from the quorum to the server.
type supersession struct {
	stop atomic.Pointer[former.Stop]
	// serving ends with the stop. Ports and background work then end without a drain.
	serving context.Context
	end     context.CancelFunc
}

// runUntilSuperseded runs the controller. If it learns of a recovery, it closes its state and goes on with refuseAll.
func (b Base) runUntilSuperseded(ctx context.Context, ready func()) error {
	s := &supersession{}
	s.serving, s.end = context.WithCancel(context.WithoutCancel(ctx))
	defer s.end()

	ready = sync.OnceFunc(ready)
	err := b.run(ctx, s, ready)

	stop := s.stop.Load()
	if stop == nil || ctx.Err() != nil {
		return err
	}
	if err != nil {
		b.Logger.Warn("failed to end the controller's work in order", "error", err)
	}
	return b.refuseAll(ctx, *stop, ready)
}

// supersede is consensus.Config.Superseded.
func (b Base) supersede(s *supersession, stop former.Stop) {
	s.stop.Store(&stop)
	s.end()

	if err := superseded.Save(b.Identity.Dir, stop); err != nil {
		b.Logger.Error("failed to save that this controller has stopped; do not restart it with this data folder", "error", err)
	}
}

// refuseAll runs a controller that a recovery has left behind.
func (b Base) refuseAll(ctx context.Context, stop former.Stop, ready func()) error {
	port := b.savedAPIPort()
	port.Refresh(ctx)

	return superseded.Server{Stop: stop, Config: b.Config, Identity: b.Identity, Logger: b.Logger,
		APITLS: port.TLSConfig(rest.TLSConfig(b.Identity.Certificate))}.Run(ctx, ready)
}

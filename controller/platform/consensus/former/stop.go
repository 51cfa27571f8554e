package former

import (
	"context"
	"crypto/x509"
	"io"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// callEvery is how often a stopped controller tells the recovered system that it still runs.
const callEvery = 5 * time.Second

// Stop is all that a controller needs once it has accepted a proof. It opens neither its state nor its keys again.
type Stop struct {
	// Controller is the stopped controller, and RecoveredBy the signer of the proof.
	Controller  string `json:"controller"`
	RecoveredBy string `json:"recoveredBy"`
	Proof       Proof  `json:"proof"`
	// Addresses are the cluster ports of the other members. New controllers may have them by now.
	Addresses []string `json:"addresses"`
}

// Fault returns the answer to every client. Its code makes clients go on to the next controller.
func (s Stop) Fault() *fault.Error {
	return fault.New(fault.Unavailable, "superseded", "%s has stopped serving: %s recovered the system without it at %s",
		s.Controller, s.RecoveredBy, s.Proof.Begun().Format(time.RFC3339)).
		Do("use %s. Stop csm-controller on %s. Before you reset it, find what it has issued: see docs/runbooks/no-quorum.md",
			s.RecoveredBy, s.Controller)
}

// Serve runs the cluster port of a stopped controller until ctx ends. It refuses all members, passes the proof on to those that
// ask, and keeps calling the recovered system, which pages until this process ends.
func (s Stop) Serve(ctx context.Context, port transport.Config) error {
	port.Guard, port.Outsiders = stoppedPort{s}, stoppedPort{s}
	t := transport.New(port)

	every := time.NewTicker(callEvery)
	defer every.Stop()
	for {
		var calls sync.WaitGroup
		for _, address := range s.Addresses {
			calls.Go(func() {
				if _, _, err := Ask(ctx, t, address, Question{Stopped: true}); err != nil {
					port.Logger.Debug("failed to call a controller", "address", address, "error", err)
				}
			})
		}
		calls.Wait()

		select {
		case <-every.C:
		case <-ctx.Done():
			return t.Close()
		}
	}
}

// stoppedPort is the transport.Guard and the transport.Outsiders of a stopped controller.
type stoppedPort struct{ stop Stop }

func (p stoppedPort) Verify([]*x509.Certificate) (transport.Peer, error) {
	return transport.Peer{}, p.stop.Fault()
}

func (stoppedPort) Allowed([32]byte) bool         { return false }
func (stoppedPort) KeyAt(string) ([32]byte, bool) { return [32]byte{}, false }
func (stoppedPort) Awaits([32]byte) bool          { return false }
func (stoppedPort) Refused([32]byte)              {}

func (p stoppedPort) Answer(_ [32]byte, c io.ReadWriter) error {
	return Reply(c, func(Question) (Answer, error) { return Answer{Proof: &p.stop.Proof}, nil })
}

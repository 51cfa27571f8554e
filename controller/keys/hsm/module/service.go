//go:build cgo

package module

import (
	"net/rpc"
	"os"
	"sync"
	"syscall"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
)

// Service answers the controller, for net/rpc. Calls run side by side, as many as there are sessions.
type Service struct {
	mu    sync.Mutex
	token *token
}

var closed = refused("the token is not open")

func (s *Service) current() *token {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.token
}

// Open loads the module and opens the token. It is called once.
func (s *Service) Open(r wire.OpenRequest, out *wire.Opened) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.token != nil {
		out.Problem = refused("the token is open already")
		return nil
	}
	t, opened := open(r)
	s.token, *out = t, *opened
	if t == nil {
		return nil
	}
	return s.listen(r.Sessions)
}

// listen serves lines, each by a goroutine of its own.
func (s *Service) listen(lines int) error {
	server := rpc.NewServer()
	if err := server.RegisterName(wire.Service, s); err != nil {
		return err
	}
	for n := range lines {
		requests, answers := wire.Lines+2*n, wire.Lines+2*n+1
		syscall.CloseOnExec(requests) // a program that the library starts would keep the line open
		syscall.CloseOnExec(answers)
		l := wire.NewLine(wire.Pipes{Reader: os.NewFile(uintptr(requests), "requests"), Writer: os.NewFile(uintptr(answers), "answers")})
		go func() {
			for server.ServeRequest(l) == nil {
				continue
			}
		}()
	}
	return nil
}

// Sign signs a digest.
func (s *Service) Sign(r wire.SignRequest, out *wire.Signature) error {
	if out.Problem = closed; s.current() != nil {
		out.Bytes, out.Problem = s.current().sign(r)
	}
	return nil
}

// Generate makes a key pair: in the token, or sealed by it where the token does not know the algorithm.
func (s *Service) Generate(r wire.GenerateRequest, out *wire.Generated) error {
	t := s.current()
	switch {
	case t == nil:
		out.Problem = closed
	case t.holds(algorithm.Key(r.Algorithm)):
		out.Public, out.Problem = t.generate(r)
	default:
		out.Public, out.Sealed, out.Problem = t.generateSealed(r)
	}
	return nil
}

// Find looks for a private key that another program made.
func (s *Service) Find(r wire.FindRequest, out *wire.Found) error {
	if out.Problem = closed; s.current() != nil {
		out.Key, out.Problem = s.current().find(r)
	}
	return nil
}

// Seal encrypts a small secret by an AES key that is made at the first time.
func (s *Service) Seal(r wire.SealRequest, out *wire.Sealed) error {
	if out.Problem = closed; s.current() != nil {
		out.Data, out.Problem = s.current().seal(r)
	}
	return nil
}

// Unseal reverses Seal.
func (s *Service) Unseal(r wire.SealRequest, out *wire.Sealed) error {
	if out.Problem = closed; s.current() != nil {
		out.Data, out.Problem = s.current().open(r)
	}
	return nil
}

// Keys lists private keys, and CSM's AES keys.
func (s *Service) Keys(r wire.KeysRequest, out *wire.Keys) error {
	if out.Problem = closed; s.current() != nil {
		*out = *s.current().list(r.Limit)
	}
	return nil
}

// Check tests the token. It signs with a different known key each time and verifies the result. Without a known key, it
// asks for random bytes.
func (s *Service) Check(_ wire.CheckRequest, out *wire.Checked) error {
	t := s.current()
	if out.Problem = closed; t != nil {
		out.Problem = t.with(t.check)
	}
	return nil
}

//go:build cgo

package module

import (
	"net/rpc"
	"os"
	"sync"
	"syscall"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// Service is the net/rpc service that the controller calls. It handles one call per session concurrently.
type Service struct {
	mu    sync.Mutex
	token *token
}

var closed = newRefusal("the token is not open")

func (s *Service) currentToken() *token {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.token
}

// Open loads the module and opens the token. It is called once.
func (s *Service) Open(r wire.OpenRequest, out *wire.Opened) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.token != nil {
		out.Problem = newRefusal("the token is open already")
		return nil
	}
	t, opened := openToken(r)
	s.token, *out = t, *opened
	if t == nil {
		return nil
	}
	return s.serveLines(r.Sessions)
}

// serveLines starts one goroutine to serve each line.
func (s *Service) serveLines(lines int) error {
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
	if out.Problem = closed; s.currentToken() != nil {
		out.Bytes, out.Problem = s.currentToken().sign(r)
	}
	return nil
}

// Generate generates a key pair in the token. If the token does not support the algorithm, it seals a software key instead.
func (s *Service) Generate(r wire.GenerateRequest, out *wire.Generated) error {
	t := s.currentToken()
	switch {
	case t == nil:
		out.Problem = closed
	case t.supportsAlgorithm(algorithm.Key(r.Algorithm)):
		out.Public, out.Problem = t.generate(r)
	default:
		out.Public, out.Sealed, out.Problem = t.generateSealed(r)
	}
	return nil
}

// Find looks for a private key that another program created.
func (s *Service) Find(r wire.FindRequest, out *wire.Found) error {
	if out.Problem = closed; s.currentToken() != nil {
		out.Key, out.Problem = s.currentToken().findForeignKey(r)
	}
	return nil
}

// Seal encrypts a small secret with an AES key, which it creates on first use.
func (s *Service) Seal(r wire.SealRequest, out *wire.Sealed) error {
	if out.Problem = closed; s.currentToken() != nil {
		out.Data, out.Problem = s.currentToken().seal(r)
	}
	return nil
}

// Unseal reverses Seal.
func (s *Service) Unseal(r wire.SealRequest, out *wire.Sealed) error {
	if out.Problem = closed; s.currentToken() != nil {
		out.Data, out.Problem = s.currentToken().unseal(r)
	}
	return nil
}

// Keys lists private keys, and CSM's AES keys.
func (s *Service) Keys(r wire.KeysRequest, out *wire.Keys) error {
	if out.Problem = closed; s.currentToken() != nil {
		*out = *s.currentToken().listKeys(r.Limit)
	}
	return nil
}

// Check tests the token. It signs with a randomly chosen known key and verifies the result. Without a known key, it
// asks for random bytes.
func (s *Service) Check(_ wire.CheckRequest, out *wire.Checked) error {
	t := s.currentToken()
	if out.Problem = closed; t != nil {
		out.Problem = t.withSession(t.checkHealth)
	}
	return nil
}

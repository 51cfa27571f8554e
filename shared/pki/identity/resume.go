package identity

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Resume enables session resumption (RFC 8446, 2.2) on a port whose peers v verifies. All servers with the same ticket
// keys accept each other's tickets. A ticket records the roots that verified the peer's chain; if the roots have
// changed, a full handshake follows. Each resumption repeats the checks of Recheck.
func Resume(c *tls.Config, v Verifier, keys func() *tls.Config) {
	c.WrapSession = func(cs tls.ConnectionState, s *tls.SessionState) ([]byte, error) {
		s.Extra = append(s.Extra, rootsMark(v.Roots()))
		return keys().EncryptTicket(cs, s)
	}
	c.UnwrapSession = func(ticket []byte, cs tls.ConnectionState) (*tls.SessionState, error) {
		s, err := keys().DecryptTicket(ticket, cs)
		if err != nil || s == nil {
			return nil, err
		}
		mark := rootsMark(v.Roots())
		for _, x := range s.Extra {
			if bytes.Equal(x, mark) {
				return s, nil
			}
		}
		return nil, nil
	}
	full := c.VerifyConnection
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		if !cs.DidResume || len(cs.PeerCertificates) == 0 {
			return full(cs)
		}
		return v.Recheck(cs.PeerCertificates)
	}
}

// rootsMark identifies a set of roots in a ticket.
func rootsMark(roots []*x509.Certificate) []byte {
	sum := digest(nil, roots)
	return append([]byte("csm roots "), sum[:]...)
}

// Recheck checks the validity period and the identity of a chain. The caller must have verified its signatures against
// the current roots.
func (v Verifier) Recheck(chain []*x509.Certificate) error {
	now := v.Now()
	for _, c := range chain {
		if now.Before(c.NotBefore) || now.After(c.NotAfter) {
			return fault.New(fault.Unauthenticated, "untrusted-peer", "the certificate of %q is not valid now", c.Subject).
				Do("connect again; a full handshake shows the reason")
		}
	}
	_, err := v.admit(chain[0])
	return err
}

// Sessions caches the newest session of a client whose servers accept each other's tickets. Owner identifies the
// client's current certificate and roots, and a session is offered only while they are unchanged.
//
// When thousands of clients connect at once, a handshake may need several attempts, so a session is offered more than
// once. The offers are limited, because a server may fail a resumption where a full handshake would succeed.
type Sessions struct {
	Owner func() [sha256.Size]byte

	mu    sync.Mutex
	owner [sha256.Size]byte
	state *tls.ClientSessionState
	uses  int
}

// maxUses is how many times a session is offered.
const maxUses = 8

func (s *Sessions) of() ownSessions { return ownSessions{s, s.Owner()} }

// Get implements tls.ClientSessionCache.
func (s *Sessions) Get(key string) (*tls.ClientSessionState, bool) { return s.of().Get(key) }

// Put implements tls.ClientSessionCache.
func (s *Sessions) Put(key string, state *tls.ClientSessionState) { s.of().Put(key, state) }

// ForDial returns the configuration for one dial. Sessions from that dial belong to the client's identity as of now,
// even if it changes before they arrive.
func ForDial(c *tls.Config) *tls.Config {
	if s, ok := c.ClientSessionCache.(*Sessions); ok {
		c = c.Clone()
		c.ClientSessionCache = s.of()
	}
	return c
}

// ownSessions is a view of Sessions for one owner.
type ownSessions struct {
	all   *Sessions
	owner [sha256.Size]byte
}

// Get implements tls.ClientSessionCache. It ignores the server name.
func (s ownSessions) Get(string) (*tls.ClientSessionState, bool) {
	now, all := s.all.Owner(), s.all
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.state == nil || all.owner != now || s.owner != now {
		return nil, false
	}
	state := all.state
	if all.uses++; all.uses == maxUses {
		all.state = nil
	}
	return state, true
}

// Put implements tls.ClientSessionCache. It ignores nil, with which crypto/tls evicts a session after a failed
// handshake: an overloaded or leaderless controller fails thousands of handshakes. maxUses evicts the session instead.
func (s ownSessions) Put(_ string, state *tls.ClientSessionState) {
	if state == nil {
		return
	}
	all := s.all
	all.mu.Lock()
	defer all.mu.Unlock()
	all.owner, all.state, all.uses = s.owner, state, 0
}

// Mark hashes a client's chain and roots, for Sessions.Owner.
func Mark(chain, roots []*x509.Certificate) [sha256.Size]byte { return digest(chain, roots) }

package agentapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// SystemCA is the part of *systemca.Rotations that this package needs.
type SystemCA interface {
	DesiredRoots(ctx context.Context) (systemca.DesiredRoots, error)
	IsHeld(ctx context.Context) (bool, error)
	ReportSightings(ctx context.Context, by string, keep bool, seen []systemca.Sighting) error
}

// sentRoots records what a stream has sent about the system CA, so that it sends it only once. Only the stream's
// goroutine uses it.
type sentRoots struct {
	bundle [sha256.Size]byte
	signer string
}

// A recordedSighting is what the state has recorded about a session: the roots that the agent reported, and during
// which rotation.
type recordedSighting struct {
	rotation string
	trusts   *[][]byte
	at       time.Time
}

// sightingInterval is the interval at which a session is reported again, in case the state has lost the record.
const sightingInterval = 30 * time.Second

// renewalPause times the number of agents is the period over which they all renew. That is 50 renewals a second.
const renewalPause = 20 * time.Millisecond

// shortestSpan is the minimum length of that period.
const shortestSpan = 2 * time.Second

// ApplyDesiredRoots does the agent port's part of a system CA rotation. It records the status of the agents connected here, wakes
// the streams that need an update, and ends those whose root is retired.
func (s *Server) ApplyDesiredRoots(ctx context.Context, w systemca.DesiredRoots) error {
	seen, noted := s.reviewSessions(w)
	if s.SystemCA == nil {
		return nil
	}
	if err := s.SystemCA.ReportSightings(ctx, s.Controller, false, seen); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for x, n := range noted {
		x.noted = n
	}
	return nil
}

// reviewSessions wakes or ends the streams that differ from w, and returns the sightings that are due.
func (s *Server) reviewSessions(w systemca.DesiredRoots) ([]systemca.Sighting, map[*session]recordedSighting) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var seen []systemca.Sighting
	noted := map[*session]recordedSighting{}
	now := s.Clock.Now()
	for node, x := range s.sessions {
		if x.checked != w.Signers && s.checkNotRetired(x.cert) != nil {
			close(x.retired)
			delete(s.sessions, node)
			continue
		}
		x.checked = w.Signers
		said := x.trusts.Load()
		trusts := *said
		if w.Running && (x.noted.rotation != w.Rotation || x.noted.trusts != said || now.Sub(x.noted.at) > sightingInterval) {
			noted[x] = recordedSighting{w.Rotation, said, now}
			seen = append(seen, systemca.Sighting{Identity: x.id.String(), Leaf: sha256.Sum256(x.cert.Raw), Trusts: trusts})
		}
		if !sameRoots(trusts, w.Sums) || mustRenew(x, w) {
			poke(x.system)
		}
	}
	return seen, noted
}

// pushSystemCA tells the agent which roots to trust, and asks it to renew when the signing root changes.
func (p *pusher) pushSystemCA(ctx context.Context) error {
	if p.s.SystemCA == nil {
		return nil
	}
	w, err := p.s.SystemCA.DesiredRoots(ctx)
	if err != nil || w.Signing == nil {
		return err
	}
	if sameRoots(*p.x.trusts.Load(), w.Sums) && !mustRenew(p.x, w) {
		return nil
	}
	if held, err := p.s.SystemCA.IsHeld(ctx); err != nil || held {
		return err
	}
	c, send := &agentv1.Control{}, false
	if !sameRoots(*p.x.trusts.Load(), w.Sums) {
		h := sha256.New()
		for _, i := range w.Bundle {
			c.Bundle = append(c.Bundle, i.Certificate.Raw)
			h.Write(i.Certificate.Raw)
		}
		sum := [sha256.Size]byte(h.Sum(nil))
		send = sum != p.x.sent.bundle
		p.x.sent.bundle = sum
	}
	if mustRenew(p.x, w) && p.x.sent.signer != w.Signing.Name {
		p.x.sent.signer, send = w.Signing.Name, true
		c.RenewWithinMs = max(shortestSpan, time.Duration(w.Agents)*renewalPause).Milliseconds()
	}
	if !send {
		return nil
	}
	return p.sendControl(c)
}

// mustRenew reports whether an agent must renew now.
func mustRenew(x *session, w systemca.DesiredRoots) bool {
	return w.Moves(systemca.Agents) && w.Due(x.id.String(), x.cert)
}

// sameRoots reports whether an agent trusts exactly the wanted roots.
func sameRoots(trusts, wanted [][]byte) bool {
	if len(trusts) != len(wanted) {
		return false
	}
	for _, sum := range wanted {
		if !slices.ContainsFunc(trusts, func(t []byte) bool { return bytes.Equal(t, sum) }) {
			return false
		}
	}
	return true
}

// checkNotRetired refuses a leaf whose root is no longer trusted. The handshake accepted it only so that the agent can learn
// why.
func (s *Server) checkNotRetired(leaf *x509.Certificate) error {
	if len(s.RetiredRoots()) == 0 {
		return nil
	}
	for _, r := range s.roots() {
		if leaf.CheckSignatureFrom(r) == nil {
			return nil
		}
	}
	return errRetired()
}

func errRetired() *fault.Error {
	return fault.New(fault.Unauthenticated, "identity-retired",
		"the identity of this agent is of a root of the system CA that is trusted no more")
}

// withRejoinRemedy adds the remedy to err, with the node's name if it is known.
func (s *Server) withRejoinRemedy(ctx context.Context, err error, uid string, incarnation uint64) error {
	name := "NODE"
	if c, known := s.Fleet.Caller(ctx, uid, incarnation); known == nil {
		name = resource.Last(c.Cluster) + "/" + resource.Last(c.Node)
	}
	return fault.From(err).Do("run `csm cluster join-command %s --rejoin`, "+
		"put its token into join.file and its pin into agent.yaml, delete identity.json, and start csm-agent", name)
}

package server

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agentapi"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/tlstickets"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// unsealLoop opens the keyring as soon as a data key is wrapped to this controller, and again whenever wraps change.
func (s *Server) unsealLoop(ctx context.Context) error {
	w := s.dom.store.Watch("system/")
	defer w.Close()
	// Reopen an open keyring only when the keys change. Each time decrypts every key, and every agent that joins
	// changes "system/".
	keys := s.dom.store.Watch(keyring.DEKs, keyring.KEKs, resource.Controller(""))
	defer keys.Close()
	reported := false
	for {
		retry := time.Minute
		err := s.dom.keyring.Unseal(ctx)
		switch {
		case err == nil && !reported:
			if err = s.dom.node.ReportUnsealed(ctx); err == nil {
				reported = true
				s.log.Info("keyring open")
			} else {
				retry = 2 * time.Second
			}
		case fault.HasReason(err, "not-wrapped"), fault.HasReason(err, "kek-sealed"):
			s.log.Debug("the keyring cannot be opened yet", "why", err)
		case err != nil:
			s.log.Warn("failed to open the keyring", "error", err)
			retry = 5 * time.Second
		}
		if reported {
			retry = time.Hour
		}
		wake := w
		if reported && err == nil {
			wake = keys
		}
		if !wait(ctx, wake.C(), retry) {
			return nil
		}
	}
}

// withoutLeader is how long this controller may be cut off from a leader before its agents are sent to another one, which
// may have a quorum.
const withoutLeader = 20 * time.Second

// agentsLoop sends agents to other controllers when this one has been without a leader for too long.
func (s *Server) agentsLoop(ctx context.Context, agents *agentapi.Server) error {
	for wait(ctx, nil, withoutLeader/4) {
		if age := s.dom.node.Age(); age > withoutLeader {
			if n := agents.SendAway(); n > 0 {
				s.log.Warn("no leader: sending agents to other controllers", "agents", n)
			}
		}
	}
	return nil
}

// sealedPause is the retry interval for loading session ticket keys while the keyring is sealed. It is short because
// thousands of agents may be waiting.
const sealedPause = 100 * time.Millisecond

// ticketLoop loads the session ticket keys from the state, and rotates them if this controller is the leader.
func (s *Server) ticketLoop(ctx context.Context) error {
	w := s.dom.store.Watch(tlstickets.Name)
	defer w.Close()
	for ok := true; ok; {
		retry := time.Minute
		if !s.dom.keyring.Unsealed() {
			retry = sealedPause
		} else if err := s.dom.tickets.Load(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("failed to load session ticket keys", "error", err)
		} else if s.dom.node.IsLeader() {
			if err := s.dom.tickets.Turn(ctx); err != nil && ctx.Err() == nil {
				s.log.Warn("failed to rotate the session ticket key", "error", err)
				retry = 5 * time.Second
			}
		}
		if !s.dom.tickets.Shared() { // this controller may soon be elected and must then create the first key
			retry = min(retry, 2*time.Second)
		}
		ok = wait(ctx, w.C(), retry)
	}
	return nil
}

// wait blocks until wake is signalled, d has passed or ctx is done. It returns false if ctx is done.
func wait(ctx context.Context, wake <-chan struct{}, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-wake:
	case <-t.C:
	}
	return true
}

// identityRetry is the retry interval for a step that other controllers wait for. The loop cannot rely on a state
// change to wake it.
const identityRetry = 2 * time.Second

// identityLoop renews this controller's certificate at two thirds of its life and follows the system bundle.
func (s *Server) identityLoop(ctx context.Context) error {
	w := s.dom.store.Watch("system/")
	defer w.Close()
	for {
		next := 12 * time.Hour
		if err := s.followBundle(ctx); err != nil {
			s.log.Warn("failed to follow the system bundle; trying again", "error", err)
			next = identityRetry
		}
		moves, err := s.hasTurn(ctx)
		if err != nil {
			s.log.Warn("failed to read which root signs identities; trying again", "error", err)
			next = identityRetry
		}
		if due := s.id.leaf().NotBefore.Add(identityRenewAt); moves || time.Now().After(due) {
			if err := s.renewIdentity(ctx); err != nil {
				s.log.Warn("failed to renew this controller's certificate; trying again", "not_after", s.id.leaf().NotAfter, "error", err)
				next = min(next, time.Minute)
				if moves || time.Now().After(s.id.leaf().NotAfter) {
					// Retry soon: agents and administrators reject an expired certificate, and a rotation waits for
					// this controller.
					next = identityRetry
				}
			}
		} else {
			next = min(next, time.Until(due)+time.Second)
		}
		if !wait(ctx, w.C(), next) {
			return nil
		}
	}
}

// followBundle applies the trusted roots and cross-certificates in the state to every listener and dialler.
func (s *Server) followBundle(ctx context.Context) error {
	w, err := s.dom.systemCA.DesiredRoots(ctx)
	if err != nil {
		return err
	}
	bundle, err := s.dom.authorities.SystemBundle(ctx)
	if err != nil {
		return err
	}
	var cross []*x509.Certificate
	if len(w.Cross) > 0 {
		if cross, err = parseAll(w.Cross); err != nil {
			return err
		}
	}
	now := s.id.current.Load()
	if len(bundle) == 0 || slices.EqualFunc(bundle, now.bundle, (*x509.Certificate).Equal) &&
		slices.EqualFunc(cross, now.cross, (*x509.Certificate).Equal) {
		return nil
	}
	chain, _, err := s.id.dir.readChain()
	if err != nil {
		return err
	}
	s.log.Info("the system bundle changed", "certificates", len(bundle))
	return s.id.follow(chain, bundle, cross)
}

// hasTurn reports whether this controller must now get an identity from another root.
func (s *Server) hasTurn(ctx context.Context) (bool, error) {
	w, err := s.dom.systemCA.DesiredRoots(ctx)
	if err != nil || !w.Moves(resource.Controller(s.in.Name)) {
		return false, err
	}
	return w.Due(identity.ControllerID(s.in.trustDomain(), s.in.Name).String(), s.id.leaf()), nil
}

func (s *Server) renewIdentity(ctx context.Context) error {
	csr, err := certificate.NewRequest(s.id.key, certificate.Names{})
	if err != nil {
		return err
	}
	serial := s.id.leaf().SerialNumber.Bytes()
	chain, bundle, err := s.issueController(ctx, s.in.Name, csr, "renew-"+hex.EncodeToString(serial[:min(len(serial), 12)]))
	if err != nil {
		return err
	}
	return s.id.replace(chain, bundle)
}

// signController signs the request of an approved joining controller. The request ID is derived from the key, so a
// retry gets the same certificate.
func (s *Server) signController(ctx context.Context, name string, csr []byte) (chain, bundle [][]byte, err error) {
	req, err := certificate.ParseTLSRequest(csr)
	if err != nil {
		return nil, nil, err
	}
	key, err := keyHash(req.PublicKey)
	if err != nil {
		return nil, nil, err
	}
	return s.issueController(ctx, name, csr, "join-"+hex.EncodeToString(key[:16]))
}

func (s *Server) issueController(ctx context.Context, name string, csr []byte, requestID string) (chain, bundle [][]byte, err error) {
	id := identity.ControllerID(s.in.trustDomain(), name)
	return s.dom.issuance.IssueIdentity(ctx, id, csr, id.String(), requestID)
}

package server

import (
	"context"
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agentapi"
	"github.com/cassandra-security-manager/csm/controller/pki/systemca"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// systemCALoop runs this controller's part of a system CA rotation. It reports what it observes of the other
// controllers and the connected agents, and sends those agents their instructions. On the leader it also checks whether
// the rotation can advance.
func (s *Server) systemCALoop(ctx context.Context, agents *agentapi.Server) error {
	for wait(ctx, nil, time.Second) {
		if err := s.systemCATick(ctx, agents); err != nil && ctx.Err() == nil {
			s.log.Warn("failed to serve the rotation of the system CA", "error", err)
		}
	}
	return nil
}

func (s *Server) systemCATick(ctx context.Context, agents *agentapi.Server) error {
	seen := s.dom.systemCA.Used()
	w, err := s.dom.systemCA.DesiredRoots(ctx)
	if err != nil {
		return err
	}
	if err := agents.Succeed(ctx, w); err != nil || !w.Running {
		return err
	}
	for _, p := range s.dom.node.Prove(ctx) {
		seen = append(seen, systemca.Sighting{Identity: identity.ControllerID(s.in.trustDomain(), p.Name).String(),
			Leaf: p.Leaf, Trusts: p.Trusts})
	}
	if err := s.dom.systemCA.Saw(ctx, s.in.Name, true, seen); err != nil {
		return err
	}
	if !s.dom.node.IsLeader() {
		return nil
	}
	return s.dom.systemCA.Watch(ctx)
}

// retiredRoots returns the former system roots. The agents' port recognises them only to report that they are retired.
func (s *Server) retiredRoots() []*x509.Certificate {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	w, err := s.dom.systemCA.DesiredRoots(ctx)
	if err != nil {
		return nil
	}
	return w.Retired
}

package upkeep

import (
	"context"
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// systemCALoop runs this controller's part of a system CA rotation. It reports what it observes of the other
// controllers and the connected agents, and sends those agents their instructions. On the leader it also checks whether
// the rotation can advance.
func (u *Upkeep) systemCALoop(ctx context.Context, agents *agentapi.Server) error {
	for wait(ctx, nil, time.Second) {
		if err := u.systemCATick(ctx, agents); err != nil && ctx.Err() == nil {
			u.Logger.Warn("failed to serve the rotation of the system CA", "error", err)
		}
	}
	return nil
}

func (u *Upkeep) systemCATick(ctx context.Context, agents *agentapi.Server) error {
	seen := u.Domain.SystemCA.TakeSightings()
	if held, err := u.Domain.SystemCA.IsHeld(ctx); err != nil || held {
		return err
	}
	w, err := u.Domain.SystemCA.DesiredRoots(ctx)
	if err != nil {
		return err
	}
	if err := agents.ApplyDesiredRoots(ctx, w); err != nil || !w.Running {
		return err
	}
	for _, p := range u.Node.Prove(ctx) {
		seen = append(seen, systemca.Sighting{Identity: identity.ControllerID(u.Installation.TrustDomain(), p.Name).String(),
			Leaf: p.Leaf, Trusts: p.Trusts})
	}
	if err := u.Domain.SystemCA.ReportSightings(ctx, u.Installation.Name, true, seen); err != nil {
		return err
	}
	if !u.Node.IsLeader() {
		return nil
	}
	return u.Domain.SystemCA.Watch(ctx)
}

// RetiredRoots returns the former system roots. The agents' port recognises them only to report that they are retired.
func (u *Upkeep) RetiredRoots() []*x509.Certificate {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	w, err := u.Domain.SystemCA.DesiredRoots(ctx)
	if err != nil {
		return nil
	}
	return w.Retired
}

package authority

import (
	"context"
	"crypto/rand"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const namedResponders = `
CREATE TABLE named_responders (
  public_id TEXT PRIMARY KEY
) STRICT, WITHOUT ROWID;
`

func nameResponder(a *state.Apply, c *clusterv1.NameResponder) (*clusterv1.Empty, error) {
	var exists bool
	if err := a.QueryRow(`SELECT EXISTS (SELECT 1 FROM issuers WHERE public_id = ?)`, c.PublicId).Scan(&exists); err != nil {
		return nil, err
	}
	if exists {
		return nil, fault.New(fault.Refused, "issuer-exists",
			"the addresses of issuer %.64s stand in its certificates and never change", c.PublicId).Do("make another issuer")
	}
	_, err := a.Exec(`INSERT INTO named_responders (public_id) VALUES (?) ON CONFLICT DO NOTHING`, c.PublicId)
	return &clusterv1.Empty{}, err
}

// proposeResponder makes a new issuer name the OCSP responder, if this controller is configured for that. If the
// issuer's creation fails, the leftover row refers to an unused key.
func (s *Authorities) proposeResponder(ctx context.Context, p state.Proposal) error {
	var i *clusterv1.IssuerRecord
	switch c := p.Command.(type) {
	case *clusterv1.CreateAuthority:
		if c.Name != SystemName { // system identities are checked against the state
			i = c.Root
		}
	case *clusterv1.CreateIssuer:
		i = c.Issuer
	}
	if !s.options.NameResponder || len(i.GetBaseUrls()) == 0 {
		return nil
	}
	// Do not use the request's idempotency key: a repeated request generates another key, with another public ID.
	_, err := s.log.Propose(ctx,
		state.Proposal{ID: rand.Text(), Actor: p.Actor, Tenant: p.Tenant, Reason: "its certificates name the OCSP responder",
			Command: &clusterv1.NameResponder{PublicId: i.PublicId}})
	return err
}

package issuance

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
)

// Rehearse runs the checks of Issue as of a future time: templates, policies, the issuer's constraints and its lifetime,
// which ends at issuerEnd. It returns when the certificate would expire. It signs, records and logs nothing.
func (s *Issuance) Rehearse(ctx context.Context, r Request, at time.Time, i *authority.Issuer, issuerEnd time.Time) (time.Time, error) {
	r.rehearsedAt = at
	o, err := s.newOrder(ctx, &r)
	if err != nil {
		return time.Time{}, err
	}
	if _, err := s.chainAbove(ctx, i, o); err != nil {
		return time.Time{}, err
	}
	return o.template.notAfter(o.validity, at, issuerEnd)
}

// CheckRules runs the templates and policies on a request, as Issue would now. It signs, records and logs nothing.
func (s *Issuance) CheckRules(ctx context.Context, r Request) error {
	r.rehearsedAt = s.clock.Now()
	_, err := s.newOrder(ctx, &r)
	return err
}

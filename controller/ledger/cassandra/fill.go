package cassandra

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var _ ledger.BodySource = (*Store)(nil)

// optionalWait keeps a ring that hangs from delaying a revocation for long.
const optionalWait = 3 * time.Second

// Fill implements ledger.BodySource for the bodies that have left through the outbox.
func (s *Store) Fill(ctx context.Context, missing []*ledger.Certificate) error {
	remote, sums, err := s.locate(ctx, missing)
	if err != nil || len(remote) == 0 {
		return err
	}
	optional := ledger.BodiesAreOptional(ctx)
	if optional {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, optionalWait)
		defer cancel()
	}
	found, err := s.read(ctx, sums)
	if err != nil && !optional {
		return err
	}
	for i, c := range remote {
		der, intact := found[string(sums[i])]
		if !intact && !optional {
			return incomplete("the certificate %s is missing or damaged on Cassandra", c.Name)
		}
		c.DER, c.Withheld = der, der == nil
	}
	return nil
}

// locate returns the certificates that Cassandra holds, and their fingerprints. It reads each row again, because a
// migration may have returned the body since the caller read it.
func (s *Store) locate(ctx context.Context, missing []*ledger.Certificate) (remote []*ledger.Certificate, sums [][]byte, err error) {
	err = s.State.View(ctx, func(ctx context.Context, q state.Querier) error {
		status, err := outbox.ReadStatus(ctx, q)
		if err != nil || status.Since.IsZero() {
			return err
		}
		for _, c := range missing {
			sum, err := hex.DecodeString(resource.Last(c.Name))
			if err != nil {
				return err
			}
			r, inState, err := outbox.Find(ctx, q, sum)
			switch {
			case err != nil:
				return err
			case r.Sealed:
			case len(r.DER) > 0:
				c.DER = r.DER
			case inState && r.Seq > status.CertificatesThrough:
				c.Withheld = true
			case inState || status.Phase != outbox.Embedded: // the archive may just have taken the row
				remote, sums = append(remote, c), append(sums, sum)
			}
		}
		return nil
	})
	return remote, sums, err
}

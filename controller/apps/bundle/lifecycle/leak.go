package lifecycle

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// checkLeak refuses a successor with a key of the leaked files. Where certificates log in, the thief could use it.
func (s *Service) checkLeak(ctx context.Context, o Order) error {
	if !o.Leaked {
		return nil
	}
	if !s.Store.InForce(state.Release13) {
		return state.NotUpgraded("reporting a leak needs a finalized upgrade; until then, renew the bundle and revoke its old version")
	}
	if o.CSR == nil {
		return nil
	}

	request, err := certificate.ParseTLSRequest(o.CSR)
	if err != nil {
		return err
	}
	key := sha256.Sum256(request.RawSubjectPublicKeyInfo)
	withKey, err := holder.WithKey(resource.Segment(o.Name, "tenants"), hex.EncodeToString(key[:])).Versions(ctx, s.Store)
	if err != nil {
		return fmt.Errorf("find the versions with the request's key: %w", err)
	}

	for _, v := range withKey {
		if v.Bundle == o.Name {
			return fault.New(fault.Refused, "key-compromised", "the request has the key of version %d, which has leaked", v.Number).
				Do("make a new key pair, or leave out --csr")
		}
	}
	return nil
}

func (s *Service) reportLeak(ctx context.Context, d *Draft, successor uint32) error {
	return s.propose(ctx, d.Name, d.Actor, &clusterv1.ReportBundleLeak{Name: d.Name, Successor: successor, OverlapMs: d.Overlap.Milliseconds()})
}

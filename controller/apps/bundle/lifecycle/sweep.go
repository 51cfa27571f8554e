package lifecycle

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const systemActor = "system"

// Sweep starts to end the versions whose time is over, and finishes those whose role has ended. The leader runs it.
func (s *Service) Sweep(ctx context.Context) error {
	due, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		if restore, err := restored.Read(ctx, q); err != nil || restore.Held { // it may have been renewed after the backup
			return false, err
		}
		now := s.Clock.Now()
		return bundle.AnyDue(ctx, q, now, s.Store.SteadyTime(now))
	})
	if err == nil && due {
		_, err = s.Log.Propose(ctx, state.Proposal{Command: &clusterv1.ExpireBundles{}, Actor: systemActor})
	}
	if err != nil {
		return err
	}
	ending, err := state.Read(ctx, s.Store, bundle.ListEnding)
	for _, b := range ending {
		if !tenantscope.Covers(ctx, b.Name) {
			continue
		}
		for _, v := range b.Versions {
			err = errors.Join(err, s.finish(ctx, b, v))
		}
	}
	return err
}

// finish revokes a version's certificate at once, and records the end when the nodes refuse its role.
func (s *Service) finish(ctx context.Context, b bundle.Bundle, v bundle.Version) error {
	var revoke bool
	role, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (role database.Role, err error) {
		if revoke, err = s.needsRevocation(ctx, q, b, v); err != nil {
			return role, err
		}
		return database.ReadRole(ctx, q, b.Cluster, v.Role)
	})
	neverMade := fault.Is(err, fault.NotFound)
	if err != nil && !neverMade {
		return err
	}
	if revoke { // the end of the version is already decided
		err := s.revokeCertificates(approval.Exempt(ctx), v)
		if err != nil && !fault.Is(err, fault.NotFound) { // the ledger archives expired certificates
			return err
		}
	}
	if !neverMade && role.State != database.Ended {
		return nil
	}
	return s.propose(ctx, b.Name, systemActor, &clusterv1.FinishBundleVersion{Name: b.Name, Number: v.Number})
}

// revokeCertificates also revokes those from self-renewals, which share its lineage, or its key and subject. The recorded
// certificate comes last, because its revocation marks this work as done.
func (s *Service) revokeCertificates(ctx context.Context, v bundle.Version) error {
	recorded, err := s.Ledger.Get(ledger.OptionalBodies(ctx), v.Certificate)
	if err != nil {
		return err
	}

	why := ledger.CessationOfOperation
	if v.Leaked {
		why = ledger.KeyCompromise
	}
	if err := s.revokeRenewals(ctx, recorded, why); err != nil {
		return fmt.Errorf("revoke the renewals of %s: %w", recorded.Name, err)
	}
	sameKey, _, err := s.Ledger.List(ledger.OptionalBodies(ctx), ledger.Filter{Tenant: recorded.Tenant, Key: recorded.KeySHA256,
		State: ledger.Active, ExpiresAfter: s.Clock.Now()}, ledger.Page{Size: 1000})
	others := slices.DeleteFunc(sameKey, func(c ledger.Certificate) bool {
		return c.Name == recorded.Name || c.Subject == "" || c.Subject != recorded.Subject
	})
	for _, c := range append(others, *recorded) {
		if err == nil {
			_, err = s.Issuance.Revoke(ctx, c.Name, why, systemActor)
		}
	}
	return err
}

func (s *Service) revokeRenewals(ctx context.Context, recorded *ledger.Certificate, why ledger.Reason) error {
	if recorded.Archived {
		return nil
	}
	names, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		lineage, err := holder.LineageOf(ctx, q, recorded.Name)
		if err != nil {
			return nil, err
		}
		return lineage.Valid(ctx, q, s.Clock.Now())
	})
	if err != nil {
		return err
	}

	names = slices.DeleteFunc(names, func(name string) bool { return name == recorded.Name })
	_, err = s.Issuance.RevokeAll(ctx, recorded.Tenant, names, why, systemActor)
	return err
}

// needsRevocation reports whether a version has a certificate that is not revoked yet. One that has expired needs none.
// The certificate of a temporary bundle outlives its version.
func (s *Service) needsRevocation(ctx context.Context, q state.Querier, b bundle.Bundle, v bundle.Version) (bool, error) {
	if v.Certificate == "" || !b.Temporary() && !s.Clock.Now().Before(v.NotAfter) {
		return false, nil
	}
	sum, err := hex.DecodeString(resource.Last(v.Certificate))
	if err != nil {
		return false, err
	}
	revoked, err := lookup.IsRevoked(ctx, q, sum)
	return !revoked, err
}

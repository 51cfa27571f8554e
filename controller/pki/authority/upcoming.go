package authority

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// End says when an issuer's certificate, revocation lists and OCSP signer expire.
type End struct {
	Authority, Issuer string
	Kind              Kind
	Region            string
	NotAfter          time.Time
	// Foreign says that the CA that signed it is not here. Succeeded: a newer issuing CA signs for its region.
	Foreign, Succeeded bool
	// VaultParent is that of the issuer.
	VaultParent string
	// Lists and Deltas are for the complete and the delta list that ends first, Signer is for the certificate of the OCSP signer. They are
	// missing for the CA of another company.
	Lists, Deltas, Signer Due
	// Refusal is why this controller signs neither, whatever its keys can do: it was removed, its state is old, or its clock is wrong.
	Refusal error
}

// Due is when something that an issuer signs must be replaced.
type Due struct {
	// At is zero when it could not be made. Unsigned is set then if the issuer's key is out of reach, and not on a sealed controller.
	At       time.Time
	Unsigned bool
}

func dueOf(at time.Time, err error) Due {
	if err != nil {
		return Due{Unsigned: !fault.HasReason(err, "sealed")}
	}
	return Due{At: at}
}

// Ends lists the active issuers of all authorities, except shredded ones. It first signs the lists and signers that are
// due, as a request would.
func (s *Authorities) Ends(ctx context.Context) ([]End, error) {
	var authorities []Authority
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		authorities, err = read(ctx, q, `1 = 1`)
		return err
	})
	var out []End
	for _, a := range authorities {
		for k := range a.Issuers {
			i := &a.Issuers[k]
			if i.State != Active || i.Shredded() {
				continue
			}
			e := End{Authority: a.Name, Issuer: i.Name, Kind: i.Kind, Region: i.Region, NotAfter: i.Certificate.NotAfter,
				VaultParent: i.VaultParent,
				Foreign:     i.external() || i.Kind == Issuing && !a.underOwnRoot(i), Succeeded: i.Kind == Issuing && !a.signs(i)}
			if !i.external() {
				e.Lists, e.Deltas = dueOf(s.firstUpdate(ctx, i, false)), dueOf(s.firstUpdate(ctx, i, true))
				e.Signer = dueOf(s.SignerEnd(ctx, i.PublicID))
				e.Refusal = s.maySignStatus()
			}
			out = append(out, e)
		}
	}
	return out, err
}

// Active are the active issuers of every authority, the system's too, whose keys the system holds.
func (s *Authorities) Active(ctx context.Context) (out []Issuer, err error) {
	err = s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		all, err := read(ctx, q, `1 = 1`)
		for _, a := range all {
			for _, i := range a.Issuers {
				if i.State == Active && !i.external() && !i.Shredded() {
					out = append(out, i)
				}
			}
		}
		return err
	})
	return out, err
}

// UnblockedKeys counts the keys that were revoked as compromised and still get certificates, because the upgrade is not finalized.
func (s *Authorities) UnblockedKeys(ctx context.Context) (n int, err error) {
	err = s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		n, err = ledger.UnblockedKeys(ctx, q)
		return err
	})
	return n, err
}

// firstUpdate is when the first list of an issuer must be replaced.
func (s *Authorities) firstUpdate(ctx context.Context, i *Issuer, delta bool) (first time.Time, err error) {
	for shard := range i.Lists() {
		l, err := s.list(ctx, i, shard, delta, false)
		if err != nil {
			return first, err
		}
		if shard == 0 || l.NextUpdate.Before(first) {
			first = l.NextUpdate
		}
	}
	return first, nil
}

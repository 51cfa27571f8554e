package revocation

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation/ocsp"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// End says when an issuer's certificate, revocation lists and OCSP signer expire.
type End struct {
	Authority, Issuer string
	Kind              authority.Kind
	Region            string
	NotAfter          time.Time
	// Foreign says that the CA that signed it is not here. Succeeded: a newer issuing CA signs for its region.
	Foreign, Succeeded bool
	// Pinned says that CSM has no key of the authority, which signs through a signer.
	Pinned bool
	// VaultParent is that of the issuer.
	VaultParent string
	// Lists and Deltas are for the complete and the delta list that ends first, Signer is for the certificate of the OCSP signer. They are
	// missing for the CA of another company, and for one that has expired.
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
		return Due{Unsigned: !fault.HasReason(err, "sealed") && !fault.HasReason(err, keyring.ReasonElsewhere)}
	}
	return Due{At: at}
}

// endsKeptFor is how long the ends of an unchanged authority are reused. Lists and signers are due hours before they end.
const endsKeptFor = time.Minute

// Ends lists the active issuers of all authorities, except shredded ones. It first signs the lists and signers that are
// due, as a request would.
func (s *Publisher) Ends(ctx context.Context) ([]End, error) {
	names, err := s.authorities.Names(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the authorities: %w", err)
	}
	if s.maySignStatus() != nil {
		s.ends.Clear()
	}

	now := s.clock.Now()
	return s.ends.Collect(names, now, func(name string) ([]End, time.Time, error) {
		a, err := s.authorities.Get(ctx, name)
		if err != nil {
			return nil, now, err
		}

		ends, settled := s.endsOf(ctx, a)
		if !settled {
			return ends, now, nil
		}
		return ends, now.Add(endsKeptFor), nil
	})
}

// endsOf also reports whether all is signed and current. Otherwise the next call tries again, so a repair shows at once.
func (s *Publisher) endsOf(ctx context.Context, a *authority.Authority) (out []End, settled bool) {
	now, settled := s.clock.Now(), true
	for k := range a.Issuers {
		i := &a.Issuers[k]
		if i.State != authority.Active || i.Shredded() {
			continue
		}

		e := End{Authority: a.Name, Issuer: i.Name, Kind: i.Kind, Region: i.Region, NotAfter: i.Certificate.NotAfter,
			VaultParent: i.VaultParent, Pinned: a.HasNoKey(),
			Foreign:   i.External() || i.Kind == authority.Issuing && !a.UnderOwnRoot(i),
			Succeeded: i.Kind == authority.Issuing && !a.Signs(i) || i.Kind == authority.Peer} // a peer CA ends with its root
		if i.Kind == authority.Intermediate && a.HasNoKey() { // its owner replaces it, and nodes order before their chain ends
			e.Succeeded = true
		}
		if !i.External() && now.Before(e.NotAfter) {
			e.Lists, e.Deltas = dueOf(s.firstUpdate(ctx, i, false)), dueOf(s.firstUpdate(ctx, i, true))
			e.Signer = dueOf(s.SignerEnd(ctx, i.PublicID))
			e.Refusal = s.maySignStatus()
			settled = settled && e.Refusal == nil && e.Lists.inFirstHalf(now, CRLValidity) &&
				e.Deltas.inFirstHalf(now, CRLValidity/deltaLives) && e.Signer.inFirstHalf(now, ocsp.SignerLife)
		}
		out = append(out, e)
	}
	return out, settled
}

func (d Due) inFirstHalf(now time.Time, life time.Duration) bool {
	return d.At.After(now.Add(life / 2))
}

// firstUpdate is when the first list of an issuer must be replaced.
func (s *Publisher) firstUpdate(ctx context.Context, i *authority.Issuer, delta bool) (first time.Time, err error) {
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

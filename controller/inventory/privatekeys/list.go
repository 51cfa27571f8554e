package privatekeys

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// List returns all keys, those of CAs first.
func List(ctx context.Context, q state.Querier) ([]PrivateKey, error) {
	issuers, err := authority.ReadIssuers(ctx, q, `1 = 1`)
	if err != nil {
		return nil, fmt.Errorf("read the CAs: %w", err)
	}
	unused, err := unusedKeys(ctx, q, issuers)
	if err != nil {
		return nil, fmt.Errorf("read the unused keys: %w", err)
	}
	keks, err := keyring.ReadKEKStatuses(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("read the key-encryption keys: %w", err)
	}
	others, err := countKeys(ctx, q)
	if err != nil {
		return nil, err
	}

	all := slices.Concat(ofIssuers(issuers), unused, ofControllers(keks), others)
	for i := range all {
		all[i].Reason = reason(all[i])
	}
	return all, nil
}

// ForTenant returns a tenant's keys, and one entry for each purpose and place of the system's keys in use. It names no controller.
func ForTenant(all []PrivateKey, tenant string) (out []PrivateKey) {
	for _, k := range all {
		switch owner := resource.Segment(k.Owner, "tenants"); {
		case owner == tenant:
			out = append(out, k)
		case owner != "", k.Purpose == UnusedCA, k.Detail == string(authority.Retired):
		default:
			if k = (PrivateKey{Owner: "system", Purpose: k.Purpose, Place: k.Place, Reason: k.Reason}); !slices.Contains(out, k) {
				out = append(out, k)
			}
		}
	}
	return out
}

// ShortOwner returns the IDs in the owner's name without the tenant's, such as "prod/eu-west-1".
func (k PrivateKey) ShortOwner() string {
	var ids []string
	for i, segment := range strings.Split(k.Owner, "/") {
		if i > 1 && i%2 == 1 {
			ids = append(ids, segment)
		}
	}
	return cmp.Or(strings.Join(ids, "/"), resource.Last(k.Owner))
}

var purposeOfKind = map[authority.Kind]Purpose{authority.Root: RootCA, authority.Issuing: IssuingCA, authority.Peer: PeerCA}

func ofIssuers(issuers []authority.Issuer) (out []PrivateKey) {
	for _, i := range issuers {
		k := PrivateKey{Owner: i.Name, Purpose: purposeOfKind[i.Kind], Place: External, Count: 1}
		if i.Authority == authority.SystemName {
			k.Purpose = SystemCA
		}
		if i.State != authority.Active {
			k.Detail = string(i.State)
		}

		if len(i.Places) == 0 {
			out = append(out, k)
		}
		for _, p := range i.Places {
			k.Place, k.Algorithm = PlaceOf(p), string(p.Algorithm)
			out = append(out, k)
		}
	}

	slices.SortStableFunc(out, func(a, b PrivateKey) int { return strings.Compare(resource.Parent(a.Owner), resource.Parent(b.Owner)) })
	return out
}

// unusedKeys returns the keys in the keyring that no issuer has.
func unusedKeys(ctx context.Context, q state.Querier, issuers []authority.Issuer) (out []PrivateKey, _ error) {
	used := map[string]bool{}
	for _, i := range issuers {
		for _, name := range i.KeyNames() {
			used[name] = true
		}
	}

	names, err := keyring.KeyNames(ctx, q)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return used[name] }) {
		p, err := keyring.PlaceOf(ctx, q, name)
		if err != nil {
			return nil, err
		}
		out = append(out, PrivateKey{Owner: name, Purpose: UnusedCA, Place: PlaceOf(p), Algorithm: string(p.Algorithm), Count: 1})
	}
	return out, nil
}

func ofControllers(keks []keyring.KEKStatus) (out []PrivateKey) {
	for _, kek := range keks {
		if kek.Name == keyring.RecoveryRecipient {
			continue
		}

		owner := resource.Controller(kek.Name)
		out = append(out,
			PrivateKey{Owner: owner, Purpose: KeyEncryption, Place: placeOfKEK(kek.Seals), Count: 1, Detail: describeSeals(kek.Seals)},
			PrivateKey{Owner: owner, Purpose: Controller, Place: File, Count: 1, Detail: "data_dir/identity"},
			PrivateKey{Owner: owner, Purpose: AuditWitness, Place: Sealed, Count: 1, Detail: "data_dir/audit"})
	}

	// The state does not say which controllers have these.
	return append(out,
		PrivateKey{Owner: "system", Purpose: APIPort, Place: File, Detail: "on each controller that has api_tls"},
		PrivateKey{Owner: "system", Purpose: OCSPSigner, Place: Memory, Detail: "on each controller that answers OCSP"},
		PrivateKey{Owner: "system", Purpose: CQLClient, Place: Memory, Detail: "on each controller that connects to Cassandra"},
		PrivateKey{Owner: "system", Purpose: Recovery, Place: External, Count: 1, Detail: "the recovery share"})
}

// placeOfKEK judges by the weakest seal, because any one opens the key. A key file protects no better than its disk.
func placeOfKEK(seals []string) Place {
	switch {
	case len(seals) == 0:
		return Unknown
	case slices.Contains(seals, "file"):
		return File
	}
	return Sealed
}

func describeSeals(seals []string) string {
	if len(seals) == 0 {
		return "the controller has not reported its seals"
	}
	return "seal: " + strings.Join(seals, ", ")
}

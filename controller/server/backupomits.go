package server

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// outsideState implements backup.Options.Omits.
func outsideState(ctx context.Context, q state.Querier) (omits []string, err error) {
	if onCassandra, err := outbox.InUse(ctx, q); err != nil {
		return nil, err
	} else if onCassandra {
		omits = append(omits, "the certificates in the ledger's keyspace")
	}
	holders := map[keyring.Protection]string{keyring.HSM: "the CA keys in an HSM", keyring.Vault: "the CA keys in Vault"}
	issuers, err := authority.ReadIssuers(ctx, q, `1 = 1`)
	for _, i := range issuers {
		for _, place := range i.Places {
			if what, outside := holders[place.Holder]; outside && !slices.Contains(omits, what) {
				omits = append(omits, what)
			}
		}
	}
	return omits, err
}

package keyring

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// SealUnderEach seals plaintext under each data encryption key that the system has had, the oldest first. Any earlier copy of the
// state can therefore Open one of the results, and can tell that a holder of its keys has sealed it.
func (k *Keyring) SealUnderEach(ctx context.Context, aad string, plaintext Secret) ([][]byte, error) {
	if !k.Unsealed() {
		return nil, errSealed()
	}
	ids, err := state.Read(ctx, k.store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return state.Collect(ctx, q, state.Text, `SELECT id FROM deks WHERE zone = '' ORDER BY create_time, id`)
	})
	if err != nil {
		return nil, fmt.Errorf("list the system's data encryption keys: %w", err)
	}

	blobs := make([][]byte, len(ids))
	for i, id := range ids {
		d, err := k.loadDEK(ctx, id)
		if err != nil {
			return nil, err
		}
		if blobs[i], err = d.seal(id, aad, plaintext.bytes()); err != nil {
			return nil, err
		}
	}
	return blobs, nil
}

package systemca

import (
	"bytes"
	"context"
	"crypto/tls"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// maxLineage limits the retired roots in a chain. With a running rotation it then has nine certificates; Java accepts ten.
const maxLineage = 2

// readLineage returns the roots that were retired or rolled back last, each with the cross-certificate that it signed.
func readLineage(ctx context.Context, q state.Querier) ([][]byte, error) {
	pairs, err := state.Collect(ctx, q, func(row state.Scanner) ([][]byte, error) {
		pair := make([][]byte, 2)
		return pair, row.Scan(&pair[0], &pair[1])
	}, `SELECT iif(i.name = issuer_before, new_with_old, old_with_new), i.certificate FROM system_rotations r
		JOIN issuers i ON i.state = 'retired' AND i.name = iif(phase IN (?, ?), issuer_after, issuer_before)
		ORDER BY r.revision DESC LIMIT ?`, string(phases.Withdrawing), string(phases.RolledBack), maxLineage)
	return slices.Concat(pairs...), err
}

// WithLineage appends retired roots to the chain of own, so that a client which pins one of them can verify its successor.
// The controller itself no longer trusts these roots.
func (r *Rotations) WithLineage(own func() (*tls.Certificate, error)) func() (*tls.Certificate, error) {
	return func() (*tls.Certificate, error) {
		c, err := own()
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		desired, _ := r.DesiredRoots(ctx) // without the state, clients with the current pin can still connect
		longer := *c
		longer.Certificate = slices.Clone(c.Certificate)
		for _, der := range desired.Lineage {
			if len(der) > 0 && !slices.ContainsFunc(c.Certificate, func(sent []byte) bool { return bytes.Equal(sent, der) }) {
				longer.Certificate = append(longer.Certificate, der)
			}
		}
		return &longer, nil
	}
}

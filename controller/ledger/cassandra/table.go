// Package cassandra keeps the bodies of certificates in Apache Cassandra: it drains the outbox, reads bodies for the
// ledger, and migrates between the two kinds of ledger.
//
// Cassandra gets each body encrypted with its tenant's key. A body leaves the state only after it was read back at
// LOCAL_QUORUM and matched its fingerprint. A row that should exist and does not is an error, never an empty result.
package cassandra

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Table has one partition for each certificate, because every read knows the fingerprints that it wants. A revocation
// adds to the set of reasons, so writes may repeat and arrive in any order.
var Table = keyspace.Table{Name: "certificates", Partition: []string{"fingerprint blob"},
	Columns: []string{"tenant text", "seq bigint", "issuer text", "serial blob", "not_after timestamp", "body blob",
		"revoke_time timestamp", "revoke_reasons set<text>"}}

const (
	// inFlight limits the concurrent statements of one call.
	inFlight = 16
	// keysPerRead is the value that Cassandra's documentation suggests for the guardrail on partition keys in a SELECT.
	keysPerRead = 20
)

// ReasonIncomplete is the reason of the fault for data that Cassandra acknowledged and no longer has.
const ReasonIncomplete = "ledger-incomplete"

func incomplete(format string, args ...any) error {
	return fault.New(fault.Unavailable, ReasonIncomplete, format, args...).
		Do("restore the table certificates from a snapshot, then run `csm system ledger verify --wait`")
}

// Store is the table of certificates, and the state that says what it must hold.
type Store struct {
	Keyspace *keyspace.Keyspace
	State    state.Viewer
	Log      state.Log
	Keys     archive.Keys
	Clock    clockwork.Clock

	// singleKeys is set once a guardrail has refused keysPerRead.
	singleKeys atomic.Bool
}

func (s *Store) status(ctx context.Context) (outbox.Status, error) {
	return state.Read(ctx, s.State, outbox.ReadStatus)
}

// each calls do for all items, inFlight at a time, and returns the first error.
func each[T any](ctx context.Context, items []T, do func(context.Context, T) error) error {
	group, ctx := panics.WithContext(ctx)
	group.SetLimit(inFlight)
	for _, item := range items {
		group.Go(func() error { return do(ctx, item) })
	}
	return group.Wait()
}

// purpose binds a ciphertext to its row.
func purpose(sha256 []byte) string { return "ledger certificate " + hex.EncodeToString(sha256) }

func isShredded(err error) bool { return fault.HasReason(err, "shredded") }

// write stores a certificate. A row without a body says that the body was gone before it could be copied.
func (s *Store) write(ctx context.Context, r outbox.Row) error {
	columns, values := "fingerprint, tenant, seq, issuer, serial, not_after", "?,?,?,?,?,?"
	args := []any{r.SHA256, r.Tenant, int64(r.Seq), r.Issuer, r.Serial, r.NotAfter}
	if len(r.DER) > 0 {
		body, err := s.Keys.SealFor(ctx, ledger.Name(r.Tenant, r.SHA256), purpose(r.SHA256), keyring.NewSecret(r.DER))
		if err == nil {
			columns, values, args = columns+", body", values+",?", append(args, body)
		} else if !isShredded(err) {
			return err
		}
	}
	return s.Keyspace.Exec(ctx, `INSERT INTO certificates (`+columns+`) VALUES (`+values+`)`, args...)
}

func (s *Store) writeRevocation(ctx context.Context, r outbox.Row) error {
	return s.Keyspace.Exec(ctx, `UPDATE certificates SET revoke_time = ?, revoke_reasons = revoke_reasons + ? WHERE fingerprint = ?`,
		r.RevokeTime, []string{r.Reason.String()}, r.SHA256)
}

// bodies maps the SHA-256 of each intact row to its DER, which is nil if it was shredded or abandoned.
type bodies map[string][]byte

// read leaves out the rows that are missing or damaged.
func (s *Store) read(ctx context.Context, sums [][]byte) (bodies, error) {
	if !s.singleKeys.Load() {
		if found, err := s.readBy(ctx, sums, keysPerRead); !fault.HasReason(err, keyspace.SchemaDiffers) {
			return found, err
		}
	}

	found, err := s.readBy(ctx, sums, 1)
	s.singleKeys.Store(err == nil)
	return found, err
}

func (s *Store) readBy(ctx context.Context, sums [][]byte, keys int) (bodies, error) {
	var mu sync.Mutex
	found := make(bodies, len(sums))
	err := each(ctx, slices.Collect(slices.Chunk(sums, keys)), func(ctx context.Context, some [][]byte) error {
		return s.Keyspace.Query(ctx, `SELECT fingerprint, seq, body FROM certificates WHERE fingerprint IN ?`, []any{some},
			func(row keyspace.Scanner) error {
				var sum, body []byte
				var seq *int64
				if err := row.Scan(&sum, &seq, &body); err != nil || seq == nil { // a revocation alone leaves no seq
					return err
				}
				der, intact, err := s.open(ctx, sum, body)
				if intact {
					mu.Lock()
					defer mu.Unlock()
					found[string(sum)] = der
				}
				return err
			})
	})
	return found, err
}

func (s *Store) open(ctx context.Context, sum, body []byte) (der []byte, intact bool, err error) {
	if len(body) == 0 {
		return nil, true, nil
	}
	if _, err := keyring.DataKeyOf(body); err != nil {
		return nil, false, nil
	}
	plain, err := s.Keys.Open(ctx, purpose(sum), body)
	switch {
	case isShredded(err):
		return nil, true, nil
	case fault.HasReason(err, "unsealable"):
		return nil, false, nil
	case err != nil:
		return nil, false, err
	}
	actual := sha256.Sum256(plain.Reveal())
	return plain.Reveal(), bytes.Equal(actual[:], sum), nil
}

func sumsOf(rows []outbox.Row) [][]byte {
	sums := make([][]byte, len(rows))
	for i, r := range rows {
		sums[i] = r.SHA256
	}
	return sums
}

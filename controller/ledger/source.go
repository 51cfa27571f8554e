package ledger

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// A batch has at most batchRows certificates and about batchBytes. It is chosen among the oldest batchWindow.
	batchRows   = 500
	batchBytes  = 8 << 20
	batchWindow = 16 * batchRows
	// batchReceipt leaves room for one more certificate with the most names.
	batchReceipt = 28 << 10
	// keepRevoked outlasts the revocation lists that name a certificate after its expiry (RFC 5280, 3.3).
	keepRevoked = 30 * 24 * time.Hour
	// keepLatest is how long the last certificate of a node or identity stays after its expiry. Rotations look it up in
	// Apply, and its holder may still come back to renew it.
	keepLatest = 2 * 365 * 24 * time.Hour
)

// archivable selects certificates that expired before ?1 and that the state no longer needs. ?2 and ?3 are the limits
// for keepRevoked and keepLatest. CA certificates always stay.
const archivable = `c.not_after < ?1 AND c.template NOT IN ('root', 'issuer')
	AND (c.state = 'active' OR c.not_after < ?2)
	AND NOT EXISTS (SELECT 1 FROM found_certificates f WHERE f.sha256 = c.sha256)
	AND (c.not_after < ?3 OR c.template = 'probe' OR c.node = '' AND c.identity = ''
		OR EXISTS (SELECT 1 FROM certificates n WHERE n.identity = c.identity AND n.identity <> '' AND n.seq > c.seq)
		OR EXISTS (SELECT 1 FROM certificates n WHERE n.node = c.node AND n.node <> '' AND n.seq > c.seq
			AND n.store = c.store AND n.template <> 'probe'))`

// ArchiveSource returns what moves expired certificates to the archive.
func ArchiveSource() archive.Source {
	return archive.Source{Name: "certificates", Estimate: estimateExpired, Next: nextBatch, Remove: removeBatch}
}

func estimateExpired(ctx context.Context, q state.Querier, before time.Time) (n int64, err error) {
	err = q.QueryRowContext(ctx, `SELECT count(*) FROM certificates WHERE not_after < ?`, before.UnixMilli()).Scan(&n)
	return n, err
}

// nextBatch takes certificates of one tenant, so that each batch is one large segment. Its receipt holds, as uvarints,
// each row's seq and revision, the number of its names, and their IDs.
func nextBatch(ctx context.Context, q state.Querier, before, now time.Time) (b archive.Batch, err error) {
	due, err := dueOfOneTenant(ctx, q, before, now)
	if err != nil {
		return b, err
	}
	released, err := nameIDsOfReleased(ctx, q, due)
	if err != nil {
		return b, err
	}
	for size := 0; len(due) > 0 && size < batchBytes && len(b.Receipt) < batchReceipt; due = due[1:] {
		c, err := scanCertificate(q.QueryRowContext(ctx, `SELECT `+columns+` FROM certificates c WHERE c.seq = ?`, due[0]))
		if err != nil {
			return b, err
		}
		r, names, err := encodeArchived(c)
		if err != nil {
			return b, err
		}
		ids := released[due[0]]
		if ids == nil {
			if ids, err = nameIDs(ctx, q, due[0], names); err != nil {
				return b, err
			}
		}
		for _, n := range append([]uint64{c.Recorded, c.Revision, uint64(len(ids))}, ids...) {
			b.Receipt = binary.AppendUvarint(b.Receipt, n)
		}
		b.Records, b.Count, size = append(b.Records, r), b.Count+1, size+len(r.Data)+len(r.Body)
	}
	return b, nil
}

func scanID(row state.Scanner) (id uint64, err error) {
	err = row.Scan(&id)
	return id, err
}

func dueOfOneTenant(ctx context.Context, q state.Querier, before, now time.Time) (due []int64, err error) {
	rows, err := q.QueryContext(ctx, `SELECT c.seq, c.tenant FROM certificates c WHERE `+archivable+` ORDER BY c.not_after LIMIT ?4`,
		before.UnixMilli(), now.Add(-keepRevoked).UnixMilli(), now.Add(-keepLatest).UnixMilli(), batchWindow)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for first := ""; len(due) < batchRows && rows.Next(); {
		var seq int64
		var tenant string
		if err := rows.Scan(&seq, &tenant); err != nil {
			return nil, err
		}
		if len(due) == 0 || tenant == first {
			due, first = append(due, seq), tenant
		}
	}
	return due, rows.Err()
}

func removeBatch(a *state.Apply, receipt []byte) error {
	var numbers []int64
	for len(receipt) > 0 {
		n, width := binary.Uvarint(receipt)
		if width <= 0 {
			return errBadReceipt
		}
		numbers, receipt = append(numbers, int64(n)), receipt[width:]
	}
	for len(numbers) > 0 {
		if len(numbers) < 3 || uint64(numbers[2]) > uint64(len(numbers)-3) {
			return errBadReceipt
		}
		end := 3 + numbers[2]
		if err := removeArchived(a, numbers[0], numbers[1], numbers[3:end]); err != nil {
			return err
		}
		numbers = numbers[end:]
	}
	return nil
}

var errBadReceipt = fault.New(fault.Invalid, "bad-receipt", "the list of archived certificates is malformed")

// removeArchived tells no watch: the certificate still exists, and reads as before.
func removeArchived(a *state.Apply, seq, revision int64, names []int64) error {
	var issuer, tenant string
	var serial, key []byte
	var notBefore int64
	var stored State
	found, err := state.Found(a.QueryRow(`DELETE FROM certificates WHERE seq = ? AND revision = ?
		AND NOT EXISTS (SELECT 1 FROM found_certificates f WHERE f.sha256 = certificates.sha256)
		RETURNING issuer, serial, state, tenant, key_sha256, not_before`, seq, revision).
		Scan(&issuer, &serial, &stored, &tenant, &key, &notBefore))
	if err != nil {
		return err
	}
	if !found {
		return fault.New(fault.Stale, "certificate-changed", "a certificate changed while it was archived").Do("try again")
	}
	if err := deleteSealed(a, seq); err != nil {
		return err
	}
	if err := keepKeyAge(a, tenant, key, notBefore); err != nil {
		return err
	}
	if stored == Revoked {
		_, err := a.Exec(`UPDATE revocations SET not_after = ? WHERE issuer = ? AND serial = ?`, archivedExpiry, issuer, serial)
		if err != nil {
			return err
		}
	}
	return deleteNames(a, seq, names)
}

// archivedExpiry marks a revocation whose certificate is archived. No list includes it.
const archivedExpiry = 0

// PruneHistory is the ledger's archive.Pruner. It deletes the counts of past hours, and the revocations of archived
// certificates. The newest revocation of each shard stays, because it numbers the shard's list; see RevocationRevision.
// Issuers have 8 shards, and any power of two up to 64 is safe.
func PruneHistory(a *state.Apply) (int64, error) {
	counts, err := state.Affected(a.Exec(`DELETE FROM issue_counts WHERE scope IN
		(SELECT scope FROM issue_counts WHERE hour < ? ORDER BY scope LIMIT 1000)`, a.Now.UnixMilli()/hourMs))
	if err != nil {
		return 0, err
	}
	revocations, err := state.Affected(a.Exec(`DELETE FROM revocations WHERE (issuer, serial) IN
		(SELECT issuer, serial FROM revocations r WHERE not_after = ? AND EXISTS (SELECT 1 FROM revocations n
			WHERE n.issuer = r.issuer AND n.revision > r.revision AND n.serial_low % 64 = r.serial_low % 64)
		ORDER BY issuer, serial LIMIT 1000)`, archivedExpiry))
	return counts + revocations, err
}

package ledger

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The tail holds the names that are not indexed yet. id starts at 1 whenever the tail is empty.
const tailSchema = `
CREATE TABLE certificate_name_tail (
  id INTEGER PRIMARY KEY,
  seq INTEGER NOT NULL,
  value TEXT NOT NULL,
  kind TEXT NOT NULL
);
`

// tailRows is the size at which the tail is indexed. Every search by name scans the tail. The number decides what the
// state holds, so it can change only with the schema.
const tailRows = 1024

// insertNames makes the certificate that Apply is recording searchable by its names.
func insertNames(a *state.Apply, names []*clusterv1.CertificateName) error {
	values, kinds := distinctValues(names)
	var last int64
	for _, value := range values {
		kind := kinds[value][0]
		if slices.Contains(kinds[value], "cn") { // the only kind that a search asks for
			kind = "cn"
		}
		res, err := a.Exec(`INSERT INTO certificate_name_tail (seq, value, kind) VALUES (?, ?, ?)`, Seq(a), value, kind)
		if err == nil {
			last, err = res.LastInsertId()
		}
		if err != nil {
			return err
		}
	}
	if last < tailRows {
		return nil
	}
	return indexTail(a)
}

// distinctValues returns the values in lower case and in order, and the kinds of name that each has.
func distinctValues(names []*clusterv1.CertificateName) (values []string, kinds map[string][]string) {
	kinds = map[string][]string{}
	for _, n := range names {
		value := strings.ToLower(n.Value)
		if kinds[value] == nil {
			values = append(values, value)
		}
		if !slices.Contains(kinds[value], n.Kind) {
			kinds[value] = append(kinds[value], n.Kind)
		}
	}
	return values, kinds
}

// indexTail moves the tail into the index, so that each page of the index is written once for many certificates. The
// first ORDER BY makes the IDs of new names the same on every controller.
func indexTail(a *state.Apply) error {
	for _, statement := range []string{
		`INSERT OR IGNORE INTO certificate_names (kind, value) SELECT kind, value FROM certificate_name_tail ORDER BY id`,
		`INSERT OR IGNORE INTO certificate_name_uses (name, seq) SELECT n.id, t.seq FROM certificate_name_tail t
			CROSS JOIN certificate_names n ON n.value = t.value AND n.kind = t.kind`,
		`DELETE FROM certificate_name_tail`,
	} {
		if _, err := a.Exec(statement); err != nil {
			return err
		}
	}
	return nil
}

// usesOf returns a condition that selects the certificates with a name n that meets cond, and its arguments.
func usesOf(cond string, args ...any) (string, []any) {
	return "c.seq IN (SELECT u.seq FROM certificate_name_uses u WHERE u.name IN (SELECT n.id FROM certificate_names n WHERE " +
		cond + ") UNION ALL SELECT n.seq FROM certificate_name_tail n WHERE " + cond + ")", slices.Concat(args, args)
}

// inTail is the ID that stands for all names of a certificate while they are in the tail.
const inTail = 0

// nameIDs returns what deleteNames needs. The index of uses cannot be searched by certificate, which would slow down
// issuing, so the caller supplies the certificate's names in lower case.
func nameIDs(ctx context.Context, q state.Querier, seq int64, values []string) ([]uint64, error) {
	ids, err := state.Collect(ctx, q, scanID, `SELECT DISTINCT n.id FROM json_each(?) v
		CROSS JOIN certificate_names n ON n.value = v.value
		CROSS JOIN certificate_name_uses u ON u.name = n.id AND u.seq = ?`, jsonList(values), seq)
	if err != nil || len(ids) > 0 {
		return ids, err
	}
	return state.Collect(ctx, q, scanID, `SELECT ? FROM certificate_name_tail WHERE seq = ? LIMIT 1`, inTail, seq)
}

// nameIDsOfReleased is nameIDs for those of the certificates whose body is on Cassandra, so that their names are not at
// hand. It reads the whole index of uses, but only if there is such a certificate.
func nameIDsOfReleased(ctx context.Context, q state.Querier, seqs []int64) (map[int64][]uint64, error) {
	list, _ := json.Marshal(seqs) // numbers always encode
	released, err := state.Collect(ctx, q, scanID, `SELECT c.seq FROM json_each(?) v CROSS JOIN certificates c ON c.seq = v.value
		WHERE length(c.der) = 0 AND NOT EXISTS (SELECT 1 FROM sealed_certificates s WHERE s.seq = c.seq)`, string(list))
	if err != nil || len(released) == 0 {
		return nil, err
	}
	uses, err := state.Collect(ctx, q, func(row state.Scanner) (use [2]int64, err error) {
		err = row.Scan(&use[0], &use[1])
		return use, err
	}, `SELECT seq, name FROM certificate_name_uses WHERE +seq IN (SELECT value FROM json_each(?))`, string(list))
	ids := map[int64][]uint64{}
	for _, use := range uses {
		ids[use[0]] = append(ids[use[0]], uint64(use[1]))
	}
	return ids, err
}

// deleteNames removes a certificate from the index or the tail, and the names that no other certificate has.
func deleteNames(a *state.Apply, seq int64, ids []int64) error {
	if len(ids) == 1 && ids[0] == inTail {
		n, err := state.Affected(a.Exec(`DELETE FROM certificate_name_tail WHERE seq = ?`, seq))
		if err == nil && n == 0 {
			return fault.New(fault.Stale, "certificate-changed", "a certificate was indexed while it was archived").Do("try again")
		}
		return err
	}
	for _, id := range ids {
		if _, err := a.Exec(`DELETE FROM certificate_name_uses WHERE name = ? AND seq = ?`, id, seq); err != nil {
			return err
		}
		if _, err := a.Exec(`DELETE FROM certificate_names WHERE id = ?1
			AND NOT EXISTS (SELECT 1 FROM certificate_name_uses WHERE name = ?1)`, id); err != nil {
			return err
		}
	}
	return nil
}

// AlternativeNames returns the subject alternative names of a record for its audit event, separated by spaces.
func AlternativeNames(c *clusterv1.RecordCertificate) string {
	var values []string
	for _, name := range c.Names {
		if name.Kind != "cn" {
			values = append(values, name.Value)
		}
	}
	return strings.Join(values, " ")
}

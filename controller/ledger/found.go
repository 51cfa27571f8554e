package ledger

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"errors"
	"sort"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Seen is one certificate as an agent reports it.
type Seen struct {
	DER                        []byte
	Path, Entry, Format, Owner string
	HasPrivateKey              bool
	Mode                       uint32
}

// maxFound limits the certificates of one scan, and maxPart the bytes of one command (an envelope holds 128 KiB).
const (
	maxFound = 2000
	maxPart  = 96 << 10
)

// ReportFound replaces a node's scan results and returns the number of certificates accepted. It writes nothing if the
// scan is unchanged. It skips entries that are not certificates, because agents find all sorts of files.
func ReportFound(ctx context.Context, r Reader, l state.Log, node, actor string, seen []Seen) (int, error) {
	records := foundRecords(seen)
	scan := scanHash(records)
	same := false
	err := r.View(ctx, func(ctx context.Context, q state.Querier) error {
		var old []byte
		err := q.QueryRowContext(ctx, `SELECT scan FROM found_scans s WHERE node = ?
			AND NOT EXISTS (SELECT 1 FROM found_certificates f WHERE f.node = s.node AND f.scan <> s.scan)`, node).Scan(&old)
		same = err == nil && string(old) == string(scan)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		return err
	})
	if err != nil || same {
		return len(records), err
	}
	return proposeFound(ctx, l, node, actor, scan, records, true)
}

// Part identifies one call of ReportPart within a set of any size.
type Part struct {
	// Batch is the same in each call for one set.
	Batch string
	// Before is the number of certificates that the earlier calls accepted.
	Before int
	Last   bool
}

// ReportPart is ReportFound for a set that comes in several calls. The last call removes the previous set. It is refused if
// another report has removed earlier parts meanwhile.
func ReportPart(ctx context.Context, r Reader, l state.Log, node, actor string, p Part, seen []Seen) (int, error) {
	scan := sha256.Sum256([]byte("batch " + p.Batch))
	if p.Last {
		var held int
		err := r.View(ctx, func(ctx context.Context, q state.Querier) error {
			return q.QueryRowContext(ctx, `SELECT count(*) FROM found_certificates WHERE node = ? AND scan = ?`, node, scan[:]).Scan(&held)
		})
		if err != nil {
			return 0, err
		}
		if held < p.Before {
			return 0, fault.New(fault.Stale, "import-overtaken", "another import under this name ran meanwhile").Do("import the set again")
		}
	}
	return proposeFound(ctx, l, node, actor, scan[:], foundRecords(seen), p.Last)
}

func proposeFound(ctx context.Context, l state.Log, node, actor string, scan []byte, records []*clusterv1.FoundRecord,
	last bool) (int, error) {
	for part := range parts(records) {
		_, err := l.Propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(node, "tenants"), Command: &clusterv1.UpsertFound{
			Node: node, Tenant: resource.Segment(node, "tenants"), Scan: scan, Found: part.records, Last: last && part.last}})
		if err != nil {
			return 0, err
		}
	}
	return len(records), nil
}

func foundRecords(seen []Seen) []*clusterv1.FoundRecord {
	var out []*clusterv1.FoundRecord
	for _, s := range seen {
		c, err := certificate.Parse(s.DER)
		s.Path, s.Entry = strings.ToValidUTF8(s.Path, "\uFFFD"), strings.ToValidUTF8(s.Entry, "\uFFFD")
		if err != nil || len(s.DER) > maxPart/2 || len(s.Path) > 1024 || len(s.Entry) > 256 {
			continue
		}
		out = append(out, &clusterv1.FoundRecord{Der: s.DER, Path: s.Path, Entry: s.Entry, Format: clip.Bytes(s.Format, 16),
			Owner:         clip.Bytes(s.Owner, 128),
			HasPrivateKey: s.HasPrivateKey, Mode: s.Mode, Subject: clip.Bytes(c.Subject.String(), 1024),
			IssuerSubject: clip.Bytes(c.Issuer.String(), 1024),
			Serial:        clipBytes(c.SerialNumber.Bytes(), 64), NotAfterMs: c.NotAfter.UnixMilli(),
			Algorithm: clip.Bytes(algorithm.Name(certificate.KeyOf(c)), 32)})
	}
	sort.SliceStable(out, func(i, j int) bool {
		if out[i].Path != out[j].Path {
			return out[i].Path < out[j].Path
		}
		return out[i].Entry < out[j].Entry
	})
	return out[:min(len(out), maxFound)]
}

func clipBytes(b []byte, n int) []byte { return b[:min(len(b), n)] }

func scanHash(records []*clusterv1.FoundRecord) []byte {
	h := sha256.New()
	for _, r := range records {
		b, err := proto.MarshalOptions{Deterministic: true}.Marshal(r)
		if err != nil { // the certificate contains invalid UTF-8; the record is still hashed by its bytes
			b = r.Der
		}
		var n [8]byte
		binary.BigEndian.PutUint64(n[:], uint64(len(b)))
		h.Write(n[:])
		h.Write(b)
	}
	return h.Sum(nil)
}

type part struct {
	records []*clusterv1.FoundRecord
	last    bool
}

// parts cuts a scan into commands that fit; an empty scan is one empty part.
func parts(records []*clusterv1.FoundRecord) func(func(part) bool) {
	return func(yield func(part) bool) {
		for {
			n, size := 0, 0
			for n < len(records) {
				if size += proto.Size(records[n]) + 8; n > 0 && size > maxPart {
					break
				}
				n++
			}
			p := part{records: records[:n], last: n == len(records)}
			records = records[n:]
			if !yield(p) || p.last {
				return
			}
		}
	}
}

const dropSharedBodies = `DELETE FROM found_bodies WHERE EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = found_bodies.sha256)`

// ForgetFound deletes what was found on a node. Call it only in Apply.
func ForgetFound(a *state.Apply, node string) error {
	if err := dropOtherScans(a, node, []byte{}); err != nil {
		return err
	}
	_, err := a.Exec(`DELETE FROM found_scans WHERE node = ?`, node)
	return err
}

// forgetFoundOfTenant deletes a tenant's imports, and what agents found on its nodes.
func forgetFoundOfTenant(a *state.Apply, tenant string) error {
	nodes, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT node FROM found_scans WHERE `+state.Below("node")+`
		UNION SELECT node FROM found_certificates WHERE `+state.Below("node")+` ORDER BY node`, resource.Tenant(tenant))
	for _, node := range nodes {
		if err := ForgetFound(a, node); err != nil {
			return err
		}
	}
	return err
}

// upsertFound handles UpsertFound.
func upsertFound(a *state.Apply, c *clusterv1.UpsertFound) (*clusterv1.Empty, error) {
	now := a.Now.UnixMilli()
	for _, f := range c.Found {
		sum := sha256.Sum256(f.Der)
		// A certificate that CSM issued uses the ledger's copy of its bytes, which stays in the state for as long as it is found.
		if _, err := a.Exec(`INSERT INTO found_bodies (sha256, der) SELECT ?1, ?2
			WHERE NOT EXISTS (SELECT 1 FROM certificates WHERE sha256 = ?1 AND length(der) > 0) ON CONFLICT DO NOTHING`,
			sum[:], f.Der); err != nil {
			return nil, err
		}
		if _, err := a.Exec(`INSERT OR REPLACE INTO found_certificates (node, path, entry, sha256, tenant, cluster, format, subject,
			issuer_subject, serial, algorithm, not_after, has_private_key, mode, owner, scan, seen_time, revision)
			VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)`, c.Node, f.Path, f.Entry, sum[:], c.Tenant, resource.Parent(c.Node), f.Format,
			f.Subject, f.IssuerSubject, bytesOf(f.Serial), f.Algorithm, f.NotAfterMs, f.HasPrivateKey, f.Mode, f.Owner,
			c.Scan, now, int64(a.Index)); err != nil {
			return nil, err
		}
	}
	if !c.Last {
		return &clusterv1.Empty{}, nil
	}
	if err := dropOtherScans(a, c.Node, c.Scan); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO found_scans (node, scan, seen_time) VALUES (?,?,?)
		ON CONFLICT (node) DO UPDATE SET scan = excluded.scan, seen_time = excluded.seen_time`, c.Node, c.Scan, now); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, c.Node+"/inventory")
	return &clusterv1.Empty{}, nil
}

// dropOtherScans deletes the entries that are missing from a node's newest scan, and any bodies left unreferenced.
func dropOtherScans(a *state.Apply, node string, scan []byte) error {
	rows, err := a.Query(`SELECT DISTINCT sha256 FROM found_certificates WHERE node = ? AND scan <> ? ORDER BY sha256`, node, scan)
	if err != nil {
		return err
	}
	defer rows.Close()
	var gone [][]byte
	for rows.Next() {
		var s []byte
		if err := rows.Scan(&s); err != nil {
			return err
		}
		gone = append(gone, s)
	}
	if err := rows.Err(); err != nil {
		return err
	}
	if _, err := a.Exec(`DELETE FROM found_certificates WHERE node = ? AND scan <> ?`, node, scan); err != nil {
		return err
	}
	for _, s := range gone {
		if _, err := a.Exec(`DELETE FROM found_bodies WHERE sha256 = ?1
			AND NOT EXISTS (SELECT 1 FROM found_certificates WHERE sha256 = ?1)`, s); err != nil {
			return err
		}
	}
	return updateFoundSince(a, node)
}

// found_since records when a certificate was first found on a node. found_certificates has only the time of the node's last changed
// report. The index gives the inventory its order.
const foundSinceSchema = `
CREATE TABLE found_since (
  node TEXT NOT NULL,
  sha256 BLOB NOT NULL,
  since_ms INTEGER NOT NULL,
  PRIMARY KEY (node, sha256)
) STRICT, WITHOUT ROWID;
CREATE INDEX found_certificates_expiry ON found_certificates (not_after, sha256, tenant);`

// updateFoundSince makes found_since match the certificates that a node has now.
func updateFoundSince(a *state.Apply, node string) error {
	if _, err := a.Exec(`DELETE FROM found_since WHERE node = ?1
		AND sha256 NOT IN (SELECT sha256 FROM found_certificates WHERE node = ?1)`, node); err != nil {
		return err
	}
	_, err := a.Exec(`INSERT OR IGNORE INTO found_since
		SELECT node, sha256, min(seen_time) FROM found_certificates WHERE node = ? GROUP BY sha256`, node)
	return err
}

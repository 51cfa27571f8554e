// Package audit proves and searches the audit log. It owns the Merkle tree over the events of package state, the
// checkpoints of that tree, and the keys with which controllers sign them.
//
// The tree only grows. A controller signs a checkpoint only after it has computed the same root from its own state.
package audit

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Checkpoints is the resource to watch for new checkpoints and signatures.
const Checkpoints = "system/auditCheckpoints"

const schema = `
CREATE TABLE audit_hashes (
	level INTEGER NOT NULL,
	n INTEGER NOT NULL,
	hash BLOB NOT NULL,
	PRIMARY KEY (level, n)
) STRICT, WITHOUT ROWID;
CREATE TABLE audit_checkpoints (
	size INTEGER PRIMARY KEY,
	time INTEGER NOT NULL,
	text TEXT NOT NULL,
	signatures TEXT NOT NULL,
	missing INTEGER NOT NULL -- signatures still needed for a majority of the voters
) STRICT;
CREATE TABLE audit_keys (
	key TEXT PRIMARY KEY,
	time INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

const (
	// growBlocks bounds the blocks that one command hashes, and so the time for which it blocks other commands.
	growBlocks = 8
	// keepCheckpoints is how many checkpoints the state keeps. Any older one can still be checked against the tree.
	keepCheckpoints = 100
)

var keyAdded = events.Type{Name: "audit-key.add", Severity: events.Low, Security: true,
	Doc: "A controller signed a checkpoint with a new key."}

// Module returns the tables and commands of the tree, and the rules for commands that record no event of their own.
func Module() state.Module {
	return state.Module{
		Name:        "audit",
		Migrations:  []state.Migration{{Number: 941, SQL: schema}},
		Alterations: []state.Alteration{{Number: 9550}},
		Commands: func(r *state.Registry) {
			state.Handle(r, grow)
			state.Handle(r, cosign)
			auditCommands(r)
			r.Complete(nameOwner, nameIssued, nameRevoked, reportFailure)
		},
		TenantData: []state.TenantData{{Tables: "audit_hashes", Readable: "Hashes of audit events",
			Kept: "proofs of other events need them"}},
		SystemTables: "audit_checkpoints audit_keys",
	}
}

// grow hashes the next complete blocks. Once none is left, it makes a checkpoint of all events.
func grow(a *state.Apply, c *clusterv1.GrowAuditTree) (*clusterv1.Empty, error) {
	a.Routine()
	ctx, q := a.Context(), a.Querier()
	p, err := ReadProgress(ctx, q)
	if err != nil {
		return &clusterv1.Empty{}, err
	}
	t := &tree{ctx: ctx, q: q, leaves: stateLeaves(q)}
	for end := p.Hashed + growBlocks*Block; p.Hashed < end && p.Hashed+Block <= p.Next; p.Hashed += Block {
		if err := t.storeBlock(a, int64(p.Hashed/Block)); err != nil {
			return nil, err
		}
	}
	if p.Hashed+Block <= p.Next || p.Next == p.Checkpointed {
		return &clusterv1.Empty{}, nil
	}
	root, err := tlog.TreeHash(int64(p.Next), t)
	if err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, addCheckpoint(a, auditfile.Checkpoint{Origin: c.Origin, Size: p.Next, Root: root})
}

func addCheckpoint(a *state.Apply, c auditfile.Checkpoint) error {
	all, err := members.List(a.Context(), a.Querier())
	if err != nil {
		return err
	}
	voters := slices.DeleteFunc(all, func(m members.Member) bool { return !m.Voter || m.State == members.Pending })
	if _, err := a.Exec("INSERT INTO audit_checkpoints (size, time, text, signatures, missing) VALUES (?, ?, ?, '', ?)",
		c.Size, a.Now.UnixMilli(), c.Text(), len(voters)/2+1); err != nil {
		return err
	}
	a.Touch(state.Signalled, Checkpoints)
	// The newest signed checkpoint stays, however many unsigned ones follow it.
	_, err = a.Exec(`DELETE FROM audit_checkpoints WHERE size <= (SELECT size FROM audit_checkpoints ORDER BY size DESC
		LIMIT 1 OFFSET ?)
		AND size <> (SELECT coalesce(max(size), 0) FROM audit_checkpoints WHERE missing = 0)`, keepCheckpoints)
	return err
}

func cosign(a *state.Apply, c *clusterv1.CosignCheckpoint) (*clusterv1.Empty, error) {
	a.Routine()
	found, err := readCheckpoints(a.Context(), a.Querier(), "WHERE size = ?", c.Size)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, fault.New(fault.NotFound, "no-checkpoint", "the state holds no checkpoint of size %d", c.Size)
	}
	verifier, err := note.NewVerifier(c.Key)
	if err == nil {
		_, err = note.Open([]byte(found[0].Text+"\n"+c.Signature), note.VerifierList(verifier))
	}
	if err != nil || strings.Count(c.Signature, "\n") != 1 {
		return nil, fault.New(fault.Invalid, "bad-signature", "the signature does not match checkpoint %d", c.Size)
	}
	if slices.Contains(found[0].Signers(), verifier.Name()) {
		return &clusterv1.Empty{}, nil
	}
	if _, err := a.Exec("UPDATE audit_checkpoints SET signatures = signatures || ?, missing = max(missing - 1, 0) WHERE "+
		"size = ?",
		c.Signature, c.Size); err != nil {
		return nil, err
	}
	a.Touch(state.Signalled, Checkpoints)
	res, err := a.Exec("INSERT INTO audit_keys (key, time) VALUES (?, ?) ON CONFLICT DO NOTHING", c.Key, a.Now.UnixMilli())
	if err != nil {
		return nil, err
	}
	added, err := res.RowsAffected()
	if added > 0 {
		a.Record(keyAdded.On(resource.Controller(verifier.Name())).With("key", c.Key))
	}
	return &clusterv1.Empty{}, err
}

// Progress says how far the tree and its checkpoints follow the events.
type Progress struct {
	state.EventBounds
	// Hashed is a multiple of Block. The tree needs no event before it, so those may move to the archive.
	Hashed uint64
	// Checkpointed is the size of the newest checkpoint, and Signed of the newest one that a majority has signed.
	Checkpointed, Signed uint64
}

// ReadProgress returns the progress of the log.
func ReadProgress(ctx context.Context, q state.Querier) (p Progress, err error) {
	if p.EventBounds, err = state.ReadEventBounds(ctx, q); err != nil {
		return p, err
	}
	err = q.QueryRowContext(ctx, `SELECT coalesce((SELECT max(n) + 1 FROM audit_hashes WHERE level = ?), 0) * ?,
		coalesce((SELECT max(size) FROM audit_checkpoints), 0), coalesce((SELECT max(size) FROM audit_checkpoints WHERE
			missing = 0), 0)`,
		blockLevel, Block).Scan(&p.Hashed, &p.Checkpointed, &p.Signed)
	return p, err
}

package audit

import (
	"context"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// The state stores the hashes of the tree from blockLevel up: two for every Block events. Lower ones are computed from
// the events of one block when a proof needs them.
const (
	blockLevel = 8
	Block      = 1 << blockLevel
)

// leafReader returns the leaf hashes of a block. The last block of the log may be short.
type leafReader func(ctx context.Context, block uint64) ([]tlog.Hash, error)

func stateLeaves(q state.Querier) leafReader {
	return func(ctx context.Context, block uint64) ([]tlog.Hash, error) {
		entries, err := state.ReadEntries(ctx, q, block*Block, (block+1)*Block)
		hashes := make([]tlog.Hash, len(entries))
		for i, e := range entries {
			if e.Seq != block*Block+uint64(i) {
				return nil, errMissing(block*Block + uint64(i))
			}
			hashes[i] = e.Hash()
		}
		return hashes, err
	}
}

// tree is a tlog.HashReader over one transaction.
type tree struct {
	ctx    context.Context
	q      state.Querier
	leaves leafReader
	blocks map[uint64][]tlog.Hash
}

// ReadHashes implements tlog.HashReader.
func (t *tree) ReadHashes(indexes []int64) (hashes []tlog.Hash, err error) {
	hashes = make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		level, n := tlog.SplitStoredHashIndex(index)
		if level >= blockLevel {
			hashes[i], err = t.stored(level, n)
		} else {
			hashes[i], err = t.computed(level, n)
		}
		if err != nil {
			return nil, err
		}
	}
	return hashes, nil
}

func (t *tree) stored(level int, n int64) (hash tlog.Hash, err error) {
	var b []byte
	if err := t.q.QueryRowContext(t.ctx, "SELECT hash FROM audit_hashes WHERE level = ? AND n = ?", level,
		n).Scan(&b); err != nil {
		return hash, fmt.Errorf("read hash %d of level %d of the audit tree: %w", n, level, err)
	}
	copy(hash[:], b)
	return hash, nil
}

// computed returns the root of the nth subtree of a level up to blockLevel.
func (t *tree) computed(level int, n int64) (tlog.Hash, error) {
	first := uint64(n) << level
	block := first / Block
	leaves, ok := t.blocks[block]
	if !ok {
		var err error
		if leaves, err = t.leaves(t.ctx, block); err != nil {
			return tlog.Hash{}, err
		}
		if t.blocks == nil {
			t.blocks = map[uint64][]tlog.Hash{}
		}
		t.blocks[block] = leaves
	}
	from := int(first % Block)
	if from+1<<level > len(leaves) {
		return tlog.Hash{}, errMissing(block*Block + uint64(len(leaves)))
	}
	return subtreeRoot(leaves[from : from+1<<level]), nil
}

// subtreeRoot hashes a number of leaves that is a power of two.
func subtreeRoot(leaves []tlog.Hash) tlog.Hash {
	if len(leaves) == 1 {
		return leaves[0]
	}
	return tlog.NodeHash(subtreeRoot(leaves[:len(leaves)/2]), subtreeRoot(leaves[len(leaves)/2:]))
}

// storeBlock stores the root of a complete block, and of each larger subtree that the block completes.
func (t *tree) storeBlock(a *state.Apply, n int64) error {
	hash, err := t.computed(blockLevel, n)
	for level := blockLevel; err == nil; level, n = level+1, n/2 {
		if _, err := a.Exec("INSERT INTO audit_hashes (level, n, hash) VALUES (?, ?, ?)", level, n, hash[:]); err != nil ||
			n%2 == 0 {
			return err
		}
		var left tlog.Hash
		left, err = t.stored(level, n-1)
		hash = tlog.NodeHash(left, hash)
	}
	return err
}

package archive

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
)

// A search asks thousands of filters, so each must rarely be wrong: these values give 1 in 15,000. They are part of the
// segment format.
const (
	bitsPerTerm   = 20
	hashesPerTerm = 14
)

// TermFilter is a Bloom filter of the terms of a segment's records.
type TermFilter []byte

func newTermFilter(records []Record) TermFilter {
	distinct := map[string]struct{}{}
	for _, r := range records {
		for _, term := range r.Terms {
			distinct[term] = struct{}{}
		}
	}
	f := make(TermFilter, len(distinct)*bitsPerTerm/8+8)
	for term := range distinct {
		for bit := range f.bits(term) {
			f[bit/8] |= 1 << (bit % 8)
		}
	}
	return f
}

// MayHave returns false if one of the terms is certainly in no record of the segment.
func (f TermFilter) MayHave(terms ...string) bool {
	for _, term := range terms {
		for bit := range f.bits(term) {
			if f[bit/8]&(1<<(bit%8)) == 0 {
				return false
			}
		}
	}
	return true
}

// bits derives the positions of a term from two hashes.
func (f TermFilter) bits(term string) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		sum := sha256.Sum256([]byte(term))
		at, step := binary.BigEndian.Uint64(sum[:]), binary.BigEndian.Uint64(sum[8:])
		for range hashesPerTerm {
			if !yield(at % uint64(len(f)*8)) {
				return
			}
			at += step
		}
	}
}

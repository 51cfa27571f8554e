package derived

import (
	"strings"
	"sync"
	"unicode"
)

// Reads collects the tables that some read transactions use, and tells whether one of them was written since.
type Reads struct {
	shared *Shared
	began  uint64

	mu sync.Mutex
	// words has every word of the queries. A word that is no table is never written, so it does no harm.
	words map[string]bool
}

// BeginReads must be called before the first of the transactions begins.
func (s *Shared) BeginReads() *Reads {
	return &Reads{shared: s, began: s.finishedCommits(), words: map[string]bool{}}
}

// Note adds the tables of a query. r may be nil.
func (r *Reads) Note(query string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()

	for word := range strings.FieldsFuncSeq(query, func(c rune) bool { return c != '_' && !unicode.IsLetter(c) && !unicode.IsDigit(c) }) {
		r.words[word] = true
	}
}

// AreCurrent reports whether the same queries would give the same rows in the state that s belongs to.
func (r *Reads) AreCurrent(s *Shared) bool {
	if r.shared != s {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()

	for word := range r.words {
		if s.lastWrites[word] > r.began {
			return false
		}
	}
	return true
}

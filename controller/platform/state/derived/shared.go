package derived

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
)

// maxWritten bounds the children whose last write a shared list remembers.
const maxWritten = 1 << 15

// Shared holds the lists that read transactions hand on to each other. It numbers the writer's commits, and knows which commit
// last wrote each child. A reader takes a child's values only if it and their first reader both began after that commit.
type Shared struct {
	mu sync.Mutex
	// commits counts the finished commits. isWriting is true if rows have been written since the last one.
	commits   uint64
	isWriting bool
	// lastWrites has the last commit that wrote each table.
	lastWrites map[string]uint64
	// schema is the newest schema_version that a reader has seen.
	schema int64
	// lists has the most recently used list last.
	lists    []*sharedList
	byParent map[string][]*sharedList
	// columns has, for each table that a list depends on, the columns that name a child or a parent.
	columns map[string][]int
}

type sharedList struct {
	identity
	// values is never modified. It covers size children, and includes the commits up to asOf.
	values any
	size   int
	asOf   uint64
	// written has the last commit that wrote each child. It is complete only for the commits after floor.
	written map[string]uint64
	floor   uint64
	// outdated counts the children that were written after asOf.
	outdated int
}

// NoteCommit must be called after a commit has become visible, and before the next write.
func (s *Shared) NoteCommit() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.commits, s.isWriting = s.commits+1, false
}

func (s *Shared) finishedCommits() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.commits
}

func (s *Shared) noteRow(r *row) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.lastWrites == nil {
		s.lastWrites = map[string]uint64{}
	}
	s.lastWrites[r.table], s.isWriting = s.commits+1, true

	for _, at := range s.columns[r.table] {
		name, isKnown := r.text(at)
		if !isKnown {
			s.noteIn(s.lists, r)
			return
		}

		// Only the lists of the name and its ancestors can hold the row, so other clusters add no cost.
		for end := len(name); end >= 0; end = strings.LastIndexByte(name[:end], '/') {
			s.noteIn(s.byParent[name[:end]], r)
		}
	}
}

func (s *Shared) noteIn(lists []*sharedList, r *row) {
	for _, l := range lists {
		child, isAll := l.affectedBy(r)
		if isAll || len(l.written) >= maxWritten {
			l.values, l.floor = nil, s.commits+1
			clear(l.written)
		} else if child != "" {
			l.noteChild(child, s.commits+1)
		}
	}
}

func (l *sharedList) noteChild(child string, commit uint64) {
	if l.written[child] <= l.asOf {
		l.outdated++
	}
	l.written[child] = commit

	if isMostOf(l.outdated, l.size) { // this also frees the list of a deleted parent
		l.values = nil
	}
}

// find returns the list, or nil if there is none for this schema. With a non-nil columns it adds a missing one.
func (s *Shared) find(schema int64, parent, name string, columns map[string]int) *sharedList {
	s.mu.Lock()
	defer s.mu.Unlock()

	if schema > s.schema || s.columns == nil {
		s.schema, s.lists = schema, nil
		s.byParent, s.columns = map[string][]*sharedList{}, map[string][]int{}
	}
	if schema < s.schema {
		return nil
	}

	if i := slices.IndexFunc(s.lists, func(l *sharedList) bool { return l.name == name && l.parent == parent }); i >= 0 {
		l := s.lists[i]
		s.lists = append(slices.Delete(s.lists, i, i+1), l)
		return l
	}
	if columns == nil {
		return nil
	}

	l := &sharedList{identity: identity{parent, name, columns}, written: map[string]uint64{}, floor: s.commits}
	if s.isWriting {
		l.floor++
	}
	for table, at := range columns {
		if !slices.Contains(s.columns[table], at) {
			s.columns[table] = append(s.columns[table], at)
		}
	}

	if len(s.lists) == maxLists {
		s.evictOldest()
	}
	s.lists = append(s.lists, l)
	s.byParent[parent] = append(s.byParent[parent], l)
	return l
}

func (s *Shared) evictOldest() {
	oldest := s.lists[0]
	s.lists = slices.Delete(s.lists, 0, 1)

	siblings := slices.DeleteFunc(s.byParent[oldest.parent], func(l *sharedList) bool { return l == oldest })
	s.byParent[oldest.parent] = siblings
	if len(siblings) == 0 {
		delete(s.byParent, oldest.parent)
	}
}

// take returns the values for a reader that began after a commit, and the children that it must read itself. values is nil if it
// must read all.
func (s *Shared) take(l *sharedList, began uint64) (values any, outdated map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	common := min(l.asOf, began)
	isFollowed := slices.Contains(s.lists, l) // another reader may have evicted it since find
	if l.values == nil || common < l.floor || !isFollowed {
		return nil, nil
	}

	outdated = map[string]bool{}
	for child, commit := range l.written {
		if commit > common {
			outdated[child] = true
		}
	}

	if isMostOf(len(outdated), l.size) {
		return nil, nil
	}
	return l.values, outdated
}

// give stores what a reader has read, unless a later reader was quicker.
func (s *Shared) give(l *sharedList, began uint64, values any, size int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if began < l.floor || l.values != nil && began <= l.asOf {
		return
	}

	l.values, l.size, l.asOf, l.outdated = values, size, began, 0
	for _, commit := range l.written {
		if commit > began {
			l.outdated++
		}
	}
}

// readShared returns the list for a read transaction. The caller must not modify it.
func (d List[T]) readShared(ctx context.Context, q sqlconn.Querier, c *Cache, parent string) (values []T, err error) {
	for table := range d.From {
		c.reads.Note(table)
	}

	l := c.shared.find(c.schema, parent, d.Name, nil)
	if l == nil {
		columns, err := findColumns(ctx, q, d.From)
		if err != nil {
			return nil, err
		}
		if l = c.shared.find(c.schema, parent, d.Name, columns); l == nil {
			return d.readAll(ctx, q, parent)
		}
	}

	kept, outdated := c.shared.take(l, c.began)
	values, isKept := kept.([]T)
	switch {
	case !isKept:
		values, err = d.readAll(ctx, q, parent)
	case len(outdated) > 0:
		values, _, err = d.refresh(ctx, q, slices.Clone(values), outdated)
	}
	if err != nil {
		return nil, err
	}

	if isKept && c.verify {
		d.mustMatchRows(ctx, q, l.identity, values)
	}
	c.shared.give(l, c.began, values, len(values))
	return values, nil
}

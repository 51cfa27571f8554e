package derived

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
)

// excerpt is a Querier in which derived lists hold only some children.
type excerpt struct {
	sqlconn.Querier
	children []string
}

// Excerpt returns a Querier in which every List holds only the named children. SQL still sees all rows. A
// decision that only a few children affect can thus run its usual code, at a cost that the others do not add to.
func Excerpt(q sqlconn.Querier, children []string) sqlconn.Querier {
	return excerpt{Whole(q), slices.Compact(slices.Sorted(slices.Values(children)))}
}

// Excerpted returns the sorted children of an Excerpt. It returns false for any other Querier.
func Excerpted(q sqlconn.Querier) (children []string, ok bool) {
	e, ok := q.(excerpt)
	return e.children, ok
}

// Whole undoes Excerpt.
func Whole(q sqlconn.Querier) sqlconn.Querier {
	if e, ok := q.(excerpt); ok {
		return e.Querier
	}
	return q
}

// Verifies reports whether state.Options.VerifyDerived applies to q. A decision from an Excerpt must then be compared with
// the decision from all children.
func Verifies(q sqlconn.Querier) bool {
	c := cacheOf(q)
	return c != nil && c.verifiesDecisions()
}

// Mark puts a label on a child.
type Mark struct{ Label, Child string }

func compareMarks(a, b Mark) int {
	return cmp.Or(cmp.Compare(a.Label, b.Label), cmp.Compare(a.Child, b.Child))
}

// Marks are sorted by label, then by child.
type Marks []Mark

// First returns the first children, at most limit, whose label begins with prefix.
func (m Marks) First(prefix string, limit int) (children []string) {
	i, _ := slices.BinarySearchFunc(m, Mark{Label: prefix}, compareMarks)
	for ; i < len(m) && len(children) < limit && strings.HasPrefix(m[i].Label, prefix); i++ {
		children = append(children, m[i].Child)
	}
	return children
}

// All returns the children whose label begins with prefix.
func (m Marks) All(prefix string) []string { return m.First(prefix, len(m)) }

// Index finds the children that belong in an Excerpt. Apply caches it and marks a child again only after one of its
// rows was written.
type Index struct {
	// Name and From are as in List.
	Name string
	From map[string]string
	// Key holds all other inputs of Mark. When it changes, all children are marked again.
	Key string
	// Mark labels the children that q shows. The labels of a child must not depend on other children, or on the time.
	Mark func(ctx context.Context, q sqlconn.Querier) ([]Mark, error)
}

// marked is the cached form of an Index.
type marked struct {
	sorted  Marks
	byChild map[string][]Mark
}

// replace gives some children new marks.
func (m *marked) replace(children []string, marks []Mark) {
	for _, child := range children {
		for _, old := range m.byChild[child] {
			i, _ := slices.BinarySearchFunc(m.sorted, old, compareMarks)
			m.sorted = slices.Delete(m.sorted, i, i+1)
		}
		delete(m.byChild, child)
	}
	for _, x := range marks {
		if i, known := slices.BinarySearchFunc(m.sorted, x, compareMarks); !known {
			m.sorted = slices.Insert(m.sorted, i, x)
			m.byChild[x.Child] = append(m.byChild[x.Child], x)
		}
	}
}

// Of returns the marks of all children. The caller must not modify them, or keep them after a write.
func (x Index) Of(ctx context.Context, q sqlconn.Querier, parent string) (Marks, error) {
	q = Whole(q)
	c := cacheOf(q)
	if c == nil {
		m, err := x.build(ctx, q)
		return m.sorted, err
	}
	l, err := c.find(ctx, q, parent, x.Name, x.From)
	if err != nil {
		return nil, err
	}
	m, held := l.values.(*marked)
	l.values = nil // do not keep a half-updated index after an error
	if held = held && l.key == x.Key; !held {
		m, err = x.build(ctx, q)
	} else if children := slices.Collect(maps.Keys(l.written)); len(children) > 0 {
		var marks []Mark
		marks, err = x.Mark(ctx, Excerpt(q, children))
		m.replace(children, marks)
	}
	if err != nil {
		return nil, err
	}
	l.values, l.key, l.size = m, x.Key, maxIndexed
	clear(l.written)
	if held && c.verifiesDecisions() {
		fresh, err := x.build(ctx, q)
		l.mustEqual(append(Marks{}, m.sorted...), append(Marks{}, fresh.sorted...), err)
	}
	return m.sorted, nil
}

// maxIndexed stands in for the size of an Index, to bound the written children that it remembers.
const maxIndexed = 1024

func (x Index) build(ctx context.Context, q sqlconn.Querier) (*marked, error) {
	marks, err := x.Mark(ctx, q)
	m := &marked{byChild: map[string][]Mark{}}
	m.replace(nil, marks)
	return m, err
}

// Source is a List.
type Source interface {
	version(ctx context.Context, q sqlconn.Querier, parent string) (uint64, error)
}

// Summary is a value that depends on all children of some lists. Apply builds it again only after a value in one of
// them has changed. A row that is written with the same content does not count.
type Summary[V any] struct {
	Name string
	From []Source
	// Key holds all other inputs of Build.
	Key   string
	Build func(ctx context.Context, q sqlconn.Querier) (V, error)
}

// Of returns the summary of all children, also in an Excerpt. The caller must not modify it.
func (s Summary[V]) Of(ctx context.Context, q sqlconn.Querier, parent string) (v V, err error) {
	q = Whole(q)
	c := cacheOf(q)
	if c == nil {
		return s.Build(ctx, q)
	}
	key := s.Key
	for _, source := range s.From {
		version, err := source.version(ctx, q, parent)
		if err != nil {
			return v, err
		}
		key += fmt.Sprint(" ", version)
	}
	l, err := c.find(ctx, q, parent, s.Name, nil)
	if err != nil {
		return v, err
	}
	v, held := l.values.(V)
	if held = held && l.key == key; held && c.verifiesDecisions() {
		fresh, err := s.Build(ctx, q)
		l.mustEqual(v, fresh, err)
	}
	if !held {
		if v, err = s.Build(ctx, q); err == nil {
			l.values, l.key = v, key
		}
	}
	return v, err
}

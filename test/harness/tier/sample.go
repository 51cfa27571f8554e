package tier

import (
	"slices"
	"testing"
)

// A Matrix runs the cases of a large table as subtests: all in the full tier, and a fixed sample in the others.
type Matrix struct {
	t *testing.T
	// unseen holds the names of the sample that Run has not been called with yet.
	unseen []string
}

// Sample returns a Matrix with the named cases as its sample. The test fails if it has no case of one of these names.
func Sample(t *testing.T, names ...string) *Matrix {
	m := &Matrix{t: t, unseen: slices.Clone(names)}
	t.Cleanup(func() {
		if len(m.unseen) > 0 && !t.Failed() {
			t.Errorf("the sample names cases that the test does not have: %q", m.unseen)
		}
	})
	return m
}

// Run is like T.Run, but leaves out a case that this tier does not take.
func (m *Matrix) Run(name string, test func(t *testing.T)) {
	m.t.Helper()
	if i := slices.Index(m.unseen, name); i >= 0 {
		m.unseen = slices.Delete(m.unseen, i, i+1)
	} else if !IsFull() {
		return
	}
	m.t.Run(name, test)
}

package watched

import (
	"slices"
	"time"
)

// A Summary has some values for each resource, which also expire. Collecting them all costs as much as has changed.
type Summary[T any] struct {
	Store Store
	// Also names what every value depends on, besides its resource and all below it.
	Also []string

	parts Map[string, part[T]]
}

type part[T any] struct {
	values      []T
	from, until time.Time
}

// Collect returns the values of the named resources, and forgets all others. names must be sorted. load must open its
// own transaction, and also returns when its values expire.
func (s *Summary[T]) Collect(names []string, now time.Time, load func(name string) ([]T, time.Time, error)) (all []T, err error) {
	s.parts.keepOnly(func(name string) bool {
		_, isNamed := slices.BinarySearch(names, name)
		return isNamed
	})

	for _, name := range names {
		values, err := s.valuesOf(name, now, load)
		if err != nil {
			return nil, err
		}
		all = append(all, values...)
	}
	return all, nil
}

func (s *Summary[T]) valuesOf(name string, now time.Time, load func(name string) ([]T, time.Time, error)) ([]T, error) {
	isNew := false
	loadPart := func(part[T]) (part[T], error) {
		values, until, err := load(name)
		isNew = true
		return part[T]{values, now, until}, err
	}

	watched := append([]string{name, name + "/"}, s.Also...)
	p, err := s.parts.Get(s.Store, name, watched, loadPart)

	isExpired := now.Before(p.from) || !now.Before(p.until)
	if err == nil && isExpired && !isNew {
		s.parts.Forget(name)
		p, err = s.parts.Get(s.Store, name, watched, loadPart)
	}
	return p.values, err
}

// Clear forgets all values.
func (s *Summary[T]) Clear() {
	s.parts.keepOnly(func(string) bool { return false })
}

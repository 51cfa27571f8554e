package watched

import "sync"

const (
	// maxKeys limits a Map, because a request may name what does not exist.
	maxKeys = 10_000
	// minSweep is the size below which a Map does not look for outdated values.
	minSweep = 16
)

// A Map has a Value for each key. Whenever it has doubled, it forgets the outdated values, and so those of deleted resources.
// Its zero value is ready, and it is safe for concurrent use.
type Map[K comparable, T any] struct {
	mu     sync.RWMutex
	values map[K]*Value[T]
	// added counts the keys since the last sweep, which kept swept of them.
	added, swept int
}

// Get is like Value.Get for one key. A key whose load fails is forgotten.
func (m *Map[K, T]) Get(s Store, key K, names []string, load func(old T) (T, error)) (T, error) {
	m.mu.RLock()
	v := m.values[key]
	m.mu.RUnlock()
	if v == nil {
		v = m.add(s, key, names)
	}

	value, err := v.Get(s, names, load)
	if err != nil {
		m.Forget(key)
	}
	return value, err
}

func (m *Map[K, T]) add(s Store, key K, names []string) *Value[T] {
	m.mu.Lock()
	defer m.mu.Unlock()

	if v := m.values[key]; v != nil {
		return v
	}
	if m.values == nil {
		m.values = map[K]*Value[T]{}
	}
	m.makeRoom()

	v := &Value[T]{}
	v.start(s, names)
	m.values[key] = v
	m.added++
	return v
}

func (m *Map[K, T]) makeRoom() {
	if m.added >= max(m.swept, minSweep) {
		for key, v := range m.values {
			if last := v.last.Load(); last != nil && !v.isCurrent(last) {
				m.remove(key)
			}
		}
		m.added, m.swept = 0, len(m.values)
	}

	for key := range m.values {
		if len(m.values) < maxKeys {
			return
		}
		m.remove(key)
	}
}

// Forget makes the next Get of key load its value.
func (m *Map[K, T]) Forget(key K) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.remove(key)
}

func (m *Map[K, T]) keepOnly(isKept func(K) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for key := range m.values {
		if !isKept(key) {
			m.remove(key)
		}
	}
}

func (m *Map[K, T]) remove(key K) {
	if v := m.values[key]; v != nil {
		v.watch.Close()
		delete(m.values, key)
	}
}

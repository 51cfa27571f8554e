package state

// memory caches values that handlers read during a run of commands of the same kind, which is typical under load. A
// command of another kind, a rollback or a restore clears it.
type memory struct {
	kind   string
	values map[string]any
}

// maxRemembered is the number of cached values above which the next command clears the cache.
const maxRemembered = 1024

func (m *memory) begin(kind string) {
	if m.kind != kind || len(m.values) > maxRemembered {
		m.forget()
		m.kind = kind
	}
}

func (m *memory) forget() {
	m.kind = ""
	clear(m.values)
}

// Recall calls read and caches the result under key for as long as commands of the same kind follow each other. Use it
// only for small values that commands of this kind never change.
func Recall[V any](a *Apply, key string, read func() (V, error)) (V, error) {
	if v, ok := a.memory.values[key].(V); ok {
		return v, nil
	}
	v, err := read()
	if err != nil {
		return v, err
	}
	if a.memory.values == nil {
		a.memory.values = map[string]any{}
	}
	a.memory.values[key] = v
	return v, nil
}

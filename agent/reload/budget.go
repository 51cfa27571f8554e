package reload

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// A node may reload BudgetReloads times per BudgetWindow. Rollbacks do not count, and planned work brings its own reloads.
const (
	BudgetReloads = 6
	BudgetWindow  = time.Hour
)

// Budget limits how often a node reloads. It is stored in a file, so that restarting the agent does not reset it.
// Rollbacks bypass it.
type Budget struct {
	path  string
	clock clockwork.Clock
	mu    sync.Mutex
}

// NewBudget keeps the budget in the file path.
func NewBudget(path string, clock clockwork.Clock) *Budget {
	return &Budget{path: path, clock: clock}
}

// Check fails as Take would if no reload is left, but uses none.
func (b *Budget) Check() error {
	b.mu.Lock()
	defer b.mu.Unlock()

	now := b.clock.Now()
	return checkLeft(within(b.load(), now), now)
}

func checkLeft(used []time.Time, now time.Time) error {
	if len(used) < BudgetReloads {
		return nil
	}

	next := used[len(used)-BudgetReloads].Add(BudgetWindow)
	return fault.New(fault.Exhausted, "reload-budget", "this node was reloaded %d times within %s", len(used), BudgetWindow).
		Do("the next one is free at %s", next.UTC().Format(time.RFC3339)).After(next.Sub(now))
}

// Take uses one reload, or fails with reason "reload-budget". Call it before changing a store.
func (b *Budget) Take() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.clock.Now()
	used := within(b.load(), now)
	if err := checkLeft(used, now); err != nil {
		return err
	}
	data, err := json.Marshal(append(used, now))
	if err == nil {
		err = os.MkdirAll(filepath.Dir(b.path), 0o700)
	}
	if err == nil {
		err = atomicfile.Replace(b.path, data, 0o600)
	}
	if err != nil {
		return fault.Wrap(err, fault.Unavailable, "state-unwritable", "the reload counter cannot be written").
			Do("free space in %s", filepath.Dir(b.path))
	}
	return nil
}

// within drops the times that are a window or more away from now. Setting the clock back a little frees no reload
// early. A time further in the future came from a wrong clock, and would block the node until then.
func within(times []time.Time, now time.Time) []time.Time {
	out := times[:0]
	for _, t := range times {
		if now.Sub(t).Abs() < BudgetWindow {
			out = append(out, t)
		}
	}
	return out
}

// load reads the file. To protect the node, an unreadable file counts as a budget that was used up when the file was
// written.
func (b *Budget) load() []time.Time {
	data, err := os.ReadFile(b.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var times []time.Time
	if err == nil && json.Unmarshal(data, &times) == nil {
		return times
	}
	since := b.clock.Now()
	if st, err := os.Stat(b.path); err == nil {
		since = st.ModTime()
	}
	for range BudgetReloads {
		times = append(times, since)
	}
	return times
}

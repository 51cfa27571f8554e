package alert

import (
	"context"
	"slices"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

const (
	// observeLimit keeps a slow health check from delaying a list of alerts, which people need most in an outage.
	observeLimit = 2 * time.Second
	// maxKnownCommands bounds the memory of a CommandFinder. More open alerts than that only cost observations.
	maxKnownCommands = 4096
)

// A CommandFinder gives alerts the commands of their remedies. An alert stores only a text, so it gets the command of a present
// condition with that same remedy. An observation checks the whole system, so the finder makes one only for a remedy that is new to it.
type CommandFinder struct {
	observe   func(context.Context) (health.Observation, error)
	observing sync.Mutex
	known     *lru.Cache[remedyKey, *health.RemedyCommand]
}

type remedyKey struct{ alert, remedy string }

// NewCommandFinder returns a finder that knows no command yet.
func NewCommandFinder(observe func(context.Context) (health.Observation, error)) *CommandFinder {
	known, _ := lru.New[remedyKey, *health.RemedyCommand](maxKnownCommands) // fails only for a size below one
	return &CommandFinder{observe: observe, known: known}
}

// Learn looks for the commands of those alerts that the finder does not know. It does not wait for another caller's observation.
func (f *CommandFinder) Learn(ctx context.Context, all []Alert) {
	unknown := slices.DeleteFunc(slices.Clone(all), func(a Alert) bool {
		return a.Remedy == "" || health.KindOf(a.Type).HasOwnAlerts() || f.known.Contains(remedyKey{a.Name, a.Remedy})
	})
	if len(unknown) == 0 || !f.observing.TryLock() {
		return
	}
	defer f.observing.Unlock()

	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	seen, _ := f.observe(ctx) // a part is better than nothing, and the leader reports the failure as an alert
	groups := groupConditions(seen)

	for _, a := range unknown {
		conditions := groups[a.Name].conditions
		if i := slices.IndexFunc(conditions, func(c health.Condition) bool { return fit(c.Remedy, maxText) == a.Remedy }); i >= 0 {
			f.known.Add(remedyKey{a.Name, a.Remedy}, conditions[i].Command)
		}
	}
}

// CommandOf returns nil if the alert's remedy has no command, or if Learn has not found its condition.
func (f *CommandFinder) CommandOf(a Alert) *health.RemedyCommand {
	if a.Type == ServedExpiry {
		return health.OpenScans.Command(a.Resource, "csm inventory scan run SCAN")
	}

	command, _ := f.known.Get(remedyKey{a.Name, a.Remedy})
	return command
}

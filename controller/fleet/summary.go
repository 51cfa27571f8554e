package fleet

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Trouble counts the nodes of a cluster with one condition.
type Trouble struct {
	Cluster  string `json:"cluster"`
	Type     string `json:"type" doc:"type of the nodes' condition"`
	Severity string `json:"severity" enum:"error,warning,info"`
	Nodes    int    `json:"nodes" doc:"how many nodes have it"`
	// First is the condition of the first such node by name.
	First Condition `json:"first" doc:"the condition of the first node by name"`
}

const (
	// summaryFor is how long a summary is cached. Judging every node of a large fleet takes seconds, so the cache time
	// grows to keep that work under 1/summaryShare of the time.
	summaryFor, summaryShare = 10 * time.Second, 20
	summaryPage              = 500
)

// summary caches the latest summary.
type summary struct {
	mu       sync.Mutex
	troubles []Trouble
	versions map[string]int
	until    time.Time
}

// Troubles summarises the problems of all nodes, worst first. The result may be a few seconds old.
func (f *Fleet) Troubles(ctx context.Context) ([]Trouble, error) {
	troubles, _, err := f.sums(ctx, &f.summary)
	return troubles, err
}

// TroublesForAlerts is like Troubles with a cache of its own. Alerts ask all the time, so with a shared cache an
// operator would never get a fresh result.
func (f *Fleet) TroublesForAlerts(ctx context.Context) ([]Trouble, error) {
	troubles, _, err := f.sums(ctx, &f.alertSummary)
	return troubles, err
}

// AgentVersions counts the agents by their version. It may be some seconds old.
func (f *Fleet) AgentVersions(ctx context.Context) (map[string]int, error) {
	_, versions, err := f.sums(ctx, &f.summary)
	return versions, err
}

func (f *Fleet) sums(ctx context.Context, cache *summary) ([]Trouble, map[string]int, error) {
	cache.mu.Lock()
	defer cache.mu.Unlock()
	began := time.Now()
	if began.Before(cache.until) {
		return cache.troubles, cache.versions, nil
	}
	ctx = context.WithoutCancel(ctx) // finish even if the caller gives up, so its retry finds the summary; each page has a timeout
	var all []Node
	versions := map[string]int{}
	for after := ""; ; {
		page, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Node, error) {
			return f.nodes(ctx, q, (*nodeReading).assess, `n.name > ?`, summaryPage, after)
		})
		if err != nil {
			return nil, nil, err
		}
		for _, n := range page {
			if n.Agent.Version != "" {
				versions[n.Agent.Version]++
			}
			if len(n.Conditions) > 0 {
				all = append(all, n)
			}
		}
		if len(page) < summaryPage {
			break
		}
		after = page[len(page)-1].Name
	}
	cache.troubles, cache.versions = sumUp(all), versions
	took := time.Since(began)
	cache.until = began.Add(max(summaryFor, summaryShare*took))
	return cache.troubles, versions, nil
}

// sumUp counts the conditions of nodes, which must be sorted by name. A node counts once per type. It is pure.
func sumUp(nodes []Node) []Trouble {
	type key struct{ cluster, kind, severity string }
	found := map[key]*Trouble{}
	for _, n := range nodes {
		seen := map[key]bool{}
		for _, c := range n.Conditions {
			k := key{n.Cluster, c.Type, c.Severity}
			if c.Severity == "info" || seen[k] {
				continue
			}
			seen[k] = true
			if found[k] == nil {
				found[k] = &Trouble{Cluster: n.Cluster, Type: c.Type, Severity: c.Severity, First: c}
			}
			found[k].Nodes++
		}
	}
	out := make([]Trouble, 0, len(found))
	for _, t := range found {
		out = append(out, *t)
	}
	slices.SortFunc(out, func(a, b Trouble) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.Type, b.Type)) // error before warning
	})
	return out
}

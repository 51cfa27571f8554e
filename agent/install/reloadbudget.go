package install

import (
	"context"
	"encoding/json"
	"os"

	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const (
	// plannedReloads come with each new generation of a store, which may change its anchors and then its leaf. A loop repeats one
	// generation, so it soon draws on the hourly budget.
	plannedReloads = 2
	plannedFile    = "planned.json"
)

// planned counts the reloads that the newest generation has had.
type planned struct {
	Generation uint64 `json:"generation"`
	Used       int    `json:"used"`
}

// take returns the count after one more reload for a generation, and whether that generation had one left.
func (p planned) take(generation uint64) (planned, bool) {
	if generation > p.Generation {
		p = planned{Generation: generation}
	}

	p.Used++
	return p, generation == p.Generation && p.Used <= plannedReloads
}

// planned treats a damaged file like a missing one. The next reload replaces it, so a loop gains nothing lasting.
func (f folder) planned() (p planned) {
	data, err := os.ReadFile(f.path(plannedFile))
	if err != nil || json.Unmarshal(data, &p) != nil {
		return planned{}
	}
	return p
}

func (i *Installer) budget(site Site) *reload.Budget {
	if site.Store.PeerTrust() != nodeconfig.NoPeerCA {
		return i.o.PeerBudget
	}
	return i.o.Budget
}

func (t *transaction) budget() *reload.Budget { return t.i.budget(t.site) }

// takeReload uses a reload of the plan's generation, or else one of the budget.
func (t *transaction) takeReload() error {
	if after, hadOne := t.f.planned().take(t.plan.Generation); hadOne {
		return unwritableOrNil(t.f.save(plannedFile, after), t.f.path(plannedFile))
	}
	return t.budget().Take()
}

// CheckBudget fails if a plan would need a reload and none is left. It lets the caller refuse a move before it asks for
// a certificate that could not be installed.
func (i *Installer) CheckBudget(ctx context.Context, p Plan) error {
	budget := i.budget(p.Site)
	if _, hasOwn := i.folder(p.Site).planned().take(p.Generation); hasOwn || budget == nil {
		return nil
	}
	refusal := budget.Check()
	if refusal == nil {
		return nil
	}

	// Neither a stopped Cassandra nor a first keystore is reloaded.
	if _, err := os.Stat(p.Store.KeystorePath); err != nil || i.detect(ctx, p.Site).Down() {
		return nil //nolint:nilerr // the transaction names what is wrong with the file
	}
	return refusal
}

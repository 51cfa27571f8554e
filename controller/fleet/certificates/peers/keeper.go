package peers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// retryAfter follows a failure, which may have left an unused key behind.
const retryAfter = 5 * time.Minute

var peerCAMissing = health.Define(health.Kind{Type: "peer-ca-missing", Scope: health.Cluster, Severity: health.Error,
	Check: health.CheckControllers, Observer: health.Witness,
	Doc: "The controllers cannot create a cluster's peer CA, so its internode ports get no certificates."})

// A Keeper creates peer CAs. Only one goroutine may call Upkeep.
type Keeper struct {
	Store       *state.Store
	Authorities *authority.Authorities
	Clock       clockwork.Clock

	mu sync.Mutex
	// failed holds the last failure by cluster.
	failed map[string]failure
}

type failure struct {
	err  error
	time time.Time
}

// Upkeep creates the missing peer CAs.
func (k *Keeper) Upkeep(ctx context.Context) error {
	type cluster struct{ name, region string }
	clusters, err := state.Select(ctx, k.Store, func(r state.Scanner) (c cluster, _ error) { return c, r.Scan(&c.name, &c.region) },
		`SELECT name, region FROM clusters c WHERE EXISTS
		(SELECT 1 FROM stores s WHERE s.node BETWEEN c.name || '/' AND c.name || '0' AND s.store GLOB 'peers*') ORDER BY name`)

	before, failed := k.failures(), map[string]failure{}
	for _, c := range clusters {
		if !tenantscope.Covers(ctx, c.name) {
			continue
		}

		if last, found := before[c.name]; found && k.Clock.Since(last.time) <= retryAfter {
			failed[c.name] = last
		} else if cause := k.createMissing(ctx, c.name, c.region); cause != nil {
			failed[c.name] = failure{cause, k.Clock.Now()}
			err = errors.Join(err, fmt.Errorf("create the peer CA of %s: %w", c.name, cause))
		}
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	k.failed = failed
	return err
}

func (k *Keeper) createMissing(ctx context.Context, cluster, region string) error {
	missing, err := k.readMissing(ctx, cluster)
	for _, s := range missing {
		err = errors.Join(err, k.Authorities.CreatePeer(ctx, s.Next, s.Root.Name, cluster, region))
	}
	return err
}

func (k *Keeper) readMissing(ctx context.Context, cluster string) ([]Slot, error) {
	return state.Read(ctx, k.Store, func(ctx context.Context, q state.Querier) ([]Slot, error) {
		if running, err := readReplacement(ctx, q, cluster); err != nil || running.phase != "" { // it brings the next one
			return nil, err
		}

		slots, err := Slots(ctx, q, cluster, k.Clock.Now())
		return slices.DeleteFunc(slots, func(s Slot) bool { return !s.isMissing() }), err
	})
}

// failures returns a map that no one changes.
func (k *Keeper) failures() map[string]failure {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.failed
}

// Conditions reports each peer CA that this controller failed to create, and that no other has created since.
func (k *Keeper) Conditions(ctx context.Context) (out []health.Condition, _ error) {
	failed := k.failures()
	for _, cluster := range slices.Sorted(maps.Keys(failed)) {
		missing, err := k.readMissing(ctx, cluster)
		if err != nil {
			return nil, err
		}

		if len(missing) > 0 {
			out = append(out, peerCAMissing.On(cluster, "the internode ports of %s get no certificates, because CSM cannot create their CA: %v",
				resource.Last(cluster), failed[cluster].err).
				Fix("it tries again every five minutes; it needs a new key where {} shows the CA's keys",
					"csm ca get "+resource.Last(missing[0].Root.Authority)))
		}
	}
	return out, nil
}

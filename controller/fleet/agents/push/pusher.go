package push

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The leader's loop runs every busyTick while pushes are running, and every idleTick otherwise.
const busyTick, idleTick = 250 * time.Millisecond, time.Second

// Pusher stores settings and targets, and runs the pushes on the leader.
type Pusher struct {
	feature.Env
	Config  Config
	Keyring Sealer
	// Vault is nil if none is configured.
	Vault   SecretReader
	Joining *joining.Joining
	// Port takes the connections of pushed agents.
	Port *Port
	// Pin returns the pin of the system CA, and Controllers the addresses of all agent ports.
	Pin         func(context.Context) string
	Controllers func() []string
}

// Propose proposes a command of this package for a cluster.
func (p *Pusher) Propose(ctx context.Context, actor, cluster string, command proto.Message) error {
	_, err := p.Log.Propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(cluster, "tenants"), Command: command})
	return err
}

// leader holds the running pushes. Only the goroutine of Lead uses its maps.
type leader struct {
	*Pusher
	sessions map[string]*session // by target
	// repeats counts, by target, the interrupted pushes for the pending request.
	repeats map[string]int
	// uploadSlots is a semaphore that limits concurrent uploads.
	uploadSlots chan struct{}
	pacer       sshhost.Pacer
	wg          sync.WaitGroup
}

// Lead starts and finishes pushes until ctx ends, and then disconnects the running ones. The next leader starts them again.
func (p *Pusher) Lead(ctx context.Context) error {
	l := &leader{Pusher: p, sessions: map[string]*session{}, repeats: map[string]int{},
		uploadSlots: make(chan struct{}, p.Config.Parallel)}
	defer l.wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // after a panic, Wait would otherwise never return

	for {
		pause := idleTick
		if err := l.tick(ctx); err != nil && ctx.Err() == nil {
			p.Logger.Warn("failed to read the push targets; will retry", "error", err)
		} else if len(l.sessions) > 0 {
			pause = busyTick
		}
		select {
		case <-ctx.Done():
			return nil
		case <-p.Clock.After(pause):
		}
	}
}

func (l *leader) tick(ctx context.Context) error {
	// A session ends after its result is recorded, so the targets that are read next include that result.
	for name, s := range l.sessions {
		if s.ended.Load() {
			l.repeats[name] = s.repeated
			delete(l.sessions, name)
		}
	}
	targets, err := ListTargets(ctx, l.Store, "")
	if err != nil {
		return err
	}
	clusters, known := map[string][]Target{}, map[string]bool{}
	for _, t := range targets {
		if tenantscope.Covers(ctx, t.Cluster) {
			clusters[t.Cluster], known[t.Name] = append(clusters[t.Cluster], t), true
		}
	}
	for name, s := range l.sessions {
		if !known[name] {
			s.finish()
		}
	}
	maps.DeleteFunc(l.repeats, func(name string, n int) bool { return n == 0 || !known[name] })
	for cluster, targets := range clusters {
		err = errors.Join(err, l.tickCluster(ctx, cluster, targets))
	}
	return err
}

func (l *leader) tickCluster(ctx context.Context, cluster string, targets []Target) error {
	now := l.Clock.Now()
	// The targets were read before this query, so an agent that they show as connected has already reported its stores.
	busy, err := state.Read(ctx, l.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		if err := holdBack(ctx, q, cluster, targets, now); err != nil {
			return false, err
		}
		return hasWork(ctx, q, cluster, targets, now)
	})
	if err != nil {
		return err
	}
	facts := clusterFacts{hasWork: busy}
	all := make([]progress, len(targets))
	for i, t := range targets {
		if s := l.sessions[t.Name]; s != nil {
			all[i] = s.observe(t, now)
		}
		facts.uploading = facts.uploading || all[i].phase == uploading
		facts.connecting = facts.connecting || all[i].phase == uploaded || all[i].phase == connecting
	}
	for i, t := range targets {
		switch next := decide(t, all[i], facts, now); next {
		case startUpload, startInstall:
			s := newSession(l, t, next == startInstall)
			l.sessions[t.Name] = s
			l.wg.Go(func() { s.run(ctx) })
		case startAgent:
			l.sessions[t.Name].start()
		case finishAgent:
			l.sessions[t.Name].finish()
		}
	}
	return nil
}

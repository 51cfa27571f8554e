package agentapi

import (
	"context"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"google.golang.org/protobuf/types/known/timestamppb"
)

const (
	// turnPause staggers the waiting nodes of a cluster. If 1,000 of them were woken whenever a move ends, all would
	// claim and all but one would be refused.
	turnPause = 125 * time.Millisecond
	// plannedPause is the retry delay for a node whose wave is open but whose claim a gate refused, unless a move ends first.
	plannedPause = 5 * time.Second
	// wavePause is how long any other waiting node waits before it checks again, unless a move ends first.
	wavePause = 20 * time.Second
)

// turns assigns the times at which the waiting nodes of a cluster check the wave, in arrival order.
type turns struct {
	mu   sync.Mutex
	last map[string]time.Time // by cluster
}

func (t *turns) next(cluster string, now time.Time) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last == nil {
		t.last = map[string]time.Time{}
	}
	turn := now
	if after := t.last[cluster].Add(turnPause); after.After(now) {
		turn = after
	}
	t.last[cluster] = turn
	return turn
}

// claimWait is a stream's state after a claim was refused with wave-busy.
type claimWait struct {
	active bool
	// planned is true if the node is in an open wave of a rollout. It then needs no turn: the rollout's gates apply, and at
	// most the wave's width of nodes wait at once.
	planned bool
	// turn is when the node may check the wave, or zero if it has no turn yet.
	turn time.Time
}

// startWaiting watches the moves of the cluster after a claim was refused with wave-busy.
func (p *pusher) startWaiting(ctx context.Context) error {
	p.waits.active, p.waits.planned = true, p.x.planned.Load()
	if p.watches.wave == nil {
		p.watches.wave = p.s.Store.Watch(fleetdb.WaveSignal(p.x.Cluster))
	}
	if p.waits.planned {
		p.at["wave"] = p.s.Clock.Now().Add(plannedPause)
		return nil
	}
	return p.checkWave(ctx)
}

// checkWave tells a refused node when it may claim again.
func (p *pusher) checkWave(ctx context.Context) error {
	delete(p.at, "wave")
	if !p.waits.active {
		return nil
	}
	if !p.waits.planned {
		now := p.s.Clock.Now()
		if p.waits.turn.IsZero() {
			p.waits.turn = p.s.turns.next(p.x.Cluster, now)
		}
		if now.Before(p.waits.turn) {
			p.at["wave"] = p.waits.turn
			return nil
		}
		p.waits.turn = time.Time{}
		free, retry, err := p.s.Fleet.CanClaim(ctx, p.x.Node, p.x.Cluster)
		if err != nil {
			return err
		}
		if !free {
			p.at["wave"] = now.Add(wavePause)
			if !retry.IsZero() && retry.Before(p.at["wave"]) {
				p.at["wave"] = retry
			}
			return nil
		}
	}
	p.stopWaiting()
	return p.sendControl(&agentv1.Control{ClaimsOpen: true, ServerTime: timestamppb.New(p.s.Clock.Now())})
}

// moveEnded returns a channel that fires when a move in the cluster ends. It is nil unless the node is waiting.
func (p *pusher) moveEnded() <-chan struct{} {
	if p.watches.wave == nil {
		return nil
	}
	return p.watches.wave.C()
}

func (p *pusher) stopWaiting() {
	if p.watches.wave != nil {
		p.watches.wave.Close()
	}
	p.waits, p.watches.wave = claimWait{}, nil
}

package agentapi

import (
	"context"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"google.golang.org/protobuf/types/known/timestamppb"
)

const (
	// turnPause staggers the waiting nodes of a cluster. If 1,000 of them were woken whenever a move ends, all would
	// claim and all but one would be refused.
	turnPause = 125 * time.Millisecond
	// plannedPause is the retry delay, without a signal, for a node whose wave is open but whose claim a gate refused.
	plannedPause = 5 * time.Second
	// wavePause is the delay after which a waiting node checks again without a signal.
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

// waiting is a stream's record of a claim that was refused because the wave was busy.
type waiting struct {
	is bool
	// planned is true if the node is in an open wave of a plan. Other gates then apply than for an individual move, and
	// no more nodes wait at once than the wave's width.
	planned bool
	// turn is when the node may check the wave, or zero if it has no turn yet.
	turn time.Time
}

// refused starts waiting after a refused claim.
func (p *pusher) refused(ctx context.Context) error {
	p.waits.is, p.waits.planned = true, p.x.planned.Load()
	if p.watches.wave == nil {
		p.watches.wave = p.s.Store.Watch(record.WaveSignal(p.x.Cluster))
	}
	if p.waits.planned {
		p.at["wave"] = p.s.Clock.Now().Add(plannedPause)
		return nil
	}
	return p.wave(ctx)
}

// wave tells a refused node when it may claim again.
func (p *pusher) wave(ctx context.Context) error {
	delete(p.at, "wave")
	if !p.waits.is {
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
		free, retry, err := p.s.Fleet.WaveFree(ctx, p.x.Node, p.x.Cluster)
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
	return p.send(&agentv1.Control{ClaimsOpen: true, ServerTime: timestamppb.New(p.s.Clock.Now())})
}

// moveEnded fires when a move in the cluster ends while the node waits.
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
	p.waits, p.watches.wave = waiting{}, nil
}

package drill

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	markEvery = 100 * time.Millisecond
	// markTimeout is the timeout of one mark, the same as for client writes. Later marks do not wait for it.
	markTimeout = 5 * time.Second
	mostMarks   = 4000
)

// marker writes marks through one controller, and notes when they are acknowledged.
type marker struct {
	run, writer string
	log         state.Log

	mu    sync.Mutex
	began time.Time
	last  time.Time
	sent  uint32
	acked []uint32
	// gap is the longest time without an acknowledgement, and from is when it began.
	gap  time.Duration
	from time.Time
}

// write writes marks until ctx is done, and then abandons the pending ones.
func (m *marker) write(ctx context.Context) {
	m.mu.Lock()
	m.began = time.Now()
	m.mu.Unlock()
	var waiting sync.WaitGroup
	defer waiting.Wait()
	every := time.NewTicker(markEvery)
	defer every.Stop()
	for number := uint32(1); number <= mostMarks; number++ {
		m.mu.Lock()
		m.sent = number
		m.mu.Unlock()
		waiting.Go(func() {
			_, err := m.log.Propose(ctx,
				state.Proposal{Actor: m.writer, Reason: "drill", Timeout: markTimeout, Whole: true,
					Command: &clusterv1.MarkDrill{Id: m.run, Writer: m.writer, Number: number}})
			if err == nil {
				m.acknowledged(number, time.Now())
			}
		})
		select {
		case <-every.C:
		case <-ctx.Done():
			return
		}
	}
}

func (m *marker) acknowledged(number uint32, at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.acked = append(m.acked, number)
	m.note(at)
	m.last = at
}

// note updates gap if the time since the last acknowledgement is the longest so far.
func (m *marker) note(at time.Time) {
	from := m.last
	if from.IsZero() {
		from = m.began
	}
	if gap := at.Sub(from); gap > m.gap {
		m.gap, m.from = gap, from
	}
}

// look returns the results so far. failed is the planned start of the fault.
func (m *marker) look(failed time.Time) *clusterv1.DrillLookResponse {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	m.note(now)
	out := &clusterv1.DrillLookResponse{Sent: m.sent, Acknowledged: slices.Sorted(slices.Values(m.acked)),
		AcknowledgedMs: -1, GapMs: m.gap.Milliseconds(), GapAfterMs: m.from.Sub(failed).Milliseconds()}
	if !m.last.IsZero() {
		out.AcknowledgedMs = now.Sub(m.last).Milliseconds()
	}
	return out
}

package grouping

import (
	"context"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
)

// Together calls do for each i below n, and returns when all calls have. It holds the first proposal of each call that
// a Log can group, until every call has made one or has returned. It then proposes them in the order of i.
//
// At most width calls run at once before that point.
func Together(ctx context.Context, n, width int, do func(ctx context.Context, i int)) {
	members := make([]member, n)
	running := make(chan struct{}, width)
	var returned panics.WaitGroup
	for i := range members {
		running <- struct{}{}
		m := &members[i]
		m.running = running
		returned.Go(func() {
			defer m.arrive(nil)
			growStack(i)
			do(context.WithValue(ctx, memberKey{}, m), i)
		})
	}
	for range width { // every slot is free again once all calls have arrived
		running <- struct{}{}
	}
	var held []*write
	for i := range members {
		if w := members[i].held; w != nil {
			held = append(held, w)
		}
	}
	if len(held) > 0 {
		held[0].log.send(held)
	}
	returned.Wait()
}

// growStack enlarges a new goroutine's stack while it is empty. The runtime would otherwise copy it several times, deep
// in a parser, which took 3 % of a batch's processor time.
//
//go:noinline
func growStack(i int) byte {
	var frame [20 << 10]byte
	return frame[i%len(frame)]
}

// member is one call of Together.
type member struct {
	running <-chan struct{}
	once    sync.Once
	held    *write
}

type memberKey struct{}

func memberOf(ctx context.Context) *member {
	m, _ := ctx.Value(memberKey{}).(*member)
	return m
}

// arrive hands w to Together and frees the call's slot. It returns false if the call has arrived before.
func (m *member) arrive(w *write) (first bool) {
	m.once.Do(func() {
		m.held, first = w, true
		<-m.running
	})
	return first
}

package agentapi_test

import (
	"context"
	"sync"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// slowReader blocks reads while it is locked, like a lagging or busy controller.
type slowReader struct {
	state.Viewer
	sync.Mutex
}

func (r *slowReader) View(ctx context.Context, read func(context.Context, state.Querier) error) error {
	r.Lock()
	viewer := r.Viewer
	r.Unlock()
	return viewer.View(ctx, read)
}

func TestAnAgentThatIsResumedBeforeItsControllerLooksConnectsAnew(t *testing.T) {
	w := newWorld(t)
	reader := &slowReader{Viewer: w.log.Store}
	w.fleet = registry.New(reader, w.log, w.log.Clock, nil)
	a := w.reopen().join("n1")
	a.open()

	reader.Lock()
	w.must(w.fleet.Suspend(t.Context(), a.node, "a mistake", ann))
	w.must(w.fleet.Resume(t.Context(), a.node, "", ann))
	reader.Unlock()

	wantReason(t, next(t, a.ended, "end of the stream"), "stream-ended")
	a.open()
	if n, err := w.fleet.GetNode(t.Context(), a.node); err != nil || !n.Agent.Connected {
		t.Errorf("%+v, %v", n.Agent, err)
	}
}

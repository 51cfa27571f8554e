package requests_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestTheStatusAndTheDoctorReportPanicsBesideOtherProblems(t *testing.T) {
	w := resttest.New(t, func(_ *rest.Deps, s *server.Services) {
		s.ExtraConditions = func(context.Context) ([]health.Condition, error) { panic("a defect") }
	})
	if err := w.Env.Attempt(t.Context(), "count sheep", func() error { panic("a defect") }); err == nil {
		t.Error("got no error from work that panicked, want one")
	}

	c := as(t, w, &w.Ada)
	for _, path := range []string{"/v1/system", "/v1/tenants/default/diagnosis"} {
		got := fmt.Sprint(c.ok(200, c.get(path)).object)
		for _, want := range []string{"a health check failed", "count sheep"} {
			if !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %q in it", path, got, want)
			}
		}
	}
}

// defective is a state whose list of changes panics in a goroutine, while broken is set.
type defective struct {
	*state.Store
	broken *atomic.Bool
}

func (d defective) Changes(ctx context.Context, prefix string, since uint64, limit int) ([]state.Change, uint64, error) {
	if d.broken.Load() {
		var group panics.WaitGroup
		group.Go(func() { panic("a defect") })
		group.Wait()
	}
	return d.Store.Changes(ctx, prefix, since, limit)
}

func TestAPanicEndsOnlyItsOwnWatchOrRequest(t *testing.T) {
	var broken atomic.Bool
	w := resttest.New(t, func(d *rest.Deps, s *server.Services) { d.State = defective{s.Store, &broken} })
	socket, _ := dialSocket(t, w, &w.Ada, "")
	socket.send(subscribe, "first", "tenants/default/clusters", "")
	socket.expect("first", "SUBSCRIBED", "")

	w.Cluster("prod")
	socket.expect("first", "ADDED", "")
	socket.expect("first", "BOOKMARK", "")

	broken.Store(true)
	w.Cluster("test")
	socket.expect("first", "ERROR", "panic")

	c := as(t, w, &w.Ada)
	c.refused(500, "internal", c.get("/v1/tenants/default/clusters?watch=true"))

	broken.Store(false)
	socket.send(subscribe, "second", "tenants/default/clusters", "")
	socket.expect("second", "SUBSCRIBED", "")
}

func TestAPanicReleasesItsReadTransaction(t *testing.T) {
	w := resttest.New(t, nil)
	leaveRowsOpen := func(ctx context.Context, q state.Querier) error {
		if _, err := q.QueryContext(ctx, "SELECT name FROM authorities"); err != nil {
			return err
		}
		q.QueryRowContext(ctx, "SELECT name FROM issuers")
		panic("a defect")
	}

	// There are fewer readers than reads, so a reader that is not released fails a later read.
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for i := range 200 {
		err := panics.Catch(w.Logger, "read", func() error { return w.Store.View(ctx, leaveRowsOpen) })
		if !fault.HasReason(err, "panic") {
			t.Fatalf("read %d: got %v, want the panic", i, err)
		}
	}
}

package agenttest

import (
	"context"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAReconnectDuringAReportDoesNotBringBackTheOldCertificate(t *testing.T) {
	t.Parallel()
	s := newSevered(t, 0, 0)

	// The first report is recorded, but its answer is lost. The second one follows a new Hello, and is held.
	repeated := make(chan struct{}, 1)
	held, release := context.WithCancel(t.Context())
	defer release()

	spy := func(_ context.Context, method string, done bool) error {
		if method != "ReportMove" || !done {
			return nil
		}

		select {
		case <-s.gone:
			repeated <- struct{}{}
			<-held.Done()
			return nil
		default:
			s.sever(s.link.cut)
			s.link.heal()
			return fault.New(fault.Unavailable, "cut", "the network is cut")
		}
	}
	s.w.spy.Store(&spy)

	_, err := s.w.fleet.RequestRenewal(t.Context(), cluster+"/nodes/n1", "", "test", ann)
	must(t, err)
	select {
	case <-repeated:
	case <-time.After(patience):
		t.Fatal("got one report, want the agent to repeat it")
	}

	if got, want := s.a.store(), s.leafOnDisk(); got.Leaf != want || got.State != "proven" {
		t.Errorf("store: got %s, %s; want %s, proven", got.Leaf, got.State, want)
	}

	for len(s.a.acts) > 0 {
		<-s.a.acts
	}
	release()
	s.a.did("install done")
}

package registry_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAConfirmedListOfClientsCountsAsSeenAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := w.joined("n1")
	began := w.log.Clock.Now()

	report := func(withList bool, seen ...*agentv1.SeenClient) error {
		w.log.Clock.Advance(time.Hour)
		m.instance.Clients = &agentv1.ClientFacts{Time: timestamppb.New(w.log.Clock.Now()), Seen: seen}
		c, err := registry.Report{UID: m.uid, Incarnation: m.incarnation, Agent: m.agent, Instance: m.instance}.Encode()
		m.must(err)
		if !withList {
			c.ClientList = nil
		}
		return w.Reported(ctx, c)
	}
	wantLast := func(when string, hours map[string]int) {
		t.Helper()
		all := w.seen().Clients
		for _, c := range all {
			if got := int(c.Last.Sub(began).Round(time.Hour).Hours()); got != hours[c.User] || len(all) != len(hours) {
				t.Errorf("%s: %s among %d was last seen after %d hours, want %v", when, c.User, len(all), got, hours)
			}
		}
	}
	ada, bob := client(1, "ada", "TLSv1.3"), client(2, "bob", "TLSv1.3")

	m.must(report(true, ada, bob))
	m.must(report(false, ada, bob))
	wantLast("confirmed by its hash", map[string]int{"ada": 2, "bob": 2})

	m.must(report(true, ada))
	m.must(report(false, ada))
	wantLast("one has left", map[string]int{"ada": 4, "bob": 2})

	if err := report(false, bob); !fault.HasReason(err, "client-list-lost") {
		t.Errorf("the hash of an unknown list: got %v, want client-list-lost", err)
	}
	wantLast("after an unknown hash", map[string]int{"ada": 4, "bob": 2})
}

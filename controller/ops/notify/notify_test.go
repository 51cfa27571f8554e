package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const secret = "a signing secret of the test"

// fixture is a Notifier on a real state and keyring.
type fixture struct {
	*Notifier
	t   *testing.T
	log *statetest.Log
	// checkpoint is the newest signed checkpoint.
	checkpoint audit.Checkpoint
}

type fixtureLog struct {
	StoredLog
	f *fixture
}

func (l fixtureLog) Checkpoint(context.Context) (audit.Checkpoint, error) { return l.f.checkpoint, nil }

type leader struct{ feature.Quorum }

func (leader) Linearize(context.Context) error { return nil }

func newFixture(t *testing.T) *fixture {
	log := statetest.New(t, keyring.Module(), Module(), alert.Module())
	f := &fixture{t: t, log: log}
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	f.must(err)
	recovery, _, err := keyring.NewRecovery()
	f.must(err)
	keys := keyring.New(log.Store, log, kek, "csm1")
	f.must(keys.Initialise(t.Context(), "test", recovery))
	f.Notifier = &Notifier{Keyring: keys, Audit: fixtureLog{StoredLog{audit.Log{Store: log.Store}}, f},
		Env: feature.Env{SystemID: "sys", Store: log.Store, Log: log, Quorum: leader{}, Events: log.Recorder(),
			Clock:  log.Clock,
			Logger: slog.New(slog.DiscardHandler)},
		Owners: func(_ context.Context, name string) ([]string, error) {
			return map[string][]string{"tenants/acme/applications/orders": {"group:orders"}}[name], nil
		}}
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) record(severity events.Severity, names ...string) {
	f.t.Helper()
	for _, name := range names {
		f.must(f.Events.RecordNow(f.t.Context(), events.Type{Name: "thing.change", Severity: severity}.On(name)))
	}
}

// receiver is a webhook or an OCSF collector that can be down.
type receiver struct {
	url string

	mu   sync.Mutex
	down bool
	got  []sender.Message
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	body, _ := io.ReadAll(req.Body)
	var one sender.Message
	var many []struct{ Unmapped sender.Message }
	switch {
	case r.down:
		w.WriteHeader(http.StatusServiceUnavailable)
	case json.Unmarshal(body, &one) == nil:
		r.got = append(r.got, one)
	case json.Unmarshal(body, &many) == nil:
		for _, e := range many {
			r.got = append(r.got, e.Unmapped)
		}
	}
}

func (r *receiver) setDown(down bool) { r.mu.Lock(); r.down = down; r.mu.Unlock() }

// take returns the resources, or else the types, of the messages since the last call.
func (r *receiver) take() (out []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.got {
		if m.Resource == "" {
			m.Resource = m.Type
		}
		out = append(out, m.Resource)
	}
	r.got = nil
	return out
}

func (f *fixture) serve(h http.Handler) string {
	server := httptest.NewServer(h)
	f.t.Cleanup(server.Close)
	return server.URL
}

func (f *fixture) create(name string, kind sender.Type, rules ...*clusterv1.ChannelRule) *receiver {
	f.t.Helper()
	r := &receiver{}
	r.url = f.serve(r)
	spec := &clusterv1.ChannelSpec{Type: string(kind), Url: r.url, Rules: rules}
	f.must(f.Create(f.t.Context(), name, spec, sender.Secrets{Secret: secret}, "ada"))
	return r
}

func (f *fixture) channel(name string) Channel {
	f.t.Helper()
	c, err := Channels.Get(f.t.Context(), f.Store, name)
	f.must(err)
	return c
}

// newLeader returns a worker that knows only what is stored.
func (f *fixture) newLeader(name string) *worker {
	return newWorker(f.Notifier, f.channel(name), &tail{log: f.Audit})
}

// work runs the worker until it is idle or the time has passed.
func (f *fixture) work(w *worker, limit time.Duration) {
	for end := f.Clock.Now().Add(limit); f.Clock.Now().Before(end); {
		pause, idle := w.step(f.t.Context())
		if f.log.Clock.Advance(pause); idle {
			return
		}
	}
}

func (f *fixture) allow(destinations ...string) {
	f.t.Helper()
	s, err := f.Settings(f.t.Context())
	f.must(err)
	s.AllowedDestinations = destinations
	f.must(f.SetSettings(f.t.Context(), s, "ada"))
}

func (f *fixture) want(r *receiver, want ...string) {
	f.t.Helper()
	if got := r.take(); !slices.Equal(got, want) {
		f.t.Errorf("delivered %.300q, want %.300q", fmt.Sprint(got), fmt.Sprint(want))
	}
}

const hook = "system/channels/hook"

func TestEventsArriveInOrderAfterADayOfOutageAndAChangeOfLeader(t *testing.T) {
	f := newFixture(t)
	r := f.create(hook, sender.Webhook)
	w := f.newLeader(hook)
	f.record(events.High, "system/before")
	f.work(w, time.Hour)
	f.want(r, "system/before")

	r.setDown(true)
	var waiting []string
	for i := range eventPage + 20 {
		waiting = append(waiting, fmt.Sprint("system/things/", i))
	}
	f.record(events.High, waiting...)
	writes := f.Store.Applied()
	f.work(w, day)
	conditions, err := f.Conditions(t.Context())
	if err != nil || len(conditions) != 1 || !strings.Contains(conditions[0].Message, "HTTP 503") {
		t.Errorf("conditions: %v, %v", conditions, err)
	}
	if writes = f.Store.Applied() - writes; writes != 1 {
		t.Errorf("a day of outage wrote %d commands, want 1", writes)
	}

	r.setDown(false)
	f.work(f.newLeader(hook), time.Hour)
	f.want(r, waiting...)
	if c := f.channel(hook); c.Problem != "" || !c.FailingSince.IsZero() {
		t.Errorf("still failing: %+v", c)
	}
	f.work(f.newLeader(hook), time.Hour)
	f.want(r)
}

func TestAnEventIsRepeatedIfItsDeliveryWasNotStored(t *testing.T) {
	f := newFixture(t)
	r := f.create(hook, sender.Webhook)
	f.record(events.High, "system/a")
	f.log.Fail(fault.New(fault.Unavailable, "no-leader", "leadership was lost"))
	f.newLeader(hook).step(t.Context())
	f.work(f.newLeader(hook), time.Hour)
	if len(r.got) != 2 || r.got[0].ID != r.got[1].ID {
		t.Errorf("%+v", r.got)
	}
}

func TestASIEMGetsEverythingAndCheckpointsAndThenWritesEnd(t *testing.T) {
	f := newFixture(t)
	r := f.create(hook, sender.OCSF)
	w := f.newLeader(hook)
	for size := range uint64(2) {
		f.checkpoint = audit.Checkpoint{Size: size + 1, Text: "origin\n", Signatures: "signature\n"}
		f.work(w, time.Hour)
	}
	if last := r.got[len(r.got)-1]; last.Checkpoint != f.checkpoint.Note() {
		t.Errorf("%+v", last)
	}
	f.want(r, hook, "audit.checkpoint", "audit.checkpoint")
	applied := f.Store.Applied()
	for range 3 {
		f.log.Clock.Advance(time.Hour)
		f.work(w, time.Hour)
	}
	if f.want(r); f.Store.Applied() != applied {
		t.Error("an idle channel writes")
	}
}

func TestAStuckChannelBlocksNoOther(t *testing.T) {
	f := newFixture(t)
	f.Timeout = time.Hour
	stuck, arrived := make(chan struct{}, 10), make(chan struct{}, 10)
	ctx, stop := context.WithCancel(t.Context())
	for name, h := range map[string]http.HandlerFunc{
		"system/channels/a": func(http.ResponseWriter, *http.Request) { stuck <- struct{}{}; <-ctx.Done() },
		"system/channels/b": func(http.ResponseWriter, *http.Request) { <-stuck; arrived <- struct{}{} },
	} {
		spec := &clusterv1.ChannelSpec{Type: "webhook", Url: f.serve(h)}
		f.must(f.Create(ctx, name, spec, sender.Secrets{Secret: secret}, "ada"))
	}
	f.record(events.High, "system/a")
	done := make(chan error)
	go func() { done <- f.Dispatch(ctx) }()
	<-arrived
	stop()
	f.must(<-done)
}

func TestRulesRouteByTenantOwnerSeverityTypeAndResource(t *testing.T) {
	const orders, prod, other = "tenants/acme/applications/orders", "tenants/acme/clusters/prod/nodes/n1",
		"tenants/b/clusters/prod"
	type rule = clusterv1.ChannelRule
	f := newFixture(t)
	f.allow("127.0.0.1")
	cases := map[string]struct {
		rules []*rule
		want  []string
	}{
		"system/channels/default":   {nil, []string{orders, prod, other}},
		"tenants/acme/channels/own": {nil, []string{orders, prod}},
		"system/channels/tenant":    {[]*rule{{Tenants: []string{"b"}}}, []string{other}},
		"system/channels/owner":     {[]*rule{{Owners: []string{"group:orders"}}}, []string{orders}},
		"system/channels/severity":  {[]*rule{{Severity: "HIGH"}}, []string{prod}},
		"system/channels/type":      {[]*rule{{Types: []string{"thing"}}}, []string{"system/quiet", orders, prod, other}},
		"system/channels/resource":  {[]*rule{{Resources: []string{"tenants/acme/clusters/prod"}}}, []string{prod}},
		"system/channels/prefix":    {[]*rule{{Resources: []string{"tenants/acme/clusters/pro"}}}, nil},
		"system/channels/two":       {[]*rule{{Severity: "high"}, {Tenants: []string{"acme"}}}, []string{orders, prod}},
	}
	receivers := map[string]*receiver{}
	for name, c := range cases {
		receivers[name] = f.create(name, sender.Webhook, c.rules...)
	}
	f.record(events.Info, "system/quiet")
	f.record(events.Medium, orders)
	f.record(events.Critical, prod)
	f.record(events.Medium, other)
	for name, c := range cases {
		f.work(f.newLeader(name), time.Hour)
		if got := receivers[name].take(); !slices.Equal(got, c.want) {
			t.Errorf("%s got %v, want %v", name, got, c.want)
		}
	}
}

func TestAChannelThatGotAnAlertGetsItsEnd(t *testing.T) {
	f := newFixture(t)
	change := func(c *clusterv1.ChangeAlert) {
		c.Name, c.Resource = "system/alerts/1", "system/disk"
		if open, _ := alert.List(t.Context(), f.Store, ""); len(open) > 0 {
			c.Revision = open[0].Revision
		}
		f.must(f.propose(t.Context(), c.Name, c, "system"))
	}
	change(&clusterv1.ChangeAlert{Severity: uint32(events.High)})
	r := f.create(hook, sender.Webhook, &clusterv1.ChannelRule{Severity: "high"}) // the alert is older than the channel
	f.work(f.newLeader(hook), time.Hour)
	change(&clusterv1.ChangeAlert{Severity: uint32(events.Medium)})
	change(&clusterv1.ChangeAlert{Resolve: true})
	f.work(f.newLeader(hook), time.Hour)
	if len(r.got) != 3 || r.got[0].Type != "alert.raise" || r.got[0].Alert != "1" || r.got[2].Alert != "1" ||
		!r.got[2].Resolved {
		t.Errorf("%+v", r.got)
	}
}

func TestATenantsChannelWaitsUntilItsDestinationIsAllowed(t *testing.T) {
	const name = "tenants/acme/channels/hook"
	f := newFixture(t)
	f.allow("127.0.0.2")
	r := f.create(name, sender.Webhook)
	f.record(events.High, "tenants/acme")
	f.work(f.newLeader(name), time.Minute)
	if f.want(r); !strings.Contains(f.channel(name).Problem, "has not allowed") {
		t.Errorf("%+v", f.channel(name))
	}
	if err := f.Test(t.Context(), f.channel(name), "ada"); !fault.HasReason(err, "delivery-failed") {
		t.Error(err)
	}
	f.allow("127.0.0.1")
	f.work(f.newLeader(name), time.Minute)
	f.want(r, "tenants/acme")
}

func TestSkippingDropsTheBacklogAndIsAnEvent(t *testing.T) {
	f := newFixture(t)
	r := f.create(hook, sender.Webhook)
	f.record(events.High, "system/stale")
	f.must(f.Skip(t.Context(), hook, "ada"))
	f.work(f.newLeader(hook), time.Hour)
	if len(r.got) != 1 || r.got[0].Type != "channel.skip" {
		t.Errorf("%+v", r.got)
	}
}

func TestASecretIsSealedAndDoesNotFollowANewURL(t *testing.T) {
	f := newFixture(t)
	r := f.create(hook, sender.Webhook)
	old := f.channel(hook)
	moved := &clusterv1.ChannelSpec{Type: "webhook", Url: r.url + "/other", Rules: old.Spec.Rules}
	if err := f.Update(t.Context(), old, moved, sender.Secrets{}, "eve"); !fault.HasReason(err, "secret-needed") {
		t.Error(err)
	}
	f.must(f.Update(t.Context(), old, moved, sender.Secrets{Secret: secret}, "ada"))
	if err := f.Update(t.Context(), old, old.Spec, sender.Secrets{}, "ada"); !fault.Is(err, fault.Stale) {
		t.Errorf("an update of a stale revision: %v", err)
	}
	stored := f.channel(hook).sealed
	for _, e := range f.log.Events(t) {
		stored = append(stored, e.Encode()...)
	}
	if bytes.Contains(stored, []byte(secret)) || !bytes.Contains(stored, []byte(`"secret":"replaced"`)) {
		t.Errorf("%q", stored)
	}
}

// countingLog holds events 0 to size-1.
type countingLog struct {
	AuditLog
	size, read uint64
}

func (l *countingLog) Events(_ context.Context, from uint64, limit int) (out []events.Event, _ error) {
	for seq := from; seq < min(l.size, from+uint64(limit)); seq++ {
		out, l.read = append(out, events.Event{Seq: seq}), l.read+1
	}
	return out, nil
}

func TestChannelsThatKeepUpShareOneReading(t *testing.T) {
	log := &countingLog{}
	shared := &tail{log: log}
	read := func(from, want uint64) {
		page, err := shared.read(t.Context(), from)
		if err != nil || uint64(len(page)) != want || page[0].Seq != from || page[want-1].Seq != from+want-1 {
			t.Fatalf("from %d: %d events, %v", from, len(page), err)
		}
	}
	for ; log.size < 3*tailSize; read(log.size-700, 700) {
		log.size += 700
		read(log.size-700, 700)
	}
	if log.read != log.size || len(shared.events) > tailSize {
		t.Errorf("read %d of %d events, and kept %d", log.read, log.size, len(shared.events))
	}
	read(5, eventPage)
}

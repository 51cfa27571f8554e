package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// createStrict creates a channel whose receiver refuses the bodies for which status does not return 0.
func (f *fixture) createStrict(kind sender.Type, status func(body string) int) *receiver {
	r := &receiver{}
	r.url = f.serve(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		if code := status(string(body)); code != 0 {
			w.WriteHeader(code)
			return
		}
		req.Body = io.NopCloser(bytes.NewReader(body))
		r.ServeHTTP(w, req)
	}))
	f.must(f.Create(f.t.Context(), hook, &clusterv1.ChannelSpec{Type: string(kind), Url: r.url,
		Rules: []*clusterv1.ChannelRule{{Severity: "high"}}}, sender.Secrets{Secret: secret}, "ada"))
	return r
}

func (f *fixture) wantConditions(want ...string) {
	f.t.Helper()
	conditions, err := f.Conditions(f.t.Context())
	var got []string
	for _, c := range conditions {
		got = append(got, c.Type)
	}
	if err != nil || !slices.Equal(got, want) {
		f.t.Errorf("conditions %+v, %v; want %v", conditions, err, want)
	}
}

func TestARefusedMessageIsSetAsideAndTheRestArriveOnce(t *testing.T) {
	for _, code := range []int{http.StatusBadRequest, http.StatusInternalServerError} {
		f := newFixture(t)
		var requests atomic.Int32
		r := f.createStrict(sender.OCSF, func(body string) int {
			if requests.Add(1)%3 == 0 {
				return http.StatusTooManyRequests
			} else if strings.Contains(body, "system/bad") {
				return code
			}
			return 0
		})
		f.record(events.High, "system/a", "system/b", "system/bad", "system/c", "system/d")
		f.work(f.newLeader(hook), time.Hour)
		f.want(r, "system/a", "system/b", hook, "system/c", "system/d")
		f.wantConditions("channel-message-refused")
		f.must(f.Skip(t.Context(), hook, "ada"))
		f.wantConditions()
	}
}

func TestADestinationThatRefusesEverythingLosesNothing(t *testing.T) {
	for code, most := range map[int32]int32{http.StatusBadRequest: 200, http.StatusGone: 3} {
		f := newFixture(t)
		var status, requests atomic.Int32
		status.Store(code)
		r := f.createStrict(sender.Webhook, func(string) int { requests.Add(1); return int(status.Load()) })
		f.record(events.High, "system/a", "system/b")
		w := f.newLeader(hook)
		f.work(w, time.Hour)
		if f.wantConditions("channel-failing"); requests.Load() > most {
			t.Errorf("%d requests after status %d", requests.Load(), code)
		}
		status.Store(0)
		f.work(w, time.Hour)
		f.want(r, "system/a", "system/b")
		f.wantConditions()
	}
}

func TestOpenAlertsAreAnnouncedOnceAfterASkip(t *testing.T) {
	f := newFixture(t)
	r := f.create(hook, sender.Webhook, &clusterv1.ChannelRule{Severity: "high"})
	raise := &clusterv1.ChangeAlert{Name: "system/alerts/1", Resource: "system/disk", Severity: uint32(events.Critical)}
	f.must(f.propose(t.Context(), raise.Name, raise, "system"))
	f.must(f.Skip(t.Context(), hook, "ada"))
	f.work(f.newLeader(hook), time.Hour)
	f.work(f.newLeader(hook), time.Hour)
	f.want(r, "system/disk")
}

// relay is a mail server with a reply for each recipient.
type relay struct {
	mu      sync.Mutex
	replies map[string]string
	mails   map[string]int
}

func (r *relay) serve(conn net.Conn) {
	defer conn.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	c := textproto.NewConn(conn)
	var accepted []string
	for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		to, isRecipient := strings.CutPrefix(strings.TrimSuffix(line, "@example.net>"), "RCPT TO:<")
		switch reply = "250 ok"; {
		case err != nil:
			return
		case r.replies[to] != "":
			reply = r.replies[to]
		case isRecipient:
			accepted = append(accepted, to)
		case line == "DATA":
			_ = c.PrintfLine("354 continue")
			_, _ = c.ReadDotBytes()
			for _, to := range accepted {
				r.mails[to]++
			}
		}
	}
}

func TestOneRecipientBlocksNoOther(t *testing.T) {
	f := newFixture(t)
	r := &relay{replies: map[string]string{"gone": "550 no such user", "grey": "450 greylisted"}, mails: map[string]int{}}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	f.must(err)
	defer l.Close()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			r.serve(conn)
		}
	}()
	spec := &clusterv1.ChannelSpec{Type: "email", Url: "smtp+plain://" + l.Addr().String(), From: "csm@example.net",
		To: []string{"gone@example.net", "grey@example.net", "Ops <ops@example.net>"}}
	f.must(f.Create(t.Context(), hook, spec, sender.Secrets{}, "ada"))
	f.record(events.High, "system/a")
	w := f.newLeader(hook)
	for _, want := range []string{"map[ops:1]", "map[grey:1 ops:1]"} {
		f.work(w, 3*time.Minute)
		r.mu.Lock()
		if delete(r.replies, "grey"); fmt.Sprint(r.mails) != want {
			t.Errorf("mails %v, want %s", r.mails, want)
		}
		r.mu.Unlock()
	}
	f.wantConditions("channel-recipient-refused")
	if err := f.Test(t.Context(), f.channel(hook), "ada"); !strings.Contains(fmt.Sprint(err), "not gone@example.net") {
		t.Error(err)
	}
	spec.To = spec.To[1:]
	f.must(f.Update(t.Context(), f.channel(hook), spec, sender.Secrets{}, "ada"))
	f.wantConditions()
}

type deposedLeader struct{ feature.Quorum }

func (deposedLeader) Linearize(context.Context) error { return errors.New("no quorum") }

func TestAHeartbeatNeedsAQuorumAndARecentJudgement(t *testing.T) {
	f, r := newFixture(t), &receiver{}
	f.must(f.Create(t.Context(), hook, &clusterv1.ChannelSpec{Type: "heartbeat"}, sender.Secrets{Secret: f.serve(r)}, "ada"))
	f.record(events.Critical, "system/a")
	w := f.newLeader(hook)
	for _, c := range []struct {
		quorum    feature.Quorum
		judgement error
		beats     int
	}{{leader{}, nil, 1}, {leader{}, errors.New("cannot read"), 0}, {deposedLeader{}, nil, 0}, {leader{}, nil, 1}} {
		f.Quorum, _ = c.quorum, f.Judged(c.judgement)
		f.log.Clock.Advance(time.Second)
		f.work(w, 5*time.Minute)
		f.want(r, slices.Repeat([]string{sender.BeatType}, c.beats)...)
	}
}

func TestNoStoredSecretFollowsANewAddress(t *testing.T) {
	type spec = clusterv1.ChannelSpec
	kept, onlySecret := sender.Secrets{Secret: "s", Token: "t"}, sender.Secrets{Secret: "new"}
	for name, c := range map[string]struct {
		old, changed *spec
		given        sender.Secrets
	}{
		"token URL":          {old: &spec{OauthUrl: "a"}, changed: &spec{OauthUrl: "b"}},
		"password to OAuth":  {old: &spec{}, changed: &spec{OauthUrl: "b"}},
		"OAuth to password":  {old: &spec{OauthUrl: "a"}, changed: &spec{}},
		"token of webhook":   {&spec{Url: "a"}, &spec{Url: "b", HasToken: true}, onlySecret},
		"token of heartbeat": {&spec{}, &spec{Type: "heartbeat", HasToken: true}, onlySecret},
	} {
		if _, err := mergeSecrets(c.old, c.changed, kept, c.given); !fault.HasReason(err, "secret-needed") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestASkippedEndStillResolvesItsIncident(t *testing.T) {
	f := newFixture(t)
	var triggers, resolves atomic.Int32
	f.createStrict(sender.PagerDuty, func(body string) int {
		triggers.Add(int32(strings.Count(body, `"event_action":"trigger"`)))
		resolves.Add(int32(strings.Count(body, `"event_action":"resolve"`)))
		return http.StatusAccepted
	})
	a := alert.Alert{Name: "system/alerts/1", Resource: "system/disk", Severity: events.High, Peak: events.High}
	f.must(f.Events.RecordNow(t.Context(), a.Event(alert.Raised)))
	f.work(f.newLeader(hook), time.Hour)
	for _, kind := range []events.Type{alert.Resolved, alert.Raised, alert.Resolved} {
		f.must(f.Events.RecordNow(t.Context(), a.Event(kind)))
	}
	for range 2 { // the second skips the first
		f.must(f.Skip(t.Context(), hook, "ada"))
	}
	f.work(f.newLeader(hook), time.Hour)
	if triggers.Load() != 1 || resolves.Load() != 1 {
		t.Errorf("%d triggers and %d resolves", triggers.Load(), resolves.Load())
	}
}

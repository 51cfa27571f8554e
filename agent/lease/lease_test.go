package lease

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// lender fakes a controller and its Vault. test/e2e/logins tests the real Vault.
type lender struct {
	agentv1.AgentServiceClient
	clock *clockwork.FakeClock
	// down, if set, fails every call. lasts and most are a lease's lifetime and maximum lifetime.
	down        error
	lasts, most time.Duration
	made, calls int
	alive       map[string]time.Time // lease -> when it was made
}

func (l *lender) LeaseLogin(_ context.Context, r *agentv1.LeaseLoginRequest, _ ...grpc.CallOption) (*agentv1.LeaseLoginResponse, error) {
	l.calls++
	if l.down != nil {
		return nil, l.down
	}
	if made, ok := l.alive[r.Held]; ok {
		return &agentv1.LeaseLoginResponse{Lease: r.Held, Lasts: durationpb.New(min(l.lasts, l.most-l.clock.Since(made)))}, nil
	}
	l.made++
	lease := fmt.Sprint("lease", l.made)
	l.alive[lease] = l.clock.Now()
	return &agentv1.LeaseLoginResponse{Lease: lease, Username: fmt.Sprint("user", l.made),
		Password: fmt.Append(nil, "secret", l.made), Lasts: durationpb.New(l.lasts)}, nil
}

func (l *lender) ReturnLogin(_ context.Context, r *agentv1.ReturnLoginRequest, _ ...grpc.CallOption) (*agentv1.ReturnLoginResponse, error) {
	delete(l.alive, r.Lease)
	return &agentv1.ReturnLoginResponse{}, l.down
}

func (l *lender) leases() (all []string) {
	for k := range l.alive {
		all = append(all, k)
	}
	slices.Sort(all)
	return all
}

func newKeeper() (*Keeper, *lender, *bytes.Buffer) {
	l := &lender{clock: clockwork.NewFakeClock(), lasts: time.Hour, most: 24 * time.Hour, alive: map[string]time.Time{}}
	call := func(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error {
		return fault.FromGRPC(call(ctx, l))
	}
	var log bytes.Buffer
	return New(Options{Call: call, Last: call, Clock: l.clock, Jitter: func() float64 { return 0 },
		Logger: slog.New(slog.NewTextHandler(&log, nil))}), l, &log
}

// turn advances the clock to the Keeper's next task and runs it.
func turn(k *Keeper, l *lender) bool {
	l.clock.Advance(k.Next().Sub(l.clock.Now()))
	return k.Tend(context.Background())
}

func wants(t *testing.T, k *Keeper, user string) {
	t.Helper()
	u, p, err := k.Login(t.Context())
	if err != nil || u != user || string(p) != strings.Replace(user, "user", "secret", 1) {
		t.Errorf("got %q, %v, want %s", u, err, user)
	}
	clear(p)
}

func TestALoginLivesOnUntilVaultsMaximumThenAnotherTakesItsPlace(t *testing.T) {
	k, l, log := newKeeper()
	if !k.Next().IsZero() || k.Tend(t.Context()) {
		t.Error("a login is asked for that is not needed")
	}
	wants(t, k, "user1")
	for range 38 { // 23 hours, 36 minutes at a time
		turn(k, l)
	}
	wants(t, k, "user1")
	if l.made != 1 {
		t.Errorf("%d logins within a day", l.made)
	}
	for range 3 {
		turn(k, l)
	}
	wants(t, k, "user2")
	if got := l.leases(); !slices.Equal(got, []string{"lease2"}) {
		t.Errorf("leases at the end: %v", got)
	}
	k.End()
	if got := l.leases(); len(got) != 0 || !k.Next().IsZero() {
		t.Errorf("after the end: %v", got)
	}
	if strings.Contains(log.String(), "secret") {
		t.Errorf("a password is in the log: %s", log)
	}
}

func TestWithoutVaultTheLoginIsUsedUntilItEndsAndComesBackByItself(t *testing.T) {
	k, l, log := newKeeper()
	wants(t, k, "user1")
	l.down = fault.New(fault.Unavailable, "vault-sealed", "Vault is sealed").Do("unseal it")
	end := l.clock.Now().Add(time.Hour - reserve)
	for k.Next().Before(end) {
		if turn(k, l) {
			t.Fatal("a login came from a sealed Vault")
		}
		wants(t, k, "user1")
	}
	l.clock.Advance(end.Sub(l.clock.Now()))
	calls := l.calls
	for range 20 { // as often as controllers may ask for a look
		if _, _, err := k.Login(t.Context()); !fault.HasReason(err, Missing) ||
			!strings.Contains(err.Error(), "Vault is sealed") || fault.From(err).Remedy != "unseal it" {
			t.Fatalf("after the end: %v", err)
		}
	}
	if l.calls != calls {
		t.Errorf("%d calls within a pause", l.calls-calls)
	}
	if n := strings.Count(log.String(), "Vault is sealed"); n != 1 {
		t.Errorf("told %d times:\n%s", n, log)
	}
	l.down = nil
	if !turn(k, l) {
		t.Error("the login that came back is not told")
	}
	wants(t, k, "user2")
}

func TestALoginThatCassandraRefusesIsReplacedAndReturned(t *testing.T) {
	k, l, _ := newKeeper()
	wants(t, k, "user1")
	if u, _, err := k.Replace(t.Context()); err != nil || u != "user2" || !slices.Equal(l.leases(), []string{"lease2"}) {
		t.Errorf("%s %v %v", u, err, l.leases())
	}
	l.down = fault.New(fault.Unavailable, "vault-sealed", "Vault is sealed")
	if _, _, err := k.Replace(t.Context()); !fault.HasReason(err, Missing) {
		t.Error(err)
	}
	if _, _, err := k.Login(t.Context()); !fault.HasReason(err, Missing) {
		t.Errorf("the refused login is used again: %v", err)
	}
}

func TestNoKeeperHasNothingToDo(t *testing.T) {
	var k *Keeper
	k.End()
	if !k.Next().IsZero() {
		t.Error("it has")
	}
}

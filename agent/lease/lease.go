// Package lease manages the Cassandra login that the controllers lease to this agent.
//
// It holds one login, in memory only. It extends the lease before it expires, and requests a new login when the lease
// cannot be extended. It keeps to its backoff whatever the controllers answer. While they are unavailable, it uses the
// login until it expires.
package lease

import (
	"bytes"
	"context"
	"log/slog"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/connection"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Missing is the reason of the fault when there is no login.
const Missing = "cql-no-vault-login"

const (
	// callFor limits one request, which waits in the controller's queue and then for Vault.
	callFor = 20 * time.Second
	// endFor bounds the return of the login when the agent stops.
	endFor = 3 * time.Second
)

// Caller makes a call to a controller, as connection.Client and connection.Apart do.
type Caller func(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error

// Options of a Keeper.
type Options struct {
	// Call is used while the agent runs. Last makes the final call, after the stream has closed.
	Call, Last Caller
	Clock      clockwork.Clock
	// Jitter draws from [0, 1).
	Jitter func() float64
	Logger *slog.Logger
}

// Keeper holds the login. It is not safe for concurrent use. Next and End may be called on a nil Keeper.
type Keeper struct {
	o    Options
	loan loan
	// next is when Tend has something to do; zero until a login was first asked for.
	next   time.Time
	tries  int
	failed *fault.Error
	said   string
}

// New makes a Keeper without a login.
func New(o Options) *Keeper { return &Keeper{o: o} }

// Next returns when to call Tend. It is zero until Login has been called.
func (k *Keeper) Next() time.Time {
	if k == nil {
		return time.Time{}
	}
	return k.next
}

// Tend extends or replaces the login when that is due. It returns true if it got a login after having none.
func (k *Keeper) Tend(ctx context.Context) bool {
	now := k.o.Clock.Now()
	if k.next.IsZero() || now.Before(k.next) {
		return false
	}
	had := k.loan.usable(now)
	return k.renew(ctx, true) == nil && !had
}

// Login returns the username and password. The caller must clear the password. Login calls the controllers only if the
// current login would not last for one health check.
func (k *Keeper) Login(ctx context.Context) (username string, password []byte, err error) {
	now := k.o.Clock.Now()
	if !k.loan.usable(now) {
		if k.failed != nil && now.Before(k.next) {
			return "", nil, k.failed
		}
		if err := k.renew(ctx, true); err != nil {
			return "", nil, err
		}
	}
	return k.loan.username, bytes.Clone(k.loan.password), nil
}

// Replace requests a new login because Cassandra refuses the current, unexpired one.
func (k *Keeper) Replace(ctx context.Context) (username string, password []byte, err error) {
	k.o.Logger.Warn("Cassandra refuses a login before its end; asking for a new one", "role", k.loan.username)
	if err := k.renew(ctx, false); err != nil {
		k.drop()
		return "", nil, err
	}
	return k.loan.username, bytes.Clone(k.loan.password), nil
}

// End returns the login back. Call it when the agent stops.
func (k *Keeper) End() {
	if k == nil {
		return
	}
	if k.loan.lease != "" {
		ctx, cancel := context.WithTimeout(context.Background(), endFor)
		defer cancel()
		k.giveBack(ctx, k.o.Last, k.loan.lease)
	}
	k.drop()
	k.next = time.Time{}
}

func (k *Keeper) drop() {
	clear(k.loan.password)
	k.loan = loan{}
}

// renew extends or replaces the login. If extend is false, it always replaces it.
func (k *Keeper) renew(outer context.Context, extend bool) error {
	ctx, cancel := context.WithTimeout(outer, callFor)
	defer cancel()
	held := ""
	if extend && k.loan.usable(k.o.Clock.Now()) {
		held = k.loan.lease
	}
	r, err := k.ask(ctx, held)
	if err == nil && r.Username == "" {
		if k.loan.live(k.o.Clock.Now(), r.Lasts.AsDuration(), k.o.Jitter()) {
			k.worked()
			return nil
		}
		r, err = k.ask(ctx, "") // the lease is near Vault's maximum lifetime
	}
	switch {
	case outer.Err() != nil && err != nil:
		return err // the agent is stopping, which is not a failure
	case err != nil:
		return k.fail(err)
	}
	old := k.loan.lease
	k.drop()
	k.loan = loan{username: r.Username, password: r.Password, lease: r.Lease}
	k.loan.live(k.o.Clock.Now(), r.Lasts.AsDuration(), k.o.Jitter())
	k.worked()
	k.o.Logger.Info("got a Cassandra login", "role", r.Username, "seconds", r.Lasts.AsDuration().Seconds())
	if old != "" && old != r.Lease {
		k.giveBack(ctx, k.o.Call, old)
	}
	return nil
}

// ask sends the request. If held is empty, the answer must contain a login.
func (k *Keeper) ask(ctx context.Context, held string) (r *agentv1.LeaseLoginResponse, err error) {
	err = k.o.Call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
		r, err = c.LeaseLogin(ctx, &agentv1.LeaseLoginRequest{Held: held})
		return err
	})
	if err == nil && held == "" && r.Username == "" {
		err = fault.New(fault.Unavailable, "no-login", "the controller's answer has no login")
	}
	return r, err
}

func (k *Keeper) giveBack(ctx context.Context, call Caller, lease string) {
	err := call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) error {
		_, err := c.ReturnLogin(ctx, &agentv1.ReturnLoginRequest{Lease: lease})
		return err
	})
	if err != nil {
		k.o.Logger.Info("a Cassandra login was not returned; Vault ends it by its time", "error", err)
	}
}

func (k *Keeper) worked() {
	k.next, k.tries, k.failed, k.said = k.loan.due, 0, nil, ""
}

// fail schedules the next request and logs each cause once.
func (k *Keeper) fail(err error) error {
	now, cause := k.o.Clock.Now(), fault.From(err)
	k.next = now.Add(max(requestBackoff.Jittered(k.tries, k.o.Jitter()), cause.RetryAfter))
	k.tries++

	k.failed = fault.New(fault.Unavailable, Missing, "the controllers give no login for Cassandra: %s", cause.Message).
		Do("%s", cause.Remedy)
	if said := connection.Kind(cause); said != k.said {
		k.said = said
		if k.loan.usable(now) {
			k.o.Logger.Warn("the Cassandra login was not extended; it is used until it ends", "end", k.loan.until, "error", cause)
		} else {
			k.o.Logger.Warn("no Cassandra login", "error", cause)
		}
	}
	return k.failed
}

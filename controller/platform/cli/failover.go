package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// repeatableOutcomes are the unknown outcomes that a repeat with the same Idempotency-Key resolves. Others are not among
// them: a repeat could make Vault sign twice.
var repeatableOutcomes = []string{"outcome-unknown", "forward-lost", "replayed", "no-outcome"}

// send tries the controllers in order until one is reachable and has a quorum. A request that may have arrived is safe
// to retry elsewhere only if it is idempotent or has an Idempotency-Key, so send adds one to every POST.
func (c *client) send(ctx context.Context, q call) (*answer, error) {
	payload, err := encodeBody(q.Body)
	if err != nil {
		return nil, err
	}
	if err := checkNoPrivateKey(payload); err != nil {
		return nil, err
	}
	if q.Header == nil {
		q.Header = http.Header{}
	}
	if q.Method == http.MethodPost && q.Header.Get("Idempotency-Key") == "" {
		q.Header.Set("Idempotency-Key", rand.Text())
	}

	var tried attempts
	order := c.order()
	for n := 0; n < len(order); n++ {
		i, isLast := order[n], n == len(order)-1
		a, err := c.askWatched(ctx, i, q, payload, isLast)
		if err == nil || isRefusal(err) {
			a, err = c.preferCurrent(ctx, i, q, a, err)
		}
		if err == nil {
			return a, nil
		}

		if final := tried.add(q, i, err); final != nil {
			return nil, final
		}
		if ctx.Err() != nil {
			c.prefer(i + 1) // this one may be hanging, so start the next request elsewhere
			return nil, cmp.Or(tried.made, tried.uncertain, timedOut(ctx, err))
		}

		if n == len(c.Servers)-1 {
			order = append(order, tried.secondChance()...)
		}
		if n+1 < len(order) {
			c.g.Detail("%s: %s; asking the next controller", c.Servers[i].Host, fault.From(err).Message)
		}
	}
	return nil, cmp.Or(tried.made, tried.uncertain, tried.answered, tried.unanswered)
}

func encodeBody(body any) ([]byte, error) {
	if body == nil {
		return nil, nil
	}
	if raw, ok := body.(json.RawMessage); ok {
		return raw, nil
	}

	payload, err := json.Marshal(body)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "request", "encode the request")
	}
	return payload, nil
}

// isRefusal reports whether an error may come from a controller's state, and so may be old.
func isRefusal(err error) bool {
	if fault.HasReason(err, "no-such-path") {
		return false
	}
	return fault.Is(err, fault.NotFound) || fault.Is(err, fault.Refused)
}

// attempts holds the failures of one request.
type attempts struct {
	// made tells that the change was made, and uncertain that it may have been. No later error may hide either.
	made, uncertain error
	// answered is the last error from a controller, and unanswered the first failure to reach one.
	answered, unanswered error
	// abandoned holds the indexes of the servers that seemed to hang.
	abandoned []int
}

// secondChance returns the first server that seemed to hang, if no controller has answered. It may only be slow.
func (t *attempts) secondChance() []int {
	if t.answered != nil || len(t.abandoned) == 0 {
		return nil
	}
	return t.abandoned[:1]
}

// add records a failure. It returns the request's error if no other controller may be asked.
func (t *attempts) add(q call, server int, err error) error {
	f := fault.From(err)
	switch {
	case f.Reason == "unreachable", f.Reason == "no-problem": // the latter is a load balancer's page
		t.unanswered = cmp.Or(t.unanswered, err)
		if isAbandoned(err) {
			t.abandoned = append(t.abandoned, server)
		}
		return nil
	case f.Code == fault.Unavailable:
	case f.Reason == "no-such-path": // during an upgrade, another controller may know it
	case f.Reason == "behind": // as in the first seconds after a restart
		t.made = f.Do("before you repeat the command, look at its result with --consistent")
		if q.Header.Get("Idempotency-Key") == "" {
			return t.made
		}
	case slices.Contains(repeatableOutcomes, f.Reason):
		t.uncertain = err
	case f.Reason == "token-shown": // the controller's advice is for those who choose the key
		return f.Do("%s; csm sends a new key when you repeat the command", f.Remedy)
	default: // the first attempt's own effect may be the cause, as when a deleted resource is not found
		return cmp.Or(t.made, t.uncertain, err)
	}

	t.answered = err
	return nil
}

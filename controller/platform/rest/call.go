package rest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/redact"
)

// Call is an authorised and decoded request, before its handler runs.
type Call struct {
	// Operation is the operation's ID. Path is the URL's path, with /v1/ and the verb.
	Operation, Method, Path string
	// Name is the resource or collection in the path. Tenant is its tenant, "-" for all, or empty for the system.
	Name, Tenant string
	// DryRun is set if the request only validates or asks for its plan.
	DryRun bool
	// Danger is zero unless the operation was declared with API.Dangerous.
	Danger Danger

	*exchange
	request *Request
	// input is the handler's input struct. output is the handler's result, once it has succeeded.
	input  reflect.Value
	output reflect.Value
	try    func(context.Context) (any, error)
	plan   *plan.Plan
}

// Interceptor runs around the handler of every operation except watches. next runs the later interceptors and the
// handler. An interceptor that does not call next must return an error.
type Interceptor func(ctx context.Context, c *Call, next func() error) error

// Intercept adds an interceptor. Interceptors run in the order of the features.
func (s *API) Intercept(i Interceptor) { s.interceptors = append(s.interceptors, i) }

// BodyOf returns the request's body, which must have the type T.
func BodyOf[T any](c *Call) T { return c.input.FieldByName("Body").Interface().(T) }

// Body returns the JSON encoding of the decoded body, or nil if the operation takes none. Requests that mean the same
// have the same encoding. It holds no private key, because an approval stores it, and users send keys along with certificates.
func (c *Call) Body() ([]byte, error) {
	body := c.input.FieldByName("Body")
	if !body.IsValid() {
		return nil, nil
	}

	value := body.Interface()
	if r, ok := value.(Redactor); ok {
		value = r.Redacted()
	}
	encoded, err := json.Marshal(value)
	return redact.PrivateKeys(encoded), err
}

// Result returns the name of the resource in the response, or "" if there is none.
func (c *Call) Result() string { return textAt(c.output, "Body", "Name") }

// Try runs the handler as a dry run, and returns the error with which it would refuse the request.
func (c *Call) Try(ctx context.Context) error {
	_, err := c.try(ctx)
	return err
}

// Preview is Try for a handler whose dry run describes the result. O is the handler's output type.
func Preview[O any](ctx context.Context, c *Call) (*O, error) {
	out, err := c.try(ctx)
	if err != nil {
		return nil, err
	}
	return out.(*O), nil
}

// RunApproved records the approval that the request runs under, and derives the idempotency key from it. All requests
// under one approval thus have one effect between them, for as long as the state keeps outcomes.
func (c *Call) RunApproved(approval string) {
	q, sum := c.request, sha256.Sum256([]byte("approved\x00"+approval))
	q.Approval, q.Idempotency, q.body = approval, hex.EncodeToString(sum[:16]), sum
	q.Approved = c.Danger.Actions()
	q.proposals.Store(0)
	q.Repeated.Store(false)
}

// RanUnder reports whether an earlier attempt under the approval has run a command.
func (c *Call) RanUnder(ctx context.Context, approval string) (bool, error) {
	earlier := &Call{request: &Request{}}
	earlier.RunApproved(approval)
	at, err := c.request.api.ranAt(context.WithValue(ctx, requestKey{}, earlier.request), "")
	return !at.IsZero(), err
}

// exchange gives a Call the headers of its request and response.
type exchange struct {
	in, out  http.Header
	planOnly bool
}

type exchangeKey struct{}

// Header returns a header of the request.
func (e *exchange) Header(name string) string { return e.in.Get(name) }

// PlanOnly reports whether the request asks only for its plan.
func (e *exchange) PlanOnly() bool { return e.planOnly }

// AddHeader adds a header to the response, whether the request succeeds or not.
func (e *exchange) AddHeader(name, value string) { e.out.Add(name, value) }

// AddWarning adds a line of ASCII to the response of the request in ctx. Clients show it to their user.
func AddWarning(ctx context.Context, text string) {
	if e, ok := ctx.Value(exchangeKey{}).(*exchange); ok {
		e.AddHeader(plan.WarningHeader, text)
	}
}

// openExchange keeps the headers for the Call. It also turns a request for a plan into a dry run.
func openExchange(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e := &exchange{in: r.Header, out: w.Header()}
		r = r.WithContext(context.WithValue(r.Context(), exchangeKey{}, e))
		if query := r.URL.Query(); query.Has(plan.Query) && r.Method != http.MethodGet {
			var err error
			if e.planOnly, err = strconv.ParseBool(query.Get(plan.Query)); err != nil {
				writeProblem(w, r, fault.New(fault.Invalid, "bad-request", "%s must be true or false", plan.Query))
				return
			}
			if query.Del(plan.Query); e.planOnly {
				query.Set("validateOnly", "true")
			}
			u := *r.URL
			u.RawQuery = query.Encode()
			r.URL = &u
		}
		next.ServeHTTP(w, r)
	})
}

// intercepted wraps a handler in the plan check and the interceptors.
func (s *API) intercepted(op *huma.Operation, h handler) handlerFunc {
	return func(ctx context.Context, in any) (any, error) {
		q := RequestOf(ctx)
		name := scopeOf(q.path)
		c := &Call{Operation: op.OperationID, Method: op.Method, Path: q.path, Name: name,
			DryRun: state.OnlyTries(ctx), Danger: s.dangers[op.OperationID],
			exchange: ctx.Value(exchangeKey{}).(*exchange), request: q, input: reflect.ValueOf(in).Elem()}
		if strings.HasPrefix(name, "tenants/") {
			c.Tenant = resource.Segment(name, "tenants")
		}
		var tried any
		c.try = func(ctx context.Context) (_ any, err error) {
			if tried == nil {
				tried, err = h.try(ctx, in)
			}
			return tried, err
		}
		var out any
		run := func() (err error) {
			out, err = h.run(ctx, h.copyInput(in).Interface())
			c.output = reflect.ValueOf(out)
			return err
		}
		for _, intercept := range slices.Backward(s.interceptors) {
			next := run
			run = func() error { return intercept(ctx, c, next) }
		}
		err := s.confirmed(ctx, c, run)
		return out, err
	}
}

// copyInput returns a pointer to a shallow copy, because a handler may change its input.
func (h handler) copyInput(in any) reflect.Value {
	own := reflect.New(h.input)
	own.Elem().Set(reflect.ValueOf(in).Elem())
	return own
}

// try runs a handler as a dry run. The run leaves no trace in the request, whose real run may follow.
func (h handler) try(ctx context.Context, in any) (any, error) {
	q := RequestOf(ctx)
	key, proposals := q.Idempotency, q.proposals.Load()
	defer func() {
		q.Idempotency = key
		q.proposals.Store(proposals)
	}()
	q.Idempotency = ""
	own := h.copyInput(in)
	own.Elem().FieldByName("ValidateOnly").SetBool(true)
	out, err := h.run(state.OnlyTry(ctx), own.Interface())
	if err = Effect(err); err != nil {
		return nil, err
	}
	if out == nil || reflect.ValueOf(out).IsNil() {
		return reflect.New(h.output).Interface(), nil
	}
	return out, nil
}

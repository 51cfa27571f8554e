package cli

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
)

// Get sends a request on which --dry-run has no effect: a read, a plan, an export or a login. It returns the result,
// and the response's body for -o json.
func Get[R any](s *Session, r op.Request[R]) (R, json.RawMessage, error) {
	return getWithin(s.Cmd.Context(), s, r)
}

// GetForUpdate reads the current version of a resource, and its ETag. A command that writes back what it has read sends
// that ETag with IfMatch, so that it does not undo a concurrent change.
func GetForUpdate[R any](s *Session, r op.Request[R]) (result R, etag string, err error) {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	result, _, err = sendBy(r.With(op.Linearizable()), func(q call) (*answer, error) {
		response, err := s.Client.do(ctx, q)
		if err == nil {
			etag = response.header.Get("ETag")
		}
		return response, err
	})
	return result, etag, err
}

func getWithin[R any](ctx context.Context, s *Session, r op.Request[R]) (R, json.RawMessage, error) {
	ctx, cancel := s.Global.Context(ctx)
	defer cancel()
	if s.consistent && r.Method == http.MethodGet {
		r = r.With(op.Linearizable())
	}
	return Do(ctx, s, r)
}

// Do sends a request as it is. Only ctx limits the time, and no flag applies.
func Do[R any](ctx context.Context, s *Session, r op.Request[R]) (R, json.RawMessage, error) {
	return sendBy(r, func(q call) (*answer, error) { return s.Client.do(ctx, q) })
}

// Send requests a change. With --dry-run it only validates the change, and the result can be zero. With --wait it
// waits for a second person, if the change needs approval.
func Send[R any](s *Session, r op.Request[R]) (R, json.RawMessage, error) {
	return sendBy(r, s.sendChange)
}

// Try lets a controller validate a change, and returns what it would answer. It changes nothing, and prints nothing.
func Try[R any](s *Session, r op.Request[R]) (R, error) {
	result, _, err := sendBy(r, func(q call) (*answer, error) { return s.do(withFlag(q, "validateOnly")) })
	return result, err
}

// SendConfirmed shows the controller's plan for a change, and requests the change once the user has confirmed it.
func SendConfirmed[R any](s *Session, r op.Request[R]) (result R, raw json.RawMessage, err error) {
	if err := ConfirmRequest(s, r); err != nil {
		return result, nil, err
	}
	return Send(s, r)
}

// ConfirmRequest is the first half of SendConfirmed, for a command that has work to do before it calls Send.
func ConfirmRequest[R any](s *Session, r op.Request[R]) error {
	if r.Err != nil {
		return r.Err
	}
	return s.confirmCall(callOf(r.Call))
}

// SendApproved is Send for the request that an approval holds. It returns the response's body.
func (s *Session) SendApproved(a api.Approval) (json.RawMessage, error) {
	q := call{Method: a.Request.Method, Path: a.Request.Path, Header: http.Header{}}
	if a.Request.Body != nil {
		q.Body = a.Request.Body
	}
	q.Header.Set(plan.ApprovalHeader, a.Name)
	q.Header.Set(plan.Header, a.Plan.Hash)
	s.Client.Reason = Pick(s.Reason, a.Reason)
	response, err := s.sendChange(q)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// sendPlain is Do without a bearer token, and without renewing the credentials.
func sendPlain[R any](ctx context.Context, c *client, r op.Request[R]) (R, json.RawMessage, error) {
	return sendBy(r, func(q call) (*answer, error) { return c.send(ctx, q) })
}

// Ready asks one controller whether it is ready. It needs no login.
func (s *Session) Ready(server *url.URL) error {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	return s.Client.probe(ctx, server, "/readyz")
}

func callOf(c op.Call) call {
	q := call{Method: c.Method, Path: "/v1/" + c.Path, Query: c.Query, Body: c.Body}
	if c.ETag != "" {
		q.Header = http.Header{"If-Match": {c.ETag}}
	}
	return q
}

func sendBy[R any](r op.Request[R], send func(call) (*answer, error)) (result R, raw json.RawMessage, err error) {
	if r.Err != nil {
		return result, nil, r.Err
	}
	a, err := send(callOf(r.Call))
	if err != nil {
		return result, nil, err
	}
	if file, ok := any(&result).(*op.File); ok {
		*file = op.File(a.Body)
	} else if len(a.Body) > 0 {
		err = Decode(a.Body, &result)
	}
	return result, a.Body, err
}

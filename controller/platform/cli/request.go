package cli

import (
	"encoding/json"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
)

// Get sends a request that changes nothing. It returns the result, and the response's body for -o json.
func Get[R any](s *Session, r op.Request[R]) (R, json.RawMessage, error) {
	if s.consistent && r.Method == http.MethodGet {
		r = r.Linearizable()
	}
	return sendBy(r, s.do)
}

// Send requests a change. With --dry-run it only validates the change, and the result can be zero. With --wait it
// waits for a second person, if the change needs approval.
func Send[R any](s *Session, r op.Request[R]) (R, json.RawMessage, error) { return sendBy(r, s.Send) }

// SendConfirmed shows the controller's plan for a change, and requests the change once the user has confirmed it.
func SendConfirmed[R any](s *Session, r op.Request[R]) (R, json.RawMessage, error) {
	return sendBy(r, s.SendConfirmed)
}

// ListAll reads up to limit items of a list (all if 0). raws holds them for jsonl output, and doc the list as one document.
func ListAll[T any](s *Session, r op.Request[op.Page[T]], limit int) (items []T, raws []any, doc json.RawMessage, err error) {
	if r.Err != nil {
		return nil, nil, nil, r.Err
	}
	return List[T](s, r.Path, r.Query, limit)
}

func sendBy[R any](r op.Request[R], send func(Call) (*Answer, error)) (result R, raw json.RawMessage, err error) {
	if r.Err != nil {
		return result, nil, r.Err
	}
	q := Call{Method: r.Method, Path: "/v1/" + r.Path, Query: r.Query, Body: r.Body}
	if r.ETag != "" {
		q.Header = http.Header{"If-Match": {r.ETag}}
	}
	a, err := send(q)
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

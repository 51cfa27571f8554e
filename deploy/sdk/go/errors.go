package csm

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
)

// Error is a response with an error status. Reason is a stable code, Detail says what happened, and Remedy what to do.
type Error struct {
	api.Problem
	retryAfter time.Duration
}

func (e *Error) Error() string {
	text := fmt.Sprintf("%s (%d %s)", e.Detail, e.Status, e.Reason)
	if e.Remedy != "" {
		text += ": " + e.Remedy
	}
	return text
}

// IsNotFound reports whether a controller said that the resource does not exist. That excludes a path that the
// controller does not serve, and the 404 of a proxy.
func IsNotFound(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Status == http.StatusNotFound && e.Reason != "no-such-path" && e.Reason != notAProblem
}

const notAProblem = "unexpected-response"

func hasStatus(err error, status int64) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Status == status
}

func errorOf(response *http.Response, body []byte) *Error {
	e := &Error{}
	if json.Unmarshal(body, &e.Problem) != nil || e.Reason == "" {
		e.Problem = api.Problem{Reason: notAProblem, Detail: fmt.Sprintf("the response is not a problem document: %.200q", body)}
	}
	e.Status = int64(response.StatusCode)
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 31); err == nil {
		e.retryAfter = time.Duration(seconds) * time.Second
	}
	return e
}

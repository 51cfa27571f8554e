package resttest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
)

// planConfirmer does what a program must do if the controller asks for the hash of a plan: it gets the plan, and repeats the request.
type planConfirmer struct{ *http.Transport }

func (c planConfirmer) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := c.Transport.RoundTrip(r)
	if err != nil || answer.StatusCode != http.StatusForbidden {
		return answer, err
	}

	var problem struct{ Reason string }
	_ = peekJSON(answer, &problem) // another kind of refusal has no reason
	if problem.Reason != "plan-needed" {
		return answer, nil
	}

	answer, err = c.repeat(r, func(again *http.Request) {
		query := again.URL.Query()
		query.Set(plan.Query, "true")
		again.URL.RawQuery = query.Encode()
		again.Header.Del("Idempotency-Key")
	})
	if err != nil || answer.StatusCode != http.StatusOK {
		return answer, err
	}

	var p plan.Plan
	if err := peekJSON(answer, &p); err != nil {
		return nil, err
	}
	return c.repeat(r, func(again *http.Request) { again.Header.Set(plan.Header, p.Hash) })
}

func (c planConfirmer) repeat(r *http.Request, change func(*http.Request)) (_ *http.Response, err error) {
	again := r.Clone(r.Context())
	if r.GetBody != nil {
		if again.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}

	change(again)
	return c.Transport.RoundTrip(again)
}

// peekJSON decodes the body of an answer, and leaves it readable.
func peekJSON(answer *http.Response, into any) error {
	body, err := io.ReadAll(answer.Body)
	err = errors.Join(err, answer.Body.Close())
	answer.Body = io.NopCloser(bytes.NewReader(body))
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

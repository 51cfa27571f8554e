package rest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"

	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Problem is an RFC 9457 error, extended with the stable reason and the remedy that csm needs.
type Problem struct {
	Type      string              `json:"type" doc:"urn:csm:problem: and the reason"`
	Title     string              `json:"title"`
	Status    int                 `json:"status"`
	Detail    string              `json:"detail" doc:"what happened"`
	Instance  string              `json:"instance,omitempty" doc:"path of the request"`
	Code      string              `json:"code" doc:"class of the fault; the exit code of csm follows from it"`
	Reason    string              `json:"reason" doc:"stable word for machines, kebab-case"`
	Case      string              `json:"case,omitempty" example:"keyspace-closed" doc:"tells apart the situations of one reason; a release may add some"`
	Remedy    string              `json:"remedy,omitempty" doc:"what to do next"`
	Field     string              `json:"field,omitempty" example:"secret" doc:"member of the request that is wrong or missing"`
	Operation string              `json:"operation,omitempty" example:"updateNotificationSettings" doc:"ID of the operation that carries the remedy out"`
	Resource  string              `json:"resource,omitempty" example:"system" doc:"full name of what that operation acts on"`
	RequestID string              `json:"requestId,omitempty"`
	TraceID   string              `json:"traceId,omitempty" doc:"ID of the request's trace, if it was recorded"`
	Errors    []*huma.ErrorDetail `json:"errors,omitempty" doc:"the first ten wrong parameters or fields; detail counts the others"`

	retryAfter int
}

// Error implements error.
func (p *Problem) Error() string { return p.Detail }

// GetStatus is huma's hook for the status of an error.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType is huma's hook for the media type of problems.
func (p *Problem) ContentType(string) string { return "application/problem+json" }

// GetHeaders is huma's hook for headers of an error.
func (p *Problem) GetHeaders() http.Header {
	h := http.Header{}
	if p.retryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(p.retryAfter))
	}
	return h
}

// problemOf converts an error to a Problem. It hides internal details, which the request ID finds in the log.
func problemOf(ctx context.Context, err error) *Problem {
	f := fault.From(err)
	p := &Problem{Type: "urn:csm:problem:" + f.Reason, Status: f.Code.HTTPStatus(), Detail: f.Message, Code: f.Code.String(),
		Reason: f.Reason, Case: f.Case(), Remedy: f.Remedy, Field: f.Form().Field, Operation: f.Form().Operation, Resource: f.Form().Resource}
	if f.Code == fault.Internal && f.Reason == "internal" {
		p.Detail = "the controller failed to answer"
		p.Remedy = "look for the request id in the controller's log"
	}
	switch f.Reason {
	case "gone":
		p.Status = http.StatusGone
	case "too-large":
		p.Status = http.StatusRequestEntityTooLarge
	case "method-not-allowed":
		p.Status = http.StatusMethodNotAllowed
	}
	if p.Status < 400 {
		p.Status = http.StatusInternalServerError
	}
	if p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests {
		p.retryAfter = max(1, int(math.Ceil(f.RetryAfter.Seconds())))
	}
	p.TraceID = tracing.Current(ctx).TraceID()
	p.Title, p.Detail, p.Remedy = http.StatusText(p.Status), shorten(p.Detail, maxProblemText), shorten(p.Remedy, maxProblemText)
	if r := RequestOf(ctx); r != nil {
		r.failure.Store(f)
		p.RequestID, p.Instance = r.id, shorten(r.path, maxProblemText)
	}
	return p
}

// reported returns the Problem for a handler's error, and logs the details that it hides.
func (s *API) reported(ctx context.Context, err error) *Problem {
	p := problemOf(ctx, err)
	if p.Status == http.StatusInternalServerError {
		s.Logger.Error("request failed", "error", err, "requestId", p.RequestID, "path", p.Instance)
	}
	return p
}

// huma's error hooks are global variables. Setting them is safe because this API is the program's only use of huma.
func init() {
	validation.MsgExpectedMaxItems = "at most %d entries are allowed"
	validation.MsgExpectedMaxLength = "at most %d characters are allowed"
	huma.NewErrorWithContext = func(c huma.Context, status int, msg string, errs ...error) huma.StatusError {
		return foreign(c.Context(), status, msg, errs)
	}
	huma.NewError = func(status int, msg string, errs ...error) huma.StatusError {
		return foreign(context.Background(), status, msg, errs)
	}
}

// foreign converts an error from huma, such as malformed JSON or a missing field, to a Problem.
func foreign(ctx context.Context, status int, msg string, errs []error) huma.StatusError {
	var p *Problem
	for _, err := range errs {
		if errors.As(err, &p) {
			return p
		}
	}
	f := fault.New(fault.Invalid, "bad-request", "%s", msg).Do("see /v1/openapi.json or /docs for what this takes")
	switch {
	case status == http.StatusRequestEntityTooLarge:
		f = fault.New(fault.Invalid, "too-large", "%s", msg).Do("send less")
	case status == http.StatusUnprocessableEntity:
		f = f.Do("correct these values; the command's --help or /docs describes them")
	case status == http.StatusRequestTimeout:
		f = fault.New(fault.Unavailable, "timeout", "the request came too slowly").Do("send it again")
	case status >= 500:
		f = fault.New(fault.Internal, "internal", "%s", msg)
	}
	mistakes, summary := listMistakes(errs)
	if summary != "" && status < 500 {
		f.Message += ": " + summary
	}
	p = problemOf(ctx, f)
	p.Errors = mistakes
	return p
}

// Limits of a problem document. A request can hold as many mistakes as it has bytes, and any of its values may be quoted.
const (
	maxMistakes = 10
	// Both are in characters. maxMistakeText limits a mistake's message and location. maxProblemText limits a problem's
	// detail, remedy and instance.
	maxMistakeText = 200
	maxProblemText = 4000
)

// listMistakes returns the first mistakes of a request, and one line that names them and counts the others.
func listMistakes(errs []error) (details []*huma.ErrorDetail, summary string) {
	var lines []string
	more := 0
	for _, err := range errs {
		if err == nil {
			continue
		}
		if len(details) == maxMistakes {
			more++
			continue
		}
		detail := huma.ErrorDetail{Message: err.Error()}
		var d huma.ErrorDetailer
		if errors.As(err, &d) { // without the value, which may be a secret
			detail = huma.ErrorDetail{Message: d.ErrorDetail().Message, Location: d.ErrorDetail().Location}
		}
		detail.Message, detail.Location = shorten(detail.Message, maxMistakeText), shorten(detail.Location, maxMistakeText)
		line := detail.Message
		if detail.Location != "" {
			line = strings.TrimPrefix(detail.Location, "body.") + ": " + line
		}
		details, lines = append(details, &detail), append(lines, line)
	}
	if more > 0 {
		lines = append(lines, fmt.Sprintf("and at least %d more", more)) // huma stops at 100
	}
	return details, strings.Join(lines, "; ")
}

// shorten cuts a text after limit characters, and says how many it left out.
func shorten(text string, limit int) string {
	length := utf8.RuneCountInString(text)
	if length <= limit {
		return text
	}
	return fmt.Sprintf("%.*s… (%d more characters)", limit, text, length-limit)
}

// writeProblem writes an error response from a handler outside huma.
// WriteProblem answers with an error, for a handler in front of the API.
func WriteProblem(w http.ResponseWriter, r *http.Request, err error) { writeProblem(w, r, err) }

func writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	p := problemOf(r.Context(), err)
	for k, v := range p.GetHeaders() {
		w.Header()[k] = v
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p)
}

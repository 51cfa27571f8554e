package endpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const errorNamespace = "urn:ietf:params:acme:error:"

// problem is an error as ACME reports it (RFC 8555, 6.7).
type problem struct {
	status       int
	kind, detail string
	location     string
	retryAfter   time.Duration
}

type problemDocument struct {
	Type       string `json:"type"`
	Detail     string `json:"detail"`
	Status     int    `json:"status,omitempty"`
	Algorithms any    `json:"algorithms,omitempty"`
}

func (p *problem) Error() string { return p.detail }

func refuse(status int, kind, format string, args ...any) *problem {
	return &problem{status: status, kind: kind, detail: fmt.Sprintf(format, args...)}
}

func badRequest(kind, format string, args ...any) *problem {
	return refuse(http.StatusBadRequest, kind, format, args...)
}

func malformed(format string, args ...any) *problem { return badRequest("malformed", format, args...) }

func unauthorized(format string, args ...any) *problem {
	return refuse(http.StatusForbidden, "unauthorized", format, args...)
}

type problemKind struct {
	status int
	kind   string
}

var (
	problemsByReason = map[string]problemKind{
		"no-acme-account":  {http.StatusBadRequest, "accountDoesNotExist"},
		"no-acme-key":      {http.StatusForbidden, "unauthorized"},
		"order-not-ready":  {http.StatusForbidden, "orderNotReady"},
		"request-id-used":  {http.StatusForbidden, "orderNotReady"},
		"already-replaced": {http.StatusConflict, "alreadyReplaced"},
		"name-not-allowed": {http.StatusBadRequest, "rejectedIdentifier"},
		"node-name":        {http.StatusBadRequest, "rejectedIdentifier"},
		"bad-name":         {http.StatusBadRequest, "rejectedIdentifier"},
	}
	problemsByCode = map[fault.Code]problemKind{
		fault.Invalid:     {http.StatusBadRequest, "malformed"},
		fault.Refused:     {http.StatusForbidden, "unauthorized"},
		fault.NotFound:    {http.StatusNotFound, "malformed"},
		fault.Conflict:    {http.StatusConflict, "malformed"},
		fault.Exhausted:   {http.StatusTooManyRequests, "rateLimited"},
		fault.Unavailable: {http.StatusServiceUnavailable, "serverInternal"},
		fault.Unknown:     {http.StatusServiceUnavailable, "serverInternal"},
	}
)

func problemOf(err error) *problem {
	if p, ok := errors.AsType[*problem](err); ok {
		return p
	}
	f := fault.From(err)
	k, ok := problemsByReason[f.Reason]
	if !ok {
		k, ok = problemsByCode[f.Code]
	}
	if !ok {
		return refuse(http.StatusInternalServerError, "serverInternal", "internal controller error; see the controller's log")
	}
	return &problem{status: k.status, kind: k.kind, detail: f.Error(), retryAfter: f.RetryAfter}
}

func (e *Endpoint) writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	p, header := problemOf(err), w.Header()
	document := problemDocument{Type: errorNamespace + p.kind, Detail: p.detail, Status: p.status}
	switch {
	case p.status == http.StatusInternalServerError:
		e.Env.Logger.Error("ACME request failed", "path", r.URL.Path, "error", err)
	case p.retryAfter > 0 || p.status == http.StatusServiceUnavailable:
		header.Set("Retry-After", strconv.Itoa(int(p.retryAfter.Seconds())+1))
	case p.kind == "badSignatureAlgorithm":
		document.Algorithms = accountAlgorithms
	case p.location != "":
		header.Set("Location", p.location)
	}
	header.Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.status)
	_ = json.NewEncoder(w).Encode(document)
}

package rest

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Sizes of a page.
const (
	DefaultPage = 100
	MaxPage     = 1000
)

// Read holds the parameters of every read request.
type Read struct {
	Consistency string `query:"consistency" enum:"stale,linearizable" default:"stale" doc:"stale answers from this controller, linearizable as of now"`
}

// List holds the parameters of every list request.
type List struct {
	Read
	PageSize  int    `query:"pageSize" minimum:"0" maximum:"1000" doc:"at most so many; 100 when 0"`
	PageToken string `query:"pageToken" maxLength:"1024" doc:"nextPageToken of the page before; all other parameters must be the same"`
	Filter    string `query:"filter" maxLength:"2048" doc:"conditions joined by AND: field=value, field!=value, field<value, field>value, field:part; values may be quoted"`
	OrderBy   string `query:"orderBy" maxLength:"64" doc:"a field, or a field and desc"`
	Watch     bool   `query:"watch" doc:"answer with server-sent events instead: {type, revision, object}"`
	Since     uint64 `query:"since" doc:"with watch: begin after this revision (of a list, or of the last event); 410 when it is too old"`
}

// Size is how many items a page may have.
func (l List) Size() int {
	if l.PageSize == 0 {
		return DefaultPage
	}
	return l.PageSize
}

// token is a page token. It binds the domain package's own token to the query that produced it.
type token struct {
	Question string `json:"q"`
	Inner    string `json:"t"`
}

// question hashes the parts of a list request that must not change between pages.
func question(path string, l List) string {
	sum := sha256.Sum256([]byte(strings.Join([]string{path, l.Filter, l.OrderBy}, "\x00")))
	return hex.EncodeToString(sum[:8])
}

func sealToken(q, inner string) string {
	if inner == "" {
		return ""
	}
	b, _ := json.Marshal(token{q, inner})
	return base64.RawURLEncoding.EncodeToString(b)
}

func openToken(q, sealed string) (string, error) {
	if sealed == "" {
		return "", nil
	}
	var t token
	b, err := base64.RawURLEncoding.DecodeString(sealed)
	if err == nil {
		err = json.Unmarshal(b, &t)
	}
	if err != nil || t.Inner == "" {
		return "", fault.New(fault.Invalid, "bad-page-token", "the page token cannot be read").
			Do("pass nextPageToken on as it was, or begin without one")
	}
	if t.Question != q {
		return "", fault.New(fault.Invalid, "bad-page-token", "the page token belongs to another list").
			Do("keep filter and orderBy the same from page to page, or begin without a token")
	}
	return t.Inner, nil
}

// Page is one page of a list.
type Page[T any] struct {
	Items         []T    `json:"items"`
	NextPageToken string `json:"nextPageToken,omitempty" doc:"empty on the last page"`
	Revision      uint64 `json:"revision" doc:"begin a watch after it to miss nothing"`
	// Unreachable follows google.aip.dev/217.
	Unreachable []string `json:"unreachable,omitempty" doc:"tenants whose data is readable only in their regions; the page lacks some of it, so list each of them by itself"`
}

// PageOutput is the response to a list request.
type PageOutput[T any] struct{ Body Page[T] }

// Paged unwraps the page token, calls ask for one page, and wraps the next token. It reads the revision before the
// items, so a watch from that revision may repeat a change but never misses one.
func Paged[S, T any](ctx context.Context, s *API, l List, each func(S) T,
	ask func(token string) ([]S, string, error)) (*PageOutput[T], error) {
	q := question(RequestOf(ctx).path, l)
	inner, err := openToken(q, l.PageToken)
	if err != nil {
		return nil, err
	}
	out := &PageOutput[T]{Body: Page[T]{Items: []T{}, Revision: s.State.Applied()}}
	items, next, err := ask(inner)
	if err != nil {
		return nil, err
	}
	for _, it := range items {
		out.Body.Items = append(out.Body.Items, each(it))
	}
	out.Body.NextPageToken, out.Body.Unreachable = sealToken(q, next), partial.Omitted(ctx)
	return out, nil
}

// SlicePage returns one page of an in-memory list, which must be sorted by name. The token is the name of the last item
// returned.
func SlicePage[S any](all []S, name func(S) string, size int, token string) ([]S, string) {
	start := 0
	for start < len(all) && token != "" && name(all[start]) <= token {
		start++
	}
	end := min(start+size, len(all))
	next := ""
	if end < len(all) && end > start {
		next = name(all[end-1])
	}
	return all[start:end], next
}

// One is a response that holds one resource. A read that leaves ETag empty answers with a hash of the body.
type One[T any] struct {
	ETag string `header:"ETag"`
	Body T
}

// permit marks an operation with its permission, "resource:verb".
func permit(op huma.Operation, permission string) huma.Operation {
	op = mark(op, permissionOf, permission)
	if permission == Public {
		return op
	}
	op.Security = []map[string][]string{{"bearer": {}}, {"administrator": {}}}
	op.Extensions = map[string]any{"x-csm-permission": permission}
	return op
}

func mark(op huma.Operation, key string, value any) huma.Operation {
	op.Metadata = maps.Clone(op.Metadata)
	if op.Metadata == nil {
		op.Metadata = map[string]any{}
	}
	op.Metadata[key] = value
	return op
}

// wholeAnswer and expiredToo are keys of an operation's metadata.
const (
	wholeAnswer = "csm-whole-answer"
	expiredToo  = "csm-expired-too"
)

// AnswersWhole marks an operation whose response holds its complete result. The operation may respond before its effect
// is readable on this controller.
func AnswersWhole(op huma.Operation) huma.Operation { return mark(op, wholeAnswer, true) }

// TakesExpired marks an operation that accepts a recently expired client certificate.
func TakesExpired(op huma.Operation) huma.Operation { return mark(op, expiredToo, true) }

// errorsOf lists the problems that an operation can answer with.
func errorsOf(op huma.Operation, permission string) []int {
	out := []int{http.StatusBadRequest, http.StatusServiceUnavailable}
	if permission != Public {
		out = append(out, http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests)
	}
	if strings.Contains(op.Path, "{") || op.Method != http.MethodGet {
		out = append(out, http.StatusNotFound)
	}
	if op.Method != http.MethodGet { // a write conflicts, was planned for another state, is too large, or has an unknown outcome
		out = append(out, http.StatusConflict, http.StatusPreconditionFailed, http.StatusRequestEntityTooLarge, http.StatusGatewayTimeout)
	}
	return out
}

// Handle registers an operation whose errors are faults. permission is what the caller needs on the URL, or Public, or
// Authenticated. The API panics at startup if it is anything else than those or a declared permission.
func Handle[I, O any](s *API, op huma.Operation, permission string, fn func(context.Context, *I) (*O, error)) {
	op = permit(op, permission)
	if permission != Public && permission != Authenticated {
		s.require(op, permission)
	}
	op.Errors = append(op.Errors, errorsOf(op, permission)...)
	op.MaxBodyBytes = s.Limits.Body
	// readBody has already read the body, within the server's ReadTimeout. huma's own timeout (5 s by default) would
	// set a deadline on a connection that net/http is already reading. Over HTTP/1.1 that would cancel any longer
	// request, and all later requests on the connection.
	op.BodyReadTimeout = -1
	_, whole := op.Metadata[wholeAnswer]
	if op.Method != http.MethodGet {
		fn = conditional(s, op, fn)
	} else if hasETag[O](op) {
		fn = tagged(s, op, fn)
	}
	fn = intercepted(s, op, fn)
	huma.Register(s.api, op, func(ctx context.Context, in *I) (*O, error) {
		var behind error
		if !whole { // AnswersWhole operations are high-volume and release their own slot when they start to wait
			if q := RequestOf(ctx); q != nil && q.Leave != nil {
				q.Leave()
			}
			if permission != Public { // so that a caller can read a certificate that this controller has just issued
				behind = s.Quorum.CatchUp(ctx)
			}
		}
		out, err := fn(ctx, in)
		if fault.Is(err, fault.NotFound) || fault.HasReason(err, "no-issuer") {
			again, reason := s.missing(ctx, op.Method != http.MethodGet, behind, err)
			if err = reason; again {
				out, err = fn(ctx, in)
			}
		}
		answer, planned := err.(*planAnswer)
		if (err == nil || planned) && RequestOf(ctx).unchecked.Load() {
			err = fault.New(fault.Internal, "internal", "operation %s is Filtered but did not check %s", op.OperationID, permission)
		} else if planned {
			return nil, answer
		}
		if errors.Is(err, state.ErrTried) {
			return new(O), nil
		}
		if err != nil {
			return nil, s.reported(ctx, err)
		}
		return out, nil
	})
}

package rest

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/slow"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// permit marks an operation with its permission, "resource:verb".
func permit(op huma.Operation, permission string) huma.Operation {
	op = mark(op, permissionOf, permission)
	if permission == Public {
		return op
	}
	op.Security = []map[string][]string{{"bearer": {}}, {"administrator": {}}}
	op.Extensions = map[string]any{"x-csm-permission": permission}
	if slow.Is(op.Method, op.Path) {
		op.Extensions["x-csm-slow"] = true
	}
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
	serve := s.prepare(&op, permission, handler{reflect.TypeFor[I](), reflect.TypeFor[O](),
		func(ctx context.Context, in any) (any, error) { return fn(ctx, in.(*I)) }})
	huma.Register(s.api, op, func(ctx context.Context, in *I) (*O, error) {
		result, err := serve(ctx, in)
		out, _ := result.(*O) // nil after an error
		return out, err
	})
}

// handler is an operation's function without its type parameters. Go compiles generic code once for each of the
// hundreds of operations, so only Handle is generic.
type handler struct {
	input, output reflect.Type
	run           handlerFunc
}

// handlerFunc takes a pointer to an operation's input, and returns a pointer to its output.
type handlerFunc func(ctx context.Context, in any) (any, error)

// prepare completes an operation, and wraps its handler in what all operations share.
func (s *API) prepare(op *huma.Operation, permission string, h handler) handlerFunc {
	*op = permit(*op, permission)
	if permission != Public && permission != Authenticated {
		s.require(*op, permission)
	}
	op.Errors = append(op.Errors, errorsOf(*op, permission)...)
	op.MaxBodyBytes = s.Limits.Body
	// readBody has already read the body, within the server's ReadTimeout. huma's own timeout (5 s by default) would
	// set a deadline on a connection that net/http is already reading. Over HTTP/1.1 that would cancel any longer
	// request, and all later requests on the connection.
	op.BodyReadTimeout = -1
	if op.Method != http.MethodGet {
		h.run = s.conditional(op, h)
	} else if hasETag(op, h.output) {
		h.run = s.tagged(op, h)
	}
	h.run = s.confirming(s.intercepted(op, h))
	return s.answering(op, permission, h)
}

// answering runs a handler on a current state, and turns its error into the response.
func (s *API) answering(op *huma.Operation, permission string, h handler) handlerFunc {
	_, whole := op.Metadata[wholeAnswer]
	publicRead := permission == Public && op.Method == http.MethodGet // it must not keep the leader busy
	return func(ctx context.Context, in any) (any, error) {
		var behind error
		if !whole { // AnswersWhole operations are high-volume and release their own slot when they start to wait
			if q := RequestOf(ctx); q != nil && q.Leave != nil {
				q.Leave()
			}
			if permission != Public { // so that a caller can read a certificate that this controller has just issued
				behind = s.Quorum.CatchUp(ctx)
			}
		}
		out, err := h.run(ctx, in)
		if !publicRead && (fault.Is(err, fault.NotFound) || fault.HasReason(err, "no-issuer")) {
			again, reason := s.missing(ctx, op.Method != http.MethodGet, behind, err)
			if err = reason; again {
				out, err = h.run(ctx, in)
			}
		}
		answer, planned := err.(*planAnswer)
		if (err == nil || planned) && RequestOf(ctx).unchecked.Load() {
			err = fault.New(fault.Internal, "internal", "operation %s is Filtered but did not check %s", op.OperationID, permission)
		} else if planned {
			return nil, answer
		}
		if errors.Is(err, state.ErrTried) {
			return reflect.New(h.output).Interface(), nil
		}
		if err != nil {
			return nil, s.reported(ctx, err)
		}
		return out, nil
	}
}

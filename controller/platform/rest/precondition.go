package rest

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// precondition is what If-Match demands of a request's commands, until one of them has changed the resource.
type precondition struct {
	name string
	// revision is the applied index at which the ETag was read.
	revision uint64
	// onlyRepeats is set if the ETag differs, but an earlier attempt of the request may have caused that.
	onlyRepeats bool
}

var entityTag = regexp.MustCompile(`(W/)?"[^"]*"|[^\s,]+`)

// ifMatch returns the members of a request's If-Match headers.
func ifMatch(h http.Header) []string {
	return entityTag.FindAllString(strings.Join(h.Values(HeaderIfMatch), ","), -1)
}

// matches is the strong comparison of RFC 9110, 13.1.1, so a weak tag never matches. It also accepts a tag without
// quotes, because shells remove them.
func matches(wanted []string, etag string) bool {
	return slices.Contains(wanted, etag) || slices.Contains(wanted, strings.Trim(etag, `"`))
}

// conditional makes a write honour If-Match. It wraps the handler below all interceptors, so dry runs, plans and
// requests for approval are checked like the write itself.
func (s *API) conditional(op *huma.Operation, h handler) handlerFunc {
	_, hasDryRun := h.input.FieldByName("ValidateOnly")
	return func(ctx context.Context, in any) (any, error) {
		wanted, q := ifMatch(ctx.Value(exchangeKey{}).(*exchange).in), RequestOf(ctx)
		if len(wanted) == 0 {
			return h.run(ctx, in)
		}
		p, err := s.checkIfMatch(ctx, targetPattern(op.Path), wanted)
		if err == nil {
			q.precondition.Store(p)
			defer q.precondition.Store(nil)
			return h.run(ctx, in)
		}
		// Only the handler knows whether it would create a missing resource, or whether this caller may learn that the
		// resource exists. Its refusal comes first (RFC 9110, 13.2.1).
		missing := fault.Is(err, fault.NotFound)
		if hasDryRun && (missing || q.partial) {
			if _, refusal := h.try(ctx, in); refusal != nil {
				return nil, refusal
			} else if missing {
				err = state.Changed(Target(ctx))
			}
		}
		return nil, err
	}
}

// checkIfMatch compares the wanted ETags with that of the request's target, as of now.
func (s *API) checkIfMatch(ctx context.Context, pattern string, wanted []string) (*precondition, error) {
	path, read := Target(ctx), s.versions[pattern]
	if read == nil {
		if item := s.api.OpenAPI().Paths[pattern]; item != nil && item.Get != nil && slices.Contains(wanted, "*") {
			return nil, nil // a collection or a status, which always exists
		}
		return nil, fault.New(fault.Stale, "no-etag", "%s has no ETag, so If-Match cannot be checked", path).
			Do("send the request without If-Match")
	}
	if err := s.Quorum.Linearize(ctx); err != nil {
		return nil, err
	}
	revision := s.State.Applied()
	v, err := read(ctx, path)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return nil, err
	}
	p := &precondition{name: cmp.Or(v.name, path), revision: revision}
	if err == nil && slices.Contains(wanted, "*") {
		return nil, nil // a concurrent change is no reason to refuse
	}
	if err == nil && matches(wanted, v.etag) {
		return p, nil
	}
	ran, failed := s.ranAt(ctx, "")
	if p.onlyRepeats = !ran.IsZero(); p.onlyRepeats {
		return p, nil
	}
	return nil, cmp.Or(failed, err, error(state.Changed(p.name)))
}

// propose sends one command of a request, under the request's precondition if it has one.
func (q *Request) propose(ctx context.Context, log state.Log, command state.Proposal) (state.Result, error) {
	p := q.precondition.Load()
	if p == nil {
		return log.Propose(ctx, command)
	}
	command.Precondition = &clusterv1.Precondition{Resource: p.name, Revision: p.revision}
	if p.onlyRepeats && command.Request != nil {
		if at, err := q.api.State.KeptAt(ctx, command.ID, "", command.Request); err != nil || at.IsZero() {
			return state.Result{}, cmp.Or(err, error(state.Changed(p.name)))
		}
	}
	res, err := log.Propose(ctx, command)
	if err == nil && q.api.changedAt(ctx, p.name, res.Index) {
		q.precondition.Store(nil) // later commands would fail on the request's own change
	}
	return res, err
}

// changedAt reports whether the command at an index changed the named resource. If this controller cannot tell, it
// returns true, so that a request does not stop halfway.
func (s *API) changedAt(ctx context.Context, name string, index uint64) bool {
	if s.State.Applied() < index {
		return true
	}
	changes, oldest, err := s.State.Changes(ctx, name, index-1, 1)
	return err != nil || index <= oldest || len(changes) > 0 && changes[0].Revision == index
}

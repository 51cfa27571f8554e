package apidoc

import (
	"net/http"
	"strconv"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// An errorResponse describes one HTTP status, with a typical problem as its example.
type errorResponse struct {
	status        int
	name, meaning string
	example       *fault.Error
}

var errorResponses = []errorResponse{
	{400, "Invalid", "The request cannot succeed as it is. `errors` names wrong parameters and fields.",
		fault.New(fault.Invalid, "bad-consistency", `there is no consistency "strong"`).Do("use stale or linearizable")},
	{401, "Unauthenticated", "The credentials are missing, wrong, expired or revoked.",
		fault.New(fault.Unauthenticated, "untrusted-peer", "the client certificate expired on 2030-01-31")},
	{403, "Refused", "A permission, policy, freeze or gate refused the request. Nothing changed.",
		fault.New(fault.Refused, "no-backup", "there is no verified backup").Do("run `csm backup create --wait`")},
	{404, "NotFound", "The resource, or one that the request names, does not exist.",
		fault.New(fault.NotFound, "no-such-controller", `there is no controller "csm9"`)},
	{409, "Conflict", "The resource exists already, or other work holds it.",
		fault.New(fault.Conflict, "cluster-exists", "the cluster tenants/default/clusters/prod-eu exists already")},
	{410, "Gone", "The revision in `since` is too old. List again, and watch from the revision of the list.",
		fault.New(fault.Stale, "gone", "changes since revision 7 are no longer kept")},
	{412, "Outdated", "The ETag or the hash of the plan is outdated. Read or plan again.",
		fault.New(fault.Stale, "plan-hash", "nodes or their names have changed since the plan")},
	{413, "TooLarge", "The body or the address is too large.",
		fault.New(fault.Invalid, "too-large", "the request is too large").Do("send less")},
	{429, "Exhausted", "A rate limit or quota is reached. Wait for the seconds in `Retry-After`.",
		fault.New(fault.Exhausted, "rate-limit", "too many requests").Do("ask again in 1 s")},
	{500, "Internal", "The controller failed. Its log has the cause under `requestId`.",
		fault.New(fault.Internal, "internal", "the controller failed to answer")},
	{503, "Unavailable", "Nothing was done. Retry after `Retry-After`, or at another controller.",
		fault.New(fault.Unavailable, "no-quorum", "there is no quorum: 1 of 3 controllers answers").Do("start csm2 or csm3")},
	{504, "UnknownOutcome", "The change may or may not have been made. Retry with the same `Idempotency-Key`.",
		fault.New(fault.Unknown, "replayed", "the entry had been applied before").Do("ask again with the same id")},
}

// shareErrors defines each error once, and lets the operations refer to it.
func shareErrors(doc object) {
	shared := object{}
	for _, e := range errorResponses {
		shared[e.name] = e.response()
	}
	child(doc, "components")["responses"] = shared
	for _, op := range operations(doc) {
		responses := child(op, "responses")
		delete(responses, "422") // huma lists it, but this API answers 400 to a wrong field
		for _, e := range errorResponses {
			if status := strconv.Itoa(e.status); responses[status] != nil {
				responses[status] = object{"$ref": "#/components/responses/" + e.name}
			}
		}
	}
}

func (e errorResponse) response() object {
	example := object{"type": "urn:csm:problem:" + e.example.Reason, "title": http.StatusText(e.status), "status": e.status,
		"code": e.example.Code.String(), "reason": e.example.Reason, "detail": e.example.Message}
	if e.example.Remedy != "" {
		example["remedy"] = e.example.Remedy
	}
	r := object{"description": e.meaning, "content": object{"application/problem+json": object{
		"schema": object{"$ref": "#/components/schemas/Problem"}, "example": example}}}
	if e.status == http.StatusTooManyRequests || e.status == http.StatusServiceUnavailable {
		r["headers"] = object{"Retry-After": object{"description": "seconds to wait", "schema": object{"type": "integer"}}}
	}
	return r
}

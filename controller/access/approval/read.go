package approval

import (
	"context"
	"encoding/json"
	"math"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// currentState is the state at the time ?1. An approval counts as expired even before the leader has recorded that.
const currentState = `CASE WHEN state IN ('pending', 'approved') AND expire_ms <= ?1 THEN 'expired' ELSE state END`

const selectApprovals = `SELECT name, ` + currentState + `, requester, person, reason, decider, decision_reason, method, path, body,
  plan, begun, result, create_ms, expire_ms, decide_ms, use_ms, seq, revision,
  coalesce(first_subject, '') FROM approvals LEFT JOIN first_approvers ON approval = name `

func scanApproval(r state.Scanner) (a Approval, err error) {
	var plan []byte
	if err := r.Scan(&a.Name, &a.State, &a.Requester, &a.person, &a.Reason, &a.Decider, &a.DecisionReason, &a.Request.Method,
		&a.Request.Path, &a.Request.Body, &plan, &a.Begun, &a.Result, state.Millis(&a.CreateTime), state.Millis(&a.ExpireTime),
		state.Millis(&a.DecideTime), state.Millis(&a.UseTime), &a.seq, &a.Revision, &a.FirstApprover); err != nil {
		return a, err
	}
	return a, json.Unmarshal(plan, &a.Plan)
}

func read(ctx context.Context, q state.Querier, name string, now time.Time) (Approval, error) {
	a, err := scanApproval(q.QueryRowContext(ctx, selectApprovals+`WHERE name = ?2`, now.UnixMilli(), name))
	if found, err := state.Found(err); err == nil && !found {
		return a, NotFound(name)
	}
	return a, err
}

func readLatest(ctx context.Context, q state.Querier, subject string, digest []byte, now time.Time) (Approval, error) {
	a, err := scanApproval(q.QueryRowContext(ctx, selectApprovals+`WHERE requester = ?2 AND digest = ?3 ORDER BY seq DESC LIMIT 1`,
		now.UnixMilli(), subject, digest))
	if found, err := state.Found(err); !found {
		return Approval{}, err
	}
	return a, nil
}

// Get returns an approval by its full name.
func (s *Approvals) Get(ctx context.Context, name string) (Approval, error) {
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) (Approval, error) {
		return read(ctx, q, name, s.clock.Now())
	})
}

// Latest returns the newest approval that a subject has asked for with this request, or the zero Approval.
func (s *Approvals) Latest(ctx context.Context, subject string, r Request) (Approval, error) {
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) (Approval, error) {
		return readLatest(ctx, q, subject, r.Digest(), s.clock.Now())
	})
}

// Filter selects approvals. Empty fields select all.
type Filter struct {
	Tenant, Action string
	State          State
	// Unless Everyone is set, the filter selects only the requests of Subject and all requests in the tenants of Reviews.
	Everyone bool
	Subject  string
	Reviews  []string
}

// List returns one page of approvals, newest first, and the token of the next page.
func (s *Approvals) List(ctx context.Context, f Filter, size int, token string) ([]Approval, string, error) {
	before := int64(math.MaxInt64)
	if token != "" {
		var err error
		if before, err = strconv.ParseInt(token, 10, 64); err != nil {
			return nil, "", fault.New(fault.Invalid, "bad-page-token", "the page token cannot be read").Do("begin without one")
		}
	}
	reviews, err := json.Marshal(f.Reviews)
	if err != nil {
		return nil, "", err
	}
	page, err := state.Select(ctx, s.store, scanApproval, selectApprovals+`WHERE seq < ?2 AND ?3 IN (tenant, '') AND ?4 IN (action, '')
		AND ?5 IN (`+currentState+`, '') AND (?6 OR requester = ?7 OR tenant IN (SELECT value FROM json_each(?8)))
		ORDER BY seq DESC LIMIT ?9`,
		s.clock.Now().UnixMilli(), before, f.Tenant, f.Action, string(f.State), f.Everyone, f.Subject, string(reviews), size+1)
	if len(page) <= size {
		return page, "", err
	}
	return page[:size], strconv.FormatUint(page[size-1].seq, 10), nil
}

// PendingByTenant counts the approvals that wait for a decision.
func (s *Approvals) PendingByTenant(ctx context.Context) (map[string]int, error) {
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) (map[string]int, error) {
		tenants, err := state.Collect(ctx, q, state.Text, `SELECT tenant FROM approvals WHERE state = 'pending' AND expire_ms > ?`,
			s.clock.Now().UnixMilli())
		counts := map[string]int{}
		for _, tenant := range tenants {
			counts[tenant]++
		}
		return counts, err
	})
}

package review

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The sources of a login, besides those of package database.
const (
	// Foreign is a role that CSM does not own.
	Foreign = "foreign"
	// OfCSM is a role of CSM itself, or the superuser that securing has created.
	OfCSM = "csm"
)

// AccessReview is one campaign.
type AccessReview struct {
	Name       string    `json:"name" example:"tenants/default/clusters/prod-eu/accessReviews/2026-q4"`
	Title      string    `json:"title"`
	State      string    `json:"state" enum:"preparing,open,closed"`
	Creator    string    `json:"creator"`
	Logins     int       `json:"logins" doc:"roles that could log in when the review began"`
	Kept       int       `json:"kept"`
	Revoked    int       `json:"revoked"`
	Undecided  int       `json:"undecided"`
	CreateTime time.Time `json:"createTime"`
	DueTime    time.Time `json:"dueTime"`
	CloseTime  time.Time `json:"closeTime,omitzero"`
}

// Login is a role that could log in when a review began.
type Login struct {
	Role        string    `json:"role" example:"alice@corp"`
	Source      string    `json:"source" enum:"file,group,api,bundle,shell,csm,foreign" doc:"csm: the cluster or CSM needs it; foreign: not CSM's"`
	Holder      string    `json:"holder,omitempty" doc:"the bundle or the directory user"`
	Owner       string    `json:"owner,omitempty" doc:"subject that decides"`
	Identities  []string  `json:"identities,omitempty"`
	MemberOf    []string  `json:"memberOf,omitempty"`
	Access      []string  `json:"access,omitempty" doc:"its own and its inherited permissions"`
	SinceTime   time.Time `json:"sinceTime,omitzero" doc:"when CSM created or took over the role; Cassandra records no such time"`
	LastUseTime time.Time `json:"lastUseTime,omitzero" doc:"when a survey last saw an open session"`
}

// AccessReviewItem is a login and the decision about it.
type AccessReviewItem struct {
	Login
	Decision   string    `json:"decision,omitempty" enum:"keep,revoke"`
	Decider    string    `json:"decider,omitempty"`
	Comment    string    `json:"comment,omitempty"`
	DecideTime time.Time `json:"decideTime,omitzero"`
	Outcome    string    `json:"outcome,omitempty" enum:"ending,ended,manual" doc:"of a revocation; manual: an administrator must drop the role"`
}

const selectReviews = `SELECT name, title, state, creator, create_ms, due_ms, close_ms, count(role), count(nullif(decision = 'keep', 0)),
  count(nullif(decision = 'revoke', 0)) FROM access_reviews LEFT JOIN access_review_items ON review = name WHERE `

func readAll(ctx context.Context, q state.Querier, condition, value string) ([]AccessReview, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (r AccessReview, err error) {
		err = row.Scan(&r.Name, &r.Title, &r.State, &r.Creator, state.Millis(&r.CreateTime), state.Millis(&r.DueTime),
			state.Millis(&r.CloseTime), &r.Logins, &r.Kept, &r.Revoked)
		r.Undecided = r.Logins - r.Kept - r.Revoked
		return r, err
	}, selectReviews+condition+` GROUP BY name ORDER BY name`, value)
}

func read(ctx context.Context, q state.Querier, name string) (AccessReview, error) {
	found, err := readAll(ctx, q, `name = ?`, name)
	if err != nil {
		return AccessReview{}, err
	}
	if len(found) == 0 {
		return AccessReview{}, fault.New(fault.NotFound, "no-review", "there is no access review %.80q", resource.Last(name)).
			Do("see `csm db review list`")
	}
	return found[0], nil
}

func readItems(ctx context.Context, q state.Querier, condition string, args ...any) ([]AccessReviewItem, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (item AccessReviewItem, err error) {
		var login []byte
		if err := row.Scan(&login, &item.Decision, &item.Decider, &item.Comment, state.Millis(&item.DecideTime)); err != nil {
			return item, err
		}
		return item, json.Unmarshal(login, &item.Login)
	}, `SELECT login, decision, decider, comment, decide_ms FROM access_review_items WHERE `+condition+` ORDER BY role`, args...)
}

func readItem(ctx context.Context, q state.Querier, review, role string) (AccessReviewItem, error) {
	found, err := readItems(ctx, q, `review = ? AND role = ?`, review, role)
	if err != nil {
		return AccessReviewItem{}, err
	}
	if len(found) == 0 {
		return AccessReviewItem{}, NoItem(role)
	}
	return found[0], nil
}

// NoItem returns the error for a role that a review does not list, or that the caller may not decide.
func NoItem(role string) error {
	return fault.New(fault.NotFound, "no-review-item", "the review has no role %.130q for you to decide", role).Do("see `csm db review get`")
}

// addOutcome looks up how far a revocation has come. A role that is live again was granted again after it had ended.
func addOutcome(ctx context.Context, q state.Querier, review string, item *AccessReviewItem) error {
	if item.Decision != Revoke {
		return nil
	}
	role, err := database.ReadRole(ctx, q, resource.Parent(review), item.Role)
	_, unconnected := database.ReadConnection(ctx, q, resource.Parent(review))
	switch {
	case err != nil && !fault.Is(err, fault.NotFound):
		return err
	case item.Source == Foreign || unconnected != nil:
		item.Outcome = "manual"
	case role.State == database.Ending:
		item.Outcome = database.Ending
	default:
		item.Outcome = database.Ended
	}
	return nil
}

// Get returns a review by its full name.
func (s Service) Get(ctx context.Context, name string) (AccessReview, error) {
	return state.Read(ctx, s.Database.Store, func(ctx context.Context, q state.Querier) (AccessReview, error) { return read(ctx, q, name) })
}

// List returns the reviews of a cluster.
func (s Service) List(ctx context.Context, cluster string) ([]AccessReview, error) {
	return s.list(ctx, `cluster = ?`, cluster)
}

// AllOpen returns the open reviews of all clusters.
func (s Service) AllOpen(ctx context.Context) ([]AccessReview, error) {
	return s.list(ctx, `state = ?`, Open)
}

func (s Service) list(ctx context.Context, condition, value string) ([]AccessReview, error) {
	return state.Read(ctx, s.Database.Store, func(ctx context.Context, q state.Querier) ([]AccessReview, error) {
		return readAll(ctx, q, condition, value)
	})
}

// Items returns the items of a review, by role.
func (s Service) Items(ctx context.Context, name string) ([]AccessReviewItem, error) {
	return state.Read(ctx, s.Database.Store, func(ctx context.Context, q state.Querier) ([]AccessReviewItem, error) {
		if _, err := read(ctx, q, name); err != nil {
			return nil, err
		}
		items, err := readItems(ctx, q, `review = ?`, name)
		for i := 0; i < len(items) && err == nil; i++ {
			err = addOutcome(ctx, q, name, &items[i])
		}
		return items, err
	})
}

// Item returns one item of a review.
func (s Service) Item(ctx context.Context, name, role string) (AccessReviewItem, error) {
	return state.Read(ctx, s.Database.Store, func(ctx context.Context, q state.Querier) (AccessReviewItem, error) {
		if _, err := read(ctx, q, name); err != nil {
			return AccessReviewItem{}, err
		}
		item, err := readItem(ctx, q, name, role)
		if err == nil {
			err = addOutcome(ctx, q, name, &item)
		}
		return item, err
	})
}

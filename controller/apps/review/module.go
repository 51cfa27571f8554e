// Package review owns access reviews: a snapshot of who can log in to a ring, and a decision about each login.
//
// A decision to revoke ends the role in the same command, and is final. A closed review never changes.
package review

import (
	"encoding/json"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Bounds for one cluster. Older closed reviews are deleted; their decisions stay in the audit log.
const (
	maxOpen   = 5
	maxClosed = 50
)

// The states of a review. It is preparing only while its items are being stored, or if that was interrupted.
const (
	Preparing = "preparing"
	Open      = "open"
	Closed    = "closed"
)

// The decisions.
const (
	Keep   = "keep"
	Revoke = "revoke"
)

const tables = `
CREATE TABLE access_reviews (
  name TEXT PRIMARY KEY,
  cluster TEXT NOT NULL,
  title TEXT NOT NULL,
  state TEXT NOT NULL,
  creator TEXT NOT NULL,
  create_ms INTEGER NOT NULL,
  due_ms INTEGER NOT NULL,
  close_ms INTEGER NOT NULL DEFAULT 0
) STRICT, WITHOUT ROWID;
CREATE TABLE access_review_items (
  review TEXT NOT NULL,
  role TEXT NOT NULL,
  decision TEXT NOT NULL DEFAULT '',
  decider TEXT NOT NULL DEFAULT '',
  comment TEXT NOT NULL DEFAULT '',
  decide_ms INTEGER NOT NULL DEFAULT 0,
  login TEXT NOT NULL,
  PRIMARY KEY (review, role)
) STRICT;`

var (
	eventStart  = events.Type{Name: "access-review.start", Severity: events.Low, Doc: "An access review began."}
	eventDecide = events.Type{Name: "access-review.decide", Severity: events.Low, Security: true,
		Doc: "The access of one role was kept or revoked."}
	eventClose = events.Type{Name: "access-review.close", Severity: events.Low, Security: true, Doc: "An access review ended."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{eventStart, eventDecide, eventClose}

// Module returns the tables and commands.
func Module() state.Module {
	return state.Module{
		Name:       "review",
		Migrations: []state.Migration{{Number: 1122, SQL: tables}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyStart)
			state.Handle(r, applyDecide)
			state.Handle(r, applyClose)
			r.Audit(&clusterv1.StartAccessReview{}, eventStart)
			r.Audit(&clusterv1.DecideAccessReview{}, eventDecide)
			r.Audit(&clusterv1.CloseAccessReview{}, eventClose)
		},
		TenantData: []state.TenantData{{Tables: "access_reviews.cluster access_review_items.review", Readable: "Access reviews"}},
	}
}

// Name returns the full name of a review.
func Name(cluster, id string) string { return cluster + "/accessReviews/" + id }

// applyStart begins with a command that has a title. That command discards the items of an interrupted attempt.
func applyStart(a *state.Apply, c *clusterv1.StartAccessReview) (*clusterv1.Empty, error) {
	if c.Title != "" {
		if err := create(a, c); err != nil {
			return nil, err
		}
	}
	r, err := read(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	if r.State != Preparing {
		return nil, exists(c.Name)
	}
	for _, item := range c.Items {
		var l Login
		if err := json.Unmarshal(item, &l); err != nil {
			return nil, fault.New(fault.Invalid, "bad-item", "an item of the review cannot be read")
		}
		if _, err := a.Exec(`INSERT OR REPLACE INTO access_review_items (review, role, login) VALUES (?, ?, ?)`,
			c.Name, l.Role, string(item)); err != nil {
			return nil, err
		}
	}
	if !c.Complete {
		a.Routine()
		return &clusterv1.Empty{}, nil
	}
	a.Touch(state.Created, c.Name)
	a.Record(eventStart.On(c.Name).With("title", r.Title).With("logins", strconv.Itoa(r.Logins+len(c.Items))))
	_, err = a.Exec(`UPDATE access_reviews SET state = 'open' WHERE name = ?`, c.Name)
	return &clusterv1.Empty{}, err
}

func exists(name string) error {
	return fault.New(fault.Conflict, "review-exists", "the review %s exists already", resource.Last(name)).Do("choose another name")
}

func create(a *state.Apply, c *clusterv1.StartAccessReview) error {
	cluster := resource.Parent(c.Name)
	var taken, open int
	if err := a.QueryRow(`SELECT count(iif(name = ?1 AND state <> 'preparing', 1, NULL)),
		count(iif(name <> ?1 AND state <> 'closed', 1, NULL)) FROM access_reviews WHERE cluster = ?2`,
		c.Name, cluster).Scan(&taken, &open); err != nil {
		return err
	}
	if taken > 0 {
		return exists(c.Name)
	}
	if open >= maxOpen {
		return fault.New(fault.Exhausted, "too-many-reviews", "the cluster already has %d open reviews", open).Do("close one first")
	}
	if err := remove(a, `name = ?1 OR name IN (SELECT name FROM access_reviews WHERE cluster = ?2 AND state = 'closed'
		ORDER BY close_ms DESC, name LIMIT -1 OFFSET ?3)`, c.Name, cluster, maxClosed); err != nil {
		return err
	}
	_, err := a.Exec(`INSERT INTO access_reviews (name, cluster, title, state, creator, create_ms, due_ms) VALUES (?,?,?,'preparing',?,?,?)`,
		c.Name, cluster, c.Title, a.Envelope.GetActor(), a.Now.UnixMilli(), c.DueMs)
	return err
}

func remove(a *state.Apply, condition string, args ...any) error {
	reviews := `FROM access_reviews WHERE ` + condition
	if _, err := a.Exec(`DELETE FROM access_review_items WHERE review IN (SELECT name `+reviews+`)`, args...); err != nil {
		return err
	}
	_, err := a.Exec(`DELETE `+reviews, args...)
	return err
}

func notOpen(r AccessReview) error {
	return fault.New(fault.Conflict, "review-not-open", "the review %s is %s", resource.Last(r.Name), r.State).Do("start a new one")
}

func applyDecide(a *state.Apply, c *clusterv1.DecideAccessReview) (*clusterv1.Empty, error) {
	r, err := read(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	item, err := readItem(a.Context(), a.Querier(), c.Name, c.Role)
	switch {
	case err != nil:
		return nil, err
	case r.State != Open:
		return nil, notOpen(r)
	case c.Decision != Keep && c.Decision != Revoke:
		return nil, fault.New(fault.Invalid, "bad-decision", "%.40q is not a decision", c.Decision).Do("use keep or revoke")
	case item.Decision == Revoke && c.Decision == Keep:
		return nil, fault.New(fault.Conflict, "already-revoked", "%s has revoked %q", item.Decider, c.Role).Do("grant the access again")
	case item.Decision == Revoke:
		a.Routine()
		return &clusterv1.Empty{}, nil
	}
	cluster := resource.Parent(c.Name)
	event := eventDecide.On(c.Name).With("role", c.Role).With("decision", c.Decision).With("comment", c.Comment).With("source", item.Source)
	event.Related = []string{database.RoleName(cluster, c.Role)}
	a.Touch(state.Updated, c.Name)
	a.Record(event)
	if c.Decision == Revoke && item.Source != Foreign {
		if err := database.Revoke(a, cluster, c.Role, c.Name); err != nil {
			return nil, err
		}
	}
	_, err = a.Exec(`UPDATE access_review_items SET decision = ?, decider = ?, comment = ?, decide_ms = ? WHERE review = ? AND role = ?`,
		c.Decision, c.Decider, c.Comment, a.Now.UnixMilli(), c.Name, c.Role)
	return &clusterv1.Empty{}, err
}

func applyClose(a *state.Apply, c *clusterv1.CloseAccessReview) (*clusterv1.Empty, error) {
	r, err := read(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	if r.State == Closed {
		return nil, notOpen(r)
	}
	if r.State == Preparing { // an incomplete list must not pass for a finished review
		a.Touch(state.Deleted, c.Name)
		return &clusterv1.Empty{}, remove(a, `name = ?`, c.Name)
	}
	a.Touch(state.Updated, c.Name)
	a.Record(eventClose.On(c.Name).With("kept", strconv.Itoa(r.Kept)).With("revoked", strconv.Itoa(r.Revoked)).
		With("undecided", strconv.Itoa(r.Undecided)))
	_, err = a.Exec(`UPDATE access_reviews SET state = 'closed', close_ms = ? WHERE name = ?`, a.Now.UnixMilli(), c.Name)
	return &clusterv1.Empty{}, err
}

package approval

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// rulesChanged is signalled whenever the rules of any tenant change.
	rulesChanged = "system/approvalRules"

	// maxOpen is how many pending and approved requests one requester may have.
	maxOpen = 100
	// maxKept is how many closed requests of one requester are kept. keepFor is how long after their expiry. The audit
	// log keeps the history.
	maxKept = 1000
	keepFor = 30 * 24 * time.Hour
	// retryFor is how long a request can be retried after its first attempt. It must be shorter than the 24 hours for
	// which the state remembers the outcome of that attempt.
	retryFor    = time.Hour
	expireBatch = 256
)

// The columns body and plan are last, so that scans do not read their overflow pages.
const tables = `
CREATE TABLE approval_rules (
  tenant TEXT PRIMARY KEY,
  actions TEXT NOT NULL,
  templates TEXT NOT NULL,
  expire_after_ms INTEGER NOT NULL,
  revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE approvals (
  seq INTEGER PRIMARY KEY,
  name TEXT NOT NULL UNIQUE,
  tenant TEXT NOT NULL,
  action TEXT NOT NULL,
  state TEXT NOT NULL,
  requester TEXT NOT NULL,
  person TEXT NOT NULL,
  reason TEXT NOT NULL,
  decider TEXT NOT NULL DEFAULT '',
  decision_reason TEXT NOT NULL DEFAULT '',
  begun INTEGER NOT NULL DEFAULT 0,
  result TEXT NOT NULL DEFAULT '',
  create_ms INTEGER NOT NULL,
  expire_ms INTEGER NOT NULL,
  decide_ms INTEGER NOT NULL DEFAULT 0,
  use_ms INTEGER NOT NULL DEFAULT 0,
  revision INTEGER NOT NULL,
  digest BLOB NOT NULL,
  method TEXT NOT NULL,
  path TEXT NOT NULL,
  body BLOB,
  plan BLOB NOT NULL
) STRICT;
CREATE INDEX approvals_request ON approvals (requester, digest);
CREATE INDEX approvals_expiry ON approvals (state, expire_ms);
`

// Module returns the tables and commands.
func Module() state.Module {
	return state.Module{
		Name: "approval",
		Redate: []string{`UPDATE approvals SET expire_ms = expire_ms - max(create_ms, decide_ms) + ?1,
			create_ms = min(create_ms, ?1), decide_ms = min(decide_ms, ?1) WHERE max(create_ms, decide_ms) > ?1`},
		Migrations: []state.Migration{{Number: 915, SQL: tables}, {Number: 9501, SQL: approverTables}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyRules)
			state.Handle(r, applyRequest)
			state.Handle(r, applyDecision)
			state.Handle(r, applyBegin)
			state.Handle(r, applyFinish)
			state.Handle(r, applyExpiry)
			r.Audit(&clusterv1.SetApprovalRules{}, eventRules)
			r.Audit(&clusterv1.RequestApproval{}, eventRequest)
			r.Audit(&clusterv1.DecideApproval{}, eventDecide)
			r.Audit(&clusterv1.BeginApproval{}, eventBegin)
			r.Audit(&clusterv1.FinishApproval{}, eventUse)
			r.Routine(&clusterv1.ExpireApprovals{})
		},
		TenantData: []state.TenantData{
			{Tables: "approval_rules.tenant", Readable: "Which actions need an approval"},
			{Tables: "approver_counts.tenant", Readable: "Which actions need an approval"},
			{Tables: "approvals first_approvers", Readable: "Approvals, with the request that waits, its names and the reasons",
				Kept: "the deletion itself may run under one, and old ones are pruned"},
		},
		AccessTables: "approval_rules approver_counts approvals first_approvers",
	}
}

func applyRequest(a *state.Apply, c *clusterv1.RequestApproval) (*clusterv1.ApprovalRequested, error) {
	earlier, err := readLatest(a.Context(), a.Querier(), c.Requester, c.Digest, a.Now)
	if err != nil {
		return nil, err
	}
	if earlier.Open() && earlier.Plan.Hash == c.PlanHash {
		a.Routine()
		return &clusterv1.ApprovalRequested{Name: earlier.Name}, nil
	}
	if err := makeRoom(a, c.Requester); err != nil {
		return nil, err
	}
	if earlier.Open() { // its plan is outdated, so it can never run
		if err := update(a, earlier.Name, `state = 'cancelled', decision_reason = ?`, "the plan has changed"); err != nil {
			return nil, err
		}
	}
	tenant := tenantOf(c.Name)
	rules, err := rulesOf(a, tenant)
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT INTO approvals (seq, name, tenant, action, state, requester, person, reason, create_ms, expire_ms, revision,
		digest, method, path, body, plan) VALUES (?,?,?,?,'pending',?,?,?,?,?,?,?,?,?,?,?)`,
		a.Index, c.Name, tenant, c.Action, c.Requester, c.Person, a.Envelope.GetReason(), a.Now.UnixMilli(),
		a.Now.Add(rules.ExpireAfter).UnixMilli(), a.Index, c.Digest, c.Method, c.Path, c.Body, c.Plan)
	a.Touch(state.Created, c.Name)
	a.Record(eventRequest.On(c.Name).With("action", c.Action).With("requester", c.Requester).
		With("request", c.Method+" "+c.Path).With("digest", hex.EncodeToString(c.Digest)).With("plan", string(c.Plan)))
	return &clusterv1.ApprovalRequested{Name: c.Name}, err
}

// makeRoom bounds what one requester can make every controller store.
func makeRoom(a *state.Apply, requester string) error {
	var open int
	if err := a.QueryRow(`SELECT count(*) FROM approvals WHERE requester = ? AND state IN ('pending', 'approved') AND expire_ms > ?`,
		requester, a.Now.UnixMilli()).Scan(&open); err != nil {
		return err
	}
	if open >= maxOpen {
		return fault.New(fault.Exhausted, "too-many-approvals", "%s already has %d open approvals", requester, open).
			Do("cancel those that you no longer need: `csm approval list`, `csm approval cancel`")
	}
	old, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT name FROM approvals
		WHERE requester = ? AND state NOT IN ('pending', 'approved') ORDER BY seq DESC LIMIT ? OFFSET ?`, requester, expireBatch, maxKept)
	for _, name := range old {
		if err := remove(a, name); err != nil {
			return err
		}
	}
	return err
}

// update changes an approval. set is the SQL of the assignments, and args are their values.
func update(a *state.Apply, name, set string, args ...any) error {
	a.Touch(state.Updated, name)
	_, err := a.Exec(`UPDATE approvals SET `+set+`, revision = ? WHERE name = ?`, append(args, a.Index, name)...)
	return err
}

func remove(a *state.Apply, name string) error {
	a.Touch(state.Deleted, name)
	if _, err := a.Exec(`DELETE FROM first_approvers WHERE approval = ?`, name); err != nil {
		return err
	}
	_, err := a.Exec(`DELETE FROM approvals WHERE name = ?`, name)
	return err
}

// checkDecision returns nil if the person may set the approval to this state.
func checkDecision(x Approval, to State, person string) error {
	own, id := person == x.person, resource.Last(x.Name)
	switch {
	case to != Approved && to != Denied && to != Cancelled:
		return fault.New(fault.Invalid, "bad-state", "%.40q is not a decision", to)
	case own && to != Cancelled:
		return fault.New(fault.Refused, "own-request", "you cannot decide on your own request").
			Do("ask another person, or withdraw it with `csm approval cancel %s`", id)
	case !own && to == Cancelled:
		return fault.New(fault.Refused, "not-requester", "only the requester can cancel a request").Do("use "+
			"`csm approval deny %s --reason ...`", id)
	case !x.Open(), x.State == to:
		return x.Refusal()
	}
	return nil
}

func applyDecision(a *state.Apply, c *clusterv1.DecideApproval) (*clusterv1.Empty, error) {
	x, err := read(a.Context(), a.Querier(), c.Name, a.Now)
	if err != nil {
		return nil, err
	}
	if same, err := person.Same(a.Context(), a.Querier(), c.Subject, x.Requester); err != nil {
		return nil, err
	} else if same {
		x.person = c.Person
	}
	if err := checkDecision(x, State(c.State), c.Person); err != nil {
		return nil, err
	}
	if State(c.State) == Approved {
		rules, err := rulesOf(a, tenantOf(c.Name))
		if err != nil {
			return nil, err
		}
		if enough, err := countApprover(a, x, c, rules); !enough {
			return &clusterv1.Empty{}, err
		}
		x.ExpireTime = a.Now.Add(rules.ExpireAfter)
	}
	a.Record(x.event(eventOfDecision[State(c.State)]))
	return &clusterv1.Empty{}, update(a, c.Name, `state = ?, decider = ?, decision_reason = ?, decide_ms = ?, expire_ms = ?`,
		c.State, c.Subject, a.Envelope.GetReason(), a.Now.UnixMilli(), x.ExpireTime.UnixMilli())
}

func applyBegin(a *state.Apply, c *clusterv1.BeginApproval) (*clusterv1.Empty, error) {
	x, err := read(a.Context(), a.Querier(), c.Name, a.Now)
	if err != nil {
		return nil, err
	}
	if x.State != Approved {
		return nil, x.Refusal()
	}
	if err := checkDistinct(a, x); err != nil {
		return nil, err
	}
	a.Record(x.event(eventBegin).With("approver", x.Decider))
	return &clusterv1.Empty{}, update(a, c.Name, `begun = 1, expire_ms = min(expire_ms, ?)`, a.Now.Add(retryFor).UnixMilli())
}

// applyFinish ignores a cancellation or expiry since Begin, because the request has had its effect.
func applyFinish(a *state.Apply, c *clusterv1.FinishApproval) (*clusterv1.Empty, error) {
	x, err := read(a.Context(), a.Querier(), c.Name, a.Now)
	if err != nil || x.State == Used {
		return &clusterv1.Empty{}, err
	}
	a.Record(x.event(eventUse).With("approver", x.Decider).With("result", c.Result))
	return &clusterv1.Empty{}, update(a, c.Name, `state = 'used', result = ?, use_ms = ?`, c.Result, a.Now.UnixMilli())
}

// due returns the approvals that must be marked as expired or deleted.
func due(ctx context.Context, q state.Querier, now time.Time) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT name FROM approvals WHERE state IN ('pending', 'approved') AND expire_ms <= ?
		OR state IN ('denied', 'cancelled', 'expired', 'used') AND expire_ms <= ? ORDER BY seq LIMIT ?`,
		now.UnixMilli(), now.Add(-keepFor).UnixMilli(), expireBatch)
}

func applyExpiry(a *state.Apply, _ *clusterv1.ExpireApprovals) (*clusterv1.Empty, error) {
	names, err := due(a.Context(), a.Querier(), a.SteadyNow())
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		var open bool
		if err := a.QueryRow(`SELECT state IN ('pending', 'approved') FROM approvals WHERE name = ?`, name).Scan(&open); err != nil {
			return nil, err
		}
		if open {
			a.Record(eventExpire.On(name))
			err = update(a, name, `state = 'expired'`)
		} else {
			err = remove(a, name)
		}
		if err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

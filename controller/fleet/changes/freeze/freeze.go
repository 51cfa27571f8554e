package freeze

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// ListInForce returns the freezes that have not ended by now.
func ListInForce(ctx context.Context, q state.Querier, now time.Time) ([]Freeze, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (Freeze, error) { return Scan(r) },
		Columns+` WHERE active = 1 AND (until_ms = 0 OR until_ms > ?) ORDER BY scope`, now.UnixMilli())
}

// expireMargin extends a freeze when looking for expiring stores: a renewal just after the freeze may come too late.
const expireMargin = 24 * time.Hour

// openEndedHorizon is how far to look ahead for a freeze without an end. A certificate with less lifetime left counts as unhealthy.
const openEndedHorizon = 21 * 24 * time.Hour

// CheckScope returns an error unless the name is one that can be frozen.
func CheckScope(scope string) error {
	t, c, n := resource.Segment(scope, "tenants"), resource.Segment(scope, "clusters"), resource.Segment(scope, "nodes")
	empty := strings.HasSuffix(scope, "/") || strings.Contains(scope, "//")
	switch scope {
	case fleetdb.System:
		return nil
	case resource.Tenant(t), resource.Cluster(t, c), resource.Node(t, c, n):
		if !empty {
			return nil
		}
	}
	return fault.New(fault.Invalid, "bad-scope", "%.200q cannot be frozen", scope).
		Do("name %q, a tenant, a cluster or a node", fleetdb.System)
}

// Columns is the query that Scan reads.
const Columns = `SELECT scope, actor, reason, since_ms, until_ms FROM freezes`

// Scan reads one row of Columns.
func Scan(r state.Scanner) (f Freeze, err error) {
	var since, until int64
	err = r.Scan(&f.Scope, &f.Actor, &f.Reason, &since, &until)
	f.Since, f.Until = state.Time(since), state.Time(until)
	return f, err
}

// Lookup returns the widest freeze that applies to a node or cluster at the given time, or nil.
func Lookup(ctx context.Context, q state.Querier, name string, now int64) (*Freeze, error) {
	scopes := scopesOf(name)
	args := make([]any, 0, len(scopes)+1)
	for _, s := range scopes {
		args = append(args, s)
	}
	args = append(args, now)
	f, err := Scan(q.QueryRowContext(ctx, Columns+` WHERE scope IN (?`+strings.Repeat(",?", len(scopes)-1)+`)
		AND active = 1 AND (until_ms = 0 OR until_ms > ?) ORDER BY length(scope) LIMIT 1`, args...))
	if ok, err := state.Found(err); !ok || err != nil {
		return nil, err
	}
	return &f, nil
}

// scopesOf returns the scopes whose freezes apply to a name.
func scopesOf(name string) []string {
	list := []string{fleetdb.System, resource.Tenant(resource.Segment(name, "tenants"))}
	for s := name; s != ""; s = resource.Parent(s) {
		list = append(list, s)
	}
	return list
}

// List holds the active freezes, widest scope first, for callers that check many names.
type List []Freeze

// ListAt reads the freezes that are active at the given time.
func ListAt(ctx context.Context, q state.Querier, now time.Time) (List, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (Freeze, error) { return Scan(r) },
		Columns+` WHERE active = 1 AND (until_ms = 0 OR until_ms > ?) ORDER BY length(scope), scope`, now.UnixMilli())
}

// On returns the freeze that applies to a node or cluster, or nil.
func (z List) On(name string) *Freeze {
	if len(z) == 0 {
		return nil
	}
	scopes := scopesOf(name)
	for i := range z {
		if slices.Contains(scopes, z[i].Scope) {
			return &z[i]
		}
	}
	return nil
}

// CheckSystemNotFrozen returns an error while the whole system is frozen.
func CheckSystemNotFrozen(ctx context.Context, q state.Querier, now time.Time) error {
	z, err := Lookup(ctx, q, fleetdb.System, now.UnixMilli())
	if err != nil || z == nil {
		return err
	}
	return z.Refusal()
}

// Refusal returns the fault for a change that the freeze stops.
func (z *Freeze) Refusal() error {
	e := fault.New(fault.Refused, "frozen", "%s is frozen since %s by %s: %s", z.Scope, z.Since.Format(time.RFC3339), z.Actor, z.Reason)
	if !z.Until.IsZero() {
		return e.Do("it ends at %s, or lift it with `%s`", duration.FormatTime(z.Until), nodehealth.UnfreezeCommand(z.Scope))
	}
	return e.Do("lift it with `%s` when it is no longer needed", nodehealth.UnfreezeCommand(z.Scope))
}

// ApplySetFreeze starts or lifts a freeze.
func ApplySetFreeze(a *state.Apply, c *clusterv1.SetFreeze) (*clusterv1.Empty, error) {
	if err := fleetdb.ScopeExists(a, c.Scope); err != nil {
		return nil, err
	}
	// A new freeze replaces the present one.
	if err := restriction.Freeze.Lift(a, c.Scope); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO freezes (scope, active, actor, reason, since_ms, until_ms, changed) VALUES (?,?,?,?,?,?,?)
		ON CONFLICT (scope) DO UPDATE SET active = excluded.active, actor = excluded.actor, reason = excluded.reason, since_ms = excluded.since_ms,
		until_ms = excluded.until_ms, changed = excluded.changed`,
		c.Scope, state.Flag(c.Active), a.Envelope.GetActor(), c.Reason, a.Now.UnixMilli(), c.UntilMs, a.Index); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, c.Scope)
	fleetdb.SignalTarget(a, c.Scope)
	if !c.Active {
		a.Touch(state.Signalled, c.Scope+"/wave")
		return &clusterv1.Empty{}, nil
	}
	if err := restriction.Freeze.Place(a, c.Scope, c.UntilMs); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, alarmFreeze(a, Freeze{Scope: c.Scope, Since: a.Now.Truncate(time.Millisecond), Until: state.Time(c.UntilMs)})
}

// MayJoin refuses a join while the node is frozen.
func MayJoin(a *state.Apply, node string) error {
	z, err := Lookup(a.Context(), a.Querier(), node, a.Now.UnixMilli())
	if err != nil || z == nil {
		return err
	}
	return z.Refusal()
}

// At returns the freeze that applies to a node or cluster at the given time, or nil.
func At(ctx context.Context, q state.Querier, name string, now time.Time) (*Freeze, error) {
	return Lookup(ctx, q, name, now.UnixMilli())
}

// Describe describes the freeze in one sentence.
func (z *Freeze) Describe() string {
	return fmt.Sprintf("%s is frozen since %s by %s: %s", cmp.Or(resource.Short(z.Scope), resource.Last(z.Scope)),
		duration.FormatTime(z.Since), resource.ActorName(z.Actor), z.Reason)
}

// Remedy explains how to lift the freeze.
func (z *Freeze) Remedy() string { return fault.From(z.Refusal()).Remedy }

// Freeze stops new changes from starting in a scope.
type Freeze struct {
	Scope  string    `json:"scope" doc:"system, or the name of a tenant, cluster or node"`
	Actor  string    `json:"actor"`
	Reason string    `json:"reason"`
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until,omitzero" doc:"zero: until it is lifted"`
	// Expiring counts the stores written by CSM that expire during the freeze, or within 21 days if it has no end.
	Expiring    int       `json:"expiring,omitempty" doc:"stores that expire under it; said by the status of the system"`
	FirstExpiry time.Time `json:"firstExpireTime,omitzero"`
	Alarm       string    `json:"alarm,omitempty" doc:"what will expire under it, in words"`
}

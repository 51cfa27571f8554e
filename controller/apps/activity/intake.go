package activity

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"time"
	"unicode"

	"golang.org/x/time/rate"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/ratelimit"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Limits for one type of event, one cluster and one controller.
const (
	eventBurst, eventEvery = 100, 6 * time.Second
	// A report of manyFailures is medium, which reaches people, once in warnEvery.
	manyFailures, warnEvery = 10, time.Hour
)

var (
	eventLogin = events.Type{Name: "cassandra.login", Severity: events.Low, Security: true,
		Doc: "A Cassandra node refused a login. count says how often."}
	eventDeny = events.Type{Name: "cassandra.deny", Severity: events.Low, Security: true,
		Doc: "A Cassandra node refused a statement for lack of a permission. count says how often."}
	eventRole = events.Type{Name: "cassandra.change-role", Severity: events.Medium, Security: true,
		Doc: "A statement changed a role, a grant or an identity on a ring."}

	eventTypes = map[agentv1.SecurityEventKind]events.Type{
		agentv1.SecurityEventKind_SECURITY_EVENT_KIND_FAILED_LOGIN: eventLogin,
		agentv1.SecurityEventKind_SECURITY_EVENT_KIND_DENIAL:       eventDeny,
		agentv1.SecurityEventKind_SECURITY_EVENT_KIND_ROLE_CHANGE:  eventRole,
	}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{eventObserve, eventLogin, eventDeny, eventRole}

// Intake serves the agents.
type Intake struct {
	feature.Env

	// budgets and warned are by cluster and type.
	budgets ratelimit.Buckets
	mu      sync.Mutex
	warned  map[string]time.Time
}

// RecordEvents writes a node's events to the audit log. Above the rate it refuses them, and the agent keeps counting.
func (in *Intake) RecordEvents(ctx context.Context, node string, r *agentv1.ReportSecurityEventsRequest) error {
	if r.Kind == agentv1.SecurityEventKind_SECURITY_EVENT_KIND_LOGIN {
		return database.RecordLogins(ctx, in.Env, resource.Parent(node), r.Events)
	}

	kind, known := eventTypes[r.Kind]
	if !known {
		return fault.New(fault.Invalid, "bad-event-kind", "this controller does not know events of kind %d", r.Kind).Do("upgrade it")
	}
	cluster := resource.Parent(node)
	warn, err := in.admit(cluster, kind, r.Events)
	if err != nil {
		return err
	}
	if kind == eventLogin { // first, because the agent repeats a report that fails, and only this part can be repeated
		migrations := securing.Migrations{Store: in.Store, Log: in.Log, Clock: in.Clock}
		if err := migrations.NoteFailedLogins(ctx, node, r.Events); err != nil {
			return err
		}
	}

	own, err := state.Read(ctx, in.Store, func(ctx context.Context, q state.Querier) (database.Connection, error) {
		return database.ReadConnection(ctx, q, cluster)
	})
	if err != nil && !fault.HasReason(err, database.NotConnected) {
		return err
	}
	for _, reported := range r.Events {
		e := newEvent(kind, node, reported)
		if kind == eventRole && own.Role != "" && reported.Role == own.Role { // the request that caused it has its own event
			e.Severity = events.Info
		} else if reported == warn {
			e.Severity, warn = events.Medium, nil
		}
		if err := in.Events.RecordNow(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// admit charges a report to its budget, and returns the event that should warn people, if any. A report may overdraw the
// budget, so that small ones cannot starve a large one.
func (in *Intake) admit(cluster string, kind events.Type, all []*agentv1.SecurityEvent) (warn *agentv1.SecurityEvent, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	key, now := cluster+" "+kind.Name, in.Clock.Now()
	b := in.budgets.Of(key, rate.Every(eventEvery), eventBurst)
	if b.TokensAt(now) < 1 {
		return nil, fault.New(fault.Exhausted, "too-many-events", "the cluster has reported too many events of type %s", kind.Name).
			Do("add up equal events, and send them later")
	}
	b.ReserveN(now, len(all))
	total := 0
	for _, e := range all {
		if total += int(e.Count); e.Count > warn.GetCount() {
			warn = e
		}
	}
	if total < manyFailures || now.Sub(in.warned[key]) < warnEvery {
		return nil, nil
	}
	if in.warned == nil {
		in.warned = map[string]time.Time{}
	}
	in.warned[key] = now
	return warn, nil
}

func newEvent(kind events.Type, node string, r *agentv1.SecurityEvent) events.Event {
	e := kind.On(node).With("first", r.FirstTime.AsTime().Format(time.RFC3339))
	e.Actor, e.Message = "anonymous", printable(r.Action)
	switch kind {
	case eventLogin:
		e.Result, e.Code, e.Message = events.Denied, "login-failed", cmp.Or(e.Message, "login failed")
	case eventDeny:
		e.Result, e.Code, e.Message = events.Denied, "not-allowed", cmp.Or(e.Message, "various statements")
	default:
		e.Message = cmp.Or(e.Message, "various changes; see the node's audit log")
	}
	if r.Role != "" {
		e.Actor = "cql:" + printable(r.Role)
	} else if r.Client == "" {
		e.Actor = "various"
	}
	if client, err := netip.ParseAddr(r.Client); err == nil {
		e.Source = client.WithZone("").String()
	}
	if r.Count > 1 {
		e.Count, e.Message = int(r.Count), fmt.Sprintf("%s (%d times)", e.Message, r.Count)
	}
	return e
}

// printable keeps a text from a ring on one line.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return unicode.ReplacementChar
	}, text)
}

// RecordUsage stores a node's report.
func (in *Intake) RecordUsage(ctx context.Context, node, actor string, r *agentv1.ReportUsageRequest) error {
	_, err := in.Log.Propose(ctx, state.Proposal{ID: rand.Text(), Actor: actor, Tenant: events.TenantOf(node),
		Command: &clusterv1.RecordUsage{Node: node, Report: r}})
	return err
}

// UsageTarget returns the latest observation of a node's cluster, or nil.
func (in *Intake) UsageTarget(ctx context.Context, node string) (*agentv1.UsageTarget, error) {
	return state.Read(ctx, in.Store, func(ctx context.Context, q state.Querier) (*agentv1.UsageTarget, error) {
		start, end, err := readPeriod(ctx, q, resource.Parent(node))
		if start.IsZero() {
			return nil, err
		}
		return &agentv1.UsageTarget{Id: start.UnixMilli(), EndTime: timestamppb.New(end)}, err
	})
}

// OldSessions returns the clients whose connections a node's agent must close.
func (in *Intake) OldSessions(ctx context.Context, node string) ([]string, error) {
	return database.OldClientsOf(ctx, in.Store, node)
}

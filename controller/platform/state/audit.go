package state

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Record adds an event to the audit log, in the transaction of the command. The actor, address, reason and correlation
// ID default to those of the command. A handler may record several events.
//
// A command whose handler records none gets one that is named after it: CreateRoleBinding gives "role-binding.create".
// So does a command that is refused, whatever its handler recorded.
//
// Events are part of the replicated state, so what a released command records can change only with a new schema number.
func (a *Apply) Record(e events.Event) { a.events = append(a.events, e) }

// RecordAlso is like Record for a side effect of a command, such as an alarm. The command still gets its own event.
func (a *Apply) RecordAlso(e events.Event) { a.also = append(a.also, e) }

// Routine says that this command needs no event of its own, even if it is refused. Heartbeats and cursors are routine.
// Events that the handler records are still written.
func (a *Apply) Routine() { a.routine = true }

// auditRule says how one kind of command is audited if its handler records no event.
type auditRule struct {
	eventType events.Type
	routine   bool
	// untracked turns off the values before and after.
	untracked bool
	describe  func(proto.Message, events.Event) []events.Event
}

func (r *Registry) rule(command proto.Message) *auditRule {
	kind := Kind(command)
	if r.rules == nil {
		r.rules = map[string]*auditRule{}
	}
	if r.rules[kind] == nil {
		r.rules[kind] = &auditRule{eventType: events.Type{Name: typeName(kind)}}
	}
	return r.rules[kind]
}

func (r *Registry) ruleOf(kind string) auditRule {
	if rule := r.rules[kind]; rule != nil {
		return *rule
	}
	return auditRule{eventType: events.Type{Name: typeName(kind)}}
}

// Routine is Apply.Routine for every command of these kinds.
func (r *Registry) Routine(commands ...proto.Message) {
	for _, c := range commands {
		r.rule(c).routine = true
	}
}

// Audit sets the type of the event that a kind of command gets if it is refused or its handler records none.
func (r *Registry) Audit(command proto.Message, t events.Type) { r.rule(command).eventType = t }

// Untracked turns off the values before and after for a frequent kind of command, because they cost time.
func (r *Registry) Untracked(command proto.Message) { r.rule(command).untracked = true }

// Describe lets fn replace the event of a command C whose handler records none, with any number of events. fn also
// sees refused commands, and the tracked values that did not change. It must be deterministic.
func Describe[C proto.Message](r *Registry, fn func(command C, e events.Event) []events.Event) {
	var zero C
	r.rule(zero).describe = func(c proto.Message, e events.Event) []events.Event { return fn(c.(C), e) }
}

// typeName turns the name of a command into "noun.verb". It takes the first word as the verb.
func typeName(kind string) string {
	name := []rune(kind[strings.LastIndexByte(kind, '.')+1:])
	var words strings.Builder
	for i, c := range name {
		startsWord := i > 0 && unicode.IsUpper(c) && (unicode.IsLower(name[i-1]) || i+1 < len(name) && unicode.IsLower(name[i+1]))
		if startsWord {
			words.WriteByte('-')
		}
		words.WriteRune(unicode.ToLower(c))
	}
	verb, noun, _ := strings.Cut(words.String(), "-")
	return cmp.Or(noun, "command") + "." + cmp.Or(verb, "unknown")
}

// trackedTables returns the tables whose rows give a command's event its values before and after.
func (b *batch) trackedTables(kind string) map[string]TrackedTable {
	if rule := b.store.registry.rules[kind]; rule != nil && (rule.routine || rule.untracked) {
		return nil
	}
	return b.store.registry.tracked
}

// eventsOf returns the events of a command that has run or was refused.
func (b *batch) eventsOf(a *Apply, refusal *fault.Error) ([]events.Event, error) {
	touched := touchedLines(a.touched)
	if refusal == nil && len(a.events) > 0 {
		return withTouched(a.events, touched), nil
	}
	rule := a.registry.ruleOf(a.Envelope.Kind)
	if a.routine || rule.routine {
		return nil, nil
	}
	all := perTenant(rule.eventType, a.Envelope, touched)
	if len(all) > 1 { // the command and the rows hold values of several tenants, which none of them may see
		return all, nil
	}
	e := all[0]
	if refusal != nil {
		e.Result, e.Code = events.ResultOf(refusal), refusal.Reason
	} else {
		var err error
		if e.Before, e.After, err = b.w.written.values(a.ctx, b.w); err != nil {
			return nil, err
		}
	}
	// A handler that must keep its writes, such as an alarm, puts the refusal into its reply.
	if r, ok := a.reply.(interface{ GetRefused() *clusterv1.Fault }); ok && refusal == nil && r.GetRefused() != nil {
		e.Result, e.Code = events.ResultOf(DecodeFault(r.GetRefused())), r.GetRefused().Reason
	}
	if all[0] = e; rule.describe != nil && a.command != nil {
		all = rule.describe(a.command, e)
	}
	for i, e := range all {
		all[i] = e.Changed(e.Before, e.After)
	}
	return all, nil
}

func touchedLines(changes []Change) (lines []string) {
	for _, c := range changes {
		if c.Verb != Signalled {
			lines = append(lines, string(c.Verb)+" "+c.Resource)
		}
	}
	return lines
}

func resourceOf(line string) string {
	_, name, _ := strings.Cut(line, " ")
	return name
}

// withTouched gives each touched resource to the event about it, or else to the first event of its tenant.
func withTouched(all []events.Event, touched []string) []events.Event {
	first := map[string]int{}
	for i, e := range slices.Backward(all) {
		first["resource "+e.Resource], first["tenant "+e.Tenant] = i, i
	}
	for _, line := range touched {
		name := resourceOf(line)
		for _, key := range []string{"resource " + name, "tenant " + events.TenantOf(name), "tenant "} {
			if i, ok := first[key]; ok {
				all[i].Touched = append(all[i].Touched, line)
				break
			}
		}
	}
	return all
}

// perTenant returns one event for a command, or one for each tenant if it touched resources of several.
func perTenant(t events.Type, e *clusterv1.Envelope, touched []string) []events.Event {
	byTenant := map[string][]string{}
	for _, line := range touched {
		tenant := events.TenantOf(resourceOf(line))
		byTenant[tenant] = append(byTenant[tenant], line)
	}
	tenants := slices.Sorted(maps.Keys(byTenant))
	if len(tenants) > 2 || len(tenants) == 2 && tenants[0] != "" {
		all := make([]events.Event, len(tenants))
		for i, tenant := range tenants {
			all[i] = t.On(resourceOf(byTenant[tenant][0]))
			all[i].Touched = byTenant[tenant]
		}
		return all
	}
	one := t.On(e.Resource)
	if len(touched) > 0 {
		one = t.On(resourceOf(byTenant[tenants[len(tenants)-1]][0]))
	}
	one.Tenant, one.Touched = cmp.Or(one.Tenant, e.Tenant), touched
	return []events.Event{one}
}

var recordKind = Kind(&clusterv1.RecordEvents{})

// recordEvents handles RecordEvents.
func recordEvents(a *Apply, c *clusterv1.RecordEvents) (*clusterv1.Empty, error) {
	a.Routine()
	for _, body := range c.Bodies {
		e, err := events.Entry{Body: body}.Event()
		if err != nil || e.Type == "" {
			return nil, fault.New(fault.Invalid, "bad-event", "an audit event is malformed or has no type")
		}
		a.Record(e)
	}
	return &clusterv1.Empty{}, nil
}

// AppendEvents returns the function through which an events.Recorder writes to the log. Pass the log itself, not the
// one that rest.Log wraps: an event is no part of a request's idempotent outcome.
func AppendEvents(log Log) events.Append {
	return func(ctx context.Context, id string, batch []events.Event) error {
		c := &clusterv1.RecordEvents{}
		for _, e := range batch {
			c.Bodies = append(c.Bodies, e.Encode())
		}
		_, err := log.Propose(ctx, Proposal{Command: c, Actor: "system", ID: id})
		return err
	}
}

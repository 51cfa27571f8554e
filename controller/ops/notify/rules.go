package notify

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

func badRule(format string, args ...any) *fault.Error {
	return fault.New(fault.Invalid, "bad-rule", format, args...)
}

func defaultSeverity(t sender.Type) events.Severity {
	switch {
	case t.IsSIEM():
		return events.Info
	case t == sender.PagerDuty:
		return events.High
	}
	return events.Medium
}

// alertPrefix marks the type of an alert in a rule.
const alertPrefix = "alert:"

const typeForms = "a type (certificate.revoke), its noun (certificate) or the type of an alert (alert:agent-away)"

var (
	typePattern     = regexp.MustCompile(`^([a-z0-9-]+(\.[a-z0-9-]+)?|` + alertPrefix + `[a-z0-9-]+)$`)
	resourcePattern = regexp.MustCompile(`^(system|tenants/[a-z0-9][a-z0-9-]*)(/[^/*\s]+)*$`)
)

// completeRule refuses a rule that cannot match, and fills in its severity.
func completeRule(r *clusterv1.ChannelRule, c Channel) error {
	fallback := defaultSeverity(c.kind())
	if len(r.Types) > 0 { // a named type is wanted at any severity
		fallback = events.Info
	}
	severity, err := events.ParseSeverity(cmp.Or(r.Severity, fallback.String()))
	if err != nil {
		return err
	}
	r.Severity = severity.String()
	for _, tenant := range r.Tenants {
		if err := resource.CheckID("tenant", tenant); err != nil {
			return err
		}
		if c.tenant() != "" && tenant != c.tenant() {
			return badRule("a channel of tenant %s gets no events of tenant %s", c.tenant(), tenant).
				Do("create the channel as system/%s", resource.Last(c.Name))
		}
	}
	for _, owner := range r.Owners {
		if _, err := rbac.ParseSubject(owner); err != nil {
			return err
		}
	}
	for _, t := range r.Types {
		if !typePattern.MatchString(t) {
			return badRule("%.80q is not a type of events", t).Do("write " + typeForms)
		}
	}
	for _, name := range r.Resources {
		if !resourcePattern.MatchString(name) || c.tenant() != "" && events.TenantOf(name) != c.tenant() {
			return badRule("%.200q is not the full name of a resource that this channel can see", name).
				Do("write it like tenants/%s/clusters/prod-eu", cmp.Or(c.tenant(), resource.DefaultTenant))
		}
	}
	return nil
}

// CheckRule refuses a new rule whose parts cannot match together, or that names an unknown type.
func (n *Notifier) CheckRule(ctx context.Context, channel string, r *clusterv1.ChannelRule, declared []events.Type) error {
	for _, word := range r.Types {
		kind, isAlert := strings.CutPrefix(word, alertPrefix)
		err := checkEventType(word, declared)
		if isAlert {
			err = alert.CheckType(ctx, n.Store, kind)
		}
		if err != nil {
			return err
		}
		if isAlert && strings.EqualFold(r.Severity, events.Critical.String()) && !health.KindOf(kind).HasOwnAlerts() {
			return badRule("an alert of type %s is never critical", kind).Do("use --severity high, or leave it out")
		}
		if isAlert && health.KindOf(kind).OfSystem() && (events.TenantOf(channel) != "" || len(r.Tenants)+len(r.Owners) > 0) {
			return badRule("an alert of type %s belongs to no tenant", kind).Do("use a channel of the system, without --for-tenant or --owner")
		}
	}
	for _, name := range r.Resources {
		if len(r.Tenants) > 0 && !slices.Contains(r.Tenants, events.TenantOf(name)) {
			return badRule("%.200q is in none of the rule's tenants", name).Do("leave out --for-tenant")
		}
	}
	return completeRule(r, Channel{Name: channel, Spec: &clusterv1.ChannelSpec{}})
}

// checkEventType refuses a type or noun that no declared event has.
func checkEventType(word string, declared []events.Type) error {
	var known []string
	for _, t := range declared {
		noun, _, _ := strings.Cut(t.Name, ".")
		known = append(known, t.Name, noun)
	}
	if slices.Contains(known, word) {
		return nil
	}
	unknown := badRule("there are no events of type %.80q", word)
	if health.Declared(word) {
		unknown.Message += "; did you mean " + alertPrefix + word + "?"
	} else if near := config.Nearest(clip.Bytes(word, 80), known); near != "" {
		unknown.Message += "; did you mean " + near + "?"
	}
	return unknown.Do("write " + typeForms + "; `csm audit actions` lists the types")
}

// describeRule returns a rule in one line. Audit events store it, so its format must not change.
func describeRule(r *clusterv1.ChannelRule) string {
	text := "severity>=" + r.Severity
	names := []string{"tenant", "owner", "type", "resource"}
	for i, values := range [][]string{r.Tenants, r.Owners, r.Types, r.Resources} {
		if len(values) > 0 {
			text += " " + names[i] + "=" + strings.Join(values, ",")
		}
	}
	return text
}

// selects reports whether the event is in the channel's scope and matches one of its rules.
func (n *Notifier) selects(ctx context.Context, c Channel, e events.Event) (bool, error) {
	if c.tenant() != "" && e.Tenant != c.tenant() {
		return false, nil
	}
	toPeople, recorded := !c.kind().IsSIEM(), e.Severity
	if toPeople && e.Details[alert.DetailHeldBy] != "" {
		return false, nil
	}
	for _, r := range c.Spec.Rules {
		if toPeople {
			e.Severity = min(recorded, urgencyLimit(r, e.Type))
		}
		if !matches(r, e) {
			continue
		}
		if len(r.Owners) == 0 {
			return true, nil
		}
		if alertType := e.Details[alert.DetailType]; alertType != "" && n.AlertOwners != nil {
			if owners, err := n.AlertOwners(ctx, alertType, e.Resource); err != nil || containsAny(r.Owners, owners...) {
				return err == nil, err
			}
		}
		for _, name := range e.Resources() {
			owners, err := n.Owners(ctx, name)
			if err != nil {
				return false, err
			}
			if containsAny(r.Owners, owners...) {
				return true, nil
			}
		}
	}
	return false, nil
}

// urgencyLimit returns the highest severity at which an event counts for a rule of a channel for people. The severity of a finding
// rates a risk, and is no reason to wake anyone. A rule that names the type gets the event as it was recorded.
func urgencyLimit(r *clusterv1.ChannelRule, eventType string) events.Severity {
	isFinding := eventType == "finding.open" || eventType == "finding.reopen"
	switch {
	case len(r.Types) > 0:
	case isFinding && len(r.Resources)+len(r.Owners) == 0:
		return events.Low
	case eventType == "key.export", eventType == "agent.deny": // routine: each key made for a user, each retry of a removed agent
		return events.Low
	case isFinding, eventType == "remediation.fail": // no digest reaches this rule
		return events.Medium
	}
	return events.Critical
}

// matches compares everything but the owners, which need a lookup.
func matches(r *clusterv1.ChannelRule, e events.Event) bool {
	least, _ := events.ParseSeverity(r.Severity)
	severity := e.Severity
	if peak := e.Details[alert.DetailPeak]; peak != "" {
		severity, _ = events.ParseSeverity(peak)
	}
	noun, _, _ := strings.Cut(e.Type, ".")
	named := func(word string) bool {
		kind, isAlert := strings.CutPrefix(word, alertPrefix)
		return word == e.Type || word == noun || isAlert && alert.CanonicalType(kind) == e.Details[alert.DetailType]
	}
	within := func(scope string) bool {
		if noun == "alert" && strings.HasPrefix(scope, e.Resource+"/nodes/") { // a node's alerts are those of its cluster
			return true
		}
		return slices.ContainsFunc(e.Resources(), func(name string) bool { return strings.HasPrefix(name+"/", scope+"/") })
	}
	return severity >= least &&
		(len(r.Tenants) == 0 || containsAny(r.Tenants, e.Tenant)) &&
		(len(r.Types) == 0 || slices.ContainsFunc(r.Types, named)) &&
		(len(r.Resources) == 0 || slices.ContainsFunc(r.Resources, within))
}

func containsAny(list []string, values ...string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return slices.Contains(list, v) })
}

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
	"github.com/cassandra-security-manager/csm/internal/clip"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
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

// alertPrefix marks the type of an alert in a rule. Those types have no catalogue, so a bare one could be any typo.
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

// CheckEventType refuses a type or noun in a rule that no declared event has.
func CheckEventType(word string, declared []events.Type) error {
	var known []string
	for _, t := range declared {
		noun, _, _ := strings.Cut(t.Name, ".")
		known = append(known, t.Name, noun)
	}
	if strings.HasPrefix(word, alertPrefix) || slices.Contains(known, word) {
		return nil
	}
	unknown := badRule("there are no events of type %.80q", word)
	if near := config.Nearest(clip.Bytes(word, 80), known); near != "" {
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
	for _, r := range c.Spec.Rules {
		if !matches(r, e) {
			continue
		}
		if len(r.Owners) == 0 {
			return true, nil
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

// matches compares everything but the owners, which need a lookup.
func matches(r *clusterv1.ChannelRule, e events.Event) bool {
	least, _ := events.ParseSeverity(r.Severity)
	severity := e.Severity
	if peak := e.Details[alert.DetailPeak]; peak != "" {
		severity, _ = events.ParseSeverity(peak)
	}
	noun, _, _ := strings.Cut(e.Type, ".")
	within := func(scope string) bool {
		return slices.ContainsFunc(e.Resources(), func(name string) bool { return strings.HasPrefix(name+"/", scope+"/") })
	}
	return severity >= least &&
		(len(r.Tenants) == 0 || containsAny(r.Tenants, e.Tenant)) &&
		(len(r.Types) == 0 || containsAny(r.Types, e.Type, noun, alertPrefix+e.Details[alert.DetailType])) &&
		(len(r.Resources) == 0 || slices.ContainsFunc(r.Resources, within))
}

func containsAny(list []string, values ...string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return slices.Contains(list, v) })
}

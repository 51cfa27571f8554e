package rules

import (
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

var (
	templateSet = events.Type{Name: "template.set", Severity: events.Low, Security: true,
		Doc: "A certificate template got a new version."}
	policySet = events.Type{Name: "policy.set", Severity: events.Medium, Security: true,
		Doc: "A policy got a new version."}
	policyDisabled = events.Type{Name: "policy.disable", Severity: events.High, Security: true,
		Doc: "A policy was switched off: its new version has no rules."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{templateSet, policySet, policyDisabled}

// eventOf describes a new version. previous is the text of the version before it, if there is one.
func eventOf(c *clusterv1.SetRules, previous string) events.Event {
	t := policySet
	switch {
	case Kind(c.Kind) == Templates:
		t = templateSet
	case c.NoRules && c.After > 0:
		t = policyDisabled
	}
	var before events.Values
	if c.After > 0 {
		before = events.Values{"version": strconv.Itoa(int(c.After)), "text": previous}
	}
	after := events.Values{"version": strconv.Itoa(int(c.After) + 1), "text": c.Text}
	return t.On(Kind(c.Kind).Resource(c.Tenant, c.Name)).Changed(before, after)
}

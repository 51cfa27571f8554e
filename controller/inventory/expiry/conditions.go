package expiry

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	day = 24 * time.Hour
	// A warning begins with the last quarter of a lifetime, but at most longestNotice ahead.
	longestNotice = 30 * day
	// An item that lasts no longer than shortLived is meant to end.
	shortLived = 7 * day
	// An item that was used within inUse is an error from lastDays before its expiry on.
	inUse, lastDays = 2 * day, 3 * day
	// maxRemembered bounds Catalog.owners.
	maxRemembered = 10_000
)

// The kinds that this file treats differently.
const clientCertificate, bundle, port = "client-certificate", "bundle", "port"

// severityOf returns the severity of an item's condition, or "" if it has none. usual is Kind.Alert.
func severityOf(i ExpiringItem, usual string, now time.Time) string {
	lifetime, left := i.ExpireTime.Sub(i.start), i.ExpireTime.Sub(now)
	switch {
	case lifetime <= shortLived, left > min(lifetime/4, longestNotice):
		return ""
	case left <= lastDays && min(now.Sub(i.LastUseTime), i.ExpireTime.Sub(i.LastUseTime)) < inUse:
		return health.Error
	case left > 0, i.Kind == clientCertificate && !i.LastUseTime.IsZero(): // a person who is locked out stays a problem
		return usual
	}
	return ""
}

var expiresSoon = health.Define(health.Kind{Type: "expires-soon", Scope: health.Anywhere, Severity: health.Info,
	Worst: health.Error, Check: health.CheckExpiry,
	Doc: "A credential or an exception expires soon. It is an error in its last days if it is in use."})

// Conditions reports the items that expire soon, and those that expired while they were in use.
func (c *Catalog) Conditions(ctx context.Context) (out []health.Condition, _ error) {
	items, err := c.Items(ctx, func(k Kind) bool { return k.Alert != "" })
	now := c.Env.Clock.Now()
	for _, i := range items {
		k, _ := KindNamed(i.Kind)
		if severity := severityOf(i, k.Alert, now); severity != "" {
			condition := expiresSoon.On(i.Resource, "%s", describe(i, now)).As(severity).Do(i.Remedy)
			if k.command != "" {
				condition.Command = k.action.Command(i.Resource, remedyFor(k.command, i.Resource))
			}
			out = append(out, condition)
			c.rememberOwners(i)
		}
	}
	return out, err
}

// describe uses dates, because an alert keeps its text for weeks.
func describe(i ExpiringItem, now time.Time) string {
	verb := "expires"
	if !now.Before(i.ExpireTime) {
		verb = "expired"
	}
	text := fmt.Sprintf("the %s %s on %s", i.Label, verb, i.ExpireTime.Format(time.DateOnly))
	if !i.LastUseTime.IsZero() {
		text += "; it was last used on " + i.LastUseTime.Format(time.DateOnly)
	}
	return text
}

func (c *Catalog) rememberOwners(i ExpiringItem) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.owners == nil || len(c.owners) >= maxRemembered {
		c.owners = map[string][]string{}
	}
	c.owners[i.Resource] = i.Owners
}

// AlertOwners returns the owners of the item whose expiry an alert announces.
func (c *Catalog) AlertOwners(ctx context.Context, alertType, name string) ([]string, error) {
	if resource.Segment(name, "applications") != "" {
		return c.holderOwners(ctx, name)
	}

	items, err := c.Items(ctx, func(k Kind) bool {
		return alertType == "expires-soon" && k.Alert != "" || alertType == "bundle-expires" && k.Name == bundle ||
			alertType == "served-certificate-expires" && k.Name == port
	})
	for _, i := range items {
		if i.Resource == name {
			c.rememberOwners(i)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.owners[name], err
}

package tenantapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/ratelimit"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// urgentVerbs contain an incident. Neither a suspension nor a rate limit stands in their way.
var urgentVerbs = []string{"revoke", "freeze", "pause", "abort", "rollback", "suspend", "discardKey"}

// admission applies the tenant in the URL to the routes of all features.
func (s *api) admission() {
	clustersExist := s.Exists
	s.Exists = func(ctx context.Context, id string, clusters []string) error {
		if id != "" && id != "-" {
			if _, err := s.live(ctx, id); err != nil {
				return err
			}
		}
		return clustersExist(ctx, id, clusters)
	}
	s.Intercept(s.admit)
}

func (s *api) admit(ctx context.Context, c *rest.Call, next func() error) error {
	if c.Tenant == "" || c.Tenant == "-" {
		return next()
	}
	t, found, err := s.tenants.Find(ctx, c.Tenant)
	if err != nil {
		return err
	}
	if !found {
		return s.admitUnknown(ctx, c, next)
	}
	_, verb, _ := strings.Cut(resource.Last(c.Path), ":")
	urgent := c.Method == http.MethodDelete || slices.Contains(urgentVerbs, verb) || c.Operation == "placeLegalHold"
	switch {
	case t.State == tenant.Deleted && c.Operation != "deleteTenant": // its retry gets the recorded outcome
		return t.Refusal()
	case t.State == tenant.Suspended && c.Method != http.MethodGet && !urgent && c.Operation != "reportSelfRenewal" &&
		!worksWhileSuspended(ctx, c):
		return t.Refusal()
	}
	if !urgent && c.Name != t.Name() { // an administrator must be able to raise the limit
		if err := s.limiter.take(t, s.env.Clock.Now()); err != nil {
			return err
		}
	}
	return next()
}

// admitUnknown lets a write create its tenant, if the configuration allows that, and tells the caller.
func (s *api) admitUnknown(ctx context.Context, c *rest.Call, next func() error) error {
	if !s.Config.CreateOnWrite || c.Name == resource.Tenant(c.Tenant) {
		return s.unknown(ctx, c.Tenant)
	}
	err := next()
	text := "tenant %s did not exist and was created; if the name is a mistake, see `csm tenant list`"
	if c.DryRun && rest.Effect(err) == nil {
		text = "tenant %s does not exist and would be created; see `csm tenant list`"
	} else if _, created, _ := s.tenants.Find(ctx, c.Tenant); !created {
		return err
	}
	c.AddHeader(plan.WarningHeader, fmt.Sprintf(text, c.Tenant))
	return err
}

// live returns a tenant that exists and is not deleted.
func (s *api) live(ctx context.Context, id string) (tenant.Tenant, error) {
	t, found, err := s.tenants.Find(ctx, id)
	switch {
	case err != nil:
		return t, err
	case !found:
		return t, s.unknown(ctx, id)
	case t.State == tenant.Deleted:
		return t, t.Refusal()
	}
	return t, nil
}

// unknown returns the error for a tenant that does not exist. It suggests a similar name that the caller may see.
func (s *api) unknown(ctx context.Context, id string) error {
	all, err := s.tenants.List(ctx)
	if err != nil {
		return err
	}
	reach, err := rest.ReachOf(ctx, "tenant:list")
	if err != nil {
		return err
	}
	var ids []string
	for _, t := range all {
		if t.State != tenant.Deleted && reach.Touches(t.Name()) {
			ids = append(ids, t.ID)
		}
	}
	remedy := "`csm tenant list` shows the tenants, and `csm tenant create` adds one"
	if best := config.Nearest(id, ids); best != "" {
		remedy = fmt.Sprintf("did you mean %q? %s", best, remedy)
	}
	return tenant.NotFound(id).Do("%s", remedy)
}

// burstSeconds is how many seconds' worth of requests a tenant may send at once. One csm command sends several.
const burstSeconds = 5

// limiter holds a token bucket for each tenant that has a rate limit.
type limiter struct {
	buckets ratelimit.Buckets

	mu       sync.Mutex
	refusals map[string]uint64
}

func (l *limiter) take(t tenant.Tenant, now time.Time) error {
	perSecond := t.Quota.RequestsPerSecond
	if perSecond == 0 || l.buckets.Of(t.ID, rate.Limit(perSecond), burstSeconds*int(perSecond)).AllowN(now, 1) {
		return nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refusals == nil {
		l.refusals = map[string]uint64{}
	}
	l.refusals[t.ID]++
	return fault.New(fault.Exhausted, "tenant-rate-limit", "tenant %s has exceeded its limit of requests per second (%d)", t.ID, perSecond).
		Do("retry in a second, or ask an administrator of the system to raise the limit").After(time.Second)
}

// refused returns how many requests of a tenant this controller has refused.
func (l *limiter) refused(id string) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refusals[id]
}

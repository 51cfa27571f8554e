package bundleapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// endPatience is how long an end may take before it is a condition.
const endPatience = time.Minute

func conditions(s *lifecycle.Service) health.Source {
	return func(ctx context.Context) (out []health.Condition, err error) {
		all, err := readOpen(ctx, s)
		if err != nil {
			return nil, err
		}
		rings := map[string]database.Status{}
		for _, b := range all {
			if _, known := rings[b.Cluster]; !known {
				if rings[b.Cluster], err = ringStatus(ctx, s.Store, b.Cluster); err != nil {
					return nil, err
				}
			}
			out = append(out, conditionsOf(b, s.Clock.Now())...)
			out = append(out, loginConditions(b, rings[b.Cluster])...)
		}
		return append(out, leakConditions(all)...), nil
	}
}

var (
	bundleLeaked = health.Define(health.Kind{Type: "bundle-leaked", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckSafety, Advice: true, Exposes: true, Runbook: "file-leaked",
		Doc: "A leaked version of a bundle works while its application moves to a new one."})
	bundleOldCA = health.Define(health.Kind{Type: "bundle-old-ca", Scope: health.Tenant, Severity: health.Warning,
		Check: health.CheckControllers, Doc: "A bundle was made before its cluster changed its CA."})
	bundleExpires = health.Define(health.Kind{Type: "bundle-expires", Scope: health.Tenant, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckExpiry,
		Doc: "A bundle is due for renewal. It is an error in the last third of that time."})
	bundleEndPending = health.Define(health.Kind{Type: "bundle-end-pending", Scope: health.Tenant,
		Severity: health.Error, Check: health.CheckControllers,
		Doc: "A version of a bundle has ended, but may still work on some nodes."})
)

func conditionsOf(b Bundle, now time.Time) (out []health.Condition) {
	id := resource.Last(b.Name)
	renew := "its owner " + b.Owner + " runs {} and gives the application the new file; " +
		"if `csm app refresh` keeps it, see that log"
	command, action := "csm bundle renew "+id, health.OpenBundle
	if b.isOfNode {
		renew, command = "its agent renews it; see that log, and {}", "csm node get "+resource.Last(b.Owner)+" -c "+resource.Last(b.Cluster)
		action = health.OpenCluster.On(b.Cluster)
	}

	if b.newCA {
		out = append(out, bundleOldCA.On(b.Name, "the bundle %s was made before the cluster %s got its present CA",
			id, resource.Last(b.Cluster)).Fix(renew, command).Via(action))
	}
	if c, due := expiryOf(b, now); due {
		out = append(out, c.Fix(renew, command).Via(action))
	}
	if c, found := oldVersionInUse(b, now); found {
		out = append(out, c)
	}
	if i := slices.IndexFunc(b.Versions, func(v BundleVersion) bool {
		return v.State == string(bundle.Ending) && now.Sub(v.ExpireTime) > endPatience
	}); i >= 0 {
		v := b.Versions[i]
		out = append(out, bundleEndPending.On(b.Name, "version %d of the bundle %s may still work on some nodes: %s",
			v.Number, id, v.Detail).From(v.ExpireTime).Do("bring the nodes back; CSM keeps trying"))
	}
	return out
}

// leakConditions returns one condition for each cluster that a leaked version may still open. It describes the first.
func leakConditions(open []Bundle) (out []health.Condition) {
	at := map[string]int{}
	for _, b := range open {
		for _, v := range b.Versions {
			if !v.Leaked {
				continue
			}

			if _, found := at[b.Cluster]; !found {
				id := resource.Last(b.Name)
				at[b.Cluster] = len(out)
				out = append(out, bundleLeaked.On(b.Cluster, "the leaked version %d of the bundle %s works for anyone who has it, until %s",
					v.Number, id, duration.FormatTime(v.ExpireTime)).
					Fix("restart the application with the new file, then run {}", fmt.Sprintf("csm bundle revoke %s --version %d", id, v.Number)).
					Via(health.OpenBundle.On(b.Name)))
			}
			out[at[b.Cluster]].Affected++
		}
	}
	return out
}

// expiryOf warns from the renewal time on. The last third of the time that is then left is an error.
func expiryOf(b Bundle, now time.Time) (c health.Condition, due bool) {
	if b.RenewTime.IsZero() || now.Before(b.RenewTime) {
		return c, false
	}
	c = bundleExpires.On(b.Name, "the bundle %s expires at %s, and its open sessions end then", resource.Last(b.Name),
		duration.FormatTime(b.ExpireTime))
	return c.From(b.RenewTime).WorstIf(b.ExpireTime.Sub(now) < b.ExpireTime.Sub(b.RenewTime)/3), true
}

var bundleCount = feature.Desc("csm_bundles",
	"Bundles of a cluster by state: active, due (active, and its renewal is due) or ending (not yet proved on every node).",
	"cluster", "state")

func metrics(s *lifecycle.Service) feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		all, err := readOpen(ctx, s)
		if err != nil {
			return err
		}
		counts := map[string]map[string]int{}
		for _, b := range all {
			if counts[b.Cluster] == nil {
				counts[b.Cluster] = map[string]int{}
			}
			if b.RenewalDue {
				b.State = "due"
			}
			counts[b.Cluster][b.State]++
		}
		for cluster, byState := range counts {
			for _, state := range []string{"active", "due", "ending"} {
				feature.Gauge(to, bundleCount, float64(byState[state]), cluster, state)
			}
		}
		return nil
	}
	return feature.Metrics{Descs: []*prometheus.Desc{bundleCount}, Collect: collect}
}

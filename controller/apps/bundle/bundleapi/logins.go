package bundleapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// deployWithin is how long an application may take to move to a new version without an alert.
const deployWithin = time.Hour

var (
	bundleOldVersionInUse = health.Define(health.Kind{Type: "bundle-old-version-in-use", Scope: health.Tenant,
		Severity: health.Warning, Worst: health.Error, Check: health.CheckControllers, Advice: true,
		Doc: "An application still uses a replaced bundle. It is an error in the last third of the overlap."})
	bundleCannotLogIn = health.Define(health.Kind{Type: "bundle-cannot-log-in", Scope: health.Tenant,
		Severity: health.Error, Check: health.CheckControllers,
		Doc: "A bundle lacks the kind of login that its ring now requires."})
	bundleDiffers = health.Define(health.Kind{Type: "bundle-differs", Scope: health.Tenant, Severity: health.Warning,
		Check: health.CheckControllers, Doc: "The role of a bundle differs on the ring."})
)

// oldVersionInUse reports a replaced version that has a session, or that had one while no newer version has. The last
// third of its remaining time is an error.
func oldVersionInUse(b Bundle, now time.Time) (c health.Condition, found bool) {
	working := slices.DeleteFunc(slices.Clone(b.Versions), func(v BundleVersion) bool { return !bundle.State(v.State).Works() })
	for i := 0; i+1 < len(working); i++ {
		v, replaced := working[i], working[i+1].CreateTime
		moved := slices.ContainsFunc(working[i+1:], func(newer BundleVersion) bool { return !newer.LastUseTime.IsZero() })
		overlap := v.ExpireTime.Sub(replaced)
		since := replaced.Add(min(deployWithin, overlap/4))
		if v.LastUseTime.IsZero() || moved && now.Sub(v.LastUseTime) > bundle.UseMargin || now.Before(since) {
			continue
		}
		id := resource.Last(b.Name)
		c = bundleOldVersionInUse.On(b.Name, "version %d of the bundle %s is still in use, and ends with its sessions at %s",
			v.Number, id, duration.FormatTime(v.ExpireTime)).
			Fix(fmt.Sprintf("its owner %s restarts the application with version %d; {} shows the last use", b.Owner, b.Version),
				"csm bundle get "+id).Via(health.OpenBundle)
		return c.From(since).WorstIf(v.ExpireTime.Sub(now) < overlap/3), true
	}
	return c, false
}

// ringStatus returns the latest survey of a ring. It is zero if CSM has no login there.
func ringStatus(ctx context.Context, store *state.Store, cluster string) (database.Status, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (database.Status, error) {
		c, err := database.ReadConnection(ctx, q, cluster)
		if fault.HasReason(err, database.NotConnected) {
			return database.Status{}, nil
		}
		return c.Status, err
	})
}

// loginConditions reports the first version that cannot do what the application's role can.
func loginConditions(b Bundle, ring database.Status) []health.Condition {
	id := resource.Last(b.Name)
	for _, v := range b.Versions {
		if !bundle.State(v.State).Works() {
			continue
		}
		which := fmt.Sprintf("version %d of the bundle %s", v.Number, id)
		if ring.Login == database.LoginPassword && v.login != database.LoginPassword ||
			ring.Login == database.LoginCertificate && v.login == database.LoginNone {
			return []health.Condition{
				bundleCannotLogIn.On(b.Name, "%s was made before the ring asked for a %s, and cannot log in", which, ring.Login).
					Fix("run {}, give the application the new file, and revoke this version", "csm bundle renew "+id).Via(health.OpenBundle)}
		}
		if i := slices.IndexFunc(ring.Mismatches, func(m database.Mismatch) bool { return m.Role == v.Role }); i >= 0 {
			m := ring.Mismatches[i]
			return []health.Condition{bundleDiffers.On(b.Name, "%s %s", which, m.Message).Do(health.Qualify(b.Cluster, m.Remedy)).
				Offer("csm bundle get "+resource.Last(b.Name), health.OpenBundle)}
		}
	}
	return nil
}

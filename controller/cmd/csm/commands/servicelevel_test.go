//go:build components

package commands_test

import (
	"encoding/json"
	"math"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel/servicelevelapi"
)

// measureFor lets time pass while the leader measures without a gap.
func (u user) measureFor(d time.Duration) {
	for range d / (20 * time.Second) {
		u.w.Pass(20 * time.Second)
		u.w.RunLoop("measure service levels")
	}
}

func (u user) serviceLevels(args ...string) (r servicelevelapi.ServiceLevels) {
	u.t.Helper()
	if err := json.Unmarshal([]byte(u.ok(u.run(append([]string{"system", "service-level", "-o", "json"}, args...)...)).out), &r); err != nil {
		u.t.Fatal(err)
	}
	return r
}

func TestServiceLevelsCountExpiredCertificatesAndOutages(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.wantText(u.ok(u.run("system", "service-level")).err, "nothing was measured")
	prod := u.w.Cluster("prod")
	for node, lifetime := range map[string]time.Duration{"n1": time.Hour, "n2": 90 * time.Second} {
		a := u.w.Join(prod, node)
		a.Store.NotAfter = timestamppb.New(u.w.Log.Clock.Now().Add(lifetime))
		a.Install()
	}
	u.w.Join(prod, "without-certificate")
	u.w.RunLoop("measure service levels")
	u.measureFor(2 * time.Minute)

	r := u.serviceLevels("--objective", "75%")
	if c := r.Clusters[0]; c.MeasuredSeconds != 240 || c.UnavailableSeconds != 30 || math.Abs(*c.ErrorBudgetLeft-50) > 1e-9 {
		t.Errorf("one of two stores was expired for 30 of 120 s, but the cluster has %+v", c)
	}
	if *r.ControlPlane.Availability != 100 || *r.Tenants[0].Availability != 87.5 {
		t.Errorf("controllers %v %%, tenant %v %%", *r.ControlPlane.Availability, *r.Tenants[0].Availability)
	}

	u.w.Pass(130 * time.Second) // no leader
	u.w.RunLoop("measure service levels")
	if c := u.serviceLevels().ControlPlane; c.MeasuredSeconds != 250 || c.UnavailableSeconds != 100 {
		t.Errorf("after a gap of 130 s, of which 30 are tolerated, the controllers have %+v", c)
	}
	u.wantText(u.ok(u.run("system", "service-level")).out, "system", "60.000%", prod)
	u.wantText(u.exits(2, u.run("system", "service-level", "--month", "November")).err, "2026-03")
	u.exits(2, u.run("system", "service-level", "--objective", "100"))
}

func TestAnOutageAcrossMidnightCountsInBothMonths(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	now := u.w.Log.Clock.Now().UTC()
	midnight := time.Date(now.Year(), now.Month()+1, 1, 0, 0, 0, 0, time.UTC)
	u.w.Pass(midnight.Add(-time.Minute).Sub(now))
	_, cert, key := u.w.Viewer("val") // the first certificate has expired by now
	u.ok(u.run("context", "set", "test", "--cert", cert, "--key", key))
	u.w.RunLoop("measure service levels")
	u.w.Pass(3 * time.Minute)
	u.w.RunLoop("measure service levels")
	before, after := u.serviceLevels("--month", now.Format("2006-01")), u.serviceLevels()
	if before.ControlPlane.UnavailableSeconds != 30 || after.ControlPlane.UnavailableSeconds != 120 || len(after.Months) != 2 {
		t.Errorf("%+v, then %+v", before, after)
	}
}

package bundle

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	orders = "tenants/default/bundles/orders"
	day    = 24 * time.Hour
)

// fixture is a state for the bundle orders. The login role of version N is called vN.
type fixture struct {
	*statetest.Log
	t          *testing.T
	newest     uint32
	endedRoles []string
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t}
	f.Log = statetest.New(t, Module(func(_ *state.Apply, _, role, _ string) error {
		f.endedRoles = append(f.endedRoles, role)
		return nil
	}))
	return f
}

func create() *clusterv1.BeginBundleVersion {
	return &clusterv1.BeginBundleVersion{Name: orders,
		Spec: &clusterv1.BundleSpec{Cluster: "tenants/default/clusters/prod", Application: "tenants/default/applications/orders"}}
}

// add takes a new version to a live state. It is valid for 30 days, and has an overlap of 7.
func (f *fixture) add(to State) {
	f.t.Helper()
	c := create()
	if f.newest++; f.newest > 1 {
		c.Spec = nil
	}
	c.Role, c.OverlapMs = fmt.Sprint("v", f.newest), (7 * day).Milliseconds()
	if f.Must(f.t, c); to != Creating {
		f.Must(f.t, f.complete())
	}
	if to == Active {
		f.Must(f.t, f.download(nil))
	}
}

func (f *fixture) complete() *clusterv1.CompleteBundleVersion {
	return &clusterv1.CompleteBundleVersion{Name: orders, Number: f.newest, Sealed: []byte("file"),
		NotAfterMs: f.Clock.Now().Add(30 * day).UnixMilli()}
}

func (f *fixture) download(link []byte) *clusterv1.DownloadBundleVersion {
	return &clusterv1.DownloadBundleVersion{Name: orders, Number: f.newest, LinkSha256: link}
}

func (f *fixture) pass(d time.Duration) {
	f.t.Helper()
	f.Clock.Advance(d)
	f.Must(f.t, &clusterv1.ExpireBundles{})
}

// want compares the versions in the notation of withVersions, with +file for a stored file, and the roles that have ended.
func (f *fixture) want(versions, endedRoles string) {
	f.t.Helper()
	var got []string
	err := f.Store.View(f.t.Context(), func(ctx context.Context, q state.Querier) error {
		all, err := OfTenant(ctx, q, "default")
		for _, b := range all {
			for _, v := range b.Versions {
				text := string(v.State)
				if v.State == Ending {
					text += "/" + string(v.Outcome)
				}
				if file, err := SealedFile(ctx, q, orders, v.Number); err != nil {
					return err
				} else if len(file) > 0 {
					text += "+file"
				}
				got = append(got, text)
			}
		}
		return err
	})
	if err != nil || strings.Join(got, " ") != versions || strings.Join(f.endedRoles, " ") != endedRoles {
		f.t.Errorf("versions %q and ended roles %q, %v; want %q and %q", got, f.endedRoles, err, versions, endedRoles)
	}
}

func TestAVersionAndItsRoleEndOnTime(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		state         State
		lasts         time.Duration
		before, after string
	}{
		{Creating, createWithin, "creating", "ending/failed"},
		{Waiting, day, "waiting+file", "ending/expired"},
		{Active, 30 * day, "active", "ending/expired"},
	} {
		t.Run(string(c.state), func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.add(c.state)
			f.pass(c.lasts - time.Millisecond)
			f.want(c.before, "")
			f.pass(time.Millisecond)
			f.want(c.after, "v1")
		})
	}
}

func TestTheOverlapCountsFromTheDownloadAndExtendsNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ renewAfter, downloadAfter, left time.Duration }{
		"downloaded at once": {day, 0, 7 * day},
		"downloaded later":   {day, 20 * time.Hour, 7 * day},
		"near the expiry":    {28 * day, 0, 2 * day},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.add(Active)
			f.pass(c.renewAfter)
			f.add(Waiting)
			f.pass(c.downloadAfter)
			f.Must(t, f.download(nil))
			f.pass(c.left - time.Millisecond)
			f.want("active active", "")
			f.pass(time.Millisecond)
			f.want("ending/expired active", "v1")
		})
	}
}

func TestARenewalThatIsNeverDownloadedEndsNoOlderVersion(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.add(Active)
	f.add(Waiting)
	f.pass(20 * day)
	f.want("active ending/expired", "v2")
}

func TestARevocationEndsTheRolesAndDeletesTheFiles(t *testing.T) {
	t.Parallel()
	for number, want := range map[uint32]struct{ refusal, versions, roles string }{
		0: {"", "ending/revoked ending/revoked ending/revoked", "v1 v2 v3"},
		1: {"", "ending/revoked waiting+file creating", "v1"},
		2: {"", "active ending/revoked creating", "v2"},
		9: {"no-bundle-version", "active waiting+file creating", ""},
	} {
		t.Run(fmt.Sprint("version ", number), func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			for _, to := range []State{Active, Waiting, Creating} {
				f.add(to)
			}
			for range 2 {
				f.Expect(t, want.refusal, &clusterv1.RevokeBundle{Name: orders, Number: number})
				f.want(want.versions, want.roles)
			}
		})
	}
}

func TestABundleThatIsRevokedWhileItIsMadeLosesItsRoleAgain(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.add(Creating)
	f.Must(t, &clusterv1.RevokeBundle{Name: orders})
	f.Expect(t, "bundle-ended", f.complete())
	f.Must(t, &clusterv1.RevokeBundle{Name: orders, Number: 1, Failure: "it was ended"})
	f.want("ending/revoked", "v1 v1")
	f.Expect(t, "bundle-revoked", &clusterv1.BeginBundleVersion{Name: orders})
}

func TestALinkThatIsReplacedOrExpiredDownloadsNothing(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.add(Waiting)
	link := func(token string) []byte {
		sum := sha256.Sum256([]byte(token))
		f.Must(t, &clusterv1.LinkBundleVersion{Name: orders, Number: 1, LinkSha256: sum[:], LifetimeMs: time.Hour.Milliseconds()})
		return sum[:]
	}
	replaced, expired := link("first"), link("second")
	f.Expect(t, "no-link", f.download(replaced))
	f.pass(time.Hour)
	f.Expect(t, "no-link", f.download(expired))
	fresh := link("third")
	f.Must(t, f.download(fresh))
	f.Expect(t, "already-downloaded", f.download(fresh))
	f.want("active", "")
}

func TestAnIDIsReusedOnlyByItsApplicationAfterTheBundleHasEnded(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.add(Active)
	f.Expect(t, "bundle-exists", create())
	f.Must(t, &clusterv1.RevokeBundle{Name: orders})
	for _, c := range []struct {
		change  func(*clusterv1.BundleSpec)
		refusal string
	}{
		{func(s *clusterv1.BundleSpec) { s.Application += "2" }, "bundle-exists"},
		{func(s *clusterv1.BundleSpec) { s.Cluster += "2" }, "bundle-exists"},
		{func(s *clusterv1.BundleSpec) { s.Cluster = "tenants/acme/clusters/prod" }, "wrong-tenant"},
		{func(*clusterv1.BundleSpec) {}, ""},
	} {
		command := create()
		c.change(command.Spec)
		f.Expect(t, c.refusal, command)
	}
	f.want("ending/revoked creating", "v1")
}

func TestAVersionIsForgottenOnlyAfterItsEndIsProved(t *testing.T) {
	t.Parallel()
	f, finish := newFixture(t), &clusterv1.FinishBundleVersion{Name: orders, Number: 1}
	f.add(Active)
	f.Must(t, finish)
	f.want("active", "")
	f.add(Active)
	f.Must(t, &clusterv1.RevokeBundle{Name: orders})
	f.Must(t, finish)
	f.pass(89 * day)
	f.want("revoked ending/revoked", "v1 v2")
	f.pass(day)
	f.want("ending/revoked", "v1 v2")
}

func TestALeakEndsOnlyTheVersionsBeforeItsSuccessor(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.add(Active)
	f.add(Waiting)
	f.add(Waiting)
	f.Must(t, &clusterv1.ReportBundleLeak{Name: orders, Successor: 3, OverlapMs: time.Hour.Milliseconds()})

	f.pass(0)
	f.want("active ending/revoked waiting+file", "v2")
	f.pass(time.Hour)
	f.want("ending/revoked ending/revoked waiting+file", "v2 v1")
}

func TestAVersionIsNotReplacedWhileItIsStillInUse(t *testing.T) {
	now := time.Unix(1e6, 0)
	for name, c := range map[string]struct {
		uses Uses
		want bool
	}{
		"neither is used":        {Uses{}, false},
		"both are used":          {Uses{1: now.Add(-UseMargin), 2: now}, false},
		"only the newer is used": {Uses{1: now.Add(-time.Hour), 2: now}, true},
	} {
		if got := c.uses.Replaced(Version{Number: 1}, []Version{{Number: 2}}); got != c.want {
			t.Errorf("%s: is replaced: got %t, want %t", name, got, c.want)
		}
	}
}

package rotation

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

func TestABundleBreaksByWhatItTrustsAndByWhoSignedIt(t *testing.T) {
	t.Parallel()
	old, both := []string{"01"}, []string{"01", "02"}
	for _, c := range []struct {
		name              string
		phase             phases.Phase
		version           bundle.Version
		breaks, distrusts bool
	}{
		{"from before the rotation", phases.Reissue, bundle.Version{State: bundle.Active, Authority: "old", Anchors: old}, true, true},
		{"revoked", phases.Reissue, bundle.Version{State: bundle.Ending, Authority: "old", Anchors: old}, false, false},
		{"renewed too early", phases.Reissue, bundle.Version{State: bundle.Waiting, Authority: "old", Anchors: both}, true, false},
		{"renewed in time", phases.Reissue, bundle.Version{State: bundle.Active, Authority: "new", Anchors: both}, false, false},
		{"renewed before a rollback", phases.Undoing, bundle.Version{State: bundle.Active, Authority: "new", Anchors: both}, true, false},
		{"not renewed before a rollback", phases.Undoing, bundle.Version{State: bundle.Active, Authority: "old", Anchors: old}, false, false},
	} {
		r := row{kind: Root, phase: c.phase, before: "old", after: "new", sumsAfter: [][]byte{{2}}}
		if x, breaks := r.judgeBundle(bundle.Bundle{}, c.version); breaks != c.breaks || x.Distrusts != c.distrusts {
			t.Errorf("%s: breaks %t, distrusts %t", c.name, breaks, x.Distrusts)
		}
	}
}

func TestARenewedBundleStopsHoldingARotationOnceOnlyItsNewFileIsInUse(t *testing.T) {
	t.Parallel()
	old := bundle.Version{Number: 1, State: bundle.Active, Authority: "old", Anchors: []string{"01"}}
	renewed := bundle.Version{Number: 2, State: bundle.Active, Authority: "new", Anchors: []string{"01", "02"}}
	early, revoked := renewed, renewed
	early.Authority, revoked.State = "old", bundle.Ending
	noon := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

	for name, tt := range map[string]struct {
		second bundle.Version
		uses   bundle.Uses
		want   int
	}{
		"neither is seen":             {renewed, bundle.Uses{}, 1},
		"only the old one is seen":    {renewed, bundle.Uses{1: noon}, 1},
		"both are in use":             {renewed, bundle.Uses{1: noon, 2: noon.Add(6 * time.Minute)}, 1},
		"only the new one is seen":    {renewed, bundle.Uses{2: noon}, 0},
		"the old one has stopped":     {renewed, bundle.Uses{1: noon, 2: noon.Add(10 * time.Minute)}, 0},
		"the new one would break too": {early, bundle.Uses{2: noon}, 2},
		"the new one was revoked":     {revoked, bundle.Uses{2: noon}, 1},
	} {
		r := row{kind: Root, phase: phases.Reissue, before: "old", after: "new", sumsAfter: [][]byte{{2}}}
		if got := r.breakingVersions(bundle.Bundle{Versions: []bundle.Version{old, tt.second}}, tt.uses); len(got) != tt.want {
			t.Errorf("%s: got %d versions that hold it, want %d", name, len(got), tt.want)
		}
	}
}

func TestNoWaveOfLeavesBeginsUntilBundlesTrustTheNewCAOrAreNamed(t *testing.T) {
	t.Parallel()
	v := good(phases.Reissue)
	v.Rollout, v.Bundles = Rollout{}, []Bundle{{Client: Client{Name: "bundle_a"}, Distrusts: true}}
	if d := All().Decide(v); d.Action != Wait || d.Reasons[0].Code != "bundle-trust" {
		t.Errorf("with a bundle that would break: %+v", d)
	}
	for _, name := range []string{"bundle_a", exceptBundles} {
		if named, err := withExceptions(v, []string{name}); err != nil || All().Decide(named).Action != Begin {
			t.Errorf("with the exception %s: %+v, %v", name, All().Decide(named), err)
		}
	}
}

func TestTheAgentRenewsTheBundleOfItsNode(t *testing.T) {
	t.Parallel()
	r := row{kind: Root, phase: phases.Reissue, before: "old", after: "new", sumsAfter: [][]byte{{2}}}
	remedyFor := func(owner string) string {
		b := bundle.Bundle{Versions: []bundle.Version{{State: bundle.Active, Authority: "old"}}}
		b.Cluster, b.Owner = "tenants/default/clusters/prod", owner
		return r.breakingVersions(b, nil)[0].remedy
	}

	if got := remedyFor("tenants/default/clusters/prod/nodes/n1"); got == remedyFor("tenants/default/applications/orders") {
		t.Errorf("got the remedy of an application: %s", got)
	}
}

package bundle

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// withVersions takes states, oldest version first. "ending/revoked" also gives the outcome. The versions end in that
// order, except that one marked with * ends last.
func withVersions(states string) Bundle {
	b := Bundle{Name: orders}
	for i, text := range strings.Fields(states) {
		text, last := strings.CutSuffix(text, "*")
		current, outcome, _ := strings.Cut(text, "/")
		v := Version{Number: uint32(i + 1), State: State(current), Outcome: State(outcome), EndTime: time.Unix(int64(i), 0)}
		if outcome == "" && !v.State.Live() {
			v.Outcome = v.State
		}
		if last {
			v.EndTime = time.Unix(100, 0)
		}
		b.Versions = append(b.Versions, v)
	}
	return b
}

func reasonOf(err error) string {
	if err == nil {
		return ""
	}
	return fault.From(err).Reason
}

func TestTheVersionsDecideTheStateOfABundleAndWhetherItRenews(t *testing.T) {
	t.Parallel()
	for states, want := range map[string]struct {
		state   State
		current uint32
		refusal string
	}{
		"creating":                       {Active, 1, ""},
		"active waiting":                 {Active, 2, ""},
		"active creating":                {Active, 1, ""},
		"active failed":                  {Active, 1, ""},
		"active revoked":                 {Active, 1, ""},
		"ending/revoked active":          {Active, 2, ""},
		"ending/revoked":                 {Ending, 1, "bundle-revoked"},
		"ending/revoked revoked":         {Ending, 2, "bundle-revoked"},
		"expired revoked":                {Revoked, 2, "bundle-revoked"},
		"revoked* expired":               {Revoked, 2, "bundle-revoked"},
		"revoked failed":                 {Revoked, 2, "bundle-revoked"},
		"failed* revoked":                {Revoked, 2, "bundle-revoked"},
		"revoked expired":                {Expired, 2, ""},
		"expired* revoked":               {Expired, 2, ""},
		"failed":                         {Failed, 1, ""},
		"expired active active active":   {Active, 4, ""},
		"active active waiting creating": {Active, 3, "too-many-versions"},
	} {
		b := withVersions(states)
		if b.State() != want.state || b.Current().Number != want.current || reasonOf(b.CheckRenew()) != want.refusal {
			t.Errorf("%s: %s at version %d, renewal: %v; want %+v", states, b.State(), b.Current().Number, b.CheckRenew(), want)
		}
	}
}

func TestATemporaryBundleIsNeverRenewed(t *testing.T) {
	t.Parallel()
	for _, states := range []string{"waiting", "active", "expired", "failed"} {
		b := withVersions(states)
		if b.Until = statetest.Start; reasonOf(b.CheckRenew()) != "bundle-temporary" {
			t.Errorf("%s: %v", states, b.CheckRenew())
		}
	}
}

func TestOnlyAWaitingVersionCanBeDownloaded(t *testing.T) {
	t.Parallel()
	now := statetest.Start
	later := now.Add(time.Millisecond)
	for _, c := range []struct {
		version Version
		refusal string
	}{
		{Version{State: Waiting, EndTime: later}, ""},
		{Version{State: Waiting, EndTime: now}, "bundle-ended"},
		{Version{State: Creating, EndTime: later}, "bundle-creating"},
		{Version{State: Active, EndTime: later, DownloadTime: now}, "already-downloaded"},
		{Version{State: Ending, EndTime: later}, "bundle-ended"},
		{Version{State: Revoked, EndTime: later}, "bundle-ended"},
	} {
		if err := (Bundle{Name: orders}).CheckDownload(c.version, now); reasonOf(err) != c.refusal {
			t.Errorf("%s until %s: got %v, want %q", c.version.State, c.version.EndTime, err, c.refusal)
		}
	}
}

func TestAVersionSurvivesARotationOnlyIfItTrustsEveryAnchor(t *testing.T) {
	t.Parallel()
	for held, want := range map[string]bool{"": false, "old": false, "new": false, "new old": true, "older old new": true} {
		if got := (Version{Anchors: strings.Fields(held)}).Trusts([]string{"old", "new"}); got != want {
			t.Errorf("with the anchors %q: %t", held, got)
		}
	}
}

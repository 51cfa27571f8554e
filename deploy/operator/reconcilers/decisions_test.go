package reconcilers

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/operator/objects"
)

// test/interop/kubernetes tests the rest on real components. It cannot wait for a renewal time.

var (
	now       = time.Date(2030, 1, 10, 0, 0, 0, 0, time.UTC)
	yesterday = now.AddDate(0, 0, -1)
)

func TestACredentialIsRenewedWhenDueButNotInALoop(t *testing.T) {
	versions := func(state string, created time.Time) []bundleVersion {
		return []bundleVersion{{1, "active", yesterday}, {2, state, created}, {3, "failed", now}}
	}
	for name, c := range map[string]struct {
		credential interface{ due(time.Time) bool }
		want       bool
	}{
		"fresh certificate":       {certificate{State: "active", CreateTime: yesterday, RenewTime: now.Add(time.Second)}, false},
		"due certificate":         {certificate{State: "active", CreateTime: yesterday, RenewTime: now}, true},
		"certificate due at once": {certificate{State: "active", CreateTime: now, RenewTime: yesterday}, false},
		"revoked certificate":     {certificate{State: "revoked", CreateTime: now, RenewTime: now.Add(time.Hour)}, true},
		"fresh bundle":            {bundle{Version: 2, Versions: versions("active", yesterday)}, false},
		"due bundle":              {bundle{Version: 2, RenewalDue: true, Versions: versions("active", yesterday)}, true},
		"bundle due at once":      {bundle{Version: 2, RenewalDue: true, Versions: versions("active", now)}, false},
		"bundle not downloaded":   {bundle{Version: 2, Versions: versions("waiting", now)}, true},
	} {
		if got := c.credential.due(now); got != c.want {
			t.Errorf("%s: due is %t", name, got)
		}
	}
}

func TestTheNextCheckIsAtTheRenewalTimeOrTheResync(t *testing.T) {
	for renew, want := range map[time.Time]time.Duration{{}: time.Hour, yesterday: time.Hour, now.AddDate(0, 0, 1): time.Hour,
		now.Add(time.Minute): time.Minute + time.Second} {
		if got := nextCheck(objects.Status{RenewTime: statusTime(renew)}, time.Hour, now); got != want {
			t.Errorf("renewal at %s: next check in %s, want %s", renew, got, want)
		}
	}
}

func TestUsagesChooseTheTemplate(t *testing.T) {
	for _, c := range []struct {
		usages []string
		want   string
	}{{nil, "server"}, {[]string{"client auth"}, "application"}, {[]string{"client auth", "server auth"}, "server"}, {[]string{"code signing"}, ""}} {
		if got, err := profileFor(c.usages, false); got != c.want || isFinal(err) != (c.want == "") {
			t.Errorf("%v: %q, %v", c.usages, got, err)
		}
	}
}

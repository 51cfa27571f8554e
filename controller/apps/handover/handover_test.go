package handover

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func role(name, source, state string, expires time.Time) database.Role {
	return database.Role{Name: name, Source: source, State: state, ExpireTime: expires}
}

// After a hand-over, nothing would end a role that CSM has left.
func TestAHandOverEndsTheRolesThatOnlyCSMWouldEnd(t *testing.T) {
	var never time.Time
	soon := time.Unix(1000, 0)
	h := holdings{
		roles: []database.Role{
			role("lasting", database.FromFile, database.Active, never),
			role("expiring", database.FromAPI, database.Active, soon),
			role("ending", database.FromFile, database.Ending, never),
			role("ended", database.FromFile, database.Ended, never),
			role("downloaded", database.FromBundle, database.Active, soon),
			role("waiting", database.FromBundle, database.Active, never),
			role("temporary", database.FromBundle, database.Active, never),
		},
		bundles: []bundle.Bundle{
			{Versions: []bundle.Version{{Role: "downloaded", State: bundle.Active}, {Role: "waiting", State: bundle.Waiting}}},
			{Until: soon, Versions: []bundle.Version{{Role: "temporary", State: bundle.Active}}},
		},
	}

	want := HandedOverRoles{Dropped: []string{}, Left: []string{}, Kept: []string{"lasting", "downloaded"},
		Ended: []string{"expiring", "ending", "waiting", "temporary"}}
	if diff := cmp.Diff(want, h.outcome()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	if h.connection.Role = "csm"; len(h.outcome().Left) == 0 {
		t.Error("a connected ring: got no role that stays behind, want CSM's own")
	}
}

func TestAHandOverWaitsForTheEndOfAccess(t *testing.T) {
	leaked := []bundle.Bundle{{Versions: []bundle.Version{{State: bundle.Active, Leaked: true}}}}
	ending := []database.Role{role("shop", database.FromFile, database.Ending, time.Time{})}

	for reason, c := range map[string]struct {
		check          func(holdings) error
		refused, clear holdings
	}{
		"bundle-leaked": {holdings.checkNoLeak, holdings{bundles: leaked}, holdings{}},
		"not-released":  {holdings.checkReleased, holdings{}, holdings{isReleased: true}},
		"roles-ending":  {holdings.checkAllEnded, holdings{roles: ending}, holdings{}},
	} {
		if err := c.check(c.refused); !fault.HasReason(err, reason) {
			t.Errorf("got %v, want %s", err, reason)
		}
		if err := c.check(c.clear); err != nil {
			t.Errorf("without the cause of %s: got %v, want no error", reason, err)
		}
	}
}

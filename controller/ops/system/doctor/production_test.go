package doctor_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestProductionLacksWhatItHasNotGot(t *testing.T) {
	share := []health.Condition{doctor.JudgeShare("csm1", "/var/lib/csm-recovery.key")}

	for name, c := range map[string]struct {
		doctor.Production
		want []string
	}{
		"complete": {doctor.Production{Voters: 3}, nil},
		"after init": {doctor.Production{Voters: 3, IsUnpaged: true, LocalBackups: "/var/backups/csm", Shares: share},
			[]string{"recovery-share-on-host", "no-channel", "backups-on-host"}},
		"a new region":    {doctor.Production{Voters: 3, Unserved: []string{"us"}, Authority: "root"}, []string{"no-regional-issuer"}},
		"two controllers": {doctor.Production{Voters: 2}, []string{"few-controllers"}},
	} {
		var got []string
		for _, f := range c.Lacks() {
			got = append(got, f.Code)
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

package ledgerapi

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestConditions(t *testing.T) {
	now := time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)
	waiting := func(n int64, age time.Duration) Ledger {
		return Ledger{Phase: "cassandra", Outbox: LedgerOutbox{Certificates: n, Limit: 10, OldestTime: now.Add(-age)}}
	}
	reported := func(phase, problem string) Ledger {
		l := waiting(1, 0)
		l.Phase, l.Controllers = phase, []LedgerAccess{{Controller: "csm1"}, {Controller: "csm2", Problem: problem}}
		return l
	}
	failed := jobs.Job{State: jobs.Failed, Fault: fault.New(fault.Unavailable, "ledger-incomplete", "2 are missing")}
	for name, c := range map[string]struct {
		ledger     Ledger
		configured string
		last       jobs.Job
		want       string
	}{
		"an embedded ledger needs no Cassandra": {ledger: reported("embedded", "ledger-not-configured")},
		"the configuration asks for Cassandra":  {ledger: Ledger{Phase: "embedded"}, configured: "cassandra", want: "ledger-kind-differs"},
		"a short wait is normal":                {ledger: waiting(9, time.Minute)},
		"a long wait":                           {ledger: waiting(1, time.Hour), want: "outbox-behind"},
		"a full outbox":                         {ledger: waiting(10, time.Hour), want: "outbox-full"},
		"a migration that runs":                 {ledger: Ledger{Phase: "migrating-to-embedded", Job: "system/jobs/ledger-1"}},
		"a migration without a job":             {ledger: Ledger{Phase: "migrating-to-embedded"}, want: "ledger-migration-stopped"},
		"a truncated table":                     {ledger: reported("cassandra", "ledger-incomplete"), want: "ledger-incomplete"},
		"a failed verification":                 {ledger: waiting(1, 0), last: failed, want: "ledger-incomplete"},
		"a controller without an address":       {ledger: reported("cassandra", "ledger-not-configured"), want: "ledger-controller-unconfigured"},
	} {
		var got []string
		for _, condition := range judge(c.ledger, c.configured, c.last, now) {
			got = append(got, condition.Type)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: conditions %v, want %q", name, got, c.want)
		}
	}
}

package trend

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

func TestOnlyTheNewestDaysAreKept(t *testing.T) {
	tenants := state.Module{Name: "tenants",
		Migrations: []state.Migration{{Number: 1029, SQL: `CREATE TABLE tenants (id TEXT PRIMARY KEY, state TEXT)`}}}
	log := statetest.New(t, Module(), tenants)
	day := func(n int) string { return time.Date(2026, 1, 1+n, 0, 0, 0, 0, time.UTC).Format(time.DateOnly) }
	for n := range DaysKept + 2 {
		if err := Record(t.Context(), log.Store, log, "default", DailyFigures{Day: day(n)}); err != nil {
			t.Fatal(err)
		}
	}
	// A nil log would panic if unchanged figures were proposed.
	if err := Record(t.Context(), log.Store, nil, "default", DailyFigures{Day: day(5)}); err != nil {
		t.Fatal(err)
	}
	kept, err := Read(t.Context(), log.Store, "default", "")
	if err != nil || len(kept) != DaysKept || kept[0].Day != day(2) {
		t.Errorf("%d days are kept: %v", len(kept), err)
	}
}

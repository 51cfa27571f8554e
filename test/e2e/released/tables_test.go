//go:build linux && components

package released_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/e2e/released/tables"
)

func require(t *testing.T, doing string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", doing, err)
	}
}

// mostAdvanced unpacks a fixture, and returns the data folder of the controller that has applied the most entries.
func mostAdvanced(t *testing.T, fixture string) string {
	t.Helper()
	dir := t.TempDir()
	require(t, "unpack the fixture", released.UnpackFixture("testdata", fixture, dir))

	data, _, err := released.MostAdvanced(t.Context(), dir)
	require(t, "compare the controllers", err)
	return data
}

// namesOfNewState returns the tables and indexes that today's release gives a new system.
func namesOfNewState(t *testing.T) (names []string) {
	t.Helper()
	data := t.TempDir()
	folder := statetest.Folder{Dir: filepath.Join(data, "state"), ClusterID: "testcluster00000", NodeID: "controller-1"}
	log := folder.Open(t, statetest.Start, server.Modules()...)
	log.Upgrade(t)
	log.Close()

	record, err := released.DescribeState(t.Context(), data, 0)
	require(t, "describe a new state", err)
	for _, line := range record.Lines {
		names = append(names, tables.Name(line))
	}
	return names
}

func TestTheConversionReachesTheTablesOfFinalizing(t *testing.T) {
	t.Parallel()
	todays := namesOfNewState(t)

	for _, fixture := range released.Fixtures() {
		t.Run(fixture, func(t *testing.T) {
			want, err := tables.Load(released.TablesFile("testdata", fixture))
			require(t, "read the record", err)
			data := mostAdvanced(t, fixture)

			require(t, "convert", conversion.Raise(t.Context(), filepath.Join(data, "state"), server.Modules()))

			got, err := released.DescribeState(t.Context(), data, want.Events)
			require(t, "describe the state", err)
			compareTables(t, got, want, todays)
		})
	}
}

// compareTables accepts today's further tables if they are empty, and its further indexes.
func compareTables(t *testing.T, got, want tables.Record, todays []string) {
	t.Helper()
	rest := map[string]string{}
	for _, line := range got.Lines {
		rest[tables.Name(line)] = line
	}

	for _, line := range want.Lines {
		name := tables.Name(line)
		if rest[name] != line {
			t.Errorf("%s:\n got %s\nwant %s", name, rest[name], line)
		}
		delete(rest, name)
	}

	for name, line := range rest {
		if !slices.Contains(todays, name) || tables.HasRows(line) {
			t.Errorf("got %s, which finalizing does not leave", line)
		}
	}
}

// The other tests would pass on fixtures that were made again and missed their moment.
func TestTheInterruptionsHitTheirMoments(t *testing.T) {
	t.Parallel()

	for fixture, query := range map[released.Interruption]string{
		released.Unfinalized: `SELECT NOT EXISTS (SELECT 1 FROM finalized_schema)
			AND EXISTS (SELECT 1 FROM certificates WHERE instr(subject, '` + released.Leaked + `') AND state = 'active')`,
		released.HalfCopied:    "SELECT (SELECT count(*) FROM certificates_next) BETWEEN 1 AND (SELECT count(*) - 1 FROM certificates)",
		released.HalfConverted: `SELECT EXISTS (SELECT 1 FROM audit) AND EXISTS (SELECT 1 FROM audit_events WHERE instr(body, 'commandSha256'))`,
	} {
		holds, err := released.QueryState(t.Context(), mostAdvanced(t, string(fixture)), query)
		require(t, "read the state of "+string(fixture), err)
		if holds != 1 {
			t.Errorf("%s: got false, want true for %s", fixture, query)
		}
	}
}

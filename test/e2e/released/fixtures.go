//go:build linux

package released

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/test/e2e/released/tables"
)

// An Interruption is the fixture of a system that lost power while the latest release upgraded it.
type Interruption string

const (
	// Unfinalized has a rotation in progress, an agent's open journal, and a revocation that only the logs hold.
	Unfinalized Interruption = "unfinalized"
	// HalfCopied is the same system later, while finalizing copies the table of certificates.
	HalfCopied Interruption = "half-copied"
	// HalfConverted is the same system still later, while the audit rows become events.
	HalfConverted Interruption = "half-converted"
)

// Interruptions lists them all. The archives of the later ones hold only the files that differ from the first.
var Interruptions = []Interruption{Unfinalized, HalfCopied, HalfConverted}

// Leaked is the name in the certificate that was revoked just before the interruption.
const Leaked = "leaked.example"

// Fixtures returns the names of all fixtures.
func Fixtures() (names []string) {
	for _, r := range All {
		names = append(names, r.Name())
	}
	for _, i := range Interruptions {
		names = append(names, string(i))
	}
	return names
}

// UnpackFixture writes a fixture of the folder testdata into dir.
func UnpackFixture(testdata, name, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	if i := Interruption(name); i == HalfCopied || i == HalfConverted {
		if err := UnpackFixture(testdata, string(Unfinalized), dir); err != nil {
			return err
		}
	}
	return Unpack(filepath.Join(testdata, name+".tar.gz"), dir)
}

// TablesFile returns the path of the record of the tables that the latest release reaches by finalizing a fixture.
func TablesFile(testdata, name string) string { return filepath.Join(testdata, "tables", name+".txt") }

// MostAdvanced returns the data folder of the controller that has applied the most entries in an unpacked fixture, and its index.
func MostAdvanced(ctx context.Context, dir string) (data string, applied int64, _ error) {
	folders, err := filepath.Glob(filepath.Join(dir, "csm*", "data"))
	if err != nil {
		return "", 0, err
	}

	for _, folder := range folders {
		index, err := QueryState(ctx, folder, "SELECT applied FROM meta")
		if err != nil {
			return "", 0, err
		}
		if index > applied {
			data, applied = folder, index
		}
	}
	return data, applied, nil
}

// QueryState reads one integer from the state in a stopped controller's data folder.
func QueryState(ctx context.Context, data, query string, args ...any) (int64, error) {
	file, err := tables.Open(filepath.Join(data, "state"))
	if err != nil {
		return 0, fmt.Errorf("open the state in %s: %w", data, err)
	}

	n, err := file.Number(ctx, query, args...)
	return n, errors.Join(err, file.Close())
}

// DescribeState returns the record of the state in a stopped controller's data folder.
func DescribeState(ctx context.Context, data string, events int64) (tables.Record, error) {
	file, err := tables.Open(filepath.Join(data, "state"))
	if err != nil {
		return tables.Record{}, fmt.Errorf("open the state in %s: %w", data, err)
	}

	record, err := file.Describe(ctx, events)
	return record, errors.Join(err, file.Close())
}

// Journals returns the open journals in the agents' folders.
func (s *System) Journals() ([]string, error) {
	return filepath.Glob(filepath.Join(s.Nodes(), "*", "*", "state", "*", "install", "*", "journal.json"))
}

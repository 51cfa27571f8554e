//go:build linux

package main

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
)

//go:embed stepper.go.txt
var stepperSource []byte

// stepper is the path of a program that changes a stopped controller's folder by the packages of the latest release.
type stepper string

func buildStepper(ctx context.Context, work string) (stepper, error) {
	source, program := filepath.Join(work, "source"), filepath.Join(work, "stepper")
	if err := os.MkdirAll(filepath.Join(source, "stepper"), 0o700); err != nil {
		return "", err
	}
	if err := released.Latest.Source(ctx, ".", source); err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(source, "stepper", "main.go"), stepperSource, 0o600); err != nil {
		return "", err
	}

	if out, err := exec.CommandContext(ctx, "go", "build", "-C", source, "-o", program, "./stepper").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the stepper: %w\n%s", err, out)
	}
	return stepper(program), nil
}

func (s stepper) run(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, string(s), args...).CombinedOutput(); err != nil {
		return fmt.Errorf("stepper %v: %w\n%s", args, err, out)
	}
	return nil
}

// recordTables stores, for each fixture, the tables that the latest release reaches by finalizing it.
func recordTables(ctx context.Context, testdata, work string) error {
	s, err := buildStepper(ctx, work)
	if err != nil {
		return err
	}

	for _, name := range released.Fixtures() {
		if err := s.record(ctx, testdata, name, filepath.Join(work, name)); err != nil {
			return fmt.Errorf("record the tables of %s: %w", name, err)
		}
	}
	return nil
}

func (s stepper) record(ctx context.Context, testdata, name, dir string) error {
	if err := released.UnpackFixture(testdata, name, dir); err != nil {
		return err
	}
	data, applied, err := released.MostAdvanced(ctx, dir)
	if err != nil {
		return err
	}

	if err := s.run(ctx, "finalize", data); err != nil {
		return err
	}

	events, err := released.QueryState(ctx, data, "SELECT max(seq) + 1 FROM audit_events WHERE revision <= ?", applied)
	if err != nil {
		return err
	}
	record, err := released.DescribeState(ctx, data, events)
	if err != nil {
		return err
	}

	file := released.TablesFile(testdata, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(record.String()), 0o644)
}

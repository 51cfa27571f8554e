//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// availability runs the faults of test/faults, seed after seed: which share of the requests that a healthy quorum could serve was answered.
func (b *bench) availability(ctx context.Context) error {
	length := 30 * time.Minute
	if b.short {
		length /= 10
	}
	file := filepath.Join(b.work, "faults.json")
	c := exec.CommandContext(ctx, filepath.Join(b.bin, "faults"), "-bin", b.bin, "-for", length.String(), "-at-once", "4", "-out", file)
	c.Stdout, c.Stderr = os.Stderr, os.Stderr
	if err := c.Run(); err != nil {
		return err
	}
	j, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var sum struct{ Seeds, Due, Missed int }
	if err := json.Unmarshal(j, &sum); err != nil {
		return err
	}
	share := 100 * float64(sum.Due-sum.Missed) / float64(max(sum.Due, 1))
	b.add(figure{Name: "requests answered that a healthy quorum could serve", Value: share,
		Unit: fmt.Sprintf("%% of %d", sum.Due), Goal: ">= 99.99 %", Holds: yes(share >= 99.99),
		Load: fmt.Sprintf("%s of generated faults, %d seeds, 7 clients at all controllers", length, sum.Seeds)})
	return nil
}

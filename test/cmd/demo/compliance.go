//go:build linux

package main

import (
	"context"
	"path/filepath"
)

// complianceReport assesses the ring, writes the report as a PDF and prints its path.
func (d *demo) complianceReport(ctx context.Context) error {
	if _, err := d.must(ctx, "csm", "compliance", "assess"); err != nil {
		return err
	}
	path := filepath.Join(d.dir, "compliance.pdf")
	if _, err := d.must(ctx, "csm", "report", "run", "compliance", "--out", path); err != nil {
		return err
	}
	d.screen.text("\n  The compliance report of this ring:\n    " + path)
	return nil
}

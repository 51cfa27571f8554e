//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// complianceReport writes the ring's PCI DSS report as a PDF and prints its path.
func (d *demo) complianceReport(ctx context.Context) error {
	run := []string{"report", "run", "compliance", "--profile", "pci-dss", "--out"}
	path := filepath.Join(d.dir, "compliance.pdf")
	if _, err := d.must(ctx, "csm", append(run, path)...); err != nil {
		return err
	}
	d.screen.text("\n  The PCI DSS report of this ring:\n    " + path)
	report, err := mustJSON[document.Document](ctx, d, "csm", append(run, "-", "--format", "json")...)
	if err != nil {
		return err
	}
	return checkEvidenceIsDated(report)
}

func checkEvidenceIsDated(report document.Document) error {
	i := slices.IndexFunc(report.Sections, func(s document.ReportSection) bool { return s.Title == "Evidence" && len(s.Table.Rows) > 0 })
	if i < 0 {
		return errors.New("the report has no evidence")
	}
	table := report.Sections[i].Table
	at := func(name string) int {
		return slices.IndexFunc(table.Columns, func(c document.ReportColumn) bool { return c.Name == name })
	}
	for _, row := range table.Rows {
		if row[at("result")] == "met" && (row[at("observed")] == nil || row[at("source")] == "") {
			return fmt.Errorf("met without a source and a time: %v", row)
		}
	}
	return nil
}

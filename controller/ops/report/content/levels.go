package content

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var levelFields = []ReportField{
	field("month", "Month", document.Text),
	field("service", "Service", document.Text),
	field("availability", "Available (%)", document.Number),
	field("renewals", "Renewals", document.Number),
	field("failedRenewals", "Failed", document.Number),
	field("meanSeconds", "Mean (s)", document.Number),
	field("longestSeconds", "Longest (s)", document.Number),
}

// levels returns a month's figures of the controllers and of the tenant's clusters.
func (r Reader) levels(ctx context.Context, month string) ([]servicelevel.Figures, error) {
	all, err := servicelevel.Levels{Store: r.Store}.Month(ctx, month)
	return slices.DeleteFunc(all, func(f servicelevel.Figures) bool {
		return f.Cluster != "" && resource.Segment(f.Cluster, "tenants") != r.Tenant
	}), err
}

// availability returns a percentage, or nil if nothing was measured. It rounds down, so that an outage never shows as 100.
func availability(f servicelevel.Figures) any {
	if ratio, measured := f.Availability(); measured {
		return math.Floor(ratio*100_000) / 1000
	}
	return nil
}

func levelRow(month string, f servicelevel.Figures) []any {
	if f.Cluster == "" {
		return []any{month, "CSM controllers", availability(f), nil, nil, nil, nil}
	}
	return []any{month, resource.Last(f.Cluster), availability(f), f.Renewals, f.FailedRenewals,
		math.Round(f.MeanRenewal().Seconds()*10) / 10, math.Round(f.LongestRenewal.Seconds()*10) / 10}
}

// ServiceLevels reports the availability and the renewals of a month in servicelevel.MonthLayout.
func (r Reader) ServiceLevels(ctx context.Context, month string) (*document.Document, error) {
	all, err := r.levels(ctx, month)
	table := tableOf(levelFields, len(levelFields))
	table.Main, table.Empty = true, "Nothing was measured in this month."
	var controllers, clusters servicelevel.Figures
	rings := 0
	for _, f := range all {
		table.Add(levelRow(month, f)...)
		if f.Cluster == "" {
			controllers = f
		} else {
			clusters, rings = clusters.Add(f), rings+1
		}
	}
	percent := func(label string, f servicelevel.Figures) document.ReportFigure {
		if v := availability(f); v != nil {
			return document.ReportFigure{Label: label, Value: document.Format(v, "") + " %"}
		}
		return document.ReportFigure{Label: label, Value: "no data"}
	}
	summary := fmt.Sprintf("This report covers the controllers and %s in %s. CSM completed %s, and %d failed. "+
		"Cassandra's own availability is not measured.", count(rings, "ring"), month, count(int(clusters.Renewals), "renewal"),
		clusters.FailedRenewals)
	return &document.Document{Title: "Service levels", Subtitle: "Month " + month + ", in UTC", Sections: []document.ReportSection{
		{Text: []string{summary}, Figures: []document.ReportFigure{
			percent("Controllers available", controllers), percent("Certificates available", clusters),
			figure("Renewals", clusters.Renewals, ""), figure("Failed renewals", clusters.FailedRenewals, document.Bad)}},
		{Title: "Controllers and clusters", Table: table, Text: []string{"The controllers are available while they can write. " +
			"A cluster's figure is the time in which its stores held a valid certificate from CSM. " +
			"A renewal lasts from its start to the handshake that proves it."}},
	}}, err
}

package content

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// Expiry reports the certificates that have expired and are still used, or that expire within so many days.
func (r Reader) Expiry(ctx context.Context, days int, filter string) (*document.Document, error) {
	table := certificateTable(fmt.Sprintf("No certificate expires within %d days.", days),
		"subject", "state", "notAfter", "daysLeft", "management", "owners", "places")
	chart, step := expiryChart(r.Now, days)
	var known, past, week, unattended, incomplete int
	covered, first := scope{}, ""
	err := r.EachCertificate(ctx, filter, func(c Certificate) error {
		known++
		covered.addCertificate(c, r.Now)
		left := c.Certificate.NotAfter.Sub(r.Now)
		if left >= time.Duration(days)*day {
			return nil
		}
		if first == "" && (left < 0 || c.Status != inventory.Managed) {
			first = fmt.Sprintf("Replace %s first: its last day is %s.", c.Label(), c.Certificate.NotAfter.UTC().Format("2 January 2006"))
		}
		bar := 0
		if left < 0 {
			past++
		} else if bar = 1 + int(left/step); left < 7*day {
			week++
		}
		if c.Status == inventory.Unmanaged {
			unattended++
		}
		if c.Outline != nil {
			incomplete++
		}
		series := map[inventory.Status]int{inventory.Issued: 1, inventory.Unmanaged: 2}[c.Status]
		chart.Series[series].Values[bar]++
		return addBounded(table, c.row(r.Now))
	})
	if len(table.Rows) == 0 {
		chart = nil
	}
	summary := fmt.Sprintf("This report covers %s. It lists %d already expired, and %d expiring within %s. %s",
		count(known, "certificate"), past, len(table.Rows)-past, count(days, "day"),
		cmp.Or(first, "No certificate in the list depends on an application or another CA for its renewal."))
	return &document.Document{Title: fmt.Sprintf("Certificates that expire within %d days", days), Subtitle: filterNote(filter),
		Sections: []document.ReportSection{
			{Text: append([]string{summary}, incompleteNote(incomplete)...), Chart: chart, Figures: []document.ReportFigure{
				figure("Expired and in use", past, document.Bad),
				figure("Expire within 7 days", week, document.Warning), figure("Expire in this period", len(table.Rows)-past, ""),
				figure("Unmanaged", unattended, document.Warning)}},
			covered.section(),
			{Title: "By date of expiry", Table: table, Text: []string{"Managed certificates belong to nodes, CAs and CSM itself. " +
				"Issued ones come from CSM, but their holders renew them. Unmanaged ones come from other CAs."}},
		}}, err
}

// expiryChart returns an empty chart with a bar for the past, and at most 7 more that each span step.
func expiryChart(now time.Time, days int) (chart *document.ReportChart, step time.Duration) {
	step = time.Duration((days+48)/49) * 7 * day
	chart = &document.ReportChart{Kind: document.Bar, Labels: []string{"Expired"}}
	for from := time.Duration(0); from < time.Duration(days)*day; from += step {
		chart.Labels = append(chart.Labels, "From "+now.Add(from).UTC().Format("2 Jan 2006"))
	}
	bars := func() []float64 { return make([]float64, len(chart.Labels)) }
	chart.Series = []document.ReportSeries{{Name: "Managed", Tone: document.Good, Values: bars()},
		{Name: "Issued", Values: bars()}, {Name: "Unmanaged", Tone: document.Warning, Values: bars()}}
	return chart, step
}

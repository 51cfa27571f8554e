package content

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func exceptionSection(rules []compliance.RuleResult, findings []compliance.RiskFinding) document.ReportSection {
	t := &document.ReportTable{Empty: "No finding has an exception.", Columns: []document.ReportColumn{
		dataColumn("rule"), column("subject", "Subject", document.Text), column("reason", "Reason", document.Text),
		dataColumn("actor"), column("until", "Until", document.Time), column("person", "Accepted by", document.Text),
		column("problem", "Problem", document.Text)}}
	for _, f := range findings {
		if f.State == compliance.Accepted && slices.ContainsFunc(rules, func(r compliance.RuleResult) bool { return r.ID == f.Rule }) {
			e := f.Exception
			t.Add(f.Rule, f.Label, e.Reason, e.Actor, e.ExpireTime.UTC(), resource.ActorName(e.Actor), f.Problem)
		}
	}
	return document.ReportSection{Title: "Exceptions", Table: t}
}

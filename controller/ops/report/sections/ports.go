package sections

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// Port is what a port accepted, as text.
type Port struct {
	label, source string
	observed      time.Time
	accepted
}

type accepted struct{ versions, suites string }

// DescribePort words the result of a probe.
func DescribePort(label, source string, observed time.Time, p probe.Result) Port {
	list := func(names []string, complete bool) string {
		if names = slices.Sorted(slices.Values(names)); !complete {
			names = append(names, "(others not tried)")
		}
		return strings.Join(names, "\n")
	}
	out := Port{label, source, observed, accepted{list(p.Protocols, p.Exhaustive), list(p.Suites, p.AllSuites)}}
	switch p.Encryption {
	case probe.Unknown:
		out.accepted = accepted{versions: "unknown"}
	case probe.Plaintext:
		out.accepted = accepted{versions: "plaintext"}
	case probe.Optional:
		out.versions = "plaintext\n" + out.versions
	}
	return out
}

// Ports prints one row for the ports that accept the same, and attaches a row for each port.
func Ports(ports []Port) []document.ReportSection {
	accepts := []document.ReportColumn{Column("port", "Ports", document.Text), Column("versions", "Versions", document.Text),
		Column("suites", "Cipher suites", document.Text)}
	all := &document.ReportTable{DataOnly: true, Attachment: "ports.csv",
		Columns: append(slices.Clone(accepts), DataColumn("source"), Column("observed", "Observed", document.Time))}
	var order []accepted
	labels := map[accepted][]string{}
	for _, p := range ports {
		if labels[p.accepted] == nil {
			order = append(order, p.accepted)
		}
		labels[p.accepted] = append(labels[p.accepted], p.label)
		all.Add(p.label, p.versions, p.suites, p.source, TimeCell(p.observed))
	}
	grouped := &document.ReportTable{Columns: accepts, Empty: "No agent and no scan has observed a port."}
	for _, a := range order {
		grouped.Add(FirstLines(labels[a], 6), a.versions, a.suites)
	}
	return []document.ReportSection{{Title: "TLS versions and cipher suites", Table: grouped}, {Table: all}}
}

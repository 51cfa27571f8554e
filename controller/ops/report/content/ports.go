package content

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// port is what a port accepted, as text.
type port struct {
	label, source string
	observed      time.Time
	accepted
}

type accepted struct{ versions, suites string }

// appendPort appends the subject if it is a port.
func appendPort(ports []port, s *assess.Subject) []port {
	if s.Kind != catalog.Endpoint {
		return ports
	}
	list := func(fact string) string {
		if names, _ := s.Facts[fact].([]string); len(names) > 0 {
			return strings.Join(slices.Sorted(slices.Values(names)), "\n")
		}
		return "unknown"
	}
	p := port{s.Label, s.Source, s.Observed, accepted{list("protocols"), list("suites")}}
	if s.Facts["tls"] == false {
		p.accepted = accepted{versions: "plaintext"}
	} else if s.Facts["plaintext"] == true {
		p.versions = "plaintext\n" + p.versions
	}
	return append(ports, p)
}

// portSections prints one row for the ports that accept the same, and attaches a row for each port.
func portSections(ports []port) []document.ReportSection {
	accepts := []document.ReportColumn{column("port", "Ports", document.Text), column("versions", "Versions", document.Text),
		column("suites", "Cipher suites", document.Text)}
	all := &document.ReportTable{DataOnly: true, Attachment: "ports.csv",
		Columns: append(slices.Clone(accepts), dataColumn("source"), column("observed", "Observed", document.Time))}
	var order []accepted
	labels := map[accepted][]string{}
	for _, p := range ports {
		if labels[p.accepted] == nil {
			order = append(order, p.accepted)
		}
		labels[p.accepted] = append(labels[p.accepted], p.label)
		all.Add(p.label, p.versions, p.suites, p.source, timeCell(p.observed))
	}
	grouped := &document.ReportTable{Columns: accepts, Empty: "No agent and no scan has observed a port."}
	for _, a := range order {
		grouped.Add(firstLines(labels[a], 6), a.versions, a.suites)
	}
	return []document.ReportSection{{Title: "TLS versions and cipher suites", Table: grouped}, {Table: all}}
}

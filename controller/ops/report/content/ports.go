package content

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/internal/probe"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// port is what a port accepted, as text.
type port struct {
	label, source string
	observed      time.Time
	accepted
}

type accepted struct{ versions, suites string }

func (r Reader) ports(ctx context.Context) (all []port, err error) {
	err = inventory.EachPort(ctx, r.Store, r.Tenant, func(p inventory.Port) error {
		all = append(all, describePort(p))
		return nil
	})
	return all, err
}

func describePort(p inventory.Port) port {
	list := func(names []string, complete bool) string {
		if names = slices.Sorted(slices.Values(names)); !complete {
			names = append(names, "(others not tried)")
		}
		return strings.Join(names, "\n")
	}
	out := port{p.Address, p.Resource, p.SeenTime, accepted{list(p.Protocols, p.Exhaustive), list(p.Suites, p.AllSuites)}}
	if resource.Segment(p.Resource, "nodes") != "" {
		out.label = resource.Short(p.Resource) + " at " + p.Address
	} else if _, err := netip.ParseAddr(p.Host); err != nil {
		out.label = p.Host + " at " + p.Address
	}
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

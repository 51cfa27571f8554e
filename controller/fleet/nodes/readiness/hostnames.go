package readiness

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// addHostNames reports the names that Cassandra or drivers verify, and that `csm cluster keep-names` may add. A ring that uses
// TLS without verifying endpoints needs only the latter, and its CA may not allow the others. nodes are in the order of the report.
func (s Sources) addHostNames(ctx context.Context, nodes []readiness.Node, report *readiness.Report) error {
	verifies := slices.ContainsFunc(nodes, func(n readiness.Node) bool { return n.Instance.GetInternode().GetEndpointVerification() })
	usesTLS := slices.ContainsFunc(nodes, func(n readiness.Node) bool { return n.Instance.GetInternode().GetEnabled() })

	hosts, reports := make([]hostnames.Host, len(nodes)), map[string]*readiness.NodeReport{}
	for i, n := range nodes {
		hosts[i] = hostnames.Host{Name: n.Name, Names: nodenames.Names(*n.Names), Instance: n.Instance}
		reports[n.Name] = &report.Nodes[i]

		if verifies && n.Instance.GetMigration() != nil && hosts[i].Reported() == nil {
			report.Nodes[i].Findings = append(report.Nodes[i].Findings, readiness.Concern{Severity: readiness.Info, Code: "host-names-unknown",
				Message: "its agent has not read the host names that Cassandra verifies", Remedy: "check that it can read cassandra.yaml"})
		}
	}
	missing := slices.DeleteFunc(hostnames.Find(hosts), func(m hostnames.Missing) bool {
		return !m.IsForClients() && (!m.Dialled || usesTLS && !verifies)
	})
	if err := s.HostNames.Confirm(ctx, missing); err != nil {
		return err
	}

	for _, m := range missing {
		noteHostName(reports[m.Node.Name], m)
	}
	return nil
}

// noteHostName only informs. The agent reports an error if Cassandra verifies the name.
func noteHostName(n *readiness.NodeReport, m hostnames.Missing) {
	var names readiness.HostNames
	if n.MissingNames != nil {
		names = *n.MissingNames
	}
	names.DNS = slices.DeleteFunc(names.DNS, func(name string) bool { return name == m.Name })

	if m.Refusal != "" {
		n.Findings = append(n.Findings, readiness.Concern{Severity: readiness.Info, Code: "host-name-refused", Remedy: m.Remedy(),
			Message: "CSM does not add a host name that " + verifier(m) + ": " + m.Refusal})
	} else {
		names.DNS = slices.Sorted(slices.Values(append(names.DNS, m.Name)))
		n.Findings = append(n.Findings, missingName(m))
	}

	n.MissingNames = nil
	if len(names.DNS)+len(names.IPs) > 0 {
		n.MissingNames = &names
	}
}

func verifier(m hostnames.Missing) string {
	if m.Dialled {
		return "Cassandra compares if it verifies endpoints"
	}
	return "Java clients verify"
}

func missingName(m hostnames.Missing) readiness.Concern {
	c := readiness.Concern{Severity: readiness.Info, Code: "host-name-missing",
		Message: "the next certificate would lack " + m.Name + ", which " + verifier(m),
		Remedy:  "add it with `csm cluster keep-names " + resource.Segment(m.Node.Name, "clusters") + "`"}
	if !m.Confirmed {
		c.Code = "host-name-unconfirmed"
		c.Message += "; the controller cannot confirm that the name is this node's"
	}
	return c
}

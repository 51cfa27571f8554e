package protection

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const maxAcceptedPorts = 64

var (
	portAccepted = events.Type{Name: "protection.accept", Severity: events.High, Security: true,
		Doc: "CSM no longer raises a condition for an open or unexamined port of a cluster."}
	portWithdrawn = events.Type{Name: "protection.withdraw", Severity: events.Medium, Doc: "A port of a cluster is no longer accepted."}
)

// AcceptedPort is a port that an operator has accepted on all nodes of a cluster. It is stored as JSON.
type AcceptedPort struct {
	Port     int       `json:"port" example:"8778"`
	Services []string  `json:"services" doc:"what served it then; an empty text is an unknown service"`
	Open     bool      `json:"open" doc:"it gave control without a login then"`
	Actor    string    `json:"actor"`
	Reason   string    `json:"reason"`
	Time     time.Time `json:"time"`
}

// acceptance returns nil unless a port is accepted as it is now. Another service, or newly found control, needs another decision.
func (d Declared) acceptance(p port) *AcceptedPort {
	for i, a := range d.Accepted {
		isSamePort := a.Port == int(p.number) || p.number == 0 // a script may take the number from a variable
		isNoWorse := a.Open || p.Access != listener.Open
		if isSamePort && isNoWorse && slices.Contains(a.Services, string(p.Service)) {
			return &d.Accepted[i]
		}
	}
	return nil
}

// Accepts reports whether a port of an agent's list is accepted as it is now.
func (d Declared) Accepts(l *agentv1.Listener) bool { return d.acceptance(portOf(l)) != nil }

// Acceptance returns the command that accepts a port as the agents report it now, and what they report.
func (c Cluster) Acceptance(number int) (_ *clusterv1.AcceptPort, reports []string, _ error) {
	id := resource.Last(c.Name)
	command := &clusterv1.AcceptPort{Cluster: c.Name, Port: uint32(number)}

	for _, g := range c.portGroups() {
		if int(g.number) != number || g.IsSettled() {
			continue
		}
		if g.nodes[0].isCoveredByJMX(g.port) && slices.Contains(c.Required(), nodeconfig.JMXClosed) {
			return nil, nil, fault.New(fault.Refused, "protection-required", "port %d is the JMX that the protection jmx requires closed", number).
				Do("run `csm protection lower %s --protection jmx --reason ...` first", id)
		}

		command.Services = append(command.Services, string(g.Service))
		command.Open = command.Open || g.Access == listener.Open
		reports = append(reports, "on "+c.describeNodes(g.nodes)+", "+g.describe())
	}
	if len(reports) == 0 {
		return nil, nil, fault.New(fault.NotFound, "no-port", "no agent of %s reports port %d as open or unexamined", id, number).
			Do("see `csm protection list %s`", id)
	}

	slices.Sort(command.Services)
	command.Services = slices.Compact(command.Services)
	return command, reports, nil
}

func applyAccept(a *state.Apply, c *clusterv1.AcceptPort) (*clusterv1.Empty, error) {
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	d, err := Read(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}

	id, before := resource.Last(c.Cluster), len(d.Accepted)
	d.Accepted = slices.DeleteFunc(d.Accepted, func(p AcceptedPort) bool { return p.Port == int(c.Port) })

	switch {
	case c.Withdraw && len(d.Accepted) == before:
		return nil, fault.New(fault.NotFound, "no-port", "port %d of %s is not accepted", c.Port, id).Do("see `csm protection list %s`", id)
	case c.Withdraw:
		a.Record(portWithdrawn.On(c.Cluster).With("port", fmt.Sprint(c.Port)))
	case len(d.Accepted) >= maxAcceptedPorts:
		return nil, fault.New(fault.Refused, "too-many-ports", "%s has %d accepted ports, which is the limit", id, maxAcceptedPorts).
			Do("withdraw one with `csm protection accept %s --port PORT --withdraw`", id)
	default:
		d.Accepted = append(d.Accepted, AcceptedPort{Port: int(c.Port), Services: c.Services, Open: c.Open,
			Actor: a.Envelope.GetActor(), Reason: a.Envelope.GetReason(), Time: state.Time(a.Now.UnixMilli())})
		a.Record(portAccepted.On(c.Cluster).With("port", fmt.Sprint(c.Port)).With("services", strings.Join(c.Services, " ")).
			With("open", fmt.Sprint(c.Open)))
	}

	a.Touch(state.Updated, c.Cluster)
	return &clusterv1.Empty{}, d.write(a, c.Cluster)
}

package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/observe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
)

// inspectedPorts are the ports of the running Cassandra, and those that its next start would open.
type inspectedPorts struct {
	Ports  []inspectedPort `json:"ports,omitempty"`
	Unseen string          `json:"portsUnseen,omitempty"`

	// facts are nil unless Cassandra runs.
	facts *agentv1.ListenerFacts
}

type inspectedPort struct {
	// Address is absent for a port that is not open yet.
	Address string           `json:"address,omitempty"`
	Service listener.Service `json:"service,omitempty"`
	Access  listener.Access  `json:"access"`
	Message string           `json:"message"`
	Remedy  string           `json:"remedy,omitempty"`
}

func inspectPorts(ctx context.Context, i *cassandra.Instance, running bool, now time.Time) (out inspectedPorts) {
	if running && i.Product == "" {
		listing := new(observe.Listeners).List(ctx, i, now, true)
		out.Unseen, out.facts = listing.Unseen, &agentv1.ListenerFacts{Unseen: listing.Unseen}
		for _, l := range listing.Listeners {
			out.Ports = append(out.Ports, inspectedPort{l.Address.String(), l.Service, l.Access, l.Describe(l.Address.Port()), l.Remedy()})
			out.facts.Listeners = append(out.facts.Listeners, &agentv1.Listener{Access: string(l.Access)})
		}
	}

	for _, o := range i.OtherPorts.Next {
		r := listener.Result{Service: o.Service, Access: listener.Open}
		out.Ports = append(out.Ports, inspectedPort{Service: r.Service, Access: r.Access, Remedy: o.Service.Closing(),
			Message: "with " + o.File + ", from the next start on " + r.Describe(o.Port)})
	}
	return out
}

func (x inspectedPorts) writePorts(b *strings.Builder) {
	if len(x.Ports) > 0 || x.Unseen != "" {
		b.WriteString("\n")
	}

	for _, p := range x.Ports {
		fmt.Fprintf(b, "%-9s %s\n", p.Access, p.Message)
		if p.Remedy != "" {
			fmt.Fprintf(b, "          do: %s\n", p.Remedy)
		}
	}
	if x.Unseen != "" {
		fmt.Fprintf(b, "%-9s the ports are not examined: %s\n", listener.Unknown, x.Unseen)
	}
}

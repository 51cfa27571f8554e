package expiry

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// nodePorts returns, for each cluster and service, the port whose chain ends first.
func (c *Catalog) nodePorts(ctx context.Context, _ Kind) ([]ExpiringItem, error) {
	return c.ports.Get(ctx, c.Env.Store, c.Env.Clock.Now(), c.readNodePorts)
}

func (c *Catalog) readNodePorts(ctx context.Context) ([]ExpiringItem, error) {
	type node struct {
		name  string
		seen  time.Time
		ports []*agentv1.PortCertificate
	}

	now := c.Env.Clock.Now()
	nodes, err := state.Select(ctx, c.Env.Store, func(row state.Scanner) (n node, err error) {
		var facts []byte
		if err = row.Scan(&n.name, state.Millis(&n.seen), &facts); err == nil {
			n.ports, err = portCertificates(facts)
		}
		return n, err
	}, `SELECT n.name, iif(a.connected, ?, a.transition_ms), n.instance FROM `+managedNodes+` ORDER BY n.name`, now.UnixMilli())

	first := map[string]ExpiringItem{}
	for _, n := range nodes {
		for _, p := range n.ports {
			item, group := portItem(n.name, p, now), resource.Parent(n.name)+" "+p.Service
			if earlier, known := first[group]; !known || item.ExpireTime.Before(earlier.ExpireTime) {
				item.LastUseTime = n.seen
				first[group] = item
			}
		}
	}

	var out []ExpiringItem
	for _, group := range slices.Sorted(maps.Keys(first)) {
		out = append(out, first[group])
	}
	return out, err
}

func portItem(node string, p *agentv1.PortCertificate, now time.Time) ExpiringItem {
	service := listener.Service(p.Service)
	item := ExpiringItem{Resource: node, ExpireTime: p.NotAfter.AsTime(), RenewedBy: ByPerson,
		Label: fmt.Sprintf("chain that port %d (%s) of %s serves", p.Port, service.Title(), resource.Short(node)),
		Remedy: "renew the certificate, and restart the program or its pod, which reads it only at its start. " +
			"Other nodes of the cluster may need the same"}

	// Only Sidecar reloads its certificate. Elsewhere a short lifetime is no sign that something renews it.
	if service == listener.Sidecar {
		item.Remedy = "renew the certificate in the keystore that sidecar.yaml names"
		if now.Before(item.ExpireTime) {
			item.start = p.NotBefore.AsTime()
		}
	}
	return item
}

// portCertificates decodes one field of InstanceFacts, because the others grow with the ring.
func portCertificates(encoded []byte) ([]*agentv1.PortCertificate, error) {
	var facts agentv1.InstanceFacts
	wanted := facts.ProtoReflect().Descriptor().Fields().ByName("port_certificates").Number()

	var kept []byte
	for len(encoded) > 0 {
		number, _, size := protowire.ConsumeField(encoded)
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		if number == wanted {
			kept = append(kept, encoded[:size]...)
		}
		encoded = encoded[size:]
	}

	err := proto.Unmarshal(kept, &facts)
	return facts.PortCertificates, err
}

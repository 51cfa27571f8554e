package joining

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const lookupTimeout = 5 * time.Second

// describeHost completes the join of a host that presents a network token. It leaves any other join as it is.
func (j *Joining) describeHost(ctx context.Context, c *clusterv1.JoinNode, s JoinSpec) error {
	scope, err := state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) (Scope, error) {
		t, _, err := tokenOf(ctx, q, c)
		if err != nil || t.method != MethodNetwork {
			return Scope{}, err
		}
		if err := t.checkOpen(j.clock.Now().UnixMilli(), 0); err != nil && t.node == "" {
			return Scope{}, err // a spent token causes no lookup
		}
		return readScope(ctx, q, t.name)
	})
	if err != nil || len(scope.Networks) == 0 {
		return err
	}

	source, _ := netip.ParseAddr(s.Peer) // no network contains an invalid address
	source = source.Unmap()
	names, err := scope.grant(s.Node, source, s.Instance)
	if err != nil {
		return err
	}
	for _, name := range names.DNS {
		if err := j.checkResolves(ctx, name, source); err != nil {
			return err
		}
	}

	c.Method, c.Node, c.Names, c.Peer = MethodNetwork, s.Node, names.Wire(), source.String()
	c.NodeUid, err = j.newID()
	return err
}

// grant returns the names of a host's certificates. The connection proves only its source address, so the other addresses
// that the host reports are left to `csm cluster keep-names`. It is pure.
func (s Scope) grant(node string, source netip.Addr, i *agentv1.InstanceFacts) (names nodenames.Names, err error) {
	const ownToken = "give this host a token of its own: `csm cluster join-command CLUSTER/NODE --ip ADDRESS`, with --mode manage to secure it"
	used := []string{i.GetListenAddress(), i.GetBroadcastAddress(), i.GetRpcAddress(), i.GetBroadcastRpcAddress()}
	hasSource := func(network string) bool {
		prefix, err := netip.ParsePrefix(network)
		return err == nil && prefix.Contains(source)
	}

	switch {
	case !slices.ContainsFunc(s.Networks, hasSource):
		return names, fault.New(fault.Refused, "token-network", "this host connects from %s, outside the token's networks", source).
			Do(ownToken)
	case !slices.Contains(used, source.String()): // it may be the address of a proxy or of NAT
		return names, fault.New(fault.Refused, "address-unproved", "this host connects from %s, which its cassandra.yaml does not use", source).
			Do(ownToken)
	}
	if err := resource.CheckID("node", node); err != nil {
		return names, err
	}

	names.IPs = []string{source.String()}
	if slices.Contains(used, "127.0.0.1") { // every host's own
		names.IPs = append(names.IPs, "127.0.0.1")
	}
	if s.Domain != "" {
		names.DNS = []string{node + "." + s.Domain}
	}
	return names.Normalise()
}

// checkResolves refuses a name that is not the host's alone. A name for several hosts has other addresses of the same family.
func (j *Joining) checkResolves(ctx context.Context, name string, source netip.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	family := "ip6"
	if source.Is4() {
		family = "ip4"
	}
	found, err := j.LookupIP(ctx, family, name+".")
	if dns, ok := errors.AsType[*net.DNSError](err); ok && !dns.IsNotFound {
		return fault.Wrap(err, fault.Unavailable, "name-unresolved", "the controller cannot look up %s", name).Do("check its resolver")
	}

	if len(found) == 0 || slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap() != source }) {
		return fault.New(fault.Refused, "name-unproved", "%s does not resolve to this host (%s) alone", name, source).
			Do("correct DNS, or give the host's own name with --node")
	}
	return nil
}

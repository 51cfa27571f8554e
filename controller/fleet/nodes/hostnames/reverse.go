package hostnames

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// reverseFor is short, because an agent waits, and many networks never answer such a lookup.
	reverseFor = 2 * time.Second
	maxWrites  = 3
)

// Resolver is the part of net.Resolver that ReverseNames uses.
type Resolver interface {
	LookupAddr(ctx context.Context, address string) ([]string, error)
	LookupNetIP(ctx context.Context, family, name string) ([]netip.Addr, error)
}

// ReverseNames gives a node the names that its addresses for clients resolve back to. The Java driver verifies such a name in place
// of the address (DefaultSslEngineFactory).
//
// No person confirms them, so no name comes from the node. It only chooses among the addresses that an operator has given it.
type ReverseNames struct {
	Store    *state.Store
	Log      state.Log
	Resolver Resolver
	Rules    *Rules
	// SharesHost is true in a trial. Otherwise this controller's names for loopback are its own: Debian gives it 127.0.1.1.
	SharesHost bool
}

// Add stores the names that a node lacks, for its next certificate. It leaves out those of other nodes, and those that the cluster's
// rules forbid. Pods have the names of their rule, and another CA may refuse a name, so their nodes get none.
func (r ReverseNames) Add(ctx context.Context, node string) error {
	n, hasOtherCA, err := r.read(ctx, node)
	if err != nil || hasOtherCA || n.isPod() {
		return err
	}

	var added []string
	for _, name := range r.lookUp(ctx, n) {
		isAllowed, err := r.allows(ctx, n, name)
		if err != nil {
			return err
		}
		if isAllowed {
			added = append(added, name)
		}
	}
	if len(added) == 0 {
		return nil
	}

	for try := 1; ; try++ { // each report of the agent counts as a change
		if err := r.write(ctx, n, added); try == maxWrites || !fault.Is(err, fault.Stale) {
			return err
		}
	}
}

func (r ReverseNames) read(ctx context.Context, node string) (n Host, hasOtherCA bool, err error) {
	n = Host{Name: node, Instance: &agentv1.InstanceFacts{}}
	err = r.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		var names string
		var instance []byte
		err := q.QueryRowContext(ctx, `SELECT names, instance FROM nodes WHERE name = ?`, node).Scan(&names, &instance)
		if err != nil {
			return err
		}
		if n.Names, err = nodenames.FromColumn(names); err != nil {
			return err
		}
		if err := proto.Unmarshal(instance, n.Instance); err != nil {
			return err
		}

		choice, err := orders.ReadChoice(ctx, q, resource.Parent(node))
		hasOtherCA = choice.Authority != ""
		return err
	})
	if err != nil {
		return n, false, fmt.Errorf("read %s: %w", node, err)
	}
	return n, hasOtherCA, nil
}

// lookUp returns the reverse names that the node lacks, and that lead to no other host.
func (r ReverseNames) lookUp(ctx context.Context, n Host) (names []string) {
	ctx, cancel := context.WithTimeout(ctx, reverseFor)
	defer cancel()

	for _, text := range n.clientAddresses() {
		address, err := netip.ParseAddr(text)
		if err != nil || !slices.Contains(n.Names.IPs, text) {
			continue
		}
		if address.IsLoopback() && !r.SharesHost {
			continue
		}

		found, _ := r.Resolver.LookupAddr(ctx, text) // an address needs no name
		if len(found) == 0 {
			continue
		}
		name := strings.ToLower(strings.TrimSuffix(found[0], "."))
		if slices.Contains(n.Names.DNS, name) || slices.Contains(names, name) || whyUnverifiable(name) != "" {
			continue
		}

		back, _ := r.Resolver.LookupNetIP(ctx, familyOf(text), found[0]) // without an answer, the name is not confirmed
		isSame := func(a netip.Addr) bool { return a.Unmap() == address }
		isOthers := func(a netip.Addr) bool { return !slices.Contains(n.Names.IPs, a.Unmap().String()) }
		if slices.ContainsFunc(back, isSame) && !slices.ContainsFunc(back, isOthers) {
			names = append(names, name)
		}
	}
	return names
}

func (r ReverseNames) allows(ctx context.Context, n Host, name string) (bool, error) {
	taken, err := state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) (string, error) {
		return nodenames.FirstTaken(ctx, q, resource.Segment(n.Name, "tenants"), []string{name})
	})
	if err != nil || taken != "" {
		return false, err
	}

	renewal, err := r.Rules.renewalOf(ctx, n.Name)
	if err != nil {
		return false, err
	}
	renewal.Names.DNS = append(renewal.Names.DNS, name)
	return r.Rules.rehearse(ctx, renewal) == nil, nil
}

// write does nothing if an operator has changed the node's names since the lookups.
func (r ReverseNames) write(ctx context.Context, n Host, added []string) error {
	unchanged := &clusterv1.Precondition{Resource: n.Name, Revision: r.Store.Applied()}
	now, _, err := r.read(ctx, n.Name)
	if err != nil || !slices.Equal(now.Names.All(), n.Names.All()) {
		return err
	}

	names, err := nodenames.Names{DNS: slices.Concat(n.Names.DNS, added), IPs: n.Names.IPs}.Normalise()
	if err != nil {
		return err
	}
	_, err = r.Log.Propose(ctx, state.Proposal{Command: &clusterv1.SetNodeNames{Node: n.Name, Names: names.Wire()}, Precondition: unchanged,
		Actor: "system", Tenant: resource.Segment(n.Name, "tenants"), Reason: "Java clients verify " + strings.Join(added, ", ")})
	return err
}

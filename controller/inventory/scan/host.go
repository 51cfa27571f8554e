package scan

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// maxAddresses is how many addresses of one DNS name are examined.
const maxAddresses = 16

// runner is one attempt to run a scan.
type runner struct {
	*Scanner
	scan Scan
	job  *jobs.Run
	pace *rate.Limiter

	managed   map[netip.Addr]bool
	managedAt time.Time

	// ranges is as of the raft index rangesAt.
	mu       sync.Mutex
	ranges   Ranges
	rangesAt uint64
}

type hostResult struct {
	Tally
	host      string
	endpoints []*clusterv1.ScannedEndpoint
}

func (h *hostResult) skip(reason string) {
	h.Skipped, h.Skips = 1, []string{h.host + ": " + reason}
}

var errNotAllowed = errors.New("outside the allowed ranges")

// examineHost probes the ports of a host one after the other. It fails only if the run cannot go on.
func (r *runner) examineHost(ctx context.Context, h *hostResult) error {
	h.Done = 1
	addresses, err := r.Network.resolve(ctx, h.host)
	if err != nil {
		h.skip("the name does not resolve")
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	if addresses = slices.Compact(addresses); len(addresses) > maxAddresses {
		h.skip(fmt.Sprintf("only %d of its %d addresses were examined", maxAddresses, len(addresses)))
		addresses = addresses[:maxAddresses]
	}
	for _, a := range addresses {
		if r.managed[a] {
			h.Managed = 1
			continue
		}
		for _, port := range r.scan.Ports {
			if err := r.examinePort(ctx, h, netip.AddrPortFrom(a, port.Number), port.Service); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

func (r *runner) examinePort(ctx context.Context, h *hostResult, at netip.AddrPort, service probe.Service) error {
	target := probe.Target{Service: service, Timeout: r.scan.Timeout, Deep: r.scan.Deep,
		Dial: func(ctx context.Context) (net.Conn, error) { return r.dial(ctx, at) }}
	if h.host != at.Addr().String() {
		target.ServerName = h.host
	}
	result, err := probe.Probe(ctx, target)
	var timeout net.Error
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		e, err := encodeEndpoint(h.host, at.String(), result)
		h.Open, h.endpoints = h.Open+1, append(h.endpoints, e)
		return err
	case errors.Is(err, errNotAllowed):
		h.skip(err.Error())
	case isAny(err, syscall.ECONNREFUSED, syscall.ECONNRESET):
		h.Closed++
	case errors.As(err, &timeout) && timeout.Timeout(), isAny(err, syscall.EHOSTUNREACH, syscall.ENETUNREACH, syscall.EHOSTDOWN,
		syscall.EACCES, syscall.EPERM, syscall.EAFNOSUPPORT):
		h.Silent++
	default: // this machine has a problem, such as too many open files, so the port may well be open
		return fmt.Errorf("connect to %s: %w", at, err)
	}
	return nil
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(t error) bool { return errors.Is(err, t) })
}

// dial is the only place where a scan connects. It checks the allowed ranges again after it has waited for its turn.
func (r *runner) dial(ctx context.Context, at netip.AddrPort) (net.Conn, error) {
	allowed, err := r.findRange(ctx, at.Addr())
	if err != nil {
		return nil, err
	}
	for _, l := range []*rate.Limiter{r.pace, r.limiter(allowed)} {
		if err := l.Wait(ctx); err != nil {
			return nil, err
		}
	}
	if _, err := r.findRange(ctx, at.Addr()); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, r.scan.Timeout)
	defer cancel()
	return r.Network.Dial(ctx, "tcp", at.String())
}

func (r *runner) findRange(ctx context.Context, a netip.Addr) (Range, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if applied := r.Store.Applied(); applied != r.rangesAt {
		ranges, err := ReadRanges(ctx, r.Store, r.scan.Tenant)
		if err != nil {
			return Range{}, fmt.Errorf("read the allowed ranges: %v", err) // not wrapped: it must not pass for a network timeout
		}
		r.ranges, r.rangesAt = ranges, applied
	}
	found, ok := r.ranges.Find(a)
	if !ok {
		return found, errNotAllowed
	}
	return found, nil
}

// managedAddresses returns the addresses of the nodes that have an agent, in all tenants.
func managedAddresses(ctx context.Context, store state.Viewer, network Network) (map[netip.Addr]bool, error) {
	nodes, err := state.Select(ctx, store, hostsOfNode, `SELECT n.names, n.instance FROM nodes n
		JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation WHERE a.state <> 'revoked'`)
	if err != nil {
		return nil, err
	}
	hosts := slices.Compact(slices.Sorted(slices.Values(slices.Concat(nodes...))))
	resolved := make([][]netip.Addr, len(hosts))
	var group errgroup.Group
	group.SetLimit(32)
	for i, host := range hosts {
		group.Go(func() error {
			resolved[i], _ = network.resolve(ctx, host) // the node's other addresses still count
			return ctx.Err()
		})
	}
	err = group.Wait()
	managed := map[netip.Addr]bool{}
	for _, a := range slices.Concat(resolved...) {
		managed[a] = true
	}
	return managed, err
}

// hostsOfNode returns the addresses and names on which a node's Cassandra listens.
func hostsOfNode(row state.Scanner) ([]string, error) {
	var column string
	var instance []byte
	if err := row.Scan(&column, &instance); err != nil {
		return nil, err
	}
	names, err := nodenames.FromColumn(column)
	var facts agentv1.InstanceFacts
	err = errors.Join(err, proto.Unmarshal(instance, &facts))
	// Many nodes' certificates name 127.0.0.1, which says nothing about the controller's own loopback address.
	hosts := append(slices.DeleteFunc(names.IPs, func(ip string) bool { return net.ParseIP(ip).IsLoopback() }),
		facts.ListenAddress, facts.BroadcastAddress, facts.RpcAddress, facts.BroadcastRpcAddress)
	return slices.DeleteFunc(hosts, func(h string) bool { return h == "" }), err
}

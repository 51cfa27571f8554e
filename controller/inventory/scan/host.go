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

	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan/target"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// maxAddresses is how many addresses of one DNS name are examined.
const maxAddresses = 16

// runner is one attempt to run a scan.
type runner struct {
	*Scanner
	scan  Scan
	scope scope
	job   *jobs.Run
	pace  *rate.Limiter

	managed   map[netip.AddrPort]bool
	managedAt time.Time

	// ranges is as of the raft index rangesAt.
	mu       sync.Mutex
	ranges   Ranges
	rangesAt uint64
}

type hostResult struct {
	Tally
	target target.Target
	// open holds the results, and failed the reason for each port that was tried without one.
	open   map[netip.AddrPort]probe.Result
	failed map[netip.AddrPort]string
}

func (h *hostResult) skip(reason string) {
	h.Skipped, h.Skips = 1, []string{h.target.String() + ": " + reason}
}

// namedAddresses returns the addresses at which the target's name has an open port.
func (h *hostResult) namedAddresses() (all []string) {
	for at := range h.open {
		if a := at.Addr().String(); h.target.Name != "" && !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	return all
}

var errNotAllowed = errors.New("outside the allowed ranges")

// examineHost probes the ports of a host one after the other. It fails only if the run cannot go on.
func (r *runner) examineHost(ctx context.Context, h *hostResult) error {
	h.Done, h.open, h.failed = 1, map[netip.AddrPort]probe.Result{}, map[netip.AddrPort]string{}
	addresses, err := r.Network.addressesOf(ctx, h.target)
	if err != nil {
		h.skip("the name does not resolve")
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	if addresses = slices.Compact(addresses); len(addresses) > maxAddresses {
		h.skip(fmt.Sprintf("only %d of its %d addresses were examined", maxAddresses, len(addresses)))
		addresses = addresses[:maxAddresses]
	}
	for _, a := range addresses {
		for _, port := range r.scan.portsOf(h.target) {
			if err := r.examinePort(ctx, h, netip.AddrPortFrom(a, port.Number), port.Service); err != nil {
				return err
			}
		}
	}
	// Most addresses of a range have no host, but a target that the user has listed should answer.
	if listed := h.target.Port != 0 || r.scope.targets[h.target]; listed && h.Open+h.Closed+h.Managed+h.Skipped == 0 {
		h.skip("no answer")
	}
	return ctx.Err()
}

func (r *runner) examinePort(ctx context.Context, h *hostResult, at netip.AddrPort, service probe.Service) error {
	if r.managed[at] {
		h.Managed, h.failed[at] = 1, replaced
		return nil
	}
	result, err := probe.Probe(ctx, probe.Target{ServerName: h.target.Name, Service: service, Timeout: r.scan.Timeout, Deep: r.scan.Deep,
		Dial: func(ctx context.Context) (net.Conn, error) { return r.dial(ctx, at) }})
	var timeout net.Error
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		h.Open, h.open[at] = h.Open+1, result
	case errors.Is(err, errNotAllowed):
		h.skip(err.Error())
		h.failed[at] = notTried
	case isAny(err, syscall.ECONNREFUSED, syscall.ECONNRESET):
		h.Closed, h.failed[at] = h.Closed+1, refused
	case errors.As(err, &timeout) && timeout.Timeout(), isAny(err, syscall.EHOSTUNREACH, syscall.ENETUNREACH, syscall.EHOSTDOWN,
		syscall.EACCES, syscall.EPERM, syscall.EAFNOSUPPORT):
		h.Silent, h.failed[at] = h.Silent+1, silent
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

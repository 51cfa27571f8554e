package scan

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan/target"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/ratelimit"
	"github.com/cassandra-security-manager/csm/controller/platform/schedule"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// RunPermission starts a scan.
	RunPermission = "scan:run"
	jobKind       = "scan"
	systemActor   = "system"
	lookupTimeout = 5 * time.Second
)

// Network is how a Scanner reaches hosts. It gives Dial only addresses, never names.
type Network struct {
	Lookup func(ctx context.Context, network, name string) ([]netip.Addr, error)
	Dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

// SystemNetwork returns the network of this machine. control is that of net.Dialer, and may be nil.
func SystemNetwork(control func(network, address string, c syscall.RawConn) error) Network {
	return Network{Lookup: net.DefaultResolver.LookupNetIP, Dial: (&net.Dialer{KeepAlive: -1, Control: control}).DialContext}
}

func (n Network) addressesOf(ctx context.Context, host target.Target) ([]netip.Addr, error) {
	if host.Prefix.IsValid() {
		return []netip.Addr{host.Prefix.Addr()}, nil
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return n.resolve(ctx, host.Name)
}

func (n Network) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a.Unmap()}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	all, err := n.Lookup(ctx, "ip", host)
	for i := range all {
		all[i] = all[i].Unmap()
	}
	return all, err
}

// Scanner creates and runs scans.
type Scanner struct {
	Store   *state.Store
	Log     state.Log
	Jobs    *jobs.Jobs
	Clock   clockwork.Clock
	Network Network

	// limiters holds a bucket for each allowed range, by name. All runs on this controller share it.
	limiters ratelimit.Buckets
}

// Kind returns the kind of job that runs a scan.
func (s *Scanner) Kind() jobs.Kind {
	return jobs.Kind{Name: jobKind, Permission: RunPermission, Run: s.run}
}

// Create stores a scan whose targets are allowed now. A name that does not resolve yet is accepted.
func (s *Scanner) Create(ctx context.Context, actor string, scan Scan) error {
	return s.save(ctx, actor, scan, func(spec []byte) proto.Message {
		return &clusterv1.CreateScan{Name: scan.Name, Spec: spec, Owner: scan.Owner}
	})
}

// Update replaces the settings of the scan old. Its runs and results stay.
func (s *Scanner) Update(ctx context.Context, actor string, old, scan Scan) error {
	if scan.ScopeIndex = old.ScopeIndex; !slices.Equal(old.From(0), scan.From(0)) || !slices.Equal(old.Ports, scan.Ports) {
		scan.ScopeIndex = s.Store.Applied()
	}
	return s.save(ctx, actor, scan, func(spec []byte) proto.Message {
		return &clusterv1.UpdateScan{Name: old.Name, Revision: old.Revision, Spec: spec, Owner: scan.Owner}
	})
}

func (s *Scanner) save(ctx context.Context, actor string, scan Scan, command func(spec []byte) proto.Message) error {
	if err := s.checkAllowed(ctx, scan); err != nil {
		return err
	}
	spec, err := scan.encode()
	if err != nil {
		return err
	}
	_, err = s.Log.Propose(ctx, state.Proposal{Actor: actor, Tenant: scan.Tenant, Command: command(spec)})
	return err
}

// checkAllowed gives the user an early answer. It does not replace the check before each connection.
func (s *Scanner) checkAllowed(ctx context.Context, scan Scan) error {
	ranges, err := ReadRanges(ctx, s.Store, scan.Tenant)
	if err != nil {
		return err
	}
	refuse := func(what string) error {
		return fault.New(fault.Refused, "range-not-allowed", "%s is outside the ranges that tenant %s may scan", what, scan.Tenant).
			Do("`csm inventory scan ranges` lists them; a system administrator adds one with `csm inventory scan allow`").
			Via("allowScanRange", "system")
	}
	if len(ranges) == 0 {
		return refuse(scan.From(0)[0])
	}
	lookups, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	for _, host := range scan.hosts() {
		addresses, _ := s.Network.addressesOf(lookups, host) // a run reports a name that does not resolve
		for _, a := range addresses {
			if _, ok := ranges.Find(a); !ok {
				return refuse(describeHost(host))
			}
		}
	}
	return nil
}

// describeHost does not reveal where a name outside the allowed ranges points.
func describeHost(host target.Target) string {
	if host.Prefix.IsValid() {
		return host.String()
	}
	return "an address of " + host.Name
}

// Start starts a run, with the rights of the caller in ctx, if any.
func (s *Scanner) Start(ctx context.Context, scan Scan) (jobs.Job, error) {
	job, _, err := s.Jobs.Start(ctx, jobs.Request{Kind: jobKind, Tenant: scan.Tenant, Target: scan.Name, Actor: systemActor,
		Title: "Run the scan " + resource.Last(scan.Name), Params: scan.Revision, Exclusive: true})
	return job, err
}

// StartDue starts the scheduled scans whose time has come, except those of suspended tenants.
func (s *Scanner) StartDue(ctx context.Context) error {
	all, err := Scans.Select(ctx, s.Store, `tenant NOT IN (SELECT id FROM tenants WHERE state <> 'active')
		AND name NOT IN (SELECT target FROM jobs WHERE end_ms = 0)`)
	for _, scan := range all {
		runs, failed := Runs(ctx, s.Store, scan.Name)
		if failed == nil && schedule.Due(scan.NextRun(runs), s.Clock.Now()) {
			_, failed = s.Start(ctx, scan)
		}
		err = errors.Join(err, failed)
	}
	return err
}

func (s *Scanner) limiter(r Range) *rate.Limiter {
	return s.limiters.Of(r.Name(), rate.Limit(r.MaxRate), burstOf(r.MaxRate))
}

// burstOf allows bursts of 10 ms, because timers are too coarse to space out a high rate.
func burstOf(perSecond int) int { return 1 + perSecond/100 }

package hostnames

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// lookupsFor limits all lookups of one request. A name without an answer by then stays unconfirmed.
	lookupsFor = 10 * time.Second
	maxLookups = 32
)

// Judge decides about the names that Find has not refused.
type Judge struct {
	// Lookup is like net.Resolver.LookupNetIP. Nil is the system's resolver.
	Lookup func(ctx context.Context, family, name string) ([]netip.Addr, error)
	// Rules may be nil.
	Rules *Rules
}

// Confirm compares each name with the controller's own resolver, and with the rules of its cluster.
func (j Judge) Confirm(ctx context.Context, missing []Missing) error {
	j.resolve(ctx, missing)

	for i := range missing {
		m := &missing[i]
		if m.Refusal != "" || j.Rules == nil {
			continue
		}

		why, err := j.Rules.whyForbidden(ctx, *m)
		if err != nil {
			return err
		}
		m.Refusal, m.isUseless = why, why != ""
	}
	return nil
}

func (j Judge) resolve(ctx context.Context, missing []Missing) {
	if j.Lookup == nil {
		j.Lookup = net.DefaultResolver.LookupNetIP
	}
	ctx, cancel := context.WithTimeout(ctx, lookupsFor)
	defer cancel()

	var lookups panics.ErrGroup
	lookups.SetLimit(maxLookups)
	for i := range missing {
		m := &missing[i]
		if m.Refusal != "" {
			continue
		}

		lookups.Go(func() error {
			if found, err := j.Lookup(ctx, m.family(), m.Name); err == nil {
				m.judge(found)
			}
			return nil
		})
	}
	_ = lookups.Wait() // a failed lookup only leaves its name unconfirmed
}

func (m *Missing) family() string {
	if m.IsForClients() && !m.Dialled {
		return familyOf(m.clientAddress)
	}
	return familyOf(m.Node.Instance.GetBroadcastAddress())
}

func familyOf(text string) string {
	if address, err := netip.ParseAddr(text); err == nil && address.Is6() {
		return "ip6"
	}
	return "ip4"
}

// judge trusts the addresses that the node was given, and the one under which the ring knows it. For any other address of its
// cassandra.yaml there is only the node's word.
func (m *Missing) judge(found []netip.Addr) {
	m.Confirmed = len(found) > 0
	for _, a := range found {
		address := a.Unmap().String()
		switch {
		case slices.Contains(m.Node.Names.IPs, address), address == m.Node.Instance.GetBroadcastAddress():
		case slices.Contains(m.Node.addresses(), address), a.IsLoopback(): // Debian gives a host's own name 127.0.1.1
			m.Confirmed = false
		default:
			m.Confirmed = false
			m.Refusal = fmt.Sprintf("the controller resolves %s to %s, which is no address of %s", m.Name, address, resource.Last(m.Node.Name))
		}
	}
}

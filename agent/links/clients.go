package links

import (
	"context"
	"errors"
	"net/netip"
	"slices"
)

// closeClients ends the connections that Cassandra has accepted from these clients on its CQL ports.
func closeClients(table Table, site Site, clients []netip.AddrPort) (ended, error) {
	if len(clients) > MaxCut {
		return ended{}, refused("%d connections at once", len(clients))
	}

	ports, err := site.ClientPorts()
	if err != nil {
		return ended{}, err
	}

	var done ended
	for _, p := range ports {
		p.IsShared = true // a client may run on the node's own address
		present, err := table.Links(p)
		if err != nil {
			return done, err
		}

		named := slices.DeleteFunc(present, func(l Link) bool { return l.Outbound || !slices.Contains(clients, l.Remote) })
		if err := shutOut(table, p, named); err != nil {
			return done, err
		}
		done.Cut += len(named)
	}
	return done, nil
}

// shutOut resets connections. Where the kernel or the helper's privileges rule that out, it shuts both directions down.
func shutOut(table Table, p Port, links []Link) error {
	failure := Close(table, p, links, false)
	if failure == nil {
		return nil
	}

	for i := range links {
		links[i].isClient = true
	}
	if err := Close(table, p, links, true); err != nil {
		return errors.Join(failure, err)
	}
	return nil
}

// CloseClients ends the CQL connections of up to MaxCut clients, and returns how many were still open.
func (c *Cutter) CloseClients(ctx context.Context, instance string, clients []netip.AddrPort) (int, error) {
	var e ended
	err := c.client.Call(ctx, request{Instance: instance, Clients: clients}, &e)
	return e.Cut, err
}

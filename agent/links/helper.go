package links

import (
	"context"
	"io"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/helper"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxCut is how many connections one request may name. A peer has six, and a few more while it streams.
const MaxCut = 256

const remedy = "run `systemctl enable --now csm-agent-links.socket`; without systemd, check that csm-agent may execute itself"

// request asks the helper to close connections with one peer, or with any if Peer is zero.
type request struct {
	Instance string     `json:"instance"`
	Peer     netip.Addr `json:"peer"`
	Links    []Link     `json:"links"`
	// Drain asks to drain the connections instead of resetting them. Check only asks whether that is possible.
	Drain bool `json:"drain,omitempty"`
	Check bool `json:"check,omitempty"`
	// Clients asks to close the CQL connections from these addresses instead.
	Clients []netip.AddrPort `json:"clients,omitempty"`
}

// ended is the helper's reply.
type ended struct {
	// Cut is how many connections the helper closed. The others were already closed.
	Cut int `json:"cut"`
}

// Site is one Cassandra as the helper's own configuration describes it.
type Site struct {
	// Port reads the internode port from cassandra.yaml on each call.
	Port func() (Port, error)
	// ClientPorts reads the CQL ports in the same way.
	ClientPorts func() ([]Port, error)
	// Stopped returns an error if HOLD or a mode other than manage forbids changes on this host.
	Stopped func() error
}

// Serve runs the helper. It closes a requested connection only if the named Cassandra has opened it to the named peer,
// or accepted it from that peer on the internode port, or from a named client on a CQL port. sites is keyed by the path of
// cassandra.yaml. Serve returns nil when the agent disconnects.
func Serve(rw io.ReadWriter, sites map[string]Site, table Table) error {
	return helper.Serve(rw, func(q request) (ended, error) {
		site, known := sites[q.Instance]
		if !known {
			return ended{}, refused("the helper knows no Cassandra %.300q", q.Instance)
		}
		if err := site.Stopped(); err != nil && !q.Check {
			return ended{}, err
		}
		if len(q.Clients) > 0 {
			return closeClients(table, site, q.Clients)
		}

		p, err := site.Port()
		if err != nil {
			return ended{}, err
		}
		if q.Check {
			_, err := drainerOf(table, p)
			return ended{}, err
		}
		return end(q, p, table)
	})
}

func end(q request, p Port, table Table) (ended, error) {
	if len(q.Links) == 0 || len(q.Links) > MaxCut {
		return ended{}, refused("%d connections at once", len(q.Links))
	}
	for _, l := range q.Links {
		if q.Peer.IsValid() && l.Peer() != q.Peer {
			return ended{}, refused("%s is no connection with %s: one peer at a time", l, q.Peer)
		}
		isOwnAddress := p.is(l.Local.Addr()) || l.Local.Addr() == p.Broadcast
		isInbound := isOwnAddress && l.Local.Port() == p.Number
		if isInbound || l.Remote.Port() == p.Number {
			continue
		}
		if !l.Outbound {
			return ended{}, refused("%s is no connection of the internode port %s", l, p)
		}

		// No local file has the ports of the peers. So the kernel must show that Cassandra's process opened the connection.
		p.OtherPorts, p.needsProcess = union(p.OtherPorts, l.Remote.Port()), true
	}

	p.IsShared = true // the inbound end is Cassandra's, also if this host has dialled
	present, err := table.Links(p)
	if err != nil {
		return ended{}, err
	}

	named := matching(present, q.Links)
	return ended{Cut: len(named)}, Close(table, p, named, q.Drain)
}

func refused(format string, args ...any) error {
	return fault.New(fault.Refused, "helper-refused", format, args...).
		Do("agent and helper must be of one version and read the same agent.yaml")
}

// Cutter is the agent's client for the helper.
type Cutter struct{ client *helper.Client }

// Dial uses the socket on which systemd starts the helper for each request.
func Dial(socket string) *Cutter { return &Cutter{helper.Dial(remedy, socket)} }

// Spawn starts the helper program (the agent itself with the arguments "helper links") for each request. The helper has
// only the privileges of the agent's user.
func Spawn(program string, args ...string) *Cutter {
	return &Cutter{helper.Spawn(remedy, program, args...)}
}

// Over reaches the helper through dial. Tests use it.
func Over(dial func() (io.ReadWriteCloser, error)) (*Cutter, error) {
	c, err := helper.Over(remedy, dial)
	return &Cutter{c}, err
}

// Close ends the helper.
func (c *Cutter) Close() error { return c.client.Close() }

// Drainable returns nil if the helper can drain the connections of an instance.
func (c *Cutter) Drainable(ctx context.Context, instance string) error {
	return c.client.Call(ctx, request{Instance: instance, Check: true}, &ended{})
}

// CloseLinks drains or resets the connections that an action names, and returns how many were still open. After an error, some
// may already be closed.
func (c *Cutter) CloseLinks(ctx context.Context, instance string, a Action) (cut int, _ error) {
	peer := a.Peer
	if len(a.Addresses) > 1 {
		peer = netip.Addr{}
	}

	for some := range slices.Chunk(a.Links, MaxCut) {
		var e ended
		if err := c.client.Call(ctx, request{Instance: instance, Peer: peer, Links: some, Drain: a.Drain}, &e); err != nil {
			return cut, err
		}
		cut += e.Cut
	}
	return cut, nil
}

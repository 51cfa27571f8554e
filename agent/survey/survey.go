// Package survey reads one Cassandra's clients and ring health over CQL. It queries system_views.clients, and reads one
// token of other members' ranges at each quorum level. Package cql is the transport.
//
// It sends only SELECTs, each with a limit, and repeats only the list of clients, while one logs in.
// It reports the answers without rating them. README.md explains why a probe reads one token.
package survey

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Reader is a logged-in connection; *cql.Conn is one.
type Reader interface {
	Query(ctx context.Context, statement string, level cql.Consistency, limit int) (rows []cql.Row, more bool, err error)
}

// The protocol's limits on reported clients.
const (
	maxSeen      = 200
	maxPlaintext = 50
	// maxConnections is how many rows of system_views.clients are read.
	maxConnections = 10000
)

const clientsQuery = `SELECT address, port, username, driver_name, driver_version, protocol_version, ssl_enabled, ssl_protocol, connection_stage FROM system_views.clients`

// Clients lists the connected clients, without the agent's own connections. An error has the reason cql-not-granted or
// cql-failed.
//
// fresh reports whether a connection was opened after Cassandra began to serve its current leaf. It is nil if that is
// unknown.
func Clients(ctx context.Context, r Reader, fresh func(netip.AddrPort) bool) (*agentv1.ClientFacts, error) {
	f, _, err := readClients(ctx, r, fresh)
	return f, err
}

func readClients(ctx context.Context, r Reader, fresh func(netip.AddrPort) bool) (*agentv1.ClientFacts, []cql.Row, error) {
	rows, more, err := r.Query(ctx, clientsQuery, cql.One, maxConnections)
	if err != nil {
		return nil, nil, unread(err, "system_views.clients")
	}

	rows = awaitLogins(ctx, r, rows)
	f := clientFacts(rows, fresh)
	f.Truncated = f.Truncated || more
	return f, rows, nil
}

func unread(err error, what string) error {
	if cql.NotGranted(err) {
		return fault.Wrap(err, fault.Refused, "cql-not-granted", "the role has no permission to read %s", what).
			Do("GRANT SELECT ON %s TO the role in agent.yaml (docs/guides/agent.md)", what)
	}
	return fault.Wrap(err, fault.Unavailable, "cql-failed", "%s cannot be read", what)
}

// clientFacts groups and counts connections by address, user, driver and protocol.
func clientFacts(rows []cql.Row, fresh func(netip.AddrPort) bool) *agentv1.ClientFacts {
	type who struct {
		address, user, driver, version, tls string
		protocol                            int
	}
	f, count, made := &agentv1.ClientFacts{}, map[who]uint32{}, map[who]uint32{}
	for _, r := range rows {
		if r.Text("driver_name") == cql.DriverName {
			continue
		}
		a := r.Address("address")
		if !a.IsValid() {
			continue
		}
		w := who{address: string(a.AsSlice()), user: clip.Bytes(r.Text("username"), 128), driver: clip.Bytes(r.Text("driver_name"), 128),
			version: clip.Bytes(r.Text("driver_version"), 64), protocol: r.Int("protocol_version")}
		if r.Bool("ssl_enabled") {
			w.tls = cmp.Or(clip.Bytes(r.Text("ssl_protocol"), 16), "TLS")
			f.Encrypted++
		} else {
			f.Plaintext++
		}
		count[w]++
		if port := r.Int("port"); fresh != nil && w.tls != "" && port > 0 && port < 1<<16 &&
			fresh(netip.AddrPortFrom(a.Unmap(), uint16(port))) {
			made[w]++
		}
	}
	for w, n := range count {
		f.Seen = append(f.Seen,
			&agentv1.SeenClient{Address: []byte(w.address), User: w.user, Driver: w.driver, DriverVersion: w.version,
				Tls: w.tls, Protocol: uint32(w.protocol), Connections: n, Fresh: made[w]})
	}
	// Sort plaintext clients first, so that truncation keeps them.
	slices.SortFunc(f.Seen, func(a, b *agentv1.SeenClient) int {
		return cmp.Or(cmp.Compare(min(len(a.Tls), 1), min(len(b.Tls), 1)), slices.Compare(a.Address, b.Address),
			cmp.Compare(a.User, b.User), cmp.Compare(a.Driver, b.Driver),
			cmp.Compare(a.DriverVersion, b.DriverVersion), cmp.Compare(a.Tls, b.Tls), cmp.Compare(a.Protocol, b.Protocol))
	})
	f.PlaintextClients = plaintext(f.Seen)
	if len(f.Seen) > maxSeen {
		f.Seen, f.Truncated = f.Seen[:maxSeen], true
	}
	return f
}

func plaintext(seen []*agentv1.SeenClient) (out []*agentv1.PlaintextClient) {
	for _, s := range seen {
		p := &agentv1.PlaintextClient{Address: addressText(s.Address), User: s.User,
			Driver: clip.Bytes(strings.TrimSpace(s.Driver+" "+s.DriverVersion), 128)}
		if s.Tls != "" || len(out) == maxPlaintext {
			break
		}
		if n := len(out); n > 0 && out[n-1].Address == p.Address && out[n-1].User == p.User && out[n-1].Driver == p.Driver {
			continue
		}
		out = append(out, p)
	}
	return out
}

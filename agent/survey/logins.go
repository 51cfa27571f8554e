package survey

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
)

// A login takes one bcrypt, which is about 0.1 s on an idle node.
const (
	loginPause = 300 * time.Millisecond
	loginTries = 5
)

// awaitLogins reads the connections again that were listed in the middle of their login. Such a row has no role yet, so the
// controllers would take it for another client, and wait for one that never comes back. A row stays if its login does not end.
func awaitLogins(ctx context.Context, r Reader, rows []cql.Row) []cql.Row {
	for range loginTries {
		if !slices.ContainsFunc(rows, isLoggingIn) {
			break
		}

		select {
		case <-ctx.Done():
			return rows
		case <-time.After(loginPause):
		}
		later, _, err := r.Query(ctx, clientsQuery, cql.One, maxConnections)
		if err != nil {
			return rows // the first list is still true
		}
		if !updateLogins(rows, later) {
			break
		}
	}
	return rows
}

// updateLogins replaces the rows of unfinished logins by their later rows. It reports whether one of them is still open.
func updateLogins(rows, later []cql.Row) (isAnyOpen bool) {
	open := make(map[netip.AddrPort]cql.Row, len(later))
	for _, row := range later {
		open[connectionOf(row)] = row
	}

	for i, row := range rows {
		if now, isOpen := open[connectionOf(row)]; isOpen && isLoggingIn(row) {
			rows[i], isAnyOpen = now, true
		}
	}
	return isAnyOpen
}

func isLoggingIn(row cql.Row) bool { return row.Text("connection_stage") == "authenticating" }

func connectionOf(row cql.Row) netip.AddrPort {
	return netip.AddrPortFrom(row.Address("address").Unmap(), uint16(row.Int("port")))
}

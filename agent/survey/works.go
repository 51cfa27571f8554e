package survey

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/internal/clip"
	"github.com/cassandra-security-manager/csm/internal/cql"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxWorks and maxParticipants are the protocol's limits. maxPlans limits the rows read, because the tables keep
// finished operations for days.
const (
	maxWorks        = 20
	maxParticipants = 64
	maxPlans        = 5000
)

// Works lists the running streams and repairs from virtual tables (4.1 and later). An error has the reason cql-no-table
// (an older release), cql-not-granted or cql-failed. The caller must then ask nodetool.
func Works(ctx context.Context, r Reader) ([]*agentv1.Work, error) {
	var works []*agentv1.Work
	for _, from := range []struct {
		table, statement string
		work             func(cql.Row) *agentv1.Work
	}{
		{"system_views.streaming", `SELECT operation, status, peers FROM system_views.streaming`, streamWork},
		{"system_views.repairs", `SELECT keyspace_name, status, completed, participants FROM system_views.repairs`, repairWork},
	} {
		rows, _, err := r.Query(ctx, from.statement, cql.One, maxPlans)
		if cql.NotThere(err) {
			return nil, fault.Wrap(err, fault.Unavailable, "cql-no-table", "this release has no %s", from.table)
		}
		if err != nil {
			return nil, unread(err, from.table)
		}
		for _, x := range rows {
			if w := from.work(x); w != nil {
				works = append(works, w)
			}
		}
	}
	return shorten(works), nil
}

// shorten cuts a long list without hiding what a gate waits for: other streams go first, and one repair stands for the rest.
func shorten(works []*agentv1.Work) []*agentv1.Work {
	if len(works) <= maxWorks {
		return works
	}

	streams := slices.DeleteFunc(slices.Clone(works), func(w *agentv1.Work) bool { return w.Kind == "repair" })
	streams = append(streams, &agentv1.Work{Kind: "repair", Detail: fmt.Sprintf("in %d parts", len(works)-len(streams))})
	return streams[:min(len(streams), maxWorks)]
}

// streamWork is a plan of streams that has not ended. Pure.
func streamWork(r cql.Row) *agentv1.Work {
	operation, status, peers := r.Text("operation"), r.Text("status"), r.Texts("peers")
	if status == "success" || status == "failure" {
		return nil
	}

	w := &agentv1.Work{Kind: "stream", Detail: clip.Bytes(fmt.Sprintf("%s with %v: %s", operation, peers, status), 512)}
	if operation == "Repair" {
		w.Kind = "repair"
	}
	return w
}

// repairWork is a repair that this node coordinates and that has not ended. Pure.
func repairWork(r cql.Row) *agentv1.Work {
	if r.Bool("completed") {
		return nil
	}
	return &agentv1.Work{Kind: "repair", Detail: clip.Bytes(fmt.Sprintf("of %s: %s", r.Text("keyspace_name"), r.Text("status")), 512),
		Participants: parseParticipants(r.Texts("participants"))}
}

// parseParticipants reads addresses like "host/10.0.0.2:7000". It returns none unless it can return all.
func parseParticipants(texts []string) (addresses [][]byte) {
	if len(texts) > maxParticipants {
		return nil
	}

	for _, text := range texts {
		address, err := netip.ParseAddrPort(text[strings.LastIndexByte(text, '/')+1:])
		if err != nil {
			return nil
		}
		addresses = append(addresses, address.Addr().Unmap().AsSlice())
	}
	return addresses
}

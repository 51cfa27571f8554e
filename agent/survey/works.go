package survey

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// maxWorks and maxParticipants are the protocol's limits. maxPlans limits the rows read, because the tables keep
// finished operations for days.
const (
	maxWorks        = 20
	maxParticipants = 64
	maxPlans        = 5000
)

// Works lists the running streams and repairs from virtual tables (4.1 and later). An error has the reason cql-no-table
// (Cassandra 4.0), cql-not-granted or cql-failed. The caller must then ask nodetool, and Join its list with the repairs that
// Works may return beside the error.
func Works(ctx context.Context, r Reader) ([]*agentv1.Work, error) {
	streams, streamsErr := readWorks(ctx, r, "system_views.streaming", "operation, status, peers", streamWork)
	if fault.HasReason(streamsErr, "cql-no-table") || fault.HasReason(streamsErr, "cql-not-granted") {
		return nil, streamsErr
	}

	repairs, err := readWorks(ctx, r, "system_views.repairs", "keyspace_name, status, completed, participants", repairWork)
	if err := cmp.Or(streamsErr, err); err != nil {
		return shorten(repairs), err
	}
	return Join(streams, repairs), nil
}

// readWorks returns the operations of the rows that it has read, also if the table has more. It reads no further, because Cassandra
// builds the whole table again for each page.
func readWorks(ctx context.Context, r Reader, table, columns string, work func(cql.Row) *agentv1.Work) (works []*agentv1.Work, err error) {
	rows, more, err := r.Query(ctx, "SELECT "+columns+" FROM "+table, cql.One, maxPlans)
	if cql.NotThere(err) {
		return nil, fault.Wrap(err, fault.Unavailable, "cql-no-table", "this release has no %s", table)
	}
	if err != nil {
		return nil, unread(err, table)
	}

	for _, row := range rows {
		if w := work(row); w != nil {
			works = append(works, w)
		}
	}
	if more {
		return works, fault.New(fault.Unavailable, "cql-failed", "%s has more than %d rows", table, maxPlans)
	}
	return works, nil
}

// Join makes one list within the protocol's limit.
func Join(streams, repairs []*agentv1.Work) []*agentv1.Work {
	return shorten(slices.Concat(streams, repairs))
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

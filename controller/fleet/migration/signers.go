package migration

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/orders"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// signerWarnings says that the restarts wait, if another CA must sign the first certificates of the CQL ports.
func (r *run) signerWarnings(ctx context.Context, q state.Querier) ([]string, error) {
	choice, err := orders.ReadChoice(ctx, q, r.Spec.Cluster)
	if err != nil || choice.Authority == "" {
		return nil, err
	}

	lacksTLS := func(m *member) bool { return !m.Origin.Client.AcceptsTLS() }
	if !r.Secure.runs(StageCertificates) || !slices.ContainsFunc(r.members, lacksTLS) {
		return nil, nil
	}
	return []string{fmt.Sprintf("the first restarts wait until %[1]s has signed for the CQL ports, and clients must trust its root; "+
		"after the start, `csm ca orders %[1]s` shows the requests", resource.Last(choice.Authority))}, nil
}

// sharedStoreBlockers refuses a new run that gives both ports one keystore, if another CA must sign for the CQL port.
func sharedStoreBlockers(ctx context.Context, q state.Querier, s Spec, nodes []reportedNode) ([]Reason, error) {
	isPlaintext := func(n reportedNode) bool {
		file := tlschange.FromProto(n.Migration.GetFile())
		return file != nil && !file.Internode.AcceptsTLS() && !file.Client.AcceptsTLS()
	}
	if slices.Contains(s.Doors, tlschange.NodesOnly) || !slices.ContainsFunc(nodes, isPlaintext) {
		return nil, nil
	}

	choice, err := orders.ReadChoice(ctx, q, s.Cluster)
	if err != nil || choice.Authority == "" {
		return nil, err
	}

	// While a run is live, s has no doors.
	live, err := readRuns(ctx, q, `cluster = ? AND end_ms = 0`, s.Cluster)
	if err != nil || len(live) > 0 {
		return nil, err
	}

	return []Reason{{Code: "cql-store-shared",
		Message: "without the stage nodes-only both ports share a keystore, so clients would get certificates of CSM, not of " +
			resource.Last(choice.Authority),
		Remedy: "run `csm cluster secure " + resource.Last(s.Cluster) + " --add nodes-only`"}}, nil
}

package storeupdate

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// enoughNeighbours is how many neighbours must fail to check a CQL port before the node checks it itself. Each costs a timeout, so a
// large ring cannot ask all.
const enoughNeighbours = 2

// failedNeighbours returns the neighbours that got no certificate and no refusal from a CQL port under a claim. Cassandra's nodes do
// not use each other's CQL port, so a firewall may close it to them. It returns none for the internode port.
func failedNeighbours(a *state.Apply, m fleetdb.Move, p *agentv1.Port) ([]string, error) {
	if p.GetKind() != agentv1.PortKind_PORT_KIND_CQL {
		return nil, nil
	}

	return state.Collect(a.Context(), a.Querier(), state.Text, `SELECT prober FROM proof_tasks
		WHERE claim = ?1 AND prober <> node AND kind = ?2 AND address = ?3 AND port = ?4 AND authority = ''
		AND verdict IN (?5, ?6) AND coalesce(length(served_sha256), 0) = 0
		AND NOT EXISTS (SELECT 1 FROM proof_tasks WHERE claim = ?1 AND kind = ?2 AND verdict IN (?7, ?8))
		GROUP BY prober ORDER BY prober`,
		m.Claim, int(p.Kind), p.Address, p.Port, int(agentv1.Verdict_VERDICT_UNKNOWN), int(agentv1.Verdict_VERDICT_DOWN),
		int(agentv1.Verdict_VERDICT_REFUSED), int(agentv1.Verdict_VERDICT_WRONG_LEAF))
}

// WhyUnproved says which probe keeps a store's installed leaf unproved. It returns "" if no probe has failed.
func WhyUnproved(ctx context.Context, q state.Querier, node, store string) (string, error) {
	var prober, detail string
	var kind agentv1.PortKind
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT t.prober, t.kind, t.detail FROM stores s
		JOIN proof_tasks t ON t.node = s.node AND t.store = s.store AND t.leaf_sha256 = s.leaf_sha256
		WHERE s.name = ?1 AND s.leaf_sha256 IS NOT s.proven_sha256 AND t.recorded > 0 AND t.deadline_ms > 0 AND t.verdict <> ?2
		AND NOT EXISTS (SELECT 1 FROM proof_tasks later WHERE later.node = t.node AND later.recorded > t.recorded
			AND later.kind = t.kind AND later.authority = t.authority AND later.deadline_ms > 0 AND later.verdict = ?2)
		ORDER BY t.recorded DESC LIMIT 1`, resource.Store(node, store), int(agentv1.Verdict_VERDICT_ACCEPTED)).Scan(&prober, &kind, &detail))
	if !found {
		return "", err
	}
	return describeFailedProof(prober, node, kind, detail), nil
}

// WhyOpen says which failed probe keeps a node's move open. It returns "" if no probe has failed, or a later one has passed.
// WhyUnproved cannot tell, because the store records the new leaf only when the move ends.
func WhyOpen(ctx context.Context, q state.Querier, cluster, node string) (string, error) {
	var prober, detail string
	var kind agentv1.PortKind
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT t.prober, t.kind, t.detail FROM moves m INDEXED BY moves_open
		CROSS JOIN proof_tasks t ON t.claim = m.claim
		WHERE m.cluster = ?1 AND m.state = 'open' AND m.node = ?2 AND t.recorded > 0 AND t.deadline_ms > 0 AND t.verdict <> ?3
		AND NOT EXISTS (SELECT 1 FROM proof_tasks later WHERE later.claim = t.claim AND later.recorded > t.recorded
			AND later.kind = t.kind AND later.authority = t.authority AND later.deadline_ms > 0 AND later.verdict = ?3)
		ORDER BY t.recorded DESC LIMIT 1`, cluster, node, int(agentv1.Verdict_VERDICT_ACCEPTED)).Scan(&prober, &kind, &detail))
	if !found {
		return "", err
	}
	return describeFailedProof(prober, node, kind, detail), nil
}

func describeFailedProof(prober, node string, kind agentv1.PortKind, detail string) string {
	return fmt.Sprintf("%s failed to verify the %s port of %s: %s", resource.Last(prober), fleetdb.PortName(kind), resource.Last(node), detail)
}

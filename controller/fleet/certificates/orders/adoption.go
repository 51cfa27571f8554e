package orders

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// SplitRemedy gives the CQL port a keystore of its own, without any new certificate. `nodes-only` cannot, because it needs an
// adopted cluster.
const SplitRemedy = "on each node, copy the keystore and the truststore, name the copies in client_encryption_options, " +
	"and restart Cassandra, one node at a time (docs/guides/signers.md#adopt-a-cluster)"

// sharedStore is the name of the store that both ports use, or used before the internode port got the peer CA.
const sharedStore = "node"

// Adoption holds what keeps CSM from giving the CQL ports of a cluster their first certificates from another CA.
type Adoption struct {
	// Authority is empty if the cluster names no other CA.
	Authority string
	// Shared have one keystore for both ports, and Unsigned lack an answer of the CA. Both hold full names of nodes.
	Shared, Unsigned []string
}

// ReadAdoption reads what an adoption of the cluster must wait for.
func ReadAdoption(ctx context.Context, q state.Querier, cluster string, now time.Time) (a Adoption, _ error) {
	choice, err := ReadChoice(ctx, q, cluster)
	if err != nil || choice.Authority == "" {
		return a, err
	}

	a.Authority = choice.Authority
	if a.Shared, err = sharingNodes(ctx, q, cluster); err != nil {
		return a, err
	}

	stores, err := state.Collect(ctx, q, state.Text, `SELECT o.name FROM stores o WHERE `+state.Below("o.node")+`
		AND o.wanted_sha256 IS NULL AND `+isEnrolled+` ORDER BY o.name`, cluster)
	if err != nil {
		return a, fmt.Errorf("read the stores of %s: %w", cluster, err)
	}

	for _, store := range stores {
		need, err := ReadNeed(ctx, q, resource.Parent(store), resource.Last(store), now)
		if err != nil {
			return a, err
		}
		if need.Applies() && need.Install == nil {
			a.Unsigned = append(a.Unsigned, resource.Parent(store))
		}
	}
	return a, nil
}

// SharedProblem says why the nodes in Shared cannot be adopted.
func (a Adoption) SharedProblem() string {
	nodes := resource.Last(a.Shared[0]) + few.AndMore(len(a.Shared)-1)
	return fmt.Sprintf("both ports share a keystore on %s, so clients would get a certificate of CSM, not of %s", nodes,
		resource.Last(a.Authority))
}

// sharingNodes returns the nodes with one keystore for both ports. It returns none if clients already get CSM's certificates
// from such a keystore, because that cluster must renew and grow until `nodes-only` is done.
func sharingNodes(ctx context.Context, q state.Querier, cluster string) (nodes []string, _ error) {
	const stores = ` FROM stores o WHERE o.store = '` + sharedStore + `' AND ` + isEnrolled + ` AND `

	var servesCSM bool
	err := q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1`+stores+state.Below("o.node")+` AND o.wanted_sha256 IS NOT NULL
		AND NOT EXISTS (SELECT 1 FROM signer_orders WHERE node = o.node AND store = o.store AND leaf_sha256 = o.wanted_sha256))`,
		cluster).Scan(&servesCSM)
	if err != nil || servesCSM {
		return nil, err
	}

	type store struct {
		node  string
		facts *agentv1.StoreFacts
	}
	all, err := state.Collect(ctx, q, func(r state.Scanner) (s store, _ error) { return s, r.Scan(&s.node, state.Proto(&s.facts)) },
		`SELECT o.node, coalesce(o.facts, x'')`+stores+state.Below("o.node")+` ORDER BY o.node`, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the stores of %s: %w", cluster, err)
	}

	for _, s := range all {
		if len(s.facts.Ports) > 1 && slices.ContainsFunc(s.facts.Ports, isCQL) {
			nodes = append(nodes, s.node)
		}
	}
	return nodes, nil
}

// CheckIssue returns an error unless a move may install this leaf of another CA. An empty leaf stands for one of CSM's.
func CheckIssue(ctx context.Context, q state.Querier, node, store string, leaf []byte, now time.Time) error {
	need, err := ReadNeed(ctx, q, node, store, now)
	if err != nil {
		return err
	}
	if err := need.checkServed(leaf); err != nil {
		return err
	}

	if need.Applies() || store != sharedStore {
		return nil
	}
	return checkUnshared(ctx, q, node)
}

// checkUnshared refuses a certificate of CSM for a keystore of both ports, if the cluster's clients have never got one.
// Plans refuse earlier. This covers a node without stores, and a CA that was named after the plan.
func checkUnshared(ctx context.Context, q state.Querier, node string) error {
	cluster := resource.Parent(node)
	choice, err := ReadChoice(ctx, q, cluster)
	if err != nil || choice.Authority == "" {
		return err
	}

	shared, err := sharingNodes(ctx, q, cluster)
	if err != nil || !slices.Contains(shared, node) {
		return err
	}
	return fault.New(fault.Refused, "cql-store-shared", "both ports of %s share a keystore, so clients would get a certificate of CSM, not of %s",
		resource.Last(node), resource.Last(choice.Authority)).Do("%s", SplitRemedy)
}

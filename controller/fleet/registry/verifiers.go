package registry

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// PortVerifier names the node that saw the installed certificate on a port.
type PortVerifier struct {
	Port Port   `json:"port"`
	Node string `json:"node" doc:"the store's own node if no neighbour could check the port"`
}

// addVerifiers says which nodes verified a store's certificate, or why none has.
func addVerifiers(ctx context.Context, q state.Querier, node string, s *Store) (err error) {
	if s.Leaf != s.Proven {
		s.WhyUnproved, err = storeupdate.WhyUnproved(ctx, q, node, resource.Last(s.Name))
	} else {
		s.Verifiers, err = state.Collect(ctx, q, scanVerifier, `SELECT p.kind, p.address, p.port, p.prober FROM stores s
			JOIN port_proofs p ON p.node = s.node AND p.store = s.store AND p.leaf_sha256 = s.leaf_sha256
			WHERE s.name = ? AND p.authority = '' ORDER BY p.kind, p.address, p.port`, s.Name)
	}
	if err != nil {
		return fmt.Errorf("read the proofs of %s: %w", s.Name, err)
	}
	return nil
}

func scanVerifier(r state.Scanner) (v PortVerifier, err error) {
	var kind agentv1.PortKind
	err = r.Scan(&kind, &v.Port.Address, &v.Port.Port, &v.Node)
	v.Port.Kind = fleetdb.PortName(kind)
	return v, err
}

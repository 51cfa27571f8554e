package hostnames

import (
	"context"
	"fmt"
	"slices"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/rehearsal"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Rules are the templates, policies and name constraints that apply to a cluster's certificates.
type Rules struct {
	Fleet       *registry.Fleet
	Authorities *authority.Authorities
	Issuance    *issuance.Issuance
	Clock       clockwork.Clock
}

// whyForbidden says why the node would get no more certificates once it has the name, or returns "".
func (r *Rules) whyForbidden(ctx context.Context, m Missing) (string, error) {
	without, err := r.renewalOf(ctx, m.Node.Name)
	if err != nil {
		return "", err
	}
	with := without
	with.Names.DNS = append(slices.Clone(without.Names.DNS), m.Name)

	refusal := r.rehearse(ctx, with)
	isCause := refusal != nil && r.rehearse(ctx, without) == nil // other checks report a node that cannot renew at all
	if !isCause {
		return "", nil
	}
	return "CSM may not certify " + m.Name + ": " + fault.From(refusal).Message, nil
}

func (r *Rules) renewalOf(ctx context.Context, name string) (none rehearsal.Renewal, _ error) {
	node, err := r.Fleet.GetNode(ctx, name)
	if err != nil {
		return none, fmt.Errorf("read %s: %w", name, err)
	}
	cluster, err := r.Fleet.GetCluster(ctx, resource.Parent(name))
	if err != nil {
		return none, fmt.Errorf("read the cluster of %s: %w", name, err)
	}

	return rehearsal.Renewal{Node: node.Name, UID: node.UID, Incarnation: node.Incarnation, Authority: cluster.Authority,
		Region: cluster.Region, Store: "node", Names: node.Names}, nil
}

func (r *Rules) rehearse(ctx context.Context, renewal rehearsal.Renewal) error {
	now := r.Clock.Now()
	issuer, issuerEnd, err := r.Authorities.IssuerAt(ctx, renewal.Authority, renewal.Region, now)
	if err != nil {
		return err
	}
	request, err := renewal.Request(ctx, r.Authorities)
	if err != nil {
		return err
	}

	_, err = r.Issuance.Rehearse(ctx, request, now, issuer, issuerEnd)
	return err
}

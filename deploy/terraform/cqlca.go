package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
)

type cqlCA struct {
	ID        *string `tfsdk:"id"`
	Tenant    string  `tfsdk:"tenant"`
	Cluster   string  `tfsdk:"cluster"`
	Authority *string `tfsdk:"ca"`
	Announce  *bool   `tfsdk:"announce"`
	Reason    *string `tfsdk:"reason"`
}

var cqlCAKind = kind[cqlCA]{
	name:        "cql_ca",
	description: "The CA outside CSM that signs for a cluster's CQL ports. Destroy gives them certificates of the cluster's own CA again.",
	id:          "tenants/{tenant}/clusters/{cluster}/cqlAuthority",
	attributes: attributes{
		"tenant":   tenantAttribute(),
		"cluster":  text(required|replaces, "Name of the cluster."),
		"ca":       text(required, "Name of a csm_signer. Clients must trust its root first."),
		"announce": flag(optional, false, "Only give the root to bundles. The CA that signs now stays."),
		"reason":   text(required, "For the audit log."),
	},
	create: func(ctx context.Context, c api.Methods, m cqlCA) (cqlCA, error) {
		if existing, err := readCQLCA(ctx, c, m); err == nil {
			return m, fmt.Errorf("%s %w", value(existing.ID), errExists)
		} else if !isGone(err) {
			return m, err
		}
		return m.set(ctx, c)
	},
	read:   readCQLCA,
	update: func(ctx context.Context, c api.Methods, _, m cqlCA) (cqlCA, error) { return m.set(ctx, c) },
	destroy: func(ctx context.Context, c api.Methods, m cqlCA) error {
		_, err := c.SetCQLAuthority(ctx, m.Tenant, m.Cluster, api.CQLAuthorityChange{Reason: value(destroyed.Reason)})
		return err
	},
}

func readCQLCA(ctx context.Context, c api.Methods, m cqlCA) (cqlCA, error) {
	return m.from(c.GetCQLAuthority(ctx, m.Tenant, m.Cluster))
}

func (m cqlCA) set(ctx context.Context, c api.Methods) (cqlCA, error) {
	return m.from(c.SetCQLAuthority(ctx, m.Tenant, m.Cluster,
		api.CQLAuthorityChange{Authority: m.Authority, Announce: m.Announce, Reason: value(m.Reason)}))
}

func (m cqlCA) from(a *api.CQLAuthority, err error) (cqlCA, error) {
	if err != nil {
		return m, err
	}
	named := cmp.Or(a.Announced, a.Authority)
	if named == "" {
		return m, errGone
	}

	return cqlCA{ID: new(a.Cluster + "/cqlAuthority"), Tenant: m.Tenant, Cluster: m.Cluster, Authority: shortAuthority(m.Tenant, named),
		Announce: new(a.Announced != ""), Reason: m.Reason}, nil
}

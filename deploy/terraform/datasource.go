package main

import (
	"cmp"
	"context"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
)

// lookup is a data source. Its arguments are tenant and key, and read returns a value for each of its results.
type lookup struct {
	name, description, key string
	results                map[string]schema.Attribute
	read                   func(ctx context.Context, c api.Methods, tenant, name string) (map[string]any, error)
	client                 api.Methods
}

func (l lookup) dataSource() datasource.DataSource { return &l }

func (l *lookup) Metadata(_ context.Context, _ datasource.MetadataRequest, resp *datasource.MetadataResponse) {
	resp.TypeName = "csm_" + l.name
}

func (l *lookup) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema = schema.Schema{Description: l.description, Attributes: map[string]schema.Attribute{
		"tenant": schema.StringAttribute{Optional: true, Computed: true, Description: "Name of the tenant. Default: default."},
		l.key:    schema.StringAttribute{Required: true, Description: "Short name."},
		"id":     result("The resource's name in CSM."),
	}}
	maps.Copy(resp.Schema.Attributes, l.results)
}

func (l *lookup) Configure(_ context.Context, req datasource.ConfigureRequest, _ *datasource.ConfigureResponse) {
	l.client, _ = req.ProviderData.(api.Methods)
}

func (l *lookup) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	tenant := cmp.Or(textOf(req.Config.Raw, "tenant"), "default")
	results, err := l.read(withWarnings(ctx, &resp.Diagnostics), l.client, tenant, textOf(req.Config.Raw, l.key))
	if err != nil {
		resp.Diagnostics.AddError("Cannot read csm_"+l.name, err.Error())
		return
	}
	results["tenant"] = tenant
	for name, v := range results {
		resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root(name), v)...)
	}
}

func result(description string) schema.Attribute {
	return schema.StringAttribute{Computed: true, Description: description}
}

var authorityLookup = lookup{
	name: "ca", description: "A certificate authority.", key: "name",
	results: map[string]schema.Attribute{
		"state":     result("active, retired or revoked."),
		"algorithm": result("Algorithm of its keys."),
		"roots_pem": result("The roots that clients must trust."),
		"regions":   schema.SetAttribute{Computed: true, ElementType: types.StringType, Description: "Regions with an active issuing CA."},
	},
	read: func(ctx context.Context, c api.Methods, tenant, name string) (map[string]any, error) {
		a, err := c.GetAuthority(ctx, tenant, name)
		if err != nil {
			return nil, err
		}
		m, err := authority{Tenant: tenant, Name: name}.from(ctx, c, a)
		return map[string]any{"id": a.Name, "state": a.State, "algorithm": a.Algorithm, "roots_pem": m.RootsPEM, "regions": m.Regions}, err
	},
}

var clusterLookup = lookup{
	name: "cluster", description: "A Cassandra cluster.", key: "name",
	results: map[string]schema.Attribute{
		"state":          result("active, frozen or released."),
		"ca":             result("Authority that signs for its nodes now."),
		"cassandra_name": result("The cluster_name of cassandra.yaml."),
		"region":         result("Region whose issuing CAs are preferred."),
	},
	read: func(ctx context.Context, c api.Methods, tenant, name string) (map[string]any, error) {
		found, err := c.GetCluster(ctx, tenant, name)
		if err != nil {
			return nil, err
		}
		return map[string]any{"id": found.Name, "state": found.State, "ca": shortAuthority(tenant, found.Authority),
			"cassandra_name": found.CassandraName, "region": found.Region}, nil
	},
}

var trustBundleLookup = lookup{
	name: "trust_bundle", description: "The roots that a cluster's clients must trust.", key: "cluster",
	results: map[string]schema.Attribute{"pem": result("The roots. During a rotation, they include the old and the new one.")},
	read: func(ctx context.Context, c api.Methods, tenant, name string) (map[string]any, error) {
		found, err := c.GetCluster(ctx, tenant, name)
		if err != nil {
			return nil, err
		}
		domain, err := c.GetTrustDomain(ctx, tenant, lastSegment(found.TrustDomain))
		if err != nil {
			return nil, err
		}
		var roots string
		for _, a := range domain.Anchors {
			if a.Kind == "authority" { // an external anchor only admits joins
				roots += a.PEM
			}
		}

		cql, err := c.GetCQLAuthority(ctx, tenant, name)
		if err != nil {
			return nil, err
		}
		roots += cql.Roots
		return map[string]any{"id": domain.Name, "pem": roots}, nil
	},
}

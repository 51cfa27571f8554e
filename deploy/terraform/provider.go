package main

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/ephemeral"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

type csmProvider struct{}

func (csmProvider) Metadata(_ context.Context, _ provider.MetadataRequest, resp *provider.MetadataResponse) {
	resp.TypeName = "csm"
}

func (csmProvider) Schema(_ context.Context, _ provider.SchemaRequest, resp *provider.SchemaResponse) {
	optional := func(description string) schema.Attribute {
		return schema.StringAttribute{Optional: true, Description: description}
	}
	resp.Schema = schema.Schema{Description: "Manages Cassandra Security Manager.", Attributes: map[string]schema.Attribute{
		"servers":   schema.ListAttribute{Optional: true, ElementType: types.StringType, Description: "Addresses of the controllers. Default: CSM_SERVER."},
		"ca_pin":    optional("Fingerprint of the system CA. Default: CSM_CA_PIN."),
		"ca_file":   optional("PEM file with the CA of the API port's certificate. Default: CSM_CA_FILE."),
		"api_key":   schema.StringAttribute{Optional: true, Sensitive: true, Description: "API key or access token. Default: CSM_API_KEY or CSM_API_KEY_FILE."},
		"cert_file": optional("PEM file with an administrator's client certificate. Default: CSM_CERT."),
		"key_file":  optional("PEM file with its private key, if that is not in cert_file. Default: CSM_KEY."),
	}}
}

func (csmProvider) Configure(ctx context.Context, req provider.ConfigureRequest, resp *provider.ConfigureResponse) {
	if !req.Config.Raw.IsFullyKnown() {
		resp.Diagnostics.AddError("The provider's settings are not known yet", "Create the controllers first, in another configuration or with -target.")
		return
	}
	var s settings
	if resp.Diagnostics.Append(req.Config.Get(ctx, &s)...); resp.Diagnostics.HasError() {
		return
	}
	c, err := connect(s)
	if err != nil {
		resp.Diagnostics.AddError("Invalid provider settings", err.Error())
		return
	}
	resp.ResourceData, resp.EphemeralResourceData, resp.DataSourceData = session{c, &pending{}}, c, c
}

func (csmProvider) Resources(context.Context) []func() resource.Resource {
	return []func() resource.Resource{tenantKind.resource, authorityKind.resource, templateKind.resource, policyKind.resource,
		clusterKind.resource, joinTokenKind.resource, roleBindingKind.resource, applicationKind.resource, certificateKind.resource,
		databaseRoleKind.resource, acmeDirectoryKind.resource, trustRuleKind.resource, podRuleKind.resource, channelKind.resource,
		signerKind.resource, cqlCAKind.resource}
}

func (csmProvider) EphemeralResources(context.Context) []func() ephemeral.EphemeralResource {
	return []func() ephemeral.EphemeralResource{joinTokenSecret.resource, certificateSecret.resource}
}

func (csmProvider) DataSources(context.Context) []func() datasource.DataSource {
	return []func() datasource.DataSource{authorityLookup.dataSource, clusterLookup.dataSource, trustBundleLookup.dataSource}
}

package main

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

type application struct {
	ID          *string  `tfsdk:"id"`
	Tenant      string   `tfsdk:"tenant"`
	Name        string   `tfsdk:"name"`
	Description *string  `tfsdk:"description"`
	Owners      []string `tfsdk:"owners"`
	DNS         []string `tfsdk:"dns"`
	IPs         []string `tfsdk:"ips"`
	URIs        []string `tfsdk:"uris"`
	Authority   *string  `tfsdk:"ca"`
	Templates   []string `tfsdk:"templates"`
	SelfRenewal *bool    `tfsdk:"self_renewal"`
	ETag        *string  `tfsdk:"etag"`

	AllowNodeNames *bool `tfsdk:"allow_node_names"`
}

var applicationKind = kind[application]{
	name:        "application",
	description: "An application: the names that its owners can get certificates for. Destroying it ends its bundles, certificates and database roles.",
	id:          "tenants/{tenant}/applications/{name}",
	attributes: attributes{
		"tenant":      tenantAttribute(),
		"name":        text(required|replaces, "Name of the application."),
		"description": text(optional, "Text for people."),
		"owners":      textSet(optional, "Subjects, such as user:alice. Each also needs the role developer."),
		"dns":         textSet(optional, "Host names. *.DOMAIN stands for every name below DOMAIN."),
		"ips":         textSet(optional, "Addresses."),
		"uris":        textSet(optional|stable, "URIs. Default: the application's SPIFFE ID."),
		"ca":          text(optional, "The only authority that its owners may use. Default: any of the tenant."),
		"templates":   textSet(optional, "The only templates that its owners may use. Default: any."),
		"etag":        etagAttribute(),
		"self_renewal": schema.BoolAttribute{Optional: true, Computed: true,
			Description: "Let its bundles and certificates renew themselves. Default: as it is, which is true at first."},
		"allow_node_names": schema.BoolAttribute{Optional: true, Computed: true,
			Description: "Let its certificates have names of nodes, as Sidecar needs. Its owners can then pose as those nodes. " +
				"Default: as it is, which is false at first."},
	},
	create: func(ctx context.Context, c api.Methods, m application) (application, error) {
		a, err := c.CreateApplication(ctx, m.Tenant, api.NewApplicationBody{ID: m.Name, Description: m.Description, Owners: m.Owners,
			DNS: m.DNS, IPs: m.IPs, URIs: m.URIs, Authority: m.Authority, Templates: m.Templates, SelfRenewal: m.SelfRenewal,
			AllowNodeNames: m.AllowNodeNames})
		return m.from(ctx, a, err)
	},
	read: func(ctx context.Context, c api.Methods, m application) (application, error) {
		a, err := c.GetApplication(ctx, m.Tenant, m.Name)
		return m.from(ctx, a, err)
	},
	update: func(ctx context.Context, c api.Methods, old, m application) (application, error) {
		a, err := c.UpdateApplication(ctx, m.Tenant, m.Name, api.ApplicationBody{Description: m.Description, Owners: m.Owners,
			DNS: m.DNS, IPs: m.IPs, URIs: m.URIs, Authority: m.Authority, Templates: m.Templates, SelfRenewal: m.SelfRenewal,
			AllowNodeNames: m.AllowNodeNames}, option.IfMatch(value(old.ETag)))
		return m.from(ctx, a, err)
	},
	destroy: func(ctx context.Context, c api.Methods, m application) error {
		return c.DeleteApplication(ctx, m.Tenant, m.Name)
	},
}

func (m application) from(ctx context.Context, a *api.Application, err error) (application, error) {
	if err != nil {
		return m, err
	}
	warn(ctx, a.Warnings...)
	return application{ID: &a.Name, Tenant: m.Tenant, Name: m.Name, Description: orNull(a.Description), Owners: a.Owners, DNS: a.DNS,
		IPs: a.IPs, URIs: a.URIs, Authority: shortAuthority(m.Tenant, a.Authority), Templates: a.Templates,
		SelfRenewal: &a.SelfRenewal, AllowNodeNames: &a.AllowNodeNames, ETag: &a.ETag}, nil
}

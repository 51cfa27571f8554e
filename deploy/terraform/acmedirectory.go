package main

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

type acmeDirectory struct {
	ID          *string  `tfsdk:"id"`
	Tenant      string   `tfsdk:"tenant"`
	Name        string   `tfsdk:"name"`
	Authority   *string  `tfsdk:"ca"`
	Cluster     *string  `tfsdk:"cluster"`
	Template    *string  `tfsdk:"template"`
	Domains     []string `tfsdk:"domains"`
	Networks    []string `tfsdk:"networks"`
	Challenges  []string `tfsdk:"challenges"`
	Wildcards   *bool    `tfsdk:"wildcards"`
	IPAddresses *bool    `tfsdk:"ip_addresses"`
	Open        *bool    `tfsdk:"open"`
	Resolver    *string  `tfsdk:"resolver"`
	HTTPPort    *int64   `tfsdk:"http_port"`
	TLSPort     *int64   `tfsdk:"tls_port"`
	Path        *string  `tfsdk:"path"`
	ETag        *string  `tfsdk:"etag"`
}

const defaultTLSPort int64 = 443

var acmeDirectoryKind = kind[acmeDirectory]{
	name:        "acme_directory",
	description: "An ACME directory. Destroy also deletes its accounts and binding keys.",
	id:          "tenants/{tenant}/acmeDirectories/{name}",
	attributes: attributes{
		"tenant":       tenantAttribute(),
		"name":         text(required|replaces, "Name of the directory."),
		"ca":           text(optional, "Authority that signs."),
		"cluster":      text(optional, "Instead of ca: use this cluster's CA, and follow its rotations."),
		"template":     text(optional, "Template of its certificates. Default: server."),
		"domains":      textSet(optional, "Host names. *.DOMAIN stands for every name below DOMAIN."),
		"networks":     textSet(optional, "The only networks that challenges connect to."),
		"challenges":   textSet(optional, "Types of challenges. Default: as for `csm acme create`."),
		"wildcards":    flag(optional, false, "Issue wildcard certificates within the domains."),
		"ip_addresses": flag(optional, false, "Issue certificates for addresses in the networks."),
		"open":         flag(optional, false, "Let clients register without a binding key."),
		"resolver":     text(optional, "DNS server for challenges. Default: that of the controller's machine."),
		"http_port":    schema.Int64Attribute{Optional: true, Description: "Port of http-01. Default: 80."},
		"tls_port":     schema.Int64Attribute{Optional: true, Description: "Port of tls-alpn-01. Default: 443."},
		"path":         text(stable, "What clients need, after the address of a controller."),
		"etag":         etagAttribute(),
	},
	create: func(ctx context.Context, c api.Methods, m acmeDirectory) (acmeDirectory, error) {
		return m.from(c.CreateACMEDirectory(ctx, m.Tenant, api.NewACMEDirectory{ID: m.Name, Authority: m.Authority, Cluster: m.Cluster,
			Template: m.Template, Domains: m.Domains, Networks: m.Networks, Challenges: m.Challenges, Wildcards: m.Wildcards,
			IPAddresses: m.IPAddresses, Open: m.Open, Resolver: m.Resolver, HTTPPort: m.HTTPPort, TLSPort: m.TLSPort}))
	},
	read: func(ctx context.Context, c api.Methods, m acmeDirectory) (acmeDirectory, error) {
		return m.from(c.GetACMEDirectory(ctx, m.Tenant, m.Name))
	},
	update: func(ctx context.Context, c api.Methods, old, m acmeDirectory) (acmeDirectory, error) {
		if m.TLSPort == nil && old.TLSPort != nil { // an update without it keeps the port
			m.TLSPort = new(defaultTLSPort)
		}
		return m.from(c.UpdateACMEDirectory(ctx, m.Tenant, m.Name, api.ACMEDirectoryBody{Authority: m.Authority, Cluster: m.Cluster,
			Template: m.Template, Domains: m.Domains, Networks: m.Networks, Challenges: m.Challenges, Wildcards: m.Wildcards,
			IPAddresses: m.IPAddresses, Open: m.Open, Resolver: m.Resolver, HTTPPort: m.HTTPPort,
			TLSPort: m.TLSPort}, option.IfMatch(value(old.ETag))))
	},
	destroy: func(ctx context.Context, c api.Methods, m acmeDirectory) error {
		return c.DeleteACMEDirectory(ctx, m.Tenant, m.Name)
	},
}

func (m acmeDirectory) from(d *api.ACMEDirectory, err error) (acmeDirectory, error) {
	if err != nil {
		return m, err
	}
	if d.TLSPort == defaultTLSPort { // the default is no drift from an absent attribute
		d.TLSPort = 0
	}
	return acmeDirectory{ID: &d.Name, Tenant: m.Tenant, Name: m.Name, Authority: shortAuthority(m.Tenant, d.Authority),
		Cluster: orNull(lastSegment(d.Cluster)), Template: orNull(d.Template), Domains: d.Domains, Networks: d.Networks,
		Challenges: d.Challenges, Wildcards: &d.Wildcards, IPAddresses: &d.IPAddresses, Open: &d.Open, Resolver: orNull(d.Resolver),
		HTTPPort: orNull(d.HTTPPort), TLSPort: orNull(d.TLSPort), Path: &d.Path, ETag: &d.ETag}, nil
}

package acmeapi

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/challenge"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// AcmeDirectoryBody holds the settings of a directory.
type AcmeDirectoryBody struct {
	Authority   string   `json:"authority,omitempty" maxLength:"256" example:"root" doc:"the CA that signs, by ID or full name"`
	Cluster     string   `json:"cluster,omitempty" maxLength:"256" doc:"instead of authority: use this cluster's CA, and follow its rotations"`
	Template    string   `json:"template,omitempty" maxLength:"63" example:"server" doc:"default server"`
	Domains     []string `json:"domains,omitempty" maxItems:"64" example:"[\"*.apps.example.com\"]" doc:"host names, and *.DOMAIN for every name below DOMAIN"`
	Wildcards   bool     `json:"wildcards,omitempty" doc:"issue wildcard certificates within the domains, after dns-01"`
	IPAddresses bool     `json:"ipAddresses,omitempty" doc:"issue certificates for addresses in the networks, after http-01"`
	Open        bool     `json:"open,omitempty" doc:"let clients register without a binding key"`
	Challenges  []string `json:"challenges,omitempty" maxItems:"3" enum:"http-01,dns-01,tls-alpn-01" doc:"default: dns-01, and all if there are networks"`
	Networks    []string `json:"networks,omitempty" maxItems:"256" example:"[\"10.2.0.0/16\"]" doc:"the only addresses that challenges connect to"`
	HTTPPort    uint16   `json:"httpPort,omitempty" maximum:"65535" example:"80" doc:"port of http-01; default 80"`
	TLSPort     uint16   `json:"tlsPort,omitempty" maximum:"65535" example:"443" doc:"port of tls-alpn-01; default 443, and an update without it keeps it"`
	Resolver    string   `json:"resolver,omitempty" maxLength:"64" doc:"address of the DNS server for challenges; default: that of the controller's machine"`
}

// NewAcmeDirectory is a request to create a directory.
type NewAcmeDirectory struct {
	ID string `json:"id" maxLength:"63" example:"server"`
	AcmeDirectoryBody
}

// AcmeDirectory is an ACME endpoint that issues with one template.
type AcmeDirectory struct {
	Name string `json:"name" example:"tenants/default/acmeDirectories/server"`
	Path string `json:"path" example:"/acme/default/server/directory" doc:"what clients need, after the address of any controller's API"`
	AcmeDirectoryBody
	ETag       string    `json:"etag"`
	CreateTime time.Time `json:"createTime"`
	UpdateTime time.Time `json:"updateTime"`
}

func directoryOf(_ context.Context, d acme.Directory) (AcmeDirectory, error) {
	out := AcmeDirectory{Name: d.Name, Path: d.Path() + "/directory", ETag: rest.Etag(d.Revision), CreateTime: d.CreateTime,
		UpdateTime: d.UpdateTime, AcmeDirectoryBody: AcmeDirectoryBody{Authority: d.Authority, Cluster: d.Cluster, Template: d.Template,
			Domains: d.Domains, Wildcards: d.Wildcards, IPAddresses: d.IPAddresses, Open: d.Open, Challenges: d.Challenges,
			HTTPPort: d.HTTPPort, TLSPort: d.ALPNPort()}}
	for _, network := range d.Networks {
		out.Networks = append(out.Networks, network.String())
	}
	if d.Resolver.IsValid() {
		out.Resolver = d.Resolver.String()
	}
	return out, nil
}

// AcmeDirectoryPath is the path of a directory.
type AcmeDirectoryPath struct {
	rest.TenantPath
	Directory string `path:"acmeDirectory" maxLength:"63" example:"server"`
}

func (p AcmeDirectoryPath) name() string {
	return acme.Directories.Name(resource.Tenant(p.Tenant), p.Directory)
}

const (
	directoryPath = storedapi.Tenant + "/acmeDirectories/{acmeDirectory}"
	whoMayAllow   = "To add a network, or to change a port or the resolver, the caller also needs " + allowNetwork + " on the system."
)

func (s *api) directoryRoutes() {
	c := &storedapi.Collection[acme.Directory, AcmeDirectory]{API: s.API, Store: s.Env.Store, Kind: acme.Directories,
		Parent: storedapi.Tenant, Singular: "acmeDirectory", Example: "server", Tag: "acme", View: directoryOf}
	c.Serve("List ACME directories", "Get an ACME directory")
	storedapi.Create(c, storedapi.Op{Summary: "Create an ACME directory", Description: whoMayAllow},
		func(ctx context.Context, name string, b NewAcmeDirectory) error {
			empty := acme.Directory{Name: name, Tenant: resource.Segment(name, "tenants"),
				Spec: acme.Spec{Access: acme.DefaultAccess, Validity: acme.DefaultValidity}}
			return s.setDirectory(ctx, empty, b.AcmeDirectoryBody)
		})
	storedapi.Update(c, storedapi.Op{Summary: "Replace the settings of an ACME directory", Description: whoMayAllow}, s.setDirectory)
	storedapi.Delete(c, storedapi.Op{Summary: "Delete an ACME directory", Danger: &rest.Danger{Grave: true,
		Effects: []string{"its keys and accounts are deleted, so its clients can no longer renew",
			"its certificates stay valid until they expire or are revoked"}}},
		func(ctx context.Context, name string) error {
			return storedapi.Propose(ctx, s.Env.Log, name, &clusterv1.DeleteAcmeDirectory{Name: name})
		})
}

func (s *api) setDirectory(ctx context.Context, old acme.Directory, b AcmeDirectoryBody) error {
	spec, err := specOf(old.Tenant, b)
	if err != nil {
		return err
	}
	spec.Validity, spec.TLSPort = old.Validity, cmp.Or(b.TLSPort, old.TLSPort)
	if len(b.Challenges) == 0 && len(spec.Networks) > 0 {
		spec.Challenges = append(spec.Challenges, challenge.ALPN)
	}
	if !spec.Within(old.Access) {
		if err := rest.Authorize(ctx, allowNetwork, rest.SystemScope); fault.Is(err, fault.Refused) {
			return fault.New(fault.Refused, "not-allowed", "only an administrator of the system can add a network, "+
				"or change a port or the resolver").Do("ask one to run `csm acme update NAME ...`, or use only dns-01")
		} else if err != nil {
			return err
		}
	}
	if err := cmp.Or(s.checkSigner(ctx, spec), s.checkTemplate(ctx, old.Tenant, spec.Template)); err != nil {
		return err
	}
	encoded, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	return s.propose(ctx, old.Tenant, &clusterv1.SetAcmeDirectory{Name: old.Name, Spec: encoded, Revision: old.Revision})
}

func specOf(tenant string, b AcmeDirectoryBody) (spec acme.Spec, err error) {
	spec = acme.Spec{Template: b.Template, Domains: b.Domains, Wildcards: b.Wildcards, IPAddresses: b.IPAddresses, Open: b.Open,
		Challenges: b.Challenges}
	if spec.Authority, err = ownName(tenant, "authorities", b.Authority); err != nil {
		return spec, err
	}
	if spec.Cluster, err = ownName(tenant, "clusters", b.Cluster); err != nil {
		return spec, err
	}
	if spec.Access, err = acme.ParseAccess(b.Networks, b.HTTPPort, b.Resolver); err != nil {
		return spec, err
	}
	return spec.Normal()
}

// ownName returns the full name of a tenant's resource, given its ID or full name. It leaves "" as it is.
func ownName(tenant, collection, ref string) (string, error) {
	name := resource.Tenant(tenant) + "/" + collection + "/" + resource.Last(ref)
	if ref == "" {
		return "", nil
	} else if ref != name && ref != resource.Last(ref) {
		return "", fault.New(fault.Invalid, "wrong-tenant", "%.200q is not among the %s of tenant %s", ref, collection, tenant).
			Do("name one of the same tenant")
	}
	return name, nil
}

func (s *api) checkSigner(ctx context.Context, spec acme.Spec) error {
	authority, err := s.read.Authority(ctx, spec)
	if err == nil {
		_, err = s.Authorities.Get(ctx, authority)
	}
	return err
}

func (s *api) checkTemplate(ctx context.Context, tenant, name string) error {
	book, err := s.rules.For(ctx, tenant)
	if err != nil {
		return err
	}
	base, found := issuance.Bases(name)
	if own := book.Template(name); own != nil {
		base, found = own.On, true
		if own.Validity <= acme.ClientsRenewBelow {
			rest.AddWarning(ctx, "certificates of the template "+name+" last 30 days or less, so Traefik, lego and dehydrated "+
				"renew at every run; raise validity.default, or lower the clients' threshold")
		}
	}
	if !found || base.Node {
		return fault.New(fault.Invalid, "no-template", "there is no template %.63q for servers or applications", name).
			Do("use server, application, or one that `csm certificate template list` shows")
	}
	return s.admit(ctx, tenant, name)
}

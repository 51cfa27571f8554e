package acmeapi

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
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
	Challenges  []string `json:"challenges,omitempty" maxItems:"2" enum:"http-01,dns-01" doc:"default: dns-01, and http-01 if there are networks"`
	Networks    []string `json:"networks,omitempty" maxItems:"256" example:"[\"10.2.0.0/16\"]" doc:"the only addresses that http-01 connects to"`
	HTTPPort    uint16   `json:"httpPort,omitempty" maximum:"65535" example:"80" doc:"port of http-01; default 80"`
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

func directoryOf(d acme.Directory) AcmeDirectory {
	out := AcmeDirectory{Name: d.Name, Path: d.Path() + "/directory", ETag: rest.Etag(d.Revision), CreateTime: d.CreateTime,
		UpdateTime: d.UpdateTime, AcmeDirectoryBody: AcmeDirectoryBody{Authority: d.Authority, Cluster: d.Cluster, Template: d.Template,
			Domains: d.Domains, Wildcards: d.Wildcards, IPAddresses: d.IPAddresses, Open: d.Open, Challenges: d.Challenges,
			HTTPPort: d.HTTPPort}}
	for _, network := range d.Networks {
		out.Networks = append(out.Networks, network.String())
	}
	if d.Resolver.IsValid() {
		out.Resolver = d.Resolver.String()
	}
	return out
}

// AcmeDirectoryPath is the path of a directory.
type AcmeDirectoryPath struct {
	rest.TenantPath
	Directory string `path:"acmeDirectory" maxLength:"63" example:"server"`
}

func (p AcmeDirectoryPath) name() string { return acme.DirectoryName(p.Tenant, p.Directory) }

type (
	listRequest struct {
		rest.TenantPath
		rest.List
	}
	getRequest struct {
		AcmeDirectoryPath
		rest.Read
	}
	createRequest struct {
		rest.TenantPath
		rest.Created
		Body NewAcmeDirectory
	}
	updateRequest struct {
		AcmeDirectoryPath
		rest.Created
		Body AcmeDirectoryBody
	}
	deleteRequest struct {
		AcmeDirectoryPath
		rest.Created
	}
)

const (
	directoriesPath = "/v1/tenants/{tenant}/acmeDirectories"
	directoryPath   = directoriesPath + "/{acmeDirectory}"
	whoMayAllow     = "To add a network, or to change httpPort or resolver, the caller also needs " + allowNetwork + " on the system."
)

func (s *api) directoryRoutes() {
	s.Kind("acmeDirectories", func(ctx context.Context, name string) (any, error) {
		d, err := s.read.Directory(ctx, name)
		return directoryOf(d), err
	})
	op := s.Watchable(rest.Filtered(operation("listAcmeDirectories", http.MethodGet, directoriesPath, "List ACME directories")))
	rest.Handle(s.API, op, "acmeDirectory:list", func(ctx context.Context, in *listRequest) (*rest.PageOutput[AcmeDirectory], error) {
		all, err := s.read.Directories(ctx, in.Tenant)
		err = cmp.Or(rest.PlainList(in.List, "directories"), err)
		return rest.Listed(ctx, s.API, in.List, all, err, directoryOf, func(d acme.Directory) string { return d.Name })
	})
	rest.Handle(s.API, operation("getAcmeDirectory", http.MethodGet, directoryPath, "Get an ACME directory"), "acmeDirectory:get",
		func(ctx context.Context, in *getRequest) (*rest.One[AcmeDirectory], error) {
			return s.oneDirectory(ctx, in.name())
		})

	op = operation("createAcmeDirectory", http.MethodPost, directoriesPath, "Create an ACME directory")
	op.DefaultStatus, op.Description = http.StatusCreated, whoMayAllow
	rest.Handle(s.API, op, "acmeDirectory:create", func(ctx context.Context, in *createRequest) (*rest.One[AcmeDirectory], error) {
		if err := resource.CheckID("directory", in.Body.ID); err != nil {
			return nil, err
		}
		return s.setDirectory(ctx, acme.Directory{Name: acme.DirectoryName(in.Tenant, in.Body.ID), Tenant: in.Tenant,
			Spec: acme.Spec{Access: acme.DefaultAccess}}, in.Body.AcmeDirectoryBody)
	})
	op = operation("updateAcmeDirectory", http.MethodPost, directoryPath+":update", "Replace the settings of an ACME directory")
	op.Description = whoMayAllow
	rest.Handle(s.API, op, "acmeDirectory:update", func(ctx context.Context, in *updateRequest) (*rest.One[AcmeDirectory], error) {
		old, err := s.read.Directory(ctx, in.name())
		if err != nil {
			return nil, err
		}
		return s.setDirectory(ctx, old, in.Body)
	})
	rest.Handle(s.API, operation("deleteAcmeDirectory", http.MethodDelete, directoryPath, "Delete an ACME directory"),
		"acmeDirectory:delete", func(ctx context.Context, in *deleteRequest) (*struct{}, error) {
			return nil, s.propose(ctx, in.Tenant, &clusterv1.DeleteAcmeDirectory{Name: in.name()})
		})
	s.Dangerous(rest.Danger{Grave: true, Effects: []string{"its keys and accounts are deleted, so its clients can no longer renew",
		"its certificates stay valid until they expire or are revoked"}}, "deleteAcmeDirectory")
}

func (s *api) oneDirectory(ctx context.Context, name string) (*rest.One[AcmeDirectory], error) {
	d, err := s.read.Directory(ctx, name)
	return &rest.One[AcmeDirectory]{ETag: rest.Etag(d.Revision), Body: directoryOf(d)}, err
}

func (s *api) setDirectory(ctx context.Context, old acme.Directory, b AcmeDirectoryBody) (*rest.One[AcmeDirectory], error) {
	spec, err := specOf(old.Tenant, b)
	if err != nil {
		return nil, err
	}
	if !spec.Within(old.Access) {
		if err := rest.Authorize(ctx, allowNetwork, rest.SystemScope); fault.Is(err, fault.Refused) {
			return nil, fault.New(fault.Refused, "not-allowed", "only an administrator of the system can add a network, "+
				"or change the HTTP port or the resolver").Do("ask one to run `csm acme update`, or use only dns-01")
		} else if err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(s.checkSigner(ctx, spec), s.checkTemplate(ctx, old.Tenant, spec.Template)); err != nil {
		return nil, err
	}
	encoded, err := json.Marshal(spec)
	if err != nil {
		return nil, err
	}
	if err := s.propose(ctx, old.Tenant, &clusterv1.SetAcmeDirectory{Name: old.Name, Spec: encoded, Revision: old.Revision}); err != nil {
		return nil, err
	}
	return s.oneDirectory(ctx, old.Name)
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
	}
	if !found || base.Node {
		return fault.New(fault.Invalid, "no-template", "there is no template %.63q for servers or applications", name).
			Do("use server, application, or one that `csm template list` shows")
	}
	return s.admit(ctx, tenant, name)
}

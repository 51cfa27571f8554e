package issuanceapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Certificate is one issued certificate.
type Certificate struct {
	Name            string            `json:"name" example:"tenants/default/certificates/9f2c…"`
	UID             string            `json:"uid" doc:"SHA-256 of the DER in hex"`
	ETag            string            `json:"etag"`
	Revision        uint64            `json:"revision"`
	CreateTime      time.Time         `json:"createTime"`
	UpdateTime      time.Time         `json:"updateTime"`
	Labels          map[string]string `json:"labels,omitempty"`
	State           string            `json:"state" enum:"active,revoked,expired"`
	Serial          string            `json:"serial" doc:"hex"`
	Subject         string            `json:"subject"`
	DNS             []string          `json:"dns,omitempty"`
	IPs             []string          `json:"ips,omitempty"`
	URIs            []string          `json:"uris,omitempty"`
	Issuer          string            `json:"issuer" doc:"name of the issuer"`
	Application     string            `json:"application,omitempty" doc:"the application that owns it now"`
	Cluster         string            `json:"cluster,omitempty"`
	Node            string            `json:"node,omitempty"`
	Store           string            `json:"store,omitempty"`
	Incarnation     uint64            `json:"incarnation,omitempty"`
	Identity        string            `json:"identity,omitempty" doc:"SPIFFE ID of a system identity"`
	Template        string            `json:"template"`
	TemplateVersion uint32            `json:"templateVersion,omitempty" doc:"version of the template that it was issued by"`
	Policies        []string          `json:"policies,omitempty" doc:"policies that applied when it was recorded, with their versions; in the answer to one, not in lists"`
	Algorithm       string            `json:"algorithm"`
	KeySHA256       string            `json:"keySha256"`
	Actor           string            `json:"actor" doc:"who asked for it"`
	NotBefore       time.Time         `json:"notBefore"`
	NotAfter        time.Time         `json:"notAfter"`
	RenewTime       time.Time         `json:"renewTime,omitzero" doc:"when to renew; the answer to one says notBefore once its issuer is retired or revoked"`
	RevokeTime      time.Time         `json:"revokeTime,omitzero"`
	RevokeReason    string            `json:"revokeReason,omitempty"`
	Archived        bool              `json:"archived,omitempty" doc:"it has moved to the archive, and can no longer be revoked"`
	Withheld        bool              `json:"withheld,omitempty" doc:"its names are left out: its tenant's key is in other regions or shredded, or Cassandra does not return it"`
	PEM             string            `json:"pem,omitempty" doc:"the certificate; in the answer to one, not in lists"`
	Chain           string            `json:"chain,omitempty" doc:"PEM, leaf first, without the root; in the answer to :issue"`
}

func (s *api) certificateOf(ctx context.Context, c ledger.Certificate) Certificate {
	out := Certificate{Name: c.Name, UID: resource.Last(c.Name), ETag: rest.Etag(c.Revision), Revision: c.Revision,
		CreateTime: c.CreateTime,
		UpdateTime: c.CreateTime, State: string(c.State), Serial: c.Serial, Subject: c.Subject, DNS: c.Names.DNS, IPs: c.Names.IPStrings(),
		URIs: c.Names.URIs, Issuer: c.Issuer, Cluster: c.Cluster, Node: c.Node, Store: c.Store, Incarnation: c.Incarnation,
		Identity: c.Identity, Template: c.Template, TemplateVersion: c.TemplateVersion, Algorithm: c.Algorithm,
		KeySHA256: c.KeySHA256, Actor: c.Actor,
		NotBefore: c.NotBefore, NotAfter: c.NotAfter, RenewTime: c.RenewAt, Archived: c.Archived, Withheld: c.Withheld}
	if c.State == ledger.Revoked {
		out.RevokeTime, out.RevokeReason, out.UpdateTime = c.RevokeTime, c.Reason.String(), c.RevokeTime
	}
	if out.State == string(ledger.Active) && s.Clock.Now().After(c.NotAfter) {
		out.State = string(ledger.Expired)
	}

	// A failed read must not lose a certificate that has just been issued. Permissions do not rely on this field.
	if app, _ := s.applications.OfIssued(ctx, &c); app != nil {
		out.Application = app.Name
	}
	return out
}

func (s *api) wholeCertificate(ctx context.Context, c *ledger.Certificate) Certificate {
	out := s.certificateOf(ctx, *c)
	if !c.Withheld {
		out.PEM = string(certificate.EncodeDER(c.DER))
	}
	return out
}

// CertificatePath is the path of a certificate.
type CertificatePath struct {
	rest.TenantPath
	Certificate string `path:"certificate" pattern:"^[0-9a-f]{64}$" doc:"SHA-256 of the DER in hex"`
}

func (p CertificatePath) name() string {
	return resource.Certificate(p.Tenant, p.Certificate)
}

func (s *api) certificates() {
	s.Kind("certificates", func(ctx context.Context, name string) (any, error) {
		c, err := s.Ledger.Get(ledger.OptionalBodies(partial.Allow(ctx)), name)
		if err != nil {
			return nil, err
		}
		return s.certificateOf(ctx, *c), nil
	})
	list := func(ctx context.Context, l rest.List, f ledger.Filter) (*rest.PageOutput[Certificate], error) {
		var application string
		if err := s.certificateFilter(&f, &application, l.Filter); err != nil {
			return nil, err
		}
		if err := certificateOrder(&f, l.OrderBy); err != nil {
			return nil, err
		}
		ctx = partial.AllowAcross(ctx, f.Tenant)
		view := func(c ledger.Certificate) Certificate { return s.certificateOf(ctx, c) }
		return rest.Paged(ctx, s.API, l, view, func(token string) ([]ledger.Certificate, string, error) {
			return s.listVisible(ctx, f, application, ledger.Page{Size: l.Size(), Token: token})
		})
	}
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listCertificates", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/certificates", Tags: []string{"certificates"},
		Summary:     "List issued certificates",
		Description: "Filter fields: " + certificateFields + ". Order: createTime, createTime desc (default), notAfter, notAfter desc."})),
		"certificate:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[Certificate], error) {
			return list(ctx, in.List, ledger.Filter{Tenant: anyOf(in.Tenant)})
		})
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listSystemCertificates", Method: http.MethodGet,
		Path: "/v1/system/certificates", Tags: []string{"certificates"},
		Summary: "List certificates of controllers, agents and administrators"}), "certificate:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Certificate], error) {
			return list(ctx, in.List, ledger.Filter{System: true})
		})
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "searchCertificates", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/certificates:search", Tags: []string{"certificates"},
		Summary: "Search certificates by name, serial number or fingerprint"}), "certificate:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
			Query string `query:"query" required:"true" minLength:"1" maxLength:"256" doc:"what to look for"`
		}) (*rest.PageOutput[Certificate], error) {
			l := in.List
			l.Filter = strings.TrimSpace(l.Filter)
			f := ledger.Filter{Tenant: anyOf(in.Tenant), Text: in.Query}
			return list(ctx, l, f)
		})
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "getCertificate", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/certificates/{certificate}", Tags: []string{"certificates"},
		Summary: "Get a certificate"}), "certificate:get",
		func(ctx context.Context, in *struct {
			CertificatePath
			rest.Read
		}) (*rest.One[Certificate], error) {
			if err := s.authorizeCertificate(ctx, "certificate:get", in.name()); err != nil {
				return nil, err
			}
			return s.oneCertificate(ctx, in.name())
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getSystemCertificate", Method: http.MethodGet,
		Path: "/v1/system/certificates/{certificate}", Tags: []string{"certificates"},
		Summary: "Get a certificate of a controller, agent or administrator"}, "certificate:get",
		func(ctx context.Context, in *struct {
			Certificate string `path:"certificate" pattern:"^[0-9a-f]{64}$"`
			rest.Read
		}) (*rest.One[Certificate], error) {
			return s.oneCertificate(ctx, "system/certificates/"+in.Certificate)
		})
	s.issuing()
	s.issuingBatches()
	s.challenging()
	s.serverKeys()
	s.exporting()
	s.revoking()
	s.revokingMany()
	s.revokingSerials()
	s.found()
	s.importing()
}

func (s *api) oneCertificate(ctx context.Context, name string) (*rest.One[Certificate], error) {
	c, err := s.Ledger.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	out := s.wholeCertificate(ctx, c)
	if c.Tenant != "" && c.Template != "root" && c.Template != "issuer" {
		if s.outlivesIssuer(ctx, c) {
			out.RenewTime = c.NotBefore
		}
		if now := s.Clock.Now(); now.Before(c.NotBefore) { // a wrong clock dated it
			out.RenewTime = now.UTC().Truncate(time.Hour)
		}
		out.Policies, err = s.Rules.AppliedTo(ctx, c.Tenant, ledger.RevisionOf(c.Recorded))
	}
	return &rest.One[Certificate]{ETag: out.ETag, Body: out}, err
}

// outlivesIssuer reports whether a certificate that its holder renews has an issuer that no longer signs. Rollouts move nodes.
func (s *api) outlivesIssuer(ctx context.Context, c *ledger.Certificate) bool {
	issuer, err := s.Authorities.Issuer(ctx, c.Issuer)
	return c.Node == "" && err == nil && (issuer.State == authority.Retired || issuer.State == authority.Revoked)
}

// anyOf turns the "-" of a path into the empty value, which matches everything in a filter.
func anyOf(tenant string) string {
	if tenant == "-" {
		return ""
	}
	return tenant
}

const certificateFields = "state, application, cluster, node, store, issuer, authority, template, identity, serial, sha256, keySha256, " +
	"internal=false, notAfter, dns (or a bare word)"

func (s *api) certificateFilter(f *ledger.Filter, application *string, filter string) error {
	return rest.ApplyFilter(filter, certificateFields, func(t rest.Term) (bool, error) {
		if t.Field == "" {
			f.NameContains = t.Value
			return true, nil
		}
		if t.Field == "notAfter" {
			at, err := rest.TimeOf(s.Clock.Now(), t.Value)
			switch t.Op {
			case "<":
				f.ExpiresBefore = at
			case ">":
				f.ExpiresAfter = at
			}
			return t.Op == "<" || t.Op == ">", err
		}
		if t.Field == "dns" || t.Field == "names" {
			if t.Op == "=" {
				f.NamePrefix = t.Value
			} else {
				f.NameContains = t.Value
			}
			return t.Op == "=" || t.Op == ":", nil
		}
		if t.Op != "=" {
			return false, nil
		}
		switch t.Field {
		case "state":
			f.State = ledger.State(t.Value)
			return f.State == ledger.Active || f.State == ledger.Revoked || f.State == ledger.Expired, nil
		case "internal":
			f.NoInternal = t.Value == "false"
			return f.NoInternal, nil
		case "sha256":
			f.Text = t.Value
			return true, nil
		case "application":
			*application = access.ApplicationName(cmp.Or(f.Tenant, resource.Segment(t.Value, "tenants")), resource.Last(t.Value))
			return true, nil
		}
		into := map[string]*string{"cluster": &f.Cluster, "node": &f.Node, "store": &f.Store, "issuer": &f.Issuer,
			"authority": &f.Authority, "template": &f.Template, "identity": &f.Identity, "serial": &f.Serial, "keySha256": &f.Key}[t.Field]
		if into == nil {
			return false, nil
		}
		*into = rest.FullName(f.Tenant, t.Field, t.Value)
		return true, nil
	})
}

func certificateOrder(f *ledger.Filter, by string) error {
	o, ok := map[string]ledger.Order{"": ledger.ByNewest, "createTime desc": ledger.ByNewest, "createTime": ledger.ByOldest,
		"notAfter": ledger.ByExpiry, "notAfter desc": ledger.ByExpiryLast}[by]
	if !ok {
		return fault.New(fault.Invalid, "bad-order", "certificates cannot be ordered by %.40q", by).
			Do("use createTime, createTime desc, notAfter or notAfter desc")
	}
	f.Order = o
	return nil
}

// FoundCertificate is one that an agent saw in a file or store of its node.
type FoundCertificate struct {
	Name          string    `json:"name"`
	Node          string    `json:"node" doc:"the node, or tenants/TENANT/imports/NAME for what a person imported"`
	Path          string    `json:"path"`
	Entry         string    `json:"entry,omitempty" doc:"alias inside a store, index inside a PEM file"`
	Format        string    `json:"format"`
	SHA256        string    `json:"sha256"`
	Subject       string    `json:"subject"`
	Issuer        string    `json:"issuer"`
	Serial        string    `json:"serial"`
	Algorithm     string    `json:"algorithm"`
	NotAfter      time.Time `json:"notAfter"`
	HasPrivateKey bool      `json:"hasPrivateKey"`
	Mode          string    `json:"mode" doc:"octal"`
	Owner         string    `json:"owner,omitempty"`
	Known         string    `json:"known,omitempty" doc:"name of the certificate, when CSM issued it"`
	SeenTime      time.Time `json:"seenTime"`
}

const foundFields = "cluster, node, import, known=true, known=false, notAfter<, or a bare word (part of path or subject, beginning of the fingerprint)"

func (s *api) found() {
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "listFoundCertificates", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/foundCertificates", Tags: []string{"certificates"},
		Summary:     "List certificates that agents found on their nodes or users imported, from any CA",
		Description: "Filter fields: " + foundFields + "."}), "certificate:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[FoundCertificate], error) {
			reach, err := rest.ReachOf(ctx, "certificate:list")
			if err != nil {
				return nil, err
			}
			f := ledger.FoundFilter{Tenant: anyOf(in.Tenant), Scopes: visibility{reach: reach}.scopes(anyOf(in.Tenant))}
			if err := s.foundFilter(&f, in.Filter); err != nil {
				return nil, err
			}
			each := func(found ledger.Found) FoundCertificate {
				if !reach.Touches(found.Known) {
					found.Known = "" // its name would reveal another tenant
				}
				return foundOf(found)
			}
			return rest.Paged(ctx, s.API, in.List, each, func(token string) ([]ledger.Found, string, error) {
				return s.Ledger.Found(ctx, f, ledger.Page{Size: in.Size(), Token: token})
			})
		})
}

func (s *api) foundFilter(f *ledger.FoundFilter, filter string) error {
	return rest.ApplyFilter(filter, foundFields, func(t rest.Term) (bool, error) {
		switch {
		case t.Field == "":
			f.Text = t.Value
		case t.Field == "notAfter" && t.Op == "<":
			at, err := rest.TimeOf(s.Clock.Now(), t.Value)
			f.ExpiresBefore = at
			return true, err
		case t.Field == "cluster" && t.Op == "=":
			f.Cluster = rest.FullName(f.Tenant, "cluster", t.Value)
		case t.Field == "node" && t.Op == "=":
			f.Node = rest.FullName(f.Tenant, "node", t.Value)
		case t.Field == "import" && t.Op == "=":
			f.Node = resource.Import(cmp.Or(f.Tenant, resource.DefaultTenant), t.Value)
		case t.Field == "known" && t.Op == "=":
			f.Known, f.Unknown = t.Value == "true", t.Value == "false"
			return f.Known || f.Unknown, nil
		default:
			return false, nil
		}
		return true, nil
	})
}

func foundOf(f ledger.Found) FoundCertificate {
	return FoundCertificate{Name: f.Node + "/foundCertificates/" + f.SHA256,
		Node: f.Node, Path: f.Path, Entry: f.Entry, Format: f.Format, SHA256: f.SHA256,
		Subject: f.Subject, Issuer: f.Issuer, Serial: f.Serial, Algorithm: f.Algorithm, NotAfter: f.NotAfter,
		HasPrivateKey: f.HasPrivateKey,
		Mode:          octal(f.Mode), Owner: f.Owner, Known: f.Known, SeenTime: f.SeenTime}
}

func octal(mode uint32) string { return fmt.Sprintf("%04o", mode&0o7777) }

package authorityapi

import (
	"cmp"
	"context"
	"crypto/x509"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Authority is one logical CA.
type Authority struct {
	Name          string                `json:"name"`
	UID           string                `json:"uid"`
	ETag          string                `json:"etag"`
	Revision      uint64                `json:"revision"`
	CreateTime    time.Time             `json:"createTime"`
	UpdateTime    time.Time             `json:"updateTime"`
	Labels        map[string]string     `json:"labels,omitempty"`
	State         string                `json:"state" enum:"active,retired,revoked"`
	DisplayName   string                `json:"displayName,omitempty"`
	Algorithm     string                `json:"algorithm"`
	KeyProtection string                `json:"keyProtection" enum:"hsm,vault,any" doc:"hsm, vault: its keys never leave an HSM, or Vault"`
	Signatures    string                `json:"signatures" enum:"hybrid,classical" doc:"hybrid: a post-quantum key signs beside the classical one"`
	TrustDomain   string                `json:"trustDomain,omitempty" doc:"of all system identities; empty for a tenant's authority"`
	NoKey         bool                  `json:"noKey,omitempty" doc:"CSM holds none of its keys; it signs for CQL ports through its signer"`
	Issuers       []Issuer              `json:"issuers" doc:"the root first"`
	Warnings      []string              `json:"warnings,omitempty" doc:"only in the answer that creates it"`
	UsedBy        []cadeps.AuthorityUse `json:"usedBy,omitempty" doc:"what depends on it; only in the answers of getAuthority and getSystemAuthority"`
}

// Issuer is one certificate that signs.
type Issuer struct {
	Name       string    `json:"name"`
	ETag       string    `json:"etag"`
	Revision   uint64    `json:"revision"`
	CreateTime time.Time `json:"createTime"`
	State      string    `json:"state" enum:"active,retired,revoked" doc:"revoked: it or a CA above it is revoked"`
	Kind       string    `json:"kind" enum:"root,intermediate,issuing,peer"`
	Region     string    `json:"region,omitempty" doc:"with software keys a policy, not a fact: the sealed key is on every controller"`
	PublicID   string    `json:"publicId" doc:"names it in the URLs of its certificate and revocation lists"`
	Parent     string    `json:"parent" doc:"the issuer that signed it; itself for a root"`
	Shards     int       `json:"shards" doc:"of its revocation list"`
	BaseURLs   []string  `json:"baseUrls,omitempty"`
	OCSP       bool      `json:"ocsp" doc:"its certificates name the OCSP responder"`
	Subject    string    `json:"subject"`
	Serial     string    `json:"serial"`
	SHA256     string    `json:"sha256"`
	Algorithm  string    `json:"algorithm"`
	Keys       []Key     `json:"keys" doc:"those with which it signs, the classical one first; none where another system has them"`
	Signatures string    `json:"signatures" enum:"hybrid,classical" doc:"hybrid: a post-quantum key signs beside the classical one"`
	NotBefore  time.Time `json:"notBefore"`
	NotAfter   time.Time `json:"notAfter"`
	PEM        string    `json:"pem"`

	VaultParent string   `json:"vaultParent,omitempty" doc:"the PKI engine of Vault that signed it and renews it"`
	Warnings    []string `json:"warnings,omitempty" doc:"only in the answer that creates it"`
}

// Key is a private key of an issuer.
type Key struct {
	Algorithm string `json:"algorithm"`
	Place     string `json:"place" enum:"hsm,vault,sealed-by-hsm,sealed-by-vault,state" doc:"hsm, vault: the key never leaves them; sealed-by-…: it stands in the state, encrypted by a key that never leaves them; state: encrypted by the keys of the controllers"`
	Shredded  bool   `json:"shredded,omitempty" doc:"the key was destroyed when its tenant was shredded"`
}

func keysOf(i authority.Issuer) []Key {
	out := []Key{}
	for _, p := range i.Places {
		place := cmp.Or(string(p.Holder), "state")
		if p.Sealed {
			place = "sealed-by-" + place
		}
		out = append(out, Key{Algorithm: string(p.Algorithm), Place: place, Shredded: p.Shredded})
	}
	return out
}

func issuerOf(i authority.Issuer) Issuer {
	d := certificate.Describe(i.Certificate)
	return Issuer{VaultParent: i.VaultParent, Keys: keysOf(i), Name: i.Name, ETag: rest.Etag(i.Revision),
		Revision: i.Revision, CreateTime: i.CreateTime, State: string(i.State), Kind: string(i.Kind),
		Region: i.Region, PublicID: i.PublicID, Parent: i.Parent, Shards: i.Shards, BaseURLs: i.BaseURLs, OCSP: i.Responder,
		Subject: d.Subject, Serial: d.Serial,
		SHA256: d.SHA256, Algorithm: d.KeyAlgorithm, Signatures: string(i.Signatures()), NotBefore: d.NotBefore,
		NotAfter: d.NotAfter, PEM: string(certificate.EncodePEM(i.Certificate))}
}

func authorityOf(a authority.Authority) Authority {
	out := Authority{Name: a.Name, ETag: rest.Etag(a.Revision), Revision: a.Revision, CreateTime: a.CreateTime, UpdateTime: a.CreateTime,
		State: string(a.State), DisplayName: a.DisplayName, Algorithm: string(a.Algorithm), TrustDomain: a.TrustDomain,
		KeyProtection: cmp.Or(string(a.KeyProtection), anyProtection),
		Signatures:    string(a.Signatures()), NoKey: a.HasNoKey(), Issuers: []Issuer{}}
	for _, i := range a.Issuers {
		iv := issuerOf(i)
		out.Issuers = append(out.Issuers, iv)
		if i.Kind == authority.Root && out.UID == "" {
			out.UID = iv.SHA256
		}
		if i.CreateTime.After(out.UpdateTime) {
			out.UpdateTime = i.CreateTime
		}
		out.Revision = max(out.Revision, i.Revision)
	}
	out.ETag = rest.Etag(out.Revision)
	return out
}

// AuthorityPath is the path of a certificate authority.
type AuthorityPath struct {
	rest.TenantPath
	Authority string `path:"authority" maxLength:"63"`
}

func (p AuthorityPath) name() string { return resource.Authority(p.Tenant, p.Authority) }

// CreateAuthority asks for an authority with its root.
type CreateAuthority struct {
	ID            string   `json:"id" maxLength:"63" doc:"last segment of its name"`
	DisplayName   string   `json:"displayName,omitempty" maxLength:"256"`
	Algorithm     string   `json:"algorithm,omitempty" maxLength:"16" doc:"default P-384"`
	Validity      string   `json:"validity,omitempty" doc:"time span of the root; default 15 years" example:"131400h"`
	Regions       []string `json:"regions,omitempty" maxItems:"16" doc:"an issuing CA is made for each"`
	KeyProtection string   `json:"keyProtection,omitempty" enum:"hsm,vault,any" doc:"hsm, vault: the keys of the authority never leave an HSM, or Vault, and it never accepts another key; default any"`
	Signatures    string   `json:"signatures,omitempty" enum:"hybrid,classical" doc:"hybrid: a post-quantum key signs beside the classical one; default hybrid, but classical in FIPS mode, under Vault or a CA that is no hybrid root, and with keys in Vault"`
	SecondKey     string   `json:"secondKey,omitempty" maxLength:"16" doc:"post-quantum key of the root: ML-DSA-65 (default) or ML-DSA-87"`
	Parent        string   `json:"parent,omitempty" maxLength:"256" doc:"who signs the issuing CAs, whose root is then the root of the authority: ca:AUTHORITY or ca:AUTHORITY/ISSUER is another authority, with its full name that of another tenant; vault:MOUNT is the PKI engine of Vault at MOUNT, vault:MOUNT/issuer/NAME one of its issuers. Default a root made here"`
	Levels        int      `json:"levels,omitempty" minimum:"0" maximum:"8" doc:"levels of CAs that may stand below the root; default 1, which are the issuing CAs"`
}

// anyProtection stands for keys in an HSM or sealed in the state.
const anyProtection = "any"

func protectionOf(s string) keyring.Protection {
	if s == anyProtection {
		return ""
	}
	return keyring.Protection(s)
}

func (s *api) authority(ctx context.Context, name string) (Authority, error) {
	a, err := s.Authorities.Get(ctx, name)
	if err != nil {
		return Authority{}, err
	}
	return authorityOf(*a), nil
}

func (s *api) authorities() {
	s.Kind("authorities", func(ctx context.Context, name string) (any, error) {
		return s.authority(ctx, name)
	})
	tags := []string{"authorities"}
	const base = "/v1/tenants/{tenant}/authorities"
	list := func(ctx context.Context, l rest.List, tenant string) (*rest.PageOutput[Authority], error) {
		if err := rest.PlainList(l, "authorities"); err != nil {
			return nil, err
		}
		names, err := s.Authorities.Names(ctx)
		names = slices.DeleteFunc(names, func(name string) bool {
			own := resource.Segment(name, "tenants")
			return own != tenant && (tenant != "-" || own == "")
		})
		return rest.ListedByName(ctx, s.API, l, names, err, authorityOf, func(page []string) ([]authority.Authority, error) {
			return s.Authorities.Named(ctx, page)
		})
	}
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listAuthorities", Method: http.MethodGet,
		Path: base, Tags: tags, Summary: "List a tenant's authorities"})), "authority:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[Authority], error) {
			return list(ctx, in.List, in.Tenant)
		})
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listSystemAuthorities", Method: http.MethodGet,
		Path: "/v1/system/authorities", Tags: tags, Summary: "List the CA for identities of controllers, agents and administrators"}),
		"authority:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Authority], error) {
			return list(ctx, in.List, "")
		})
	one := func(ctx context.Context, name string) (*rest.One[Authority], error) {
		a, err := s.authority(ctx, name)
		return &rest.One[Authority]{ETag: a.ETag, Body: a}, err
	}
	rest.Handle(s.API, huma.Operation{OperationID: "getAuthority", Method: http.MethodGet, Path: base + "/{authority}",
		Tags: tags, Summary: "Get an authority with its issuers"}, "authority:get",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Read
		}) (*rest.One[Authority], error) {
			out, err := one(ctx, in.name())
			if err == nil {
				out.Body.UsedBy, err = s.UsedBy.Visible(ctx, in.name())
			}
			return out, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getSystemAuthority", Method: http.MethodGet,
		Path: "/v1/system/authorities/{authority}", Tags: tags, Summary: "Get the system authority"}, "authority:get",
		func(ctx context.Context, in *struct {
			Authority string `path:"authority" maxLength:"63"`
			rest.Read
		}) (*rest.One[Authority], error) {
			out, err := one(ctx, "system/authorities/"+in.Authority)
			if err == nil {
				out.Body.UsedBy, err = s.UsedBy.Visible(ctx, out.Body.Name)
			}
			return out, err
		})
	s.createAuthority(base, tags)
	s.updateAuthority(base, tags)
	s.issuers(base, tags)
	s.crls(base, tags)
	s.chains(base, tags)
	s.exporting(base, tags)
	s.external(base, tags)
	s.certifying(base, tags)
	s.cross(base, tags)
	s.renewals(base, tags)
	s.importing(base, tags)
}

func (s *api) issuers(base string, tags []string) {
	s.Kind("issuers", func(ctx context.Context, name string) (any, error) {
		i, err := s.Authorities.Issuer(ctx, name)
		if err != nil {
			return nil, err
		}
		return issuerOf(*i), nil
	})
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listIssuers", Method: http.MethodGet, Path: base + "/{authority}/issuers",
		Tags: tags, Summary: "List the issuers of an authority, the root first"}), "issuer:list",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.List
		}) (*rest.PageOutput[Issuer], error) {
			if err := rest.PlainList(in.List, "issuers"); err != nil {
				return nil, err
			}
			a, err := s.Authorities.Get(ctx, in.name())
			if err != nil {
				return nil, err
			}
			return rest.ListedInOrder(ctx, s.API, in.List, a.Issuers, issuerOf)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getIssuer", Method: http.MethodGet, Path: base + "/{authority}/issuers/{issuer}",
		Tags: tags, Summary: "Get an issuer"}, "issuer:list", s.getIssuer)
	rest.Handle(s.API, huma.Operation{OperationID: "createIssuer", Method: http.MethodPost,
		Path: base + "/{authority}/issuers", Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Create an issuing CA for a region"}, "issuer:create",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body struct {
				Region string `json:"region" maxLength:"63"`
				Parent string `json:"parent,omitempty" maxLength:"256" doc:"who signs it: ca:AUTHORITY is another authority, vault:MOUNT or vault:MOUNT/issuer/NAME a PKI engine of Vault; default the root of the authority, or the engine that signed its last issuing CA"`
			}
		}) (*rest.One[Issuer], error) {
			create := func() (*authority.Issuer, error) {
				return s.Authorities.CreateIssuer(ctx, in.name(), in.Body.Region, rest.Actor(ctx))
			}
			check := func() error {
				_, _, err := s.Authorities.CheckIssuer(ctx, in.name(), in.Body.Region)
				return err
			}
			if a, err := s.Authorities.Get(ctx, in.name()); err == nil { // else the check reports it
				in.Body.Parent = cmp.Or(in.Body.Parent, a.VaultParent())
			}
			var warnings []string
			if in.Body.Parent != "" {
				create = func() (i *authority.Issuer, err error) {
					o := authority.RequestOptions{Region: in.Body.Region, Actor: rest.Actor(ctx)}
					i, warnings, err = s.issueUnder(ctx, in.Body.Parent, in.name(), o)
					return i, err
				}
				check = func() error {
					if _, err := s.checkParent(ctx, in.Body.Parent, in.name(), ""); err != nil {
						return err
					}
					_, _, err := s.Authorities.CheckRequest(ctx, in.name(), in.Body.Region, "")
					return err
				}
			}
			s.warnOfRegions(ctx, in.Body.Region)
			if in.ValidateOnly {
				return &rest.One[Issuer]{}, check()
			}
			i, err := create()
			if err != nil {
				return nil, err
			}
			out := issuerOf(*i)
			out.Warnings = warnings
			return &rest.One[Issuer]{ETag: out.ETag, Body: out}, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "retireIssuer", Method: http.MethodPost,
		Path: base + "/{authority}/issuers/{issuer}:retire", Tags: tags,
		Summary: "Retire an issuer: it signs revocation lists only"}, "issuer:retire",
		func(ctx context.Context, in *struct {
			AuthorityPath
			Issuer string `path:"issuer" maxLength:"63"`
			rest.Created
			Body rest.ReasonBody
		}) (*rest.One[Issuer], error) {
			name := resource.Issuer(in.name(), in.Issuer)
			if err := rest.Effect(s.Authorities.SetState(ctx, name, authority.Retired, rest.Actor(ctx), in.Body.Reason)); err != nil {
				return nil, err
			}
			return s.oneIssuer(ctx, name)
		})
}

func (s *api) getIssuer(ctx context.Context, in *struct {
	AuthorityPath
	Issuer string `path:"issuer" maxLength:"63"`
	rest.Read
}) (*rest.One[Issuer], error) {
	return s.oneIssuer(ctx, resource.Issuer(in.name(), in.Issuer))
}

func (s *api) oneIssuer(ctx context.Context, name string) (*rest.One[Issuer], error) {
	i, err := s.Authorities.Issuer(ctx, name)
	if err != nil {
		return nil, err
	}
	out := issuerOf(*i)
	return &rest.One[Issuer]{ETag: out.ETag, Body: out}, nil
}

// pemOutput is a bare PEM document.
type pemOutput struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

// chains serves in PEM the chain that a server sends after its leaf, and the anchors that clients need.
func (s *api) chains(base string, tags []string) {
	pem := map[string]*huma.Response{"200": {Description: "PEM",
		Content: map[string]*huma.MediaType{"application/x-pem-file": {Schema: &huma.Schema{Type: "string"}}}}}
	out := func(certs []*x509.Certificate, err error) (*pemOutput, error) {
		return &pemOutput{ContentType: "application/x-pem-file", Body: certificate.EncodePEM(certs...)}, err
	}
	rest.Handle(s.API, huma.Operation{OperationID: "getAnchors", Method: http.MethodGet, Path: base + "/{authority}:anchors",
		Tags: tags, Summary: "Get the trust anchors of an authority as PEM", Responses: pem}, "authority:get",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Read
		}) (*pemOutput, error) {
			return out(s.Authorities.Anchors(ctx, in.name()))
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getChain", Method: http.MethodGet, Path: base + "/{authority}:chain", Tags: tags,
		Summary: "Get the issuing CAs and the root of an authority as PEM", Responses: pem}, "authority:get",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Read
			Region string `query:"region" maxLength:"63" doc:"only the issuer that signs for this region"`
		}) (*pemOutput, error) {
			return out(s.chain(ctx, in.name(), in.Region))
		})
}

func (s *api) chain(ctx context.Context, name, region string) ([]*x509.Certificate, error) {
	a, err := s.Authorities.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	if region != "" {
		i, err := s.Authorities.IssuerFor(ctx, name, region)
		if err != nil {
			return nil, err
		}
		chain, err := s.Authorities.Chain(ctx, i)
		if err != nil {
			return nil, err
		}
		anchors, err := s.Authorities.Anchors(ctx, name)
		return append(chain, anchors...), err
	}
	var issuing, roots []*x509.Certificate
	for _, i := range a.Issuers {
		if i.Kind == authority.Root {
			roots = append(roots, i.Certificate)
		} else if i.State == authority.Active && i.Kind != authority.Peer {
			issuing = append(issuing, i.Certificate)
		}
	}
	return append(issuing, roots...), nil
}

package authorityapi

import (
	"context"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// CrossCertificate is one that a CA elsewhere signed for a CA of ours.
type CrossCertificate struct {
	Name       string    `json:"name"`
	Revision   uint64    `json:"revision"`
	CreateTime time.Time `json:"createTime"`
	Subject    string    `json:"subject" doc:"the CA of this authority"`
	Issuer     string    `json:"issuer" doc:"the CA elsewhere"`
	SHA256     string    `json:"sha256"`
	NotAfter   time.Time `json:"notAfter"`
	Chain      string    `json:"chain" doc:"PEM: the cross-certificate and the CAs above it, without the root: what a server sends after its own CAs"`
	ServeTime  time.Time `json:"serveTime,omitzero" doc:"when it was chosen for Cassandra nodes; they get the latest unexpired choice"`
	WeakKeys   string    `json:"weakKeys,omitempty" doc:"the keys of its chain that are below CSM's minimum"`
}

func crossOf(x authority.CrossCertificate) CrossCertificate {
	d := certificate.Describe(x.Chain[0])
	return CrossCertificate{Name: x.Name, Revision: x.Revision, CreateTime: x.CreateTime, Subject: d.Subject,
		Issuer: d.Issuer, SHA256: d.SHA256, NotAfter: d.NotAfter, ServeTime: x.ServeTime, WeakKeys: x.WeakKeys(),
		Chain: string(certificate.EncodePEM(x.Sent()...))}
}

// cross are the routes of cross-certificates that CAs elsewhere signed for ours.
func (s *api) cross(base string, tags []string) {
	base += "/{authority}/crossCertificates"
	rest.Handle(s.API, huma.Operation{OperationID: "listCrossCertificates", Method: http.MethodGet, Path: base, Tags: tags,
		Summary: "List the cross-certificates that external CAs signed for an authority"}, "authority:get",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.List
		}) (*rest.PageOutput[CrossCertificate], error) {
			if err := rest.PlainList(in.List, "cross-certificates"); err != nil {
				return nil, err
			}
			all, err := s.Authorities.Cross(ctx, in.name())
			return rest.Listed(ctx, s.API, in.List, all, err, crossOf, func(x authority.CrossCertificate) string { return x.Name })
		})
	rest.Handle(s.API, huma.Operation{OperationID: "addCrossCertificate", Method: http.MethodPost, Path: base, Tags: tags,
		DefaultStatus: http.StatusCreated,
		Summary:       "Keep a cross-certificate that an external CA signed for a CA of the authority"}, "issuer:create",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body struct {
				Chain     string `json:"chain" maxLength:"65536" doc:"PEM, or PKCS#7 in PEM or base64: the cross-certificate, what is above it, and the root, in any order"`
				Serve     bool   `json:"serve,omitempty" doc:"Cassandra nodes send it from their next renewal on; no truststore changes"`
				AllowWeak bool   `json:"allowWeak,omitempty" doc:"with serve and a reason: accept P-256, and RSA from 2048 bits"`
			}
		}) (*rest.One[CrossCertificate], error) {
			certs, err := certificate.ReadCertificates([]byte(in.Body.Chain))
			if err != nil {
				return nil, err
			}
			x, err := s.addCross(ctx, in.name(), certs, in.Body.Serve, in.Body.AllowWeak)
			if err = rest.Effect(err); err != nil {
				return nil, err
			}
			return &rest.One[CrossCertificate]{Body: crossOf(*x)}, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "removeCrossCertificate", Method: http.MethodPost,
		Path: base + "/{sha256}:remove", Tags: tags, Summary: "Remove a cross-certificate that an external CA signed"}, "issuer:create",
		func(ctx context.Context, in *struct {
			AuthorityPath
			SHA256 string `path:"sha256" maxLength:"64"`
			rest.Created
			Body rest.Why
		}) (*struct{}, error) {
			sum, err := hex.DecodeString(in.SHA256)
			if err != nil {
				return nil, fault.New(fault.Invalid, "bad-sha256", "%.64q is no SHA-256 in hex", in.SHA256)
			}
			return nil, rest.Effect(s.Authorities.RemoveCross(ctx, in.name(), sum, rest.Actor(ctx), in.Body.Reason))
		})
}

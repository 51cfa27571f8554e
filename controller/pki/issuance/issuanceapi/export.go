package issuanceapi

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ExportBody says what file is wanted. Files with a private key are made by csm, where the key is.
type ExportBody struct {
	Format   string `json:"format,omitempty" enum:"pem,der,pkcs7,truststore,truststore-jks" doc:"default pem. truststore is PKCS#12"`
	Root     bool   `json:"root,omitempty" doc:"the root too, at the end of the chain"`
	Password string `json:"password,omitempty" maxLength:"128" doc:"of a truststore: 6 or more characters of ASCII"`
	Alias    string `json:"alias,omitempty" maxLength:"128" doc:"name of the first entry in a truststore"`
}

// ExportedFile is a file of certificates.
type ExportedFile struct {
	ContentType string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition"`
	Body        []byte
}

// fileKinds are the media types of files, with the ending that their readers expect.
var fileKinds = map[keystore.FileFormat][2]string{
	keystore.FilePEM: {"application/x-pem-file", "pem"}, keystore.FileDER: {"application/pkix-cert", "cer"},
	keystore.FilePKCS7:      {"application/x-pkcs7-certificates", "p7b"},
	keystore.FileTruststore: {"application/x-pkcs12", "p12"}, keystore.FileTruststoreJKS: {"application/x-java-keystore", "jks"},
}

// File writes certificates as the body wants them.
func (b ExportBody) File(name string, certs []*x509.Certificate) (*ExportedFile, error) {
	f, err := keystore.ParseFileFormat(b.Format)
	if err != nil {
		return nil, err
	}
	if f.HasPassword() {
		if err := keystore.CheckFilePassword([]byte(b.Password)); err != nil {
			return nil, err
		}
	}
	data, err := keystore.Contents{Certificates: certs, Password: []byte(b.Password), Alias: b.Alias}.Encode(f)
	return &ExportedFile{ContentType: fileKinds[f][0],
		Disposition: fmt.Sprintf("attachment; filename=%q", name+"."+fileKinds[f][1]), Body: data}, err
}

// ExportAnswer describes the answer in the OpenAPI document.
func ExportAnswer() map[string]*huma.Response {
	content := map[string]*huma.MediaType{}
	for _, k := range fileKinds {
		content[k[0]] = &huma.MediaType{Schema: &huma.Schema{Type: "string", Format: "binary"}}
	}
	return map[string]*huma.Response{"200": {Description: "the file", Content: content}}
}

func (s *api) exporting() {
	rest.Handle(s.API, rest.WorksWithoutQuorum(rest.Filtered(huma.Operation{OperationID: "exportCertificate", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/certificates/{certificate}:export", Tags: []string{"certificates"},
		Summary:     "Get a certificate with its chain, or a truststore with its anchors, as a file",
		Description: "A truststore holds what a program must trust to accept the certificate. `csm certificate export` also makes keystores, from a private key on the user's machine.",
		Responses:   ExportAnswer()})),
		"certificate:get",
		func(ctx context.Context, in *struct {
			CertificatePath
			Body ExportBody
		}) (*ExportedFile, error) {
			if err := s.authorizeCertificate(ctx, "certificate:get", in.name()); err != nil {
				return nil, err
			}
			certs, err := s.exported(ctx, in.name(), in.Body)
			if err != nil {
				return nil, err
			}
			return in.Body.File(in.Certificate[:16], certs)
		})
}

// issued reads a certificate. One that is not known here may have been issued by another controller a moment ago, so
// this one catches up first.
func (s *api) issued(ctx context.Context, name string) (*ledger.Certificate, error) {
	c, err := s.Ledger.Get(ctx, name)
	if !fault.Is(err, fault.NotFound) {
		return c, err
	}
	rest.RequestOf(ctx).Leave()
	if late := s.Quorum.Linearize(ctx); late != nil {
		return nil, late
	}
	return s.Ledger.Get(ctx, name)
}

// exported are the certificates of an export: a chain, or anchors.
func (s *api) exported(ctx context.Context, name string, b ExportBody) ([]*x509.Certificate, error) {
	c, err := s.issued(ctx, name)
	if err != nil {
		return nil, err
	}
	if c.Withheld {
		return nil, fault.New(fault.Refused, "certificate-withheld", "the content of this certificate was shredded or lost").
			Do("issue a new one; this one can still be revoked")
	}
	leaf, err := certificate.Parse(c.DER)
	if err != nil {
		return nil, err
	}
	anchors, err := s.Authorities.Anchors(ctx, resource.Parent(c.Issuer))
	if err != nil || keystore.FileFormat(b.Format).Trusts() {
		return anchors, err
	}
	issuer, err := s.Authorities.Issuer(ctx, c.Issuer)
	if err != nil {
		return nil, err
	}
	above, err := s.Authorities.Chain(ctx, issuer)
	if err != nil || !b.Root {
		return append([]*x509.Certificate{leaf}, above...), err
	}
	chain := append([]*x509.Certificate{leaf}, above...)
	i := slices.IndexFunc(anchors, func(a *x509.Certificate) bool { return certificate.SignedBy(chain[len(chain)-1], a) })
	if i < 0 {
		return nil, fault.New(fault.NotFound, "no-root", "the root of this certificate has expired").Do("export it without the root")
	}
	return append(chain, anchors[i]), nil
}

package authorityapi

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// ImportAuthority is a CA that signed elsewhere, with its private key.
type ImportAuthority struct {
	Key    []byte `json:"key,omitempty" maxLength:"16384" doc:"private key of the CA: PKCS#8, not encrypted, in base64. It is sealed in the keyring, and never shown again."`
	KeyURI string `json:"keyUri,omitempty" maxLength:"2048" doc:"instead of key: PKCS#11 URI (RFC 7512) of the private key in an HSM of a controller. The key stays there."`
	Chain  string `json:"chain" maxLength:"65536" doc:"PEM: the certificate of the CA and all above it, in any order"`
	Region string `json:"region,omitempty" maxLength:"63" doc:"region for which an issuing CA signs; under a root, an issuing CA is made for it"`
	CRL    []byte `json:"crl,omitempty" maxLength:"131072" doc:"newest complete revocation list of the CA: DER in base64. The lists of CSM keep its entries."`
	Reason string `json:"reason,omitempty" maxLength:"1024" doc:"for the audit entry"`
}

// Redacted implements rest.Redactor. The chain identifies the key, whose URI may hold a PIN. A list may be too large to store.
func (in ImportAuthority) Redacted() any {
	out := map[string]any{"chain": in.Chain, "region": in.Region, "reason": in.Reason, "keyInHsm": in.KeyURI != ""}
	if len(in.CRL) > 0 {
		out["crlSha256"] = fmt.Sprintf("%x", sha256.Sum256(in.CRL))
	}
	return out
}

// keyAndChain reads the certificates of an import and its key, or finds the key in an HSM.
func (s *api) keyAndChain(ctx context.Context, name string, in ImportAuthority) (key crypto.Signer, chain []*x509.Certificate, err error) {
	if (len(in.Key) == 0) == (in.KeyURI == "") {
		return nil, nil, fault.New(fault.Invalid, "bad-key", "an import needs either key or keyUri").Do("send one of them")
	}
	if in.KeyURI != "" { // all tenants share the HSMs, which may hold keys that CSM does not know
		if err := rest.Authorize(ctx, "authority:create", "system/tokens"); err != nil {
			return nil, nil, err
		}
	} else {
		if key, err = certificate.ParseKey(in.Key); err != nil {
			// What the parser says of a key is not repeated.
			return nil, nil, fault.New(fault.Invalid, "bad-key", "the private key cannot be read").
				Do("send an unencrypted PKCS#8 key, as `csm ca import` does")
		}
	}
	if chain, err = certificate.ReadCertificates([]byte(in.Chain)); err == nil && key == nil {
		key, err = s.Authorities.FindKey(ctx, name, in.KeyURI, chain, rest.Actor(ctx))
	}
	return key, chain, err
}

func (s *api) importing(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "importAuthority", Method: http.MethodPost,
		Path: base + "/{authority}:import", Tags: tags,
		Summary: "Import a CA with its private key, and sign with it from now on"}, "authority:create",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body ImportAuthority
		}) (*rest.One[Issuer], error) {
			if !in.ValidateOnly { // the real run of an approved request follows its dry run, with the same body
				defer clear(in.Body.Key)
			}
			taken := authority.Import{Region: in.Body.Region, Actor: rest.Actor(ctx),
				Reason: cmp.Or(in.Body.Reason, "an existing CA is imported")}
			var err error
			if taken.Key, taken.Chain, err = s.keyAndChain(ctx, in.name(), in.Body); err != nil {
				return nil, err
			}
			if len(in.Body.CRL) > 0 {
				if taken.Revoked, err = x509.ParseRevocationList(in.Body.CRL); err != nil {
					return nil, fault.New(fault.Invalid, "bad-crl", "the revocation list cannot be read").
						Do("give the newest list of this CA, in DER")
				}
			}
			if in.ValidateOnly {
				return &rest.One[Issuer]{}, s.Authorities.CheckImport(ctx, in.name(), taken)
			}
			i, err := s.Authorities.Import(ctx, in.name(), taken)
			if err != nil {
				return nil, err
			}
			out := issuerOf(*i)
			return &rest.One[Issuer]{ETag: out.ETag, Body: out}, nil
		})
}

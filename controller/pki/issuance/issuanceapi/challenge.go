package issuanceapi

import (
	"context"
	"encoding/pem"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// KeyChallenge is answered by the holder of a private key of ML-KEM.
type KeyChallenge struct {
	Ciphertext []byte    `json:"ciphertext" doc:"carries a secret to the holder of the private key (FIPS 203): openssl pkeyutl -decap"`
	Challenge  []byte    `json:"challenge" doc:"the answer is the HMAC-SHA256 of these bytes, under the secret. Send both to :issue"`
	ExpireTime time.Time `json:"expireTime"`
}

func (s *api) challenging() {
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "challengeKey", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/certificates:challengeKey", Tags: []string{"certificates"},
		Summary:     "Ask for a proof that you have a private key of ML-KEM, which cannot sign a CSR",
		Description: "Changes nothing. Any controller takes the answer, with :issue."}), "certificate:issue",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			Body struct {
				PublicKey string `json:"publicKey" minLength:"1" maxLength:"8192" doc:"PEM"`
			}
		}) (*rest.Body[KeyChallenge], error) {
			if _, err := s.ownApplications(ctx, in.Tenant); err != nil {
				return nil, err
			}
			key, err := receiver(in.Body.PublicKey)
			if err != nil {
				return nil, err
			}
			c, err := s.challenges.Pose(ctx, in.Tenant, key)
			if err != nil {
				return nil, err
			}
			return &rest.Body[KeyChallenge]{Body: KeyChallenge{c.Ciphertext, c.Token, c.Expires}}, nil
		})
}

// receiver is the SubjectPublicKeyInfo of a key in PEM.
func receiver(text string) ([]byte, error) {
	b, _ := pem.Decode([]byte(text))
	if b == nil || b.Type != "PUBLIC KEY" {
		return nil, fault.New(fault.Invalid, "bad-key", "publicKey holds no public key in PEM").Do("openssl pkey -in KEY -pubout")
	}
	return b.Bytes, nil
}

package issuanceapi

import (
	"context"
	"crypto"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys/cms"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// CertificateKey says what became of a private key that a controller made.
type CertificateKey struct {
	Name        string    `json:"name"`
	State       string    `json:"state" enum:"waiting,taken,expired,deleted"`
	Certificate string    `json:"certificate,omitempty" doc:"name of the certificate"`
	Algorithm   string    `json:"algorithm"`
	Actor       string    `json:"actor" doc:"who asked for it"`
	CreateTime  time.Time `json:"createTime"`
	ExpireTime  time.Time `json:"expireTime" doc:"when it is deleted if it is not taken"`
	TakenBy     string    `json:"takenBy,omitempty"`
	TakeTime    time.Time `json:"takeTime,omitzero"`
	DeletedBy   string    `json:"deletedBy,omitempty"`
	DeleteTime  time.Time `json:"deleteTime,omitzero"`
}

// TakeKeyBody says how the key is to leave.
type TakeKeyBody struct {
	Recipient string `json:"recipient,omitempty" maxLength:"65536" doc:"certificate or public key, PEM: the answer holds the private key encrypted for its holder, and only that holder can read it"`
	Keystore  bool   `json:"keystore,omitempty" doc:"return the key and its chain as a PKCS#12 keystore, with a new password"`
}

// TakenKey is a private key on its way out.
type TakenKey struct {
	Certificate      string    `json:"certificate" doc:"name of the certificate"`
	PrivateKey       string    `json:"privateKey,omitempty" doc:"PKCS#8, PEM; empty with a recipient"`
	EncryptedKey     string    `json:"encryptedKey,omitempty" doc:"with a recipient: the PEM text of the private key as CMS EnvelopedData, PEM. openssl cms -decrypt -inform PEM opens it"`
	Keystore         []byte    `json:"keystore,omitempty" doc:"with keystore: the PKCS#12 file, in place of privateKey"`
	KeystorePassword string    `json:"keystorePassword,omitempty"`
	RepeatUntil      time.Time `json:"repeatUntil" doc:"until then the same person may ask again, in case this answer is lost; :discardKey ends it"`
}

// prepareEvery is also the time for which a controller that starts is left alone.
const prepareEvery = 15 * time.Second

// keyLoops keep keys ready, and delete those whose time is over.
func (d Deps) keyLoops() []feature.Loop {
	return []feature.Loop{
		{Name: "prepare private keys", AfterRestore: feature.Local, Every: prepareEvery, Wake: []string{serverkeys.Offered},
			Run: func(ctx context.Context) error { return d.Handout.Prepare(ctx) }},
		{Name: "delete private keys that were taken or whose time is over", AfterRestore: feature.Local, Leader: true, Every: time.Minute,
			Run: func(ctx context.Context) error { return d.Handout.Expire(ctx) }},
	}
}

// requestWithServerKey generates a key and a CSR for a request without one, and stores the key for download. It first
// checks the request with a throwaway key, so that a refused request stores nothing. With try, it stops there.
func (s *api) requestWithServerKey(ctx context.Context, tenant string, b *IssueBody, try bool) error {
	given := 0
	for _, v := range []string{b.CSR, b.ServerKey, b.PublicKey} {
		if v != "" {
			given++
		}
	}
	if given != 1 {
		return fault.New(fault.Invalid, "bad-csr", "the request needs one of csr, serverKey and publicKey").
			Do("send a certificate request, or name the kind of key that the controller shall make")
	}
	if b.ServerKey == "" {
		return nil
	}
	trial, err := algorithm.Generate(algorithm.Default, rand.Reader)
	if err != nil {
		return err
	}
	if err := b.requestFor(trial); err != nil || try {
		return err
	}
	req, err := s.issueRequest(ctx, tenant, *b)
	if err != nil {
		return err
	}
	req.RequestID = "" // it belongs to the key that follows
	if _, err := s.Issuance.Validate(ctx, req); err != nil {
		return err
	}
	q := rest.RequestOf(ctx)
	q.Leave()
	if q.Idempotency != "" { // another controller may have made the key, whose answer was lost
		if err := s.Quorum.CatchUp(ctx); err != nil {
			return err
		}
	}
	key, err := s.Handout.Offer(ctx, tenant, algorithm.Key(b.ServerKey), q.Idempotency, q.Caller.Actor)
	if err != nil {
		return err
	}
	return b.requestFor(key)
}

// requestFor asks for a certificate of this key. The names stand beside the request.
func (b *IssueBody) requestFor(key crypto.Signer) error {
	der, err := certificate.NewRequest(key, certificate.Names{})
	b.CSR = string(certificate.EncodeRequest(der))
	return err
}

func (s *api) waitingKey(tenant string, c Certificate, alg string) *CertificateKey {
	now := s.Clock.Now().UTC()
	return &CertificateKey{Name: ledger.KeyName(tenant, c.KeySHA256), State: string(serverkeys.Waiting),
		Certificate: c.Name, Algorithm: alg, Actor: c.Actor, CreateTime: now, ExpireTime: now.Add(serverkeys.KeepFor)}
}

func (s *api) certificateKeyOf(k serverkeys.Key) CertificateKey {
	return CertificateKey{Name: k.Name, State: string(k.State(s.Clock.Now())), Algorithm: k.Algorithm, Actor: k.Actor,
		CreateTime: k.CreateTime, ExpireTime: k.ExpireTime,
		TakenBy: k.TakenBy, TakeTime: k.TakeTime, DeletedBy: k.DeletedBy, DeleteTime: k.DeleteTime}
}

// certificateKey reads a key and finds its certificate; there is none when issuing it failed.
func (s *api) certificateKey(ctx context.Context, tenant, id string) (*rest.Body[CertificateKey], error) {
	k, err := s.Handout.Get(ctx, tenant, id)
	if err != nil {
		return nil, err
	}
	out := &rest.Body[CertificateKey]{Body: s.certificateKeyOf(k)}
	return out, s.nameCertificate(ctx, &out.Body)
}

func (s *api) nameCertificate(ctx context.Context, k *CertificateKey) error {
	cs, _, err := s.Ledger.List(ledger.OptionalBodies(ctx),
		ledger.Filter{Tenant: resource.Segment(k.Name, "tenants"), Key: resource.Last(k.Name)}, ledger.Page{Size: 1})
	if err == nil && len(cs) > 0 {
		k.Certificate = cs[0].Name
	}
	return err
}

func (s *api) serverKeys() {
	const keys, certificate = "/v1/tenants/{tenant}/certificateKeys", "/v1/tenants/{tenant}/certificates/{certificate}"
	tags := []string{"certificates"}
	s.Kind("certificateKeys", func(ctx context.Context, name string) (any, error) {
		k, err := s.Handout.Get(ctx, resource.Segment(name, "tenants"), resource.Last(name))
		if err != nil {
			return nil, err
		}
		return s.certificateKeyOf(k), nil
	})
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listCertificateKeys", Method: http.MethodGet,
		Path: keys, Tags: tags,
		Summary: "List the private keys that controllers made and still have"})), "certificateKey:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[CertificateKey], error) {
			if err := rest.PlainList(in.List, "private keys"); err != nil {
				return nil, err
			}
			all, err := s.Handout.Present(ctx, anyOf(in.Tenant))
			out, err := rest.Listed(ctx, s.API, in.List, all, err, s.certificateKeyOf, func(k serverkeys.Key) string { return k.Name })
			if err != nil {
				return nil, err
			}
			for i := range out.Body.Items {
				if err := s.nameCertificate(ctx, &out.Body.Items[i]); err != nil {
					return nil, err
				}
			}
			return out, nil
		})
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "getCertificateKey", Method: http.MethodGet,
		Path: keys + "/{key}", Tags: tags,
		Summary: "Tell what became of a private key that a controller made"}), "certificateKey:get",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			Key string `path:"key" pattern:"^[0-9a-f]{64}$" doc:"SHA-256 of the public key in hex: keySha256 of the certificate"`
			rest.Read
		}) (*rest.Body[CertificateKey], error) {
			if err := rest.Authorize(ctx, "certificateKey:get", ledger.KeyName(in.Tenant, in.Key)); err != nil {
				return nil, err
			}
			return s.certificateKey(ctx, in.Tenant, in.Key)
		})
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "takeCertificateKey", Method: http.MethodPost,
		Path: certificate + ":takeKey", Tags: tags,
		Summary: "Take the private key that a controller made for a certificate, once",
		Description: "The first person with the permission gets it. Until repeatUntil, or until :discardKey, the same person may ask again, in case the answer was lost. " +
			"Then the key is deleted, and later requests are told who took it and when."}), "certificateKey:take",
		func(ctx context.Context, in *struct {
			CertificatePath
			rest.Created
			Body TakeKeyBody
		}) (*rest.Body[TakenKey], error) {
			out, err := s.takeKey(ctx, in.CertificatePath, in.Body)
			if err != nil {
				return nil, err
			}
			return &rest.Body[TakenKey]{Body: *out}, nil
		})
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "discardCertificateKey", Method: http.MethodPost,
		Path: certificate + ":discardKey", Tags: tags,
		Summary:     "Delete the private key that a controller made for a certificate",
		Description: "Call it when the key is stored where it is used, or not needed. A key that another person took is deleted by itself."}),
		"certificateKey:take",
		func(ctx context.Context, in *struct {
			CertificatePath
			rest.Created
		}) (*rest.Body[CertificateKey], error) {
			o, err := s.keyOrder(ctx, in.CertificatePath, "")
			if err != nil {
				return nil, err
			}
			if err := s.Handout.Discard(ctx, o); err != nil {
				return nil, err
			}
			_ = s.Quorum.CatchUp(ctx)
			return s.certificateKey(ctx, in.Tenant, o.KeySHA256)
		})
}

// maxReason is the longest reason of an audit entry, in bytes.
const maxReason = 1024

// keyOrder is about the key of a certificate. The audit entry names the certificate, how the key leaves, and the caller's reason.
func (s *api) keyOrder(ctx context.Context, in CertificatePath, how string) (serverkeys.Order, error) {
	if err := s.authorizeCertificate(ctx, "certificateKey:take", in.name()); err != nil {
		return serverkeys.Order{}, err
	}
	c, err := s.issued(ctx, in.name())
	if err != nil {
		return serverkeys.Order{}, err
	}
	why := "private key of " + c.Subject + how
	if r := rest.RequestOf(ctx).Reason; r != "" {
		why += ": " + r
	}
	why = clip.Bytes(why, maxReason)
	return serverkeys.Order{Tenant: in.Tenant, KeySHA256: c.KeySHA256, CertificateSHA256: in.Certificate,
		Actor: rest.Actor(ctx), Reason: why}, nil
}

func (s *api) takeKey(ctx context.Context, in CertificatePath, b TakeKeyBody) (*TakenKey, error) {
	how := ""
	var to *cms.Recipient
	if b.Recipient != "" && b.Keystore {
		return nil, fault.New(fault.Invalid, "bad-request", "a keystore cannot be encrypted for a recipient").
			Do("send either recipient or keystore")
	}
	if b.Recipient != "" {
		var err error
		if to, err = cms.ParseRecipient([]byte(b.Recipient), s.Clock.Now()); err != nil {
			return nil, err
		}
		how = fmt.Sprintf(", encrypted for %.300s", to)
	}
	o, err := s.keyOrder(ctx, in, how)
	if err != nil {
		return nil, err
	}
	der, again, err := s.Handout.Take(ctx, o)
	if err != nil {
		return nil, err
	}
	defer der.Zero()
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der.Reveal()})
	defer clear(text)
	out := &TakenKey{Certificate: in.name(), RepeatUntil: again.UTC()}
	if b.Keystore {
		return out, s.packKeystore(ctx, out, der.Reveal())
	}
	if to == nil {
		out.PrivateKey = string(text)
		return out, nil
	}
	sealed, err := to.Seal(text)
	out.EncryptedKey = string(sealed)
	return out, err
}

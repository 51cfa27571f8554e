package endpoint

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"io"
	"mime"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Account keys need not meet the floor of certificates, which would lock out every client as it is shipped.
const minRSABits, maxRSABits = 2048, 8192

var (
	accountAlgorithms = []jose.SignatureAlgorithm{jose.RS256, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA}
	macAlgorithms     = []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}
)

// signer is a set of the ways in which a request can name its key (RFC 8555, 6.2).
type signer int

const (
	byAccount signer = 1 << iota
	byKey
)

// message is a JWS whose signature is not yet verified.
type message struct {
	Alg             jose.SignatureAlgorithm
	Nonce, URL, Kid string
	JWK, Crit, B64  json.RawMessage

	jws *jose.JSONWebSignature
}

// parseMessage accepts only the flattened serialization, without unprotected headers or extensions.
func parseMessage(body []byte, algorithms []jose.SignatureAlgorithm) (*message, error) {
	var flat struct{ Protected, Payload, Signature string }
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	if decoder.Decode(&flat) != nil {
		return nil, malformed("the request is not a JWS with exactly the fields protected, payload and signature")
	}
	m := &message{}
	header, err := base64.RawURLEncoding.DecodeString(flat.Protected)
	if err != nil || json.Unmarshal(header, m) != nil || m.Crit != nil || m.B64 != nil {
		return nil, malformed("the protected header is not JSON in base64url, or uses an extension")
	}
	if !slices.Contains(algorithms, m.Alg) {
		return nil, badRequest("badSignatureAlgorithm", "the signature algorithm %.20q is not one of %v", m.Alg, algorithms)
	}
	if m.jws, err = jose.ParseSignedCompact(flat.Protected+"."+flat.Payload+"."+flat.Signature, algorithms); err != nil {
		return nil, malformed("the JWS cannot be read: %.200s", err.Error())
	}
	return m, nil
}

// accountKey is a public key that may sign requests.
type accountKey struct {
	jose.JSONWebKey
	thumbprint string
}

func parseKey(jwk []byte) (k accountKey, err error) {
	bad := badRequest("badPublicKey", "the key is not a public key of RSA with 2048 to 8192 bits, P-256, P-384, P-521 or Ed25519")
	if k.UnmarshalJSON(jwk) != nil || !k.IsPublic() || !k.Valid() {
		return k, bad
	}
	if r, ok := k.Key.(*rsa.PublicKey); ok && (r.N.BitLen() < minRSABits || r.N.BitLen() > maxRSABits) {
		return k, bad
	}
	sum, err := k.Thumbprint(crypto.SHA256)
	k.thumbprint = base64.RawURLEncoding.EncodeToString(sum)
	return k, err
}

// stored returns the key without its optional members.
func (k accountKey) stored() (*clusterv1.AcmeAccountKey, error) {
	jwk, err := jose.JSONWebKey{Key: k.Key}.MarshalJSON()
	return &clusterv1.AcmeAccountKey{Jwk: jwk, Thumbprint: k.thumbprint}, err
}

// signed verifies a request before it calls handle.
func (e *Endpoint) signed(by signer, handle handler) handler {
	return func(ctx context.Context, q *request) (response, error) {
		m, err := readMessage(q)
		if err != nil {
			return response{}, err
		}
		if !e.Nonces.Redeem(ctx, m.Nonce) {
			return response{}, badRequest("badNonce", "the nonce is unknown, too old or already used; retry with the nonce of this response")
		}
		if err := e.Env.Quorum.Linearize(ctx); err != nil {
			return response{}, err
		}
		if err := e.loadDirectory(ctx, q); err != nil {
			return response{}, err
		}
		if err := e.authenticate(ctx, q, m, by); err != nil {
			return response{}, err
		}
		return handle(ctx, q)
	}
}

func readMessage(q *request) (*message, error) {
	if kind, _, _ := mime.ParseMediaType(q.Header.Get("Content-Type")); kind != "application/jose+json" {
		return nil, refuse(http.StatusUnsupportedMediaType, "malformed", "the content type is not application/jose+json")
	}
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return nil, malformed("the request is too large or incomplete")
	}
	m, err := parseMessage(body, accountAlgorithms)
	if err != nil {
		return nil, err
	}
	if own := "https://" + q.Host + q.URL.RequestURI(); m.URL != own || q.URL.RawQuery != "" {
		return nil, unauthorized("the request was signed for %.300q but sent to %.300q; a proxy must keep the Host header", m.URL, own)
	}
	return m, nil
}

// authenticate verifies the signature, and sets the request's payload, key and account.
func (e *Endpoint) authenticate(ctx context.Context, q *request, m *message, by signer) (err error) {
	jwk, caller := []byte(m.JWK), addressOf(q)
	switch {
	case m.Kid != "" && jwk == nil && by&byAccount != 0:
		// The host may differ: an account is valid at every controller.
		id := path.Base(m.Kid)
		if !strings.HasSuffix(m.Kid, q.directory.Path()+"/account/"+id) {
			return badRequest("accountDoesNotExist", "%.300q is not an account of this directory", m.Kid)
		}
		if q.account, err = e.read.Account(ctx, q.directory.Name, id); err != nil {
			return err
		}
		jwk, caller = q.account.JWK, q.account.Actor()
	case m.Kid != "" || jwk == nil || by&byKey == 0:
		return malformed("the protected header needs either jwk, for a new account or a revocation, or kid")
	}
	if q.key, err = parseKey(jwk); err != nil {
		return err
	}
	if q.payload, err = m.jws.Verify(q.key.Key); err != nil {
		return malformed("the signature does not fit the key")
	}
	if q.account.Deactivated {
		return errDeactivated
	}
	return e.limiter.take(caller)
}

var errDeactivated = refuse(http.StatusUnauthorized, "unauthorized", "the account is deactivated; register a new one with a new key")

// decode reads the payload. Unknown fields are ignored, as RFC 8555 requires.
func (q *request) decode(v any) error {
	if err := json.Unmarshal(q.payload, v); err != nil {
		return malformed("the payload cannot be read: %.200s", err.Error())
	}
	return nil
}

// isRead reports whether the request is a POST-as-GET (RFC 8555, 6.3).
func (q *request) isRead() bool { return len(q.payload) == 0 }

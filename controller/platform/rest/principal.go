package rest

import (
	"context"
	"crypto/x509"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

// Principal is an authenticated caller. Every login method yields one, and the Authorizer decides from it alone.
//
// A Principal does not change after an Authenticator has returned it. Return the same pointer for each request of a
// session, so that the Authorizer resolves its groups only once.
type Principal struct {
	// Actor names the caller in audit events and keys its rate limit. It equals Subject, except for client certificates
	// (their SPIFFE ID) and API keys that act for a user (the key's own subject).
	Actor string
	// Subject is what role bindings and application owners name. Build it with UserSubject, APIKeySubject or
	// CertificateSubject.
	Subject string
	// Groups holds the subjects of the caller's groups, nested ones included. Build them with GroupSubject.
	Groups []string
	// Name is the resource name of the user, API key or certificate holder, if it has one.
	Name string
	// UID is the permanent ID of the user behind a session or an API key.
	UID string
	// Stored marks the principal of a job or a schedule. The Authorizer looks its account up again for each decision.
	Stored bool
	// Method is how the caller logged in. MFA reports whether the login included a second factor.
	Method LoginMethod
	MFA    bool
	// Limit, if not nil, narrows the rights of Subject and Groups. It never adds any.
	Limit *Limit
	// Expires is when the credential expires. Open watches end then. It is zero if the credential does not expire.
	Expires time.Time
	// Session is the resource name of the session, if there is one.
	Session string
	// DependsOn lists the resources whose change can invalidate the credential, such as its session and its user. When
	// one of them is touched, the caller's open watches authenticate again.
	DependsOn []string
	// Leaf is the client certificate, if Method is ByCertificate.
	Leaf *x509.Certificate
	// Presented is set instead of Leaf for the certificate of an application, which is no login.
	Presented *x509.Certificate

	// Resolved is the Authorizer's cache. No other code may use it.
	Resolved atomic.Value
}

// LoginMethod is a way to log in.
type LoginMethod string

// The login methods.
const (
	ByCertificate LoginMethod = "certificate"
	ByPassword    LoginMethod = "password"
	ByPasskey     LoginMethod = "passkey"
	ByLink        LoginMethod = "link"
	ByLDAP        LoginMethod = "ldap"
	ByOIDC        LoginMethod = "oidc"
	ByAPIKey      LoginMethod = "apikey"
	ByTrustRule   LoginMethod = "trustrule"
)

// Limit restricts a credential, usually an API key, to a part of its subject's rights. An empty list does not restrict.
type Limit struct {
	// Roles allows only what one of these roles allows. Each is a built-in role or a custom role's full name.
	Roles []string
	// Permissions allows only permissions that match one of these patterns, such as "certificate:issue" or "*:list".
	Permissions []string
	// Scopes allows only these tenants, clusters or applications, by full name.
	Scopes []string
}

// UserSubject returns "user:NAME" for a local user, whose source is empty, or "user:SOURCE/NAME" for a user of an LDAP
// or OIDC source. Local names and source names contain no slash. The name is in lower case, because logins ignore case.
func UserSubject(source, name string) string {
	return "user:" + qualified(source, strings.ToLower(name))
}

// GroupSubject is like UserSubject for a group, but keeps the case.
func GroupSubject(source, name string) string { return "group:" + qualified(source, name) }

// APIKeySubject returns the subject of an API key.
func APIKeySubject(id string) string { return "apikey:" + id }

// CertificateSubject returns the subject of a client certificate's holder.
func CertificateSubject(name string) string { return "certificate:" + name }

func qualified(source, name string) string {
	if source == "" {
		return name
	}
	return source + "/" + name
}

// Authenticator recognises one kind of credential. The API asks each feature's authenticators in order, and then looks
// for a client certificate.
type Authenticator interface {
	// Authenticate returns nil and no error if the request has no credential of this kind. It returns a
	// fault.Unauthenticated if the credential is invalid. It runs for every request, and again while a watch is open,
	// so it must be cheap and must not read the body.
	//
	// If the credential is genuine but this controller does not know its session or user, use the reason
	// UnknownCredential. The API then catches up with the leader and asks once more.
	Authenticate(r *http.Request) (*Principal, error)
}

// UnknownCredential is the reason of a fault that a lagging controller could have caused. See Authenticator.
const UnknownCredential = "unknown-credential"

// anonymous is the caller of a public route. It has no rights.
var anonymous = &Principal{}

// PrincipalOf returns the caller of the request that ctx belongs to. It is never nil. Outside a request and on public
// routes, all its fields are empty.
func PrincipalOf(ctx context.Context) *Principal {
	if q := RequestOf(ctx); q != nil {
		return q.Caller
	}
	return anonymous
}

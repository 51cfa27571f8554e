// Package ledger owns every issued certificate, the revocations, and the certificates that agents found on their nodes.
// It refuses a reused serial, and a request ID that is reused with another key. Every certificate that was handed out
// is in the ledger, because a certificate counts as issued only once it is recorded.
//
// Apply decides each RecordCertificate, and callers add their own checks as Guards. Reads use the Ledger interface, which
// also finds the expired certificates that have moved to the archive.
package ledger

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Ledger reads the ledger. Every implementation must pass the contract in package ledgertest.
type Ledger interface {
	// Get returns one certificate by its full name; NotFound if there is none.
	Get(ctx context.Context, name string) (*Certificate, error)
	// List returns one page and the token of the next, empty at the end.
	List(ctx context.Context, f Filter, p Page) ([]Certificate, string, error)
	// Count says how many List would return over all pages.
	Count(ctx context.Context, f Filter) (int64, error)
	// Continue brings a search by names up to date.
	Continue(ctx context.Context, s *NameSearch) error
	// Found lists what agents saw on their nodes.
	Found(ctx context.Context, f FoundFilter, p Page) ([]Found, string, error)
	// BodySource completes certificates for callers that read the table themselves; see Replicated.Fill.
	BodySource
}

// Guard checks a certificate inside Apply, before it is recorded. If it returns a fault, the certificate is never
// handed out. Like all of Apply, a guard must be pure.
type Guard func(a *state.Apply, c *clusterv1.RecordCertificate) error

// Issuers is the guard that every ledger needs. It refuses a certificate if the issuer is not active, or if the signer
// used a different issuer certificate. Package authority implements it.
type Issuers interface {
	CheckIssuer(a *state.Apply, c *clusterv1.RecordCertificate) error
}

// Reader is what the ledger needs of the state machine's store.
type Reader = state.Viewer

// State of a certificate.
type State string

// The states. Expired is not stored: it is Active after NotAfter.
const (
	Active  State = "active"
	Revoked State = "revoked"
	Expired State = "expired"
)

// Certificate is one issued certificate.
type Certificate struct {
	// Name is the full resource name; its last segment is the SHA-256 of the DER.
	Name   string
	Tenant string
	Zone   string
	// Serial in lower-case hex, whole bytes (as openssl prints it).
	Serial  string
	Subject string
	Names   certificate.Names
	// Issuer is the issuer's resource name.
	Issuer string
	// Node, Cluster and Store of a node's certificate; Identity is the SPIFFE ID of a system identity.
	Node, Cluster, Store string
	Incarnation          uint64
	Identity             string
	// Template is "node", "application", "identity", "root", "issuer", or the name of a tenant's template.
	// TemplateVersion is the version used at issuance.
	Template        string
	TemplateVersion uint32
	Algorithm       string
	// KeySHA256 is the SHA-256 of the SubjectPublicKeyInfo, hex.
	KeySHA256 string
	RequestID string
	// Actor is the requester.
	Actor                        string
	NotBefore, NotAfter, RenewAt time.Time
	CreateTime                   time.Time
	State                        State
	// RevokeTime and Reason (RFC 5280, 5.3.1) are set when State is Revoked.
	RevokeTime time.Time
	Reason     Reason
	// Revision is the Raft index of the latest change. Recorded orders certificates as they were recorded; see RevisionOf.
	Revision, Recorded uint64
	DER                []byte
	// Archived means that the certificate has left the state. It can no longer be revoked.
	Archived bool
	// Sealed means that the state holds the DER, Subject and Names only under the tenant's key. Never copy them into a
	// command. Withheld means that they are empty, because that key is shredded or in another region, or that the
	// DER and Names are lost or out of reach on Cassandra.
	Sealed, Withheld bool
}

// Parsed parses the certificate's DER.
func (c *Certificate) Parsed() (*x509.Certificate, error) { return certificate.Parse(c.DER) }

// Order of a list.
type Order string

// The orders. Each is total, so pages neither repeat nor skip what stays unchanged.
const (
	// ByNewest is the default: what was recorded last comes first.
	ByNewest Order = "newest"
	ByOldest Order = "oldest"
	// ByExpiry puts what expires first at the front.
	ByExpiry     Order = "expiry"
	ByExpiryLast Order = "expiry-last"
)

// Filter selects certificates that match all of its conditions. The zero value selects all.
type Filter struct {
	// Tenant selects one tenant. System selects certificates without a tenant (system identities, the system CA).
	Tenant string
	System bool
	// Cluster, Node, Issuer and Authority are full resource names.
	Cluster, Node, Issuer, Authority string
	Store, Template, Identity        string
	// Serial as people write it: hex with or without 0x and separators, or decimal.
	Serial string
	// Key is the SHA-256 of the SubjectPublicKeyInfo in hex.
	Key string
	// Leaves excludes CA certificates. OfNodes selects only node certificates.
	Leaves, OfNodes bool
	// OfApplications selects the certificates that belong to neither a node nor the system.
	OfApplications bool
	// NoInternal excludes what CSM issues for its own connections: the agents' probes, and the controllers' logins to Cassandra.
	NoInternal bool
	// Revocable selects the certificates that a revocation for Reason would change: those not yet revoked, or revoked
	// for a milder reason.
	Revocable bool
	Reason    Reason
	State     State
	// ExpiresBefore and ExpiresAfter bound the end of validity.
	ExpiresBefore, ExpiresAfter time.Time
	// NamePrefix and NameContains look at every DNS name, address, URI and common name, without regard to case.
	NamePrefix, NameContains string
	// Text is a free-text search: part of a name, or a prefix of a serial or fingerprint.
	Text string
	// Scopes, if not nil, selects only certificates in them.
	Scopes *Scopes
	Order  Order
}

// Page selects part of a list. Size defaults to 100 and is at most 1000. Token comes from the previous page.
type Page struct {
	Size  int
	Token string
}

// Found is a certificate that an agent saw in a file or store of its node.
type Found struct {
	Node string
	// Path of the file, Entry inside it (alias, or index in a PEM file), Format of the file.
	Path, Entry, Format string
	SHA256              string
	Subject, Issuer     string
	Serial              string
	Algorithm           string
	NotAfter            time.Time
	HasPrivateKey       bool
	// Mode bits and owner of the file.
	Mode  uint32
	Owner string
	// Known is the resource name in this ledger, empty for a certificate that CSM did not issue.
	Known string
	// SeenTime is when the scan that holds it was recorded.
	SeenTime time.Time
	DER      []byte
}

// FoundFilter chooses found certificates.
type FoundFilter struct {
	Tenant, Cluster, Node string
	// Scopes, if not nil, selects only certificates that were found in them. Its Names must be empty.
	Scopes *Scopes
	// Unknown selects only certificates that CSM did not issue, and Known only those that it did.
	Unknown, Known bool
	ExpiresBefore  time.Time
	// Text is part of the path or the subject, or the beginning of the fingerprint.
	Text string
}

// Name is the resource name of a certificate: tenants/{t}/certificates/{sha256}, or system/certificates/{sha256} where
// no tenant owns it.
func Name(tenant string, sha256 []byte) string {
	h := hex.EncodeToString(sha256)
	if tenant == "" {
		return "system/certificates/" + h
	}
	return resource.Certificate(tenant, h)
}

// KeyName returns the resource name of a certificate's key that the controller generated.
func KeyName(tenant, keySHA256 string) string {
	return resource.Tenant(tenant) + "/certificateKeys/" + keySHA256
}

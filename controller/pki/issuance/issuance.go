// Package issuance signs every leaf certificate: request -> template -> names -> lint with a throwaway key -> sign ->
// verify -> record -> hand out. It holds the built-in templates and the rules for signing. It keeps no state, because
// the ledger holds the record.
// It refuses names that its caller did not allow, weak keys and requests without proof of possession. No leaf outlives
// its issuer, and none is handed out before Apply has recorded it. The callers and the guards in Apply decide who may
// ask, and which names belong to a node.
package issuance

import (
	"context"
	"crypto/x509"
	"io"
	"log/slog"
	"runtime"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/signqueue"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Request asks for a leaf of a tenant's authority.
type Request struct {
	// RequestID makes a retry safe: the same ID with the same key, for the same node, returns the recorded certificate. It
	// has at most 64 bytes. It may be empty for an application whose caller cannot retry.
	RequestID string
	// Actor is the requester's SPIFFE ID or name.
	Actor  string
	Reason string
	Tenant string
	// Authority is a full resource name. Region says which of its issuers to prefer.
	Authority, Region string
	// Template is "node", "application", "server", "probe", or one of the tenant's own. With FromCSR it may be empty. It is
	// then "server" if the CSR asks for serverAuth, and "application" otherwise.
	Template string
	// CSR is a PKCS#10 request in DER, at most 16 KiB. It supplies the key. Each of its names must be in Names.
	CSR []byte
	// Key is a SubjectPublicKeyInfo that replaces CSR for an ML-KEM key, which cannot sign. Possession checks that the
	// requester holds it.
	Key        []byte
	Possession func() error
	// Names holds exactly the names for the certificate. Set Names.Wildcards only after a dns-01 challenge.
	Names certificate.Names
	// Reserved is an identity in this system's trust domain that the certificate may carry, although it is neither a node's
	// nor an application's. It must never come from user input.
	Reserved string
	// FromCSR takes the names from the CSR if Names is empty, the common name if Subject is empty, and the rest of the
	// subject. Set it only for a caller who may ask for any name.
	FromCSR bool
	// Subject is the common name, at most 64 characters. The default is the node's ID, or else the first name.
	Subject string
	// These fields are set for a node's certificate, and Apply checks them again. Node is a full name.
	Node        string
	Incarnation uint64
	Store       string
	Claim       string
	// PeersOf is the cluster whose peer CA signs. Such a certificate opens its internode ports, so the caller must check the right to that.
	PeersOf string
	// PeerCA is the full name of a peer CA that signs a probe in place of the current one. It needs PeersOf.
	PeerCA string
	// Task is the task of a certificate with template "probe". Apply checks it again.
	Task string
	// Validity defaults to the template's. It must be within the template's limits, and is cut at the issuer's expiry.
	Validity time.Duration
	// PreferredValidity applies without a Validity. The template's maximum cuts it, and it is ignored if a policy refuses it.
	PreferredValidity time.Duration
	// DefaultValidity replaces the default of a built-in template, unless a policy refuses that.
	DefaultValidity time.Duration
	Zone            string
	// Due is when the replaced certificate expires, which sets the priority in the signer's queue. Zero means now:
	// there is no such certificate, or it cannot be trusted.
	Due time.Time
	// Permit, if not nil, may refuse the certificate once its names are final.
	Permit func(Granted) error
	// OnlyCommonName ignores the rest of the CSR's subject, because servers map its attributes to roles.
	OnlyCommonName bool
	// ServerOnly leaves out the template's other usages, so that the certificate cannot log in anywhere.
	ServerOnly bool
	// SerialTag goes into the serial number. It must never come from user input.
	SerialTag SerialTag
	// Own marks a certificate that CSM itself serves. It never waits for the ledger's ring.
	Own bool
	// Examined, if not nil, is called once the request has passed its checks. The remaining steps may wait for the
	// signer or the log.
	Examined func()

	// rehearsedAt is set by Rehearse.
	rehearsedAt time.Time
}

// Granted is what a certificate will say, after the tenant's template has been applied.
type Granted struct {
	Names                           certificate.Names
	CommonName, Authority, Template string
}

// Issued is a recorded certificate.
type Issued struct {
	// Name is the full resource name.
	Name string
	// Serial is in lower-case hex, padded to whole bytes as OpenSSL prints it.
	Serial string
	// Chain is DER, leaf first, without the root.
	Chain    [][]byte
	Issuer   string
	NotAfter time.Time
	// RenewAt is the renewal time, which is chosen at random once and recorded.
	RenewAt time.Time
	// Repeated is true if the same request was answered before.
	Repeated bool
	// Record is the ledger's entry, which saves the caller a read. It is nil if Repeated.
	Record *ledger.Certificate
	// Changes lists the differences from the CSR. It is set only with FromCSR.
	Changes []Change
	// Classical is true if the template left out the post-quantum signature of a hybrid issuer.
	Classical bool
	// Warnings describes peers that will refuse the certificate. It is set only with FromCSR.
	Warnings []string
	// life is the validity from the moment of signing.
	life time.Duration
}

// Leaf returns the certificate itself, in DER.
func (i *Issued) Leaf() []byte { return i.Chain[0] }

// Authorities is the part of package authority that Issuance uses.
type Authorities interface {
	Get(ctx context.Context, name string) (*authority.Authority, error)
	List(ctx context.Context, tenant string) ([]authority.Authority, error)
	IssuerFor(ctx context.Context, authority, region string) (*authority.Issuer, error)
	Issuer(ctx context.Context, name string) (*authority.Issuer, error)
	PeerOf(ctx context.Context, root, cluster string) (*authority.Issuer, error)
	Signer(ctx context.Context, i *authority.Issuer) (keyring.Signer, error)
	// Second returns nil for an issuer that signs with one key.
	Second(ctx context.Context, i *authority.Issuer) (keyring.Signer, error)
	Chain(ctx context.Context, i *authority.Issuer) ([]*x509.Certificate, error)
	WithCross(ctx context.Context, authority string, chain [][]byte) ([][]byte, error)
	SystemBundle(ctx context.Context) ([]*x509.Certificate, error)
	TrustDomain(ctx context.Context) (string, error)
	Forget(authority string)
}

// Options holds one controller's settings.
type Options struct {
	// HourlyCap, if positive, replaces DefaultHourlyCap.
	// A negative value removes the limits.
	HourlyCap int
	// Observe is called for each request with its template, its fault's reason ("" for success) and its duration.
	Observe func(template, reason string, took time.Duration)
	// Outcome, if set, is called with the result of each order that has passed the checks of its request.
	Outcome func(authority string, err error)
	// SkipsClockCheck, if set, reports that the state clock is wrong and this controller's is not, so Apply must not compare them.
	SkipsClockCheck func() bool
	// Turns is the signer's queue, or nil if there is none.
	Turns *signqueue.Queue
	// Rules holds the tenants' templates and policies. If it is nil, only the built-in templates apply. Facts supplies what
	// policies can read.
	Rules *rules.Rulebooks
	Facts Facts
}

// Issuance signs, records and revokes leaf certificates.
type Issuance struct {
	authorities Authorities
	log         state.Log
	clock       clockwork.Clock
	rand        io.Reader
	options     Options
	linter      *linter
	// verified caches the *certificate.Limits of each verified issuer chain, by the issuer's fingerprint.
	verified sync.Map
	// refusals logs the requests that templates and policies refuse.
	refusals *slog.Logger
	// cpuSlots limits concurrent checks of requests, so that a burst cannot starve the goroutine that applies the log.
	cpuSlots chan struct{}
}

// New returns an Issuance. rand provides serial numbers and renewal times.
func New(authorities Authorities, log state.Log, clock clockwork.Clock, rand io.Reader, o Options) *Issuance {
	return &Issuance{authorities: authorities, log: log, clock: clock, rand: rand, options: o, linter: newLinter(),
		refusals: slog.New(slog.DiscardHandler), cpuSlots: make(chan struct{}, 2*runtime.GOMAXPROCS(0))}
}

// Report sets the logger for refusals by templates and policies. Call it before the first request.
func (s *Issuance) Report(to *slog.Logger) { s.refusals = to }

// Package issuance signs every leaf certificate: request -> template -> names -> lint with a throwaway key -> sign ->
// verify -> record -> hand out. It holds the built-in templates and the rules for signing. It keeps no state, because
// the ledger holds the record.
//
// It refuses names that its caller did not allow, weak keys, requests without proof of possession, and lifetimes beyond
// the issuer's. A certificate is handed out only after Apply has recorded it. The callers and the guards in Apply
// decide who may ask, and which names belong to a node.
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
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

// Request asks for a leaf of a tenant's authority.
type Request struct {
	// RequestID makes a repeat safe: the same id with the same key, for the same node, returns the recorded certificate. At most
	// 64 bytes; empty for an application whose caller cannot repeat.
	RequestID string
	// Actor is the requester's SPIFFE ID or name.
	Actor  string
	Reason string
	Tenant string
	// Authority is a full resource name; Region prefers one of its issuers.
	Authority, Region string
	// Template is "node", "application", "server", "probe", or one of the tenant's own. Empty, with FromCSR, it is
	// "server" when the request asks for the usage of a server, else "application".
	Template string
	// CSR is a PKCS#10 request, DER, at most 16 KiB. Its key counts; each of its names must be one of Names.
	CSR []byte
	// Key is a SubjectPublicKeyInfo that replaces CSR for an ML-KEM key, which cannot sign. Possession checks that the
	// requester holds it.
	Key        []byte
	Possession func() error
	// Names are what the certificate carries: exactly these. Set Names.Wildcards only after a dns-01 challenge.
	Names certificate.Names
	// Reserved is an identity in this system's trust domain that the certificate may carry, although it is neither a node's
	// nor an application's. It never comes from a request of a user.
	Reserved string
	// FromCSR takes the names from the CSR if Names is empty, the common name if Subject is empty, and the rest of the
	// subject. Set it only for a caller who may ask for any name.
	FromCSR bool
	// Subject is the common name, at most 64 bytes; the node's id, else the first name, when empty.
	Subject string
	// Node (full name), Incarnation, Store and Claim of a node's certificate: Apply looks at them again.
	Node        string
	Incarnation uint64
	Store       string
	Claim       string
	// Task that a certificate of template "probe" is for: Apply looks at it again.
	Task string
	// Validity is the template's when zero. Below 24 h is refused; it is cut at the issuer's end.
	Validity time.Duration
	Zone     string
	// Due is when the replaced certificate expires, which sets the priority in the signer's queue. Zero means now:
	// there is no such certificate, or it cannot be trusted.
	Due time.Time
	// Permit, if not nil, may refuse the certificate once its names are final.
	Permit func(Granted) error
	// OnlyCommonName ignores the rest of the CSR's subject, because servers map its attributes to roles.
	OnlyCommonName bool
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
	// Serial in lower-case hex, whole bytes (as openssl prints it).
	Serial string
	// Chain is DER, leaf first, without the root.
	Chain    [][]byte
	Issuer   string
	NotAfter time.Time
	// RenewAt was drawn once and is recorded.
	RenewAt time.Time
	// Repeated: the same request had been answered before.
	Repeated bool
	// Record is the ledger's entry, which saves the caller a read. It is nil if Repeated.
	Record *ledger.Certificate
	// Changes are what differs from the request, for a Request with FromCSR.
	Changes []Change
	// Classical says that the template left out the post-quantum signature of a hybrid issuer.
	Classical bool
	// Warnings name peers that refuse the certificate, for a Request with FromCSR.
	Warnings []string
	// life is the validity from the moment of signing.
	life time.Duration
}

// Leaf is the certificate itself, DER.
func (i *Issued) Leaf() []byte { return i.Chain[0] }

// Authorities is what issuance needs of package authority.
type Authorities interface {
	Get(ctx context.Context, name string) (*authority.Authority, error)
	List(ctx context.Context, tenant string) ([]authority.Authority, error)
	IssuerFor(ctx context.Context, authority, region string) (*authority.Issuer, error)
	Issuer(ctx context.Context, name string) (*authority.Issuer, error)
	Signer(ctx context.Context, i *authority.Issuer) (keyring.Signer, error)
	// Second is nil for an issuer that signs with one key.
	Second(ctx context.Context, i *authority.Issuer) (keyring.Signer, error)
	Chain(ctx context.Context, i *authority.Issuer) ([]*x509.Certificate, error)
	SystemBundle(ctx context.Context) ([]*x509.Certificate, error)
	TrustDomain(ctx context.Context) (string, error)
	Forget(authority string)
}

// Options of one controller.
type Options struct {
	// HourlyCap replaces the templates' caps on certificates per node (or identity, or subject) and hour; negative: none.
	HourlyCap int
	// AllowBenchmark lets P-256 pass. Benchmarks only.
	AllowBenchmark bool
	// Observe is told of each request: the template, the fault's reason ("" for success) and how long it took.
	Observe func(template, reason string, took time.Duration)
	// Turns is the signer's queue, or nil if there is none.
	Turns *signqueue.Queue
	// Rules are the templates and policies of tenants, and Facts what policies can name; nil: the built-in templates alone.
	Rules *rules.Rulebooks
	Facts Facts
}

// Issuance is the door.
type Issuance struct {
	authorities Authorities
	log         state.Log
	clock       clockwork.Clock
	rand        io.Reader
	options     Options
	linter      *linter
	// verified caches the *certificate.Limits of each verified issuer chain, by the issuer's fingerprint.
	verified sync.Map
	// refusals is the log of what templates and policies refuse.
	refusals *slog.Logger
	// room limits concurrent checks of requests, so that a burst cannot starve the goroutine that applies the log.
	room chan struct{}
}

// New returns an Issuance. rand provides serial numbers and renewal times.
func New(authorities Authorities, log state.Log, clock clockwork.Clock, rand io.Reader, o Options) *Issuance {
	if o.AllowBenchmark {
		algorithm.AllowBenchmark()
	}
	return &Issuance{authorities: authorities, log: log, clock: clock, rand: rand, options: o, linter: newLinter(),
		refusals: slog.New(slog.DiscardHandler), room: make(chan struct{}, 2*runtime.GOMAXPROCS(0))}
}

// Report has refusals of templates and policies logged. It is called before the first request.
func (s *Issuance) Report(to *slog.Logger) { s.refusals = to }

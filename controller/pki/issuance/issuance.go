// Package issuance is the one door through which a leaf certificate is signed: request -> template -> names -> lint with a
// throw-away key -> sign -> verify -> record -> hand out. It owns the templates and the rules of what may be signed,
// and keeps no state: the record belongs to the ledger.
//
// It refuses every name that its caller did not allow, keys below the floor, requests without proof of possession,
// lives that outlast the issuer. Its invariant: what is handed out was recorded by Apply before, and what Apply refused
// is thrown away. Who may ask, and which names are a node's, is decided by the callers and by the Guards in Apply.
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

	"github.com/cassandra-security-manager/csm/controller/inventory/ledger"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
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
	// Actor who asks: a SPIFFE ID or name.
	Actor  string
	Reason string
	Tenant string
	// Authority is a full resource name; Region prefers one of its issuers.
	Authority, Region string
	// Template is "node", "application", "server", "probe", or one of the tenant's own. Empty, with FromCSR, it is "server" when the request asks for the usage of a
	// server, else "application".
	Template string
	// CSR is a PKCS#10 request, DER, at most 16 KiB. Its key counts; each of its names must be one of Names.
	CSR []byte
	// Key is a SubjectPublicKeyInfo in place of CSR, for a key of ML-KEM, which cannot sign one. Possession refuses who does not hold it.
	Key        []byte
	Possession func() error
	// Names are what the certificate carries: exactly these.
	Names certificate.Names
	// FromCSR takes the names that the request asks for when Names is empty, its common name when Subject is, and the rest of its subject:
	// for a caller who may ask for any name.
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
	// Due is when the certificate that this one replaces ends, for its place before a signer of known rate; zero: it is needed now,
	// because there is none or it must not be relied on.
	Due time.Time
	// Examined is called, if it is not nil, when the request was found lawful: what follows may wait, for a turn, a key, the log.
	Examined func()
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
	// Record is what the ledger keeps of it, so that nobody reads back what was just written; nil when Repeated.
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
	// Turns is the line before the signer; nil: there is none.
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
	// verified holds what the chain above an issuer permits (*certificate.Limits), by the fingerprint of the issuer's certificate, once that
	// chain was verified on this controller.
	verified sync.Map
	// refusals is the log of what templates and policies refuse.
	refusals *slog.Logger
	// room is for who examines a request: thousands that come at once must not take the processor from what applies the log.
	room chan struct{}
}

// New makes the door. rand gives serial numbers and renewal times.
func New(authorities Authorities, log state.Log, clock clockwork.Clock, rand io.Reader, o Options) *Issuance {
	if o.AllowBenchmark {
		algorithm.AllowBenchmark()
	}
	return &Issuance{authorities: authorities, log: log, clock: clock, rand: rand, options: o, linter: newLinter(), refusals: slog.New(slog.DiscardHandler), room: make(chan struct{}, 2*runtime.GOMAXPROCS(0))}
}

// Report has refusals of templates and policies logged. It is called before the first request.
func (s *Issuance) Report(to *slog.Logger) { s.refusals = to }

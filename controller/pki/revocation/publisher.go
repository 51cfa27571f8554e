// Package revocation publishes what CAs have revoked: it signs revocation lists and OCSP responses from the state, and
// serves them beside the CAs' certificates. It changes no state.
package revocation

import (
	"cmp"
	"context"
	"io"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation/ocsp"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
)

// CRLValidity is the time from a complete list's thisUpdate to its nextUpdate. A list is signed again after half of it.
const CRLValidity = 7 * 24 * time.Hour

// Keys is what a Publisher needs of the keyring.
type Keys interface {
	Signer(ctx context.Context, name string) (keyring.Signer, error)
}

// Options configures a Publisher.
type Options struct {
	// MaxStateAge is how old the state may be when a list or an OCSP response is signed; DefaultMaxStateAge when zero.
	MaxStateAge time.Duration
	// RestoredAt, if set, reads the revision at which the state was last restored or recovered; 0 if it never was.
	RestoredAt func(context.Context, state.Querier) (uint64, error)
}

// Publisher signs and caches the lists and OCSP responses of one controller.
type Publisher struct {
	authorities *authority.Authorities
	store       state.Viewer
	keys        Keys
	clock       clockwork.Clock
	options     Options

	// clockDoubt returns an error if the clock is too wrong to date a list.
	clockDoubt func() error
	replica    Replica
	aliases    aliasIndex
	folder     *listFolder
	crls       *crlCache
	responder  *ocsp.Responder
	ends       watched.Summary[End]
}

// New returns a Publisher. rand provides the keys and serial numbers of OCSP signers.
func New(authorities *authority.Authorities, store authority.Store, keys Keys, clock clockwork.Clock, rand io.Reader,
	o Options) *Publisher {
	o.MaxStateAge = cmp.Or(o.MaxStateAge, DefaultMaxStateAge)
	s := &Publisher{authorities: authorities, store: store, keys: keys, clock: clock, options: o,
		clockDoubt: func() error { return nil }, replica: onlyReplica{}, crls: newCRLCache()}
	s.ends.Store, s.ends.Also = store, []string{ledger.CARevocations, keyring.DEKs, keyring.BindingsChanged}
	s.responder = ocsp.New(s.answerable, s.maySignStatus, clock, rand)
	return s
}

// JudgeClock sets the check that runs before a revocation list is dated. With a wrong clock, the list would omit
// certificates that only seem expired, and clients would reject it. Call it before the first request.
func (s *Publisher) JudgeClock(doubt func() error) { s.clockDoubt = doubt }

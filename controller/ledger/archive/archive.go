// Package archive moves old records out of the replicated state into encrypted, immutable segments, and reads them back.
// It owns the catalog of segments, the retention periods and the legal holds.
//
// A record is in the state or in a catalogued segment, never in both and never in neither: one command adds segments and
// removes their records, and only after the Store has made them durable. The archive deletes nothing unless a retention
// period says so, and nothing under a legal hold.
package archive

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Kind says what the records of a segment are, and so which retention period applies to it.
type Kind string

// The kinds of records. AuditHashes have no retention period, because proofs of later events need them.
const (
	Certificates Kind = "certificates"
	AuditEvents  Kind = "audit"
	AuditHashes  Kind = "audit-hashes"
)

// Record is one archived item.
type Record struct {
	Kind Kind
	// Tenant decides which key encrypts the record. It is empty for the system.
	Tenant string
	// Key orders the records of a kind. The retention period counts from Time.
	Key  uint64
	Time time.Time
	// Terms are what searches look for. They are not read back; see Archive.Terms.
	Terms []string
	// Data is what a search reads. Body is optional, and is read only by Archive.Bodies.
	Data, Body []byte
}

// Keys encrypts segments. *keyring.Keyring implements it.
type Keys interface {
	SealFor(ctx context.Context, name, aad string, plaintext keyring.Secret) ([]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
	Unsealed() bool
}

// Options holds the dependencies of an Archive.
type Options struct {
	State state.Viewer
	Log   state.Log
	Store Store
	// Ledger holds the segments that are InLedger.
	Ledger Store
	Keys   Keys
	Clock  clockwork.Clock
	// Complete may be nil.
	Complete Completer
	// Holders returns the controllers that open a bound tenant's key, and Peers reaches them. Both are nil without a quorum.
	Holders func(ctx context.Context, tenant string) ([]string, error)
	Peers   Peers
}

// Archive reads and writes segments.
type Archive struct {
	Options
	cache cache
}

// New returns an Archive.
func New(o Options) *Archive { return &Archive{Options: o} }

// Terms returns a filter of the terms of all records in a segment.
func (a *Archive) Terms(ctx context.Context, s Segment) (TermFilter, error) {
	return a.part(ctx, s, termsPart)
}

// Records returns the records of a segment by ascending key, without terms and bodies. Callers must not change Data.
func (a *Archive) Records(ctx context.Context, s Segment) ([]Record, error) {
	b, err := a.part(ctx, s, recordsPart)
	if err != nil {
		return nil, err
	}
	return decodeRecords(s, b)
}

// Bodies returns the body of each record of a segment, by key. Callers must not change them.
func (a *Archive) Bodies(ctx context.Context, s Segment) (map[uint64][]byte, error) {
	b, err := a.part(ctx, s, bodiesPart)
	if err != nil {
		return nil, err
	}
	return decodeBodies(b)
}

// part returns one decrypted part of a segment. If the copy is damaged or missing, it has the store repair it first.
func (a *Archive) part(ctx context.Context, s Segment, p part) ([]byte, error) {
	if b, ok := a.cache.get(s.ID, p); ok {
		return b, nil
	}
	b, err := a.readPart(ctx, s, p)
	if isLost(err) {
		if err = repair(ctx, a.storeOf(s), s.ID, err); err == nil {
			b, err = a.readPart(ctx, s, p)
		}
	}
	if isLost(err) {
		return nil, unreadable(s.ID, err)
	}
	if err == nil {
		a.cache.put(s.ID, p, b)
	}
	return b, err
}

func (a *Archive) readPart(ctx context.Context, s Segment, p part) ([]byte, error) {
	file, err := a.storeOf(s).Open(ctx, s.ID)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return openPart(ctx, a.Keys, s, file, p)
}

// File returns a segment's encrypted file, checked against its ID. The error has the reason Unreadable if no intact
// copy is in reach.
func (a *Archive) File(ctx context.Context, id string) ([]byte, error) {
	s, err := a.Get(ctx, id)
	if err != nil && !fault.Is(err, fault.NotFound) { // a backup also reads segments that were deleted after it began
		return nil, err
	}
	store := a.storeOf(s)
	b, err := ReadVerified(ctx, store, id)
	if isLost(err) {
		if err = repair(ctx, store, id, err); err == nil {
			b, err = ReadVerified(ctx, store, id)
		}
	}
	if isLost(err) || s.InLedger && isUnreachable(err) {
		return nil, unreadable(id, err)
	}
	return b, err
}

// repair returns nil if the store has replaced its copy, and otherwise the problem with the reason added.
func repair(ctx context.Context, s Store, id string, problem error) error {
	store, ok := s.(Repairer)
	if !ok {
		return problem
	}
	if err := store.Repair(ctx, id); err != nil {
		return fmt.Errorf("%w, and %v", problem, err)
	}
	return nil
}

func isLost(err error) bool { return errors.Is(err, ErrMissing) || errors.Is(err, ErrDamaged) }

// Unreadable is the reason of the fault for a segment of which no intact copy is in reach.
const Unreadable = "segment-unreadable"

func unreadable(id string, cause error) error {
	return fault.Wrap(cause, fault.Unavailable, Unreadable, "archive segment %s cannot be read: %.400v", id, cause).
		Do("start the controllers that are down; `csm status` says what to do if no copy is left")
}

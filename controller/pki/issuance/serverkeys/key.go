package serverkeys

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// KeepFor is how long a key waits to be taken.
	KeepFor = 7 * 24 * time.Hour
	// RepeatFor is how long the user who took a key may take it again, in case the answer was lost. Discard ends that period.
	RepeatFor = 10 * time.Minute
	// rememberFor is how long the record of a deleted key is kept. It exceeds the lifetime of any certificate.
	rememberFor = 400 * 24 * time.Hour
	// MaxWaiting is the maximum number of a tenant's keys that wait to be taken.
	MaxWaiting = 500
)

// State is the state of a key.
type State string

// The states.
const (
	Waiting State = "waiting"
	Taken   State = "taken"
	Expired State = "expired"
	Deleted State = "deleted"
)

// Key holds the public facts about a key that a controller generated.
type Key struct {
	// Name is "tenants/{tenant}/certificateKeys/{SHA-256 of the public key}".
	Name, Algorithm string
	// Actor is the requester.
	Actor                  string
	CreateTime, ExpireTime time.Time
	// TakenBy is empty until the key is taken.
	TakenBy  string
	TakeTime time.Time
	// DeletedBy is the actor that discarded the key, or empty if it expired. DeleteTime is zero while CSM still has the key.
	DeletedBy  string
	DeleteTime time.Time
	Revision   uint64
}

// State returns the key's state at the given time.
func (k Key) State(now time.Time) State {
	switch {
	case k.TakenBy != "":
		return Taken
	case k.DeletedBy != "":
		return Deleted
	case !k.DeleteTime.IsZero() || !now.Before(k.ExpireTime):
		return Expired
	}
	return Waiting
}

// checkTakable returns an error if actor may not take the key now.
func (k Key) checkTakable(actor string, now time.Time) error {
	const another = "issue another certificate with a new key, and revoke this one"
	switch k.State(now) {
	case Waiting:
		return nil
	case Taken:
		if k.TakenBy == actor && k.DeleteTime.IsZero() && now.Before(k.TakeTime.Add(RepeatFor)) {
			return nil
		}
		return fault.New(fault.Refused, "key-taken", "the private key was taken by %s on %s, and CSM gives it out once",
			resource.Last(k.TakenBy), formatTime(k.TakeTime)).
			Do("ask %s for it; if that was not meant, %s", resource.Last(k.TakenBy), another)
	case Deleted:
		return fault.New(fault.Refused, "key-deleted", "the private key was deleted by %s on %s", resource.Last(k.DeletedBy),
			formatTime(k.DeleteTime)).Do(another)
	}
	return fault.New(fault.Refused, "key-expired", "the private key was not taken until %s, so it was deleted", formatTime(k.ExpireTime)).
		Do(another)
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

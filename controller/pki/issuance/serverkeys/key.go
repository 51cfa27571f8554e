package serverkeys

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// KeepFor is how long a key waits to be taken.
	KeepFor = 7 * 24 * time.Hour
	// RepeatFor is how long the person who took a key may take it again, in case the answer was lost. Discard ends it.
	RepeatFor = 10 * time.Minute
	// rememberFor is how long CSM can say what became of a key: longer than any certificate lives.
	rememberFor = 400 * 24 * time.Hour
	// MaxWaiting is the most keys of one tenant that wait to be taken.
	MaxWaiting = 500
)

// State of a key.
type State string

// The states.
const (
	Waiting State = "waiting"
	Taken   State = "taken"
	Expired State = "expired"
	Deleted State = "deleted"
)

// Key is what may be known of a key that a controller made.
type Key struct {
	// Name is "tenants/{tenant}/certificateKeys/{SHA-256 of the public key}".
	Name, Algorithm string
	// Actor asked for it.
	Actor                  string
	CreateTime, ExpireTime time.Time
	// TakenBy is empty until the key is taken.
	TakenBy  string
	TakeTime time.Time
	// DeletedBy discarded it; empty when its time was over. DeleteTime is zero while CSM still has the key.
	DeletedBy  string
	DeleteTime time.Time
	Revision   uint64
}

// State at a time.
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

// refusal says why an actor may not take the key now; nil when nothing is against it.
func (k Key) refusal(actor string, now time.Time) error {
	const another = "issue another certificate with a new key, and revoke this one"
	switch k.State(now) {
	case Waiting:
		return nil
	case Taken:
		if k.TakenBy == actor && k.DeleteTime.IsZero() && now.Before(k.TakeTime.Add(RepeatFor)) {
			return nil
		}
		return fault.New(fault.Refused, "key-taken", "the private key was taken by %s on %s, and CSM gives it out once",
			resource.Last(k.TakenBy), stamp(k.TakeTime)).
			Do("ask %s for it; if that was not meant, %s", resource.Last(k.TakenBy), another)
	case Deleted:
		return fault.New(fault.Refused, "key-deleted", "the private key was deleted by %s on %s", resource.Last(k.DeletedBy),
			stamp(k.DeleteTime)).Do(another)
	}
	return fault.New(fault.Refused, "key-expired", "the private key was not taken until %s, so it was deleted", stamp(k.ExpireTime)).
		Do(another)
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

package revocation

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// DefaultMaxStateAge is how long a controller that is cut off from the quorum still signs lists and OCSP responses.
const DefaultMaxStateAge = time.Hour

// Replica tells whether the state of this controller may lack revocations.
type Replica interface {
	// Removed returns an error if this controller is no longer a member: it will never learn of another revocation.
	Removed() error
	// StateAge is the time since the state was last known to be current.
	StateAge() time.Duration
}

// onlyReplica is a state that no other controller writes to.
type onlyReplica struct{}

func (onlyReplica) Removed() error          { return nil }
func (onlyReplica) StateAge() time.Duration { return 0 }

// JudgeState makes lists and OCSP responses depend on the replica being current. Call it before the first request.
func (s *Publisher) JudgeState(r Replica) { s.replica = r }

// maySignStatus returns why this controller must not sign a list or an OCSP response now. A fresh signature tells clients
// that every other certificate is good as of this moment.
func (s *Publisher) maySignStatus() error {
	if err := s.replica.Removed(); err != nil {
		return err
	}
	if age := s.replica.StateAge(); age > s.options.MaxStateAge {
		return fault.New(fault.Unavailable, "state-too-old",
			"the state of this controller is %s old and may lack revocations; pki_max_state_age allows %s",
			duration.Short(age), duration.Short(s.options.MaxStateAge)).
			Do("ask another controller, and reconnect this one to the quorum: `csm system controllers`")
	}
	return s.clockDoubt()
}

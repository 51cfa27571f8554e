package topology

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Factor is a replication factor. Replicas includes the transient ones.
type Factor struct{ Replicas, Transient int }

// ParseFactor reads a value of system_schema.keyspaces. "3/1" means three replicas, of which one is transient.
func ParseFactor(text string) (Factor, error) {
	all, some, _ := strings.Cut(text, "/")
	replicas, err := strconv.ParseUint(all, 10, 16)
	if err != nil {
		return Factor{}, fmt.Errorf("read a replication factor: %w", err)
	}
	transient, err := strconv.ParseUint(cmp.Or(some, "0"), 10, 16)
	if err != nil {
		return Factor{}, fmt.Errorf("read the transient replicas: %w", err)
	}
	return Factor{Replicas: int(replicas), Transient: int(transient)}, nil
}

// HasQuorum reports whether so many replicas are a quorum. Cassandra computes that from the factor, however few replicas a
// small ring has placed.
func (f Factor) HasQuorum(replicas int) bool { return f.Replicas > 0 && replicas >= f.quorum() }

func (f Factor) quorum() int { return f.Replicas/2 + 1 }

// UsualReplicas is the factor that Cassandra's manual recommends for each data centre.
const UsualReplicas = 3

// UsualFactor is the most of UsualReplicas that a data centre of this size can hold. CSM gives system_auth that factor.
func UsualFactor(size int) Factor { return Factor{Replicas: min(UsualReplicas, size)} }

// SparesOne reports whether a data centre of this size keeps a quorum of its UsualFactor without one member.
// One that does not is called small: each restart there is an outage, whatever the replication.
func SparesOne(size int) bool {
	f := UsualFactor(size)
	return f.HasQuorum(f.Replicas - 1)
}

// IsPair reports whether a data centre of this size still has a replica without one member, but no quorum.
func IsPair(size int) bool { return size > 1 && !SparesOne(size) }

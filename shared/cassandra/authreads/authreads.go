// Package authreads holds the rules for auth_read_consistency_level, at which Cassandra reads roles and permissions.
//
// A quorum of two replicas is both, so with the default a data centre of two nodes answers no query while one is down. Reading
// one replica loses nothing there, because Cassandra writes roles at EACH_QUORUM, and so to both. With three replicas it could
// miss a revocation, so larger data centres keep the default.
//
// An empty level is unknown, or one that a change leaves alone.
package authreads

// Key is the option of cassandra.yaml. Default and OneReplica are the levels between which CSM changes it.
const (
	Key        = "auth_read_consistency_level"
	Default    = "LOCAL_QUORUM"
	OneReplica = "LOCAL_ONE"
)

// ReadsOneReplica reports whether one replica answers a read at this level.
func ReadsOneReplica(level string) bool { return level == OneReplica || level == "ONE" }

// Inherit returns the level of a node that gets logins in a data centre whose nodes have the level model.
func Inherit(own, model string) string {
	if own == Default && model == OneReplica {
		return OneReplica
	}
	return own
}

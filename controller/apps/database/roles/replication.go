package roles

const authKeyspace = "data/system_auth"

// ReplicationGrant returns what a role needs to alter and repair the replicas of system_auth, by resource. It allows no write to a
// role: Cassandra accepts ALTER only for the keyspace's options (ClientState.preventSystemKSSchemaModification).
func ReplicationGrant() map[string][]string {
	return map[string][]string{authKeyspace: {"ALTER", "SELECT"}}
}

// MayReplicate reports whether the controllers' role holds ReplicationGrant, also on a node that does not enforce it.
func (r *Ring) MayReplicate() bool {
	enforced := *r
	enforced.Authorizer = true
	return len(enforced.Rights().Lacks(r.Manager, ReplicationGrant()[authKeyspace], authKeyspace)) == 0
}

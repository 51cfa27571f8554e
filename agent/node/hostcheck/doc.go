// Package hostcheck finds problems of the host that would break an install or Cassandra's next start: a full disk, a
// folder that the agent cannot write, a store that does not load.
package hostcheck

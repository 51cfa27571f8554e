// Package replicas lets Cassandra's own classes judge shared/cassandra/topology and test/model/placement on generated rings.
// It has only tests, and starts no node.
package replicas

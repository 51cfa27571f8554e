// Package cassandrayaml holds the agent's reading of cassandra.yaml beside Cassandra's own: the same text goes through package
// agent/cassandra and through the YamlConfigurationLoader of a real release, and both must tell the same.
package cassandrayaml

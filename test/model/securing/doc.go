// Package securing tries every mishap at every step of a migration, in process and on a fake clock. The controller's state and
// the agent's steps are the real ones; only Cassandra is simulated. README.md explains how to read a failure.
package securing

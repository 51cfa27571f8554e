// Package years lets three controllers and two agents live through many years on a shifted clock (test/harness/clock).
//
// A JVM does not follow that clock, so the agents run beside cassandratest nodes. These require client certificates on both ports,
// and refuse expired ones.
package years

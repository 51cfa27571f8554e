// Package agenttest tests the real agent against a real controller (agents' API, fleet, certificate authority and
// state) and a fake Cassandra with real TLS. It exports nothing. It is the only package under agent/ that imports
// controller packages.
package agenttest

// Package hybrid runs a real Cassandra on certificates of a hybrid CA, and connects the drivers of Cassandra to it as
// docs/guides/certificates.md tells. Its ports require client certificates.
package hybrid

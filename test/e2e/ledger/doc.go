// Package ledger follows the guide to the ledger on Cassandra, with real controllers and a real node.
package ledger

// Package move decides when a store may change, and what counts as proof of the change. It holds the handlers of
// claims, outcomes and proofs, the guard that the ledger asks, and the gates through which rollouts and rotations take
// part. ../README.md gives the reasons.
package move

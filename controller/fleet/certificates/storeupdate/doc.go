// Package storeupdate decides when a store may change, and what counts as proof of the change. It holds the handlers of
// claims, outcomes and proofs. It also holds the Guard that the ledger calls, and the Gates through which rollouts and
// rotations take part. ../../registry/README.md explains the design.
package storeupdate

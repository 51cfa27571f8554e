package ledger

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// Since Batches, a row's key is seqBase + index<<partBits + part. Older keys are raft indexes, far below seqBase.
const (
	seqBase  = 1 << 40
	partBits = 6
	_        = uint(1<<partBits - state.MaxGroup) // fails to compile if a part does not fit
)

// Seq returns the key of the certificate that this command records. It is larger than all earlier keys.
func Seq(a *state.Apply) int64 {
	if !a.InForce(Batches) {
		return int64(a.Index)
	}
	return seqBase + int64(a.Index)<<partBits + int64(a.Part)
}

// RevisionOf returns the raft index at which the certificate with this key was recorded.
func RevisionOf(seq uint64) uint64 {
	if seq < seqBase {
		return seq
	}
	return (seq - seqBase) >> partBits
}

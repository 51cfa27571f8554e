package hsmlog

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// flushEvery is the interval for recording operations that no certificate waits for. After a failure, the pause is retryPause.
	flushEvery = 10 * time.Second
	retryPause = time.Second
	// waitingAtMost limits the operations that wait for a quorum. Further ones are only counted.
	waitingAtMost = 200_000
)

// Recorder writes the operations of one controller's tokens and Vault to the state.
type Recorder struct {
	controller string
	log        state.Log
	clock      clockwork.Clock
	// sender is held while a batch is proposed. It guards sending, the batch whose outcome is not known yet.
	sender  chan struct{}
	sending state.Proposal

	mu      sync.Mutex
	waiting []*clusterv1.HSMUse
	lost    int
	// noted counts the accepted operations, and committed counts those that are in the state.
	noted, committed int
}

// NewRecorder returns a Recorder for the named controller.
func NewRecorder(controller string, log state.Log, clock clockwork.Clock) *Recorder {
	return &Recorder{controller: controller, log: log, clock: clock, sender: make(chan struct{}, 1)}
}

// Note queues one operation of a token. It does not block.
func (r *Recorder) Note(u hsm.Use) { r.enqueue(r.controller+"."+u.Token, mechanismOf(u), u) }

func (r *Recorder) enqueue(token, mechanism string, u hsm.Use) {
	v := &clusterv1.HSMUse{TimeMs: r.clock.Now().UnixMilli(), Token: token, Operation: u.Operation, TookUs: u.Took.Microseconds(),
		Mechanism: mechanism, Actor: clip.Bytes(u.Actor, 256), KeyName: u.Key, Object: string(u.Object), Serial: u.Serial}
	if len(u.Public) > 0 {
		sum := sha256.Sum256(u.Public)
		v.KeySha256 = sum[:]
	}
	if u.Err != nil {
		v.Problem = clip.Bytes(u.Err.Error(), 256)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	// Half of the space is reserved for certificates, which may be handed out as soon as the quorum is back.
	if len(r.waiting) >= waitingAtMost || len(r.waiting) >= waitingAtMost/2 && u.Object != keyring.Certificate {
		r.lost++
		return
	}
	r.waiting = append(r.waiting, v)
	r.noted++
}

func mechanismOf(u hsm.Use) string {
	public, err := certificate.ParsePublicKey(u.Public)
	if err != nil {
		return ""
	}
	_, ec := public.(*ecdsa.PublicKey)
	_, postQuantum := public.(*algorithm.PublicKey)
	switch {
	case u.Sealed:
		return software
	case u.Operation == "generate" && postQuantum:
		return "CKM_ML_DSA_KEY_PAIR_GEN"
	case postQuantum:
		return "CKM_ML_DSA"
	case u.Operation == "generate" && ec:
		return "CKM_EC_KEY_PAIR_GEN"
	case u.Operation == "generate":
		return "CKM_RSA_PKCS_KEY_PAIR_GEN"
	case ec:
		return "CKM_ECDSA"
	}
	return "CKM_RSA_PKCS"
}

// Run flushes the queue periodically until ctx is done. Operations that cannot be recorded stay queued.
func (r *Recorder) Run(ctx context.Context) error {
	for pause := flushEvery; ; {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			_ = r.Flush(last) // a controller without a quorum must still stop
			return nil
		case <-r.clock.After(pause):
			err := errors.Unwrap(r.Flush(ctx))
			if pause = flushEvery; err != nil {
				pause = retryPause
			}
			if err != nil && !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) && ctx.Err() == nil {
				return err
			}
		}
	}
}

// Flush returns once every operation that was noted before the call is in the state. Concurrent callers share a command.
func (r *Recorder) Flush(ctx context.Context) error {
	r.mu.Lock()
	target := r.noted
	r.mu.Unlock()
	for !r.hasCommitted(target) {
		select {
		case r.sender <- struct{}{}:
		case <-ctx.Done():
			return errNotRecorded(fault.From(ctx.Err()))
		}
		err := r.proposeBatch(ctx, target)
		<-r.sender
		if err != nil {
			return errNotRecorded(err)
		}
	}
	return nil
}

// errNotRecorded always has code Unavailable, because the caller has changed nothing and may retry.
func errNotRecorded(err error) error {
	return fault.Wrap(err, fault.Unavailable, "use-not-recorded", "the use of the HSM or of Vault could not be recorded")
}

func (r *Recorder) hasCommitted(target int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.committed >= target
}

// proposeBatch proposes one batch, unless another caller has already reached target.
func (r *Recorder) proposeBatch(ctx context.Context, target int) error {
	if r.hasCommitted(target) {
		return nil
	}
	if r.sending.Command == nil {
		r.takeBatch()
	}
	// The proposal keeps its ID until the outcome is known, so nothing is recorded twice.
	if _, err := r.log.Propose(withoutValues{ctx}, r.sending); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.committed += len(r.sending.Command.(*clusterv1.RecordHSMUses).Uses)
	r.sending = state.Proposal{}
	return nil
}

// withoutValues keeps only a context's deadline and cancellation. A batch serves many requests, and one dry run must
// not make it a dry run.
type withoutValues struct{ context.Context }

func (withoutValues) Value(any) any { return nil }

// takeBatch moves the next batch from the queue to r.sending.
func (r *Recorder) takeBatch() {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := min(len(r.waiting), maxBatch)
	reason := fmt.Sprintf("%d operations", n)
	if r.lost > 0 {
		reason += fmt.Sprintf("; %d more were not recorded while there was no quorum", r.lost)
	}
	r.sending = state.Proposal{ID: rand.Text(), Actor: r.controller, Reason: reason,
		Command: &clusterv1.RecordHSMUses{Uses: slices.Clone(r.waiting[:n])}}
	r.waiting, r.lost = slices.Delete(r.waiting, 0, n), 0
}

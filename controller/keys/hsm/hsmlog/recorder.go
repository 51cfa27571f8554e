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
	"github.com/cassandra-security-manager/csm/internal/clip"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// every is the interval for recording operations that no certificate waits for. After a failure, the pause is
	// retry.
	every = 10 * time.Second
	retry = time.Second
	// waitingAtMost limits the operations that wait for a quorum. Further ones are only counted.
	waitingAtMost = 200_000
)

// Recorder writes what the tokens and the Vault of one controller do into the state.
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
	// noted counts the operations that were accepted, and committed those of them that are in the state.
	noted, committed int
}

// NewRecorder records for a controller.
func NewRecorder(controller string, log state.Log, clock clockwork.Clock) *Recorder {
	return &Recorder{controller: controller, log: log, clock: clock, sender: make(chan struct{}, 1)}
}

// Note takes one operation of a token, without waiting.
func (r *Recorder) Note(u hsm.Use) { r.note(r.controller+"."+u.Token, mechanismOf(u), u) }

func (r *Recorder) note(token, mechanism string, u hsm.Use) {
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

// Run records until the context ends. What cannot be recorded now waits.
func (r *Recorder) Run(ctx context.Context) error {
	for pause := every; ; {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			_ = r.Flush(last) // a controller without a quorum must still stop
			return nil
		case <-r.clock.After(pause):
			err := errors.Unwrap(r.Flush(ctx))
			if pause = every; err != nil {
				pause = retry
			}
			if err != nil && !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) && ctx.Err() == nil {
				return err
			}
		}
	}
}

// Flush returns when every operation that was noted before is in the state. Callers at the same time share a command.
func (r *Recorder) Flush(ctx context.Context) error {
	r.mu.Lock()
	target := r.noted
	r.mu.Unlock()
	for !r.reached(target) {
		select {
		case r.sender <- struct{}{}:
		case <-ctx.Done():
			return notRecorded(fault.From(ctx.Err()))
		}
		err := r.send(ctx, target)
		<-r.sender
		if err != nil {
			return notRecorded(err)
		}
	}
	return nil
}

// notRecorded is always Unavailable: the caller has changed nothing and may retry.
func notRecorded(err error) error {
	return fault.Wrap(err, fault.Unavailable, "use-not-recorded", "the use of the HSM or of Vault could not be recorded")
}

func (r *Recorder) reached(target int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.committed >= target
}

// send proposes one batch, unless another caller has committed enough meanwhile.
func (r *Recorder) send(ctx context.Context, target int) error {
	if r.reached(target) {
		return nil
	}
	if r.sending.Command == nil {
		r.next()
	}
	// The same id again, until the outcome is known: nothing is recorded twice.
	if _, err := r.log.Propose(withoutValues{ctx}, r.sending); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.committed += len(r.sending.Command.(*clusterv1.RecordHSMUses).Uses)
	r.sending = state.Proposal{}
	return nil
}

// withoutValues keeps only a request's deadline. A batch serves many requests, and one dry run must not make it a dry
// run.
type withoutValues struct{ context.Context }

func (withoutValues) Value(any) any { return nil }

// next takes a batch out of what waits.
func (r *Recorder) next() {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := min(len(r.waiting), atMost)
	reason := fmt.Sprintf("%d operations", n)
	if r.lost > 0 {
		reason += fmt.Sprintf("; %d more were not recorded while there was no quorum", r.lost)
	}
	r.sending = state.Proposal{ID: rand.Text(), Actor: r.controller, Reason: reason,
		Command: &clusterv1.RecordHSMUses{Uses: slices.Clone(r.waiting[:n])}}
	r.waiting, r.lost = slices.Delete(r.waiting, 0, n), 0
}

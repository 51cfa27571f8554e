package node

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"log/slog"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Timeouts of calls. A call is retried while its outcome is unknown or the controllers have no quorum.
const (
	callFor = 15 * time.Second
	// defaultClaimFor is for claims and reports.
	defaultClaimFor = 10 * time.Second
	issueFor        = 45 * time.Second
	// turnFor limits the wait for a busy signer. The rest of the claim's lifetime is left for the install.
	turnFor = 8 * time.Minute
	// proofFor is how long one prober has to answer. After that the controller picks another.
	proofFor = 25 * time.Second
)

// do runs one action. A nil error means that the action finished, whatever state it left the node in.
func (mv *mover) do(ctx context.Context, s *cassandra.Store, a decide.Action) error {
	mv.trace = ""
	mv.log.Info("begin", "store", s.Name, "do", a.Do, "reason", a.Reason, "why", a.Message)
	switch a.Do {
	case decide.Settle:
		return mv.settle(ctx, s)
	case decide.Restore:
		o, err := mv.installer.Restore(ctx, mv.site(s))
		mv.tellOutcome(s.Name, o)
		return err
	case decide.Install:
		return mv.install(ctx, s, a)
	case decide.Order:
		return mv.order(ctx, s)
	case decide.Prove:
		return mv.prove(ctx, s, a)
	case decide.Reprove:
		o, err := mv.installer.Reprove(ctx, mv.site(s))
		mv.tellOutcome(s.Name, o)
		return err
	}
	return nil
}

// after records the result of an action and, if it failed, when to retry it.
func (mv *mover) after(store string, a decide.Action, err error) {
	if mv.o.Notify != nil {
		mv.o.Notify(store, a, err)
	}
	if err == nil {
		delete(mv.attempts, store)
		delete(mv.failures, store)
		delete(mv.rest, store)
		mv.log.Info("done", "store", store, "do", a.Do, mv.trace.attr())
		return
	}
	f := fault.From(err)
	level := slog.LevelError
	if decide.Claimed(a) && (f.Reason == "wave-busy" || unheard[f.Reason]) {
		level = slog.LevelInfo // not a failure: the claim is granted later
	}
	mv.log.Log(context.Background(), level, "not done", "store", store, "do", a.Do, "reason", f.Reason, "error", f.Error(), mv.trace.attr())
	now := mv.o.Clock.Now()
	if a.Do == decide.Reprove {
		mv.rest[store] = now.Add(stepBackoff.Pause(mv.failures[store]))
		mv.failures[store]++
		return
	}
	att := &decide.Attempt{Do: a.Do, Reason: f.Reason, Message: f.Error(), Generation: mv.targetGeneration(store)}
	switch {
	case unheard[f.Reason] && decide.Claimed(a):
		// The controllers have not processed our latest report yet (they accept one a second), or we have not received
		// their latest target.
		att.Again = now.Add(staleFactsBackoff.Pause(mv.failures[store]))
		if mv.failures[store]++; mv.failures[store]%unheardFor == 0 {
			// The controllers may have missed a report. A new stream starts by sending all facts.
			mv.log.Warn("the controllers have outdated facts of this node; reporting again", "store", store, "reason", f.Reason)
			mv.client.Reconnect()
		}
	case f.RetryAfter > 0:
		att.Again = now.Add(f.RetryAfter)
	case f.Reason == "wave-busy":
		att.Again = now.Add(2 * time.Minute) // a fallback: the controllers normally announce a free wave sooner
	case lacksProof(err) || f.Code == fault.Unavailable || f.Code == fault.Unknown || f.Code == fault.Stale:
		att.Again = now.Add(outageBackoff.Pause(mv.failures[store]))
		mv.failures[store]++
	default:
		att.Again = now.Add(stepBackoff.Pause(mv.failures[store]))
		mv.failures[store]++
	}
	mv.attempts[store] = att
}

// unheardFor is how many consecutive refusals from unheard make the agent reconnect and resend all facts.
const unheardFor = 4

// unheard holds the reasons for refusing a claim that mean that agent and controllers have different facts.
var unheard = map[string]bool{"store-changed": true, "no-store": true, "generation-superseded": true, "generation-unknown": true,
	"plan-unknown": true, "plan-missing": true, "other-move": true, "held": true, "mode": true, "store-contested": true,
	"store-foreign": true, "not-first": true}

// reopened clears the backoff of claims refused with "wave-busy" once claims may be open again.
func (mv *mover) reopened() {
	mv.mu.Lock()
	open := mv.reopen
	mv.reopen = false
	mv.mu.Unlock()
	if !open {
		return
	}
	for s, a := range mv.attempts {
		if a.Reason == "wave-busy" {
			delete(mv.attempts, s)
		}
	}
}

func (mv *mover) targetGeneration(store string) uint64 {
	if t := mv.targetOf(store); t != nil {
		return t.Generation
	}
	return 0
}

func (mv *mover) anchors() ([]*x509.Certificate, error) {
	mv.mu.Lock()
	ders := mv.target.GetAnchors()
	mv.mu.Unlock()
	return certificate.ParseAll(ders)
}

// withdrawn returns the fingerprints of the anchors that the controllers want removed.
func (mv *mover) withdrawn() (out [][32]byte) {
	mv.mu.Lock()
	defer mv.mu.Unlock()
	for _, w := range mv.target.GetWithdrawn() {
		if len(w) == 32 {
			out = append(out, [32]byte(w))
		}
	}
	return out
}

// The pauses before a step or a call is retried, by the cause of its failure.
var (
	staleFactsBackoff = backoff.Policy{First: time.Second, Max: time.Minute}
	outageBackoff     = backoff.Policy{First: 5 * time.Second, Max: 5 * time.Minute}
	stepBackoff       = backoff.Policy{First: 30 * time.Second, Max: 4 * time.Hour}
	callBackoff       = backoff.Policy{First: 200 * time.Millisecond, Max: 3 * time.Second}
)

// inTurn calls ask and retries after the delay that a busy signer asks for, for up to turnFor.
func (mv *mover) inTurn(ctx context.Context, ask func() error) error {
	for end := mv.now().Add(turnFor); ; {
		err := ask()
		after := time.Duration(0)
		if err != nil {
			after = fault.From(err).RetryAfter
		}
		if after <= 0 || mv.now().Add(after).After(end) {
			return err
		}
		mv.log.Info("the signer is busy", "back_in", after)
		select {
		case <-mv.o.Clock.After(after):
		case <-ctx.Done():
			return err
		}
	}
}

func requestID() string {
	b := make([]byte, 16)
	_, _ = rand.Read(b)
	return hex.EncodeToString(b)
}

func (mv *mover) claim(ctx context.Context, s *cassandra.Store, kind agentv1.MoveKind, t *agentv1.StoreTarget) (string, error) {
	f, id := mv.factsOf(s.Name), mv.folder.Identity()
	req := &agentv1.ClaimMoveRequest{Node: id.Node, Incarnation: id.Incarnation, Store: s.Name, Generation: t.Generation,
		Kind: kind, PlanHash: t.PlanHash,
		KeystoreSha256: f.KeystoreSha256, TruststoreSha256: f.TruststoreSha256}
	return mv.unanswered.claim(req, func() (string, error) {
		var r *agentv1.ClaimMoveResponse
		err := mv.call(ctx, mv.o.ClaimFor, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
			r, err = c.ClaimMove(ctx, req)
			return err
		})
		mv.trace, mv.peerAnchors = moveTrace(r.GetTraceparent()), r.GetPeerAnchors()
		return r.GetClaim(), err
	})
}

// unansweredClaims holds, by store, the claim requests that got no answer. Such a claim may have been granted, and it
// would block a request with a new ID until it expires.
type unansweredClaims map[string]*agentv1.ClaimMoveRequest

// claim calls ask, reusing the request ID of an identical unanswered request. It records r if r gets no answer.
func (u unansweredClaims) claim(r *agentv1.ClaimMoveRequest, ask func() (string, error)) (string, error) {
	r.RequestId = requestID()
	if before := u[r.Store]; before != nil && before.Generation == r.Generation && before.Incarnation == r.Incarnation &&
		before.Kind == r.Kind {
		r.RequestId = before.RequestId
	}
	claim, err := ask()
	if fault.Is(err, fault.Unavailable) || fault.Is(err, fault.Unknown) {
		u[r.Store] = r
	} else {
		delete(u, r.Store)
	}
	return claim, err
}

// install moves one store: claim, key, certificate, transaction, report.
func (mv *mover) install(ctx context.Context, s *cassandra.Store, a decide.Action) error {
	t := mv.targetOf(s.Name)
	if t == nil {
		return fault.New(fault.Stale, "no-target", "the target went away")
	}
	claim, err := mv.claim(ctx, s, a.Move, t)
	if err != nil {
		return err
	}
	ctx = mv.trace.context(ctx)
	began := mv.o.Clock.Now()
	p, err := mv.plan(ctx, s, t, claim, a.Move)
	if err != nil {
		return mv.reportRefused(ctx, s, claim, err, mv.o.Clock.Since(began))
	}
	o, err := mv.installer.Run(ctx, p)
	if install.Left(err) {
		return err // the claim is reported when the move is settled
	}
	if rerr := mv.report(ctx, s, claim, &o); rerr != nil && !lacksProof(rerr) {
		mv.log.Warn("storing the result of a change until a controller accepts it", "claim", claim, "error", rerr)
	}
	return err
}

// plan builds the install plan for a move, with a new key and certificate if the move needs them.
func (mv *mover) plan(ctx context.Context, s *cassandra.Store, t *agentv1.StoreTarget, claim string,
	kind agentv1.MoveKind) (install.Plan, error) {
	f := mv.factsOf(s.Name)
	p := install.Plan{Site: mv.site(s), Claim: claim, Generation: t.Generation,
		Given: len(f.LeafSha256) > 0 && bytes.Equal(f.LeafSha256, t.LeafSha256)}
	p.NoWayBack = f.GetNotAfter() != nil && (!mv.now().Before(f.NotAfter.AsTime()) || mv.now().Before(mv.births[string(f.LeafSha256)]))
	p.Neighbour = mv.neighbour(claim, s.Name)
	if p.Site.Instance.ChecksPeerIdentity() {
		p.Peers, p.IsRingListed = mv.peers(ctx, p.Site.Instance), len(mv.memberAddresses()) > 0
	}
	var err error
	if p.Anchors, err = mv.anchorsOf(s); err != nil {
		return p, err
	}
	if p.Names, err = certificate.ParseNames(t.GetNames().GetDns(), t.GetNames().GetIps(), t.GetNames().GetUris()); err != nil {
		return p, err
	}
	switch kind {
	case agentv1.MoveKind_MOVE_KIND_TRUST:
		return p, nil
	case agentv1.MoveKind_MOVE_KIND_SHRINK:
		p.Shrink, p.Withdraw = true, mv.withdrawnFrom(s)
		return p, nil
	case agentv1.MoveKind_MOVE_KIND_GIVE_BACK:
		if len(t.KeptSha256) != len(p.GiveBack) {
			return p, fault.New(fault.Stale, "no-target", "the controller did not say which certificate to restore")
		}
		copy(p.GiveBack[:], t.KeptSha256)
		return p, nil
	}
	if err := mv.installer.CheckBudget(ctx, p); err != nil {
		return p, err
	}
	if servedSum(t) != nil {
		return p, mv.useOrdered(ctx, s, t, &p)
	}
	return p, mv.issue(ctx, s, t, &p)
}

// issue generates the plan's key and asks the controllers for its certificate.
func (mv *mover) issue(ctx context.Context, s *cassandra.Store, t *agentv1.StoreTarget, p *install.Plan) error {
	key, err := algorithm.Generate(s.KeyAlgorithm(algorithm.Key(t.KeyAlgorithm)), rand.Reader)
	if err != nil {
		return err
	}
	csr, err := certificate.NewRequest(key, p.Names)
	if err != nil {
		return err
	}
	req := &agentv1.IssueCertificateRequest{Claim: p.Claim, RequestId: requestID(), Store: s.Name, Csr: csr, ServedSha256: servedSum(t)}
	var r *agentv1.IssueCertificateResponse
	if err := mv.inTurn(ctx, func() error {
		return mv.call(ctx, issueFor, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
			r, err = c.IssueCertificate(ctx, req)
			return err
		})
	}); err != nil {
		return err
	}
	chain, err := certificate.ParseChain(r.Chain)
	if err != nil {
		return err
	}
	mv.log.Info("certificate issued", "store", s.Name, "certificate", r.Certificate, "names", p.Names.String())
	p.Key, p.Chain, p.Classical = key, chain, r.Classical
	return nil
}

// prove verifies an installed but unproven store under a claim: first locally, then through neighbours.
func (mv *mover) prove(ctx context.Context, s *cassandra.Store, a decide.Action) error {
	t, f := mv.targetOf(s.Name), mv.factsOf(s.Name)
	if t == nil {
		return fault.New(fault.Stale, "no-target", "the target went away")
	}
	claim, err := mv.claim(ctx, s, a.Move, t)
	if err != nil {
		return err
	}
	ctx = mv.trace.context(ctx)
	began := mv.o.Clock.Now()
	o, err := mv.installer.Reprove(ctx, mv.site(s))
	if err == nil && o == nil {
		err = fault.New(fault.Unavailable, "cassandra-down", "Cassandra stopped before its new certificate could be proved").
			Do("it is tried again when it is up")
	}
	out := install.Outcome{Result: agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, Claim: claim, Store: s.Name, Generation: f.Generation}
	copy(out.After[:], f.LeafSha256)
	copy(out.Before[:], f.LeafSha256)
	if o != nil {
		out.Proofs = o.Proofs
	}
	if err == nil {
		var leaf [32]byte
		copy(leaf[:], f.LeafSha256)
		// The main loop reports nothing while it waits, and no step of a migration advances.
		waiting, cancel := context.WithTimeout(ctx, cmp.Or(mv.o.Install.NeighbourFor, install.DefaultNeighbourFor))
		defer cancel()
		var proofs []*agentv1.Proof
		if proofs, err = mv.neighbour(claim, s.Name)(waiting, leaf, s.Ports); err == nil {
			out.Proofs = append(out.Proofs, proofs...)
			err = accepted(proofs, leaf)
		}
	}
	out.Took = mv.o.Clock.Since(began)
	if err != nil {
		// Leave the files in place: they are no worse than before. The next attempt takes a new claim.
		f := fault.From(err)
		out.Result, out.Reason, out.Detail = agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, f.Reason, f.Error()
	}
	if rerr := mv.report(ctx, s, claim, &out); rerr != nil && err == nil {
		err = rerr
	}
	return err
}

func accepted(proofs []*agentv1.Proof, leaf [32]byte) error {
	for _, p := range proofs {
		if p.Verdict != agentv1.Verdict_VERDICT_ACCEPTED || !bytes.Equal(p.ServedSha256, leaf[:]) {
			return fault.New(fault.Unavailable, "neighbour-not-proved", "%s reports %s for port %d: %s", p.Prober,
				p.Verdict, p.GetPort().GetPort(), p.Detail).
				Do("compare the truststores of both nodes")
		}
	}
	return nil
}

// settle finishes an interrupted install and reports the result.
func (mv *mover) settle(ctx context.Context, s *cassandra.Store) error {
	// Do not ask a neighbour, because the claim may have expired. The report carries only the local proof. The
	// neighbours' proof follows under a new claim.
	o, err := mv.installer.Recover(ctx, mv.site(s))
	if o != nil && o.Claim != "" {
		if kerr := mv.keep(s, o.Claim, o); kerr != nil {
			mv.log.Error("failed to store the result of a change", "error", kerr)
		}
	}
	mv.tellOutcome(s.Name, o)
	return err
}

func (mv *mover) settleAll(ctx context.Context) error {
	if mv.mode() != agentv1.Mode_MODE_MANAGE {
		return nil
	}
	if mv.folder.Copied() { // the journal describes the files of another machine
		return nil
	}

	var first error
	for _, s := range mv.storesNow() {
		if mv.factsOf(s.Name).State != agentv1.InstallState_INSTALL_STATE_MOVING {
			continue
		}
		if err := mv.settle(ctx, s); err != nil && first == nil {
			first = err
		}
	}
	return first
}

func (mv *mover) tellOutcome(store string, o *install.Outcome) {
	if o == nil {
		return
	}
	mv.counters.Count(o)
	mv.log.Info("outcome", "store", store, "result", o.Result.String(), "state", o.State.String(), "reason", o.Reason,
		"detail", o.Detail, "took", o.Took)
}

// reportRefused ends a claim under which nothing was written.
func (mv *mover) reportRefused(ctx context.Context, s *cassandra.Store, claim string, cause error, took time.Duration) error {
	f := fault.From(cause)
	o := &install.Outcome{Result: agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, Claim: claim, Store: s.Name, Reason: f.Reason,
		Detail: f.Error(), Took: took}
	if err := mv.report(ctx, s, claim, o); err != nil {
		mv.log.Warn("storing the result of a change until a controller accepts it", "claim", claim, "error", err)
	}
	return cause
}

func (mv *mover) message(s *cassandra.Store, claim string, o *install.Outcome) *agentv1.ReportMoveRequest {
	mv.outcomes++
	r := &agentv1.ReportMoveRequest{Claim: claim, Outcome: o.Result, Store: mv.facts(s), Proofs: o.Proofs, Took: durationpb.New(o.Took)}
	r.Steps = mv.trace.steps(o)
	if len(r.Proofs) > 32 {
		r.Proofs = r.Proofs[len(r.Proofs)-32:]
	}
	if o.Before != ([32]byte{}) {
		r.BeforeSha256 = o.Before[:]
	}
	if o.After != ([32]byte{}) {
		r.AfterSha256 = o.After[:]
	}
	if o.Reason != "" {
		r.Detail = clip.Bytes(o.Reason+": "+o.Detail, 2048)
	}
	return r
}

func (mv *mover) keep(s *cassandra.Store, claim string, o *install.Outcome) error {
	return mv.folder.KeepReport(mv.message(s, claim, o))
}

// report saves the outcome to disk and sends it.
func (mv *mover) report(ctx context.Context, s *cassandra.Store, claim string, o *install.Outcome) error {
	r := mv.message(s, claim, o)
	if err := mv.folder.KeepReport(r); err != nil {
		mv.log.Error("failed to store the result of a change", "error", err)
	}

	// The stream may reopen before the next look, and its Hello overrides the facts of this report.
	if i := slices.Index(mv.stores, mv.factsOf(s.Name)); i >= 0 {
		mv.stores[i] = r.Store
		mv.prepareHello()
	}

	return mv.send(context.WithoutCancel(ctx), r, mv.o.ClaimFor)
}

// send reports one outcome. It drops a report that the controllers refuse for good; the store's facts still show the
// result. The error "not-proved" means that the controllers recorded the move as unproven.
func (mv *mover) send(ctx context.Context, r *agentv1.ReportMoveRequest, total time.Duration) error {
	post := func() error {
		return mv.call(ctx, total, func(ctx context.Context, c agentv1.AgentServiceClient) error {
			_, err := c.ReportMove(ctx, r)
			return err
		})
	}
	err := post()
	var lacking error
	if lacksProof(err) {
		// The controllers need more proof. Report the move as unproven and prove it later under a new claim.
		mv.log.Warn("the controllers have not confirmed the verification yet", "claim", r.Claim, "error", err)
		lacking = err
		r.Outcome = agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN
		r.Detail = clip.Bytes(fault.From(err).Reason+": "+fault.From(err).Error(), 2048)
		if kerr := mv.folder.KeepReport(r); kerr != nil {
			return kerr
		}
		err = post()
	}
	switch {
	case err == nil:
		if r.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN && len(r.AfterSha256) > 0 {
			if aerr := mv.folder.Acknowledge(r.GetStore().GetStore(), r.AfterSha256); aerr != nil {
				return aerr
			}
		}
	case fault.Is(err, fault.Unavailable), fault.Is(err, fault.Unknown), fault.Is(err, fault.Internal),
		fault.Is(err, fault.Unauthenticated), fault.HasReason(err, "too-many-calls"):
		return err
	default:
		mv.log.Warn("a report was refused; dropping it", "claim", r.Claim, "error", err)
	}
	if err := mv.folder.DropReport(r.Claim); err != nil {
		return err
	}
	return lacking
}

// lacksProof reports whether the controllers want more proof than was reported.
func lacksProof(err error) bool {
	return fault.HasReason(err, "not-proved") || fault.HasReason(err, "nothing-to-prove")
}

// flushPause is the delay before a report that was not accepted is sent again.
const flushPause = 5 * time.Second

// flush sends reports that were not acknowledged.
func (mv *mover) flush(ctx context.Context) {
	mv.reopened()
	now := mv.o.Clock.Now()
	mv.mu.Lock()
	connected := mv.online.Connected
	mv.mu.Unlock()
	if left := mv.flushAt.Sub(now); !connected || left > 0 && left <= flushPause { // left exceeds flushPause only if the clock was set back
		return
	}
	for _, r := range mv.folder.Reports() {
		if err := mv.send(ctx, r, callFor); err != nil && !lacksProof(err) {
			mv.log.Warn("a report was not accepted", "claim", r.Claim, "error", err)
			mv.flushAt, mv.flushBroken = now.Add(flushPause), fault.From(err).Code == fault.Internal
			return
		}
	}
	mv.flushAt, mv.flushBroken = now.Add(time.Second), false
}

package storeupdate

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ApplyCompleteMove closes a claim with the outcome that the agent reports.
func (g AllGates) ApplyCompleteMove(a *state.Apply, c *clusterv1.CompleteMove) (*clusterv1.Empty, error) {
	// A suspended agent may still report its move, because the outcome is worth recording.
	n, err := fleetdb.NodeOfAgent(a, c.Uid, c.Incarnation)
	if err != nil {
		return nil, err
	}
	m, err := fleetdb.ReadMove(a, c.Claim)
	if err != nil {
		return nil, err
	}
	if m.Node != n.Name || m.Incarnation != n.Incarnation {
		return nil, fault.New(fault.Refused, "not-your-claim", "this claim is not that of %s", resource.Short(n.Name))
	}
	if m.State == fleetdb.MoveClosed {
		if m.Outcome == c.Outcome {
			return &clusterv1.Empty{}, nil
		}
		return nil, fault.New(fault.Conflict, "claim-closed", "this move was reported before as %s", fleetdb.OutcomeName(m.Outcome))
	}
	if err := notSuperseded(a, m); err != nil {
		return nil, err
	}
	s, known, err := fleetdb.ReadStore(a, n.Name, m.Store)
	if err != nil {
		return nil, err
	}
	if !known {
		return nil, fault.New(fault.NotFound, "no-store", "%s has no store %.63q any more", resource.Short(n.Name), m.Store)
	}
	facts, err := movedFacts(c, m)
	if err != nil {
		return nil, err
	}
	if c.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN {
		if err := g.checkProofs(a, n, c, m, s, facts); err != nil {
			return nil, err
		}
	}
	after, err := resultOfMove(n, m, s, c)
	if err != nil {
		return nil, err
	}
	after.state = stillContested(after.state, s, facts)
	if err := closeMove(a, n, c, m, s, facts, after); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, g.notifyMoved(a,
		Moving{Cluster: n.Cluster, Node: n.Name, Incarnation: n.Incarnation, Store: m.Store, Kind: m.Kind, Generation: m.Generation,
			PlanHash: m.Plan, Outcome: c.Outcome, Detail: c.Detail})
}

// notSuperseded refuses a late report if the node has claimed the store again since. It would overwrite newer state.
func notSuperseded(a *state.Apply, m fleetdb.Move) error {
	var newer int
	if err := a.QueryRow(`SELECT count(*) FROM moves WHERE node = ? AND store = ? AND opened > ?`, m.Node, m.Store, m.Opened).
		Scan(&newer); err != nil {
		return err
	}
	if newer > 0 {
		return fault.New(fault.Stale, "claim-superseded", "the node has claimed store %s again since", m.Store).
			Do("report the outcome of the newer claim")
	}
	return nil
}

func movedFacts(c *clusterv1.CompleteMove, m fleetdb.Move) (*agentv1.StoreFacts, error) {
	if len(c.Store) == 0 {
		return nil, nil
	}
	var s agentv1.StoreFacts
	if err := proto.Unmarshal(c.Store, &s); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the store's facts cannot be read")
	}
	if s.Store != m.Store {
		return nil, fault.New(fault.Invalid, "wrong-store", "the claim is for store %s, the report of %.63q", m.Store, s.Store)
	}
	return &s, nil
}

// storeResult is the state of a store after a move.
type storeResult struct {
	state     agentv1.InstallState
	installed uint64
	wanted    []byte
	proven    []byte
	renewAt   int64
	newRenew  bool
	unproved  bool
	keptDone  bool
}

// resultOfMove computes the state of a store from a move's report. It is pure.
func resultOfMove(n fleetdb.Node, m fleetdb.Move, s fleetdb.Store, c *clusterv1.CompleteMove) (storeResult, error) {
	t := storeResult{state: s.State, installed: s.Installed, wanted: s.Wanted, proven: s.Proven, unproved: m.UnprovedBefore,
		keptDone: s.KeptDone}
	if m.Kind == agentv1.MoveKind_MOVE_KIND_GIVE_BACK || s.HasRestoredLeaf() && trust.ChangesOnlyTrust(m.Kind) {
		return resultOfGiveBack(n, m, s, c, t)
	}
	if trust.ChangesOnlyTrust(m.Kind) && len(s.Wanted) == 0 { // CSM never issued a leaf for this store
		return resultOfTrustFirst(n, m, s, c, t)
	}
	switch c.Outcome {
	case agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN:
		switch {
		case len(c.AfterSha256) == 0:
			return t, fault.New(fault.Invalid, "no-leaf", "a written store has a leaf; say which")
		case bytes.Equal(c.AfterSha256, m.Issued):
			t.wanted, t.renewAt, t.newRenew = m.Issued, m.IssuedRenewAt, true
		case !bytes.Equal(c.AfterSha256, s.Wanted):
			return t, fault.New(fault.Refused, "leaf-not-issued", "the leaf in place was not issued for store %s", m.Store).
				Do("install only what IssueCertificate answered under this claim")
		}
		t.installed = max(m.Generation, s.Installed)
		if c.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN {
			t.state, t.proven, t.unproved = agentv1.InstallState_INSTALL_STATE_PROVEN, c.AfterSha256, false
			return t, nil
		}
		t.state = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
		t.unproved = m.Alone && m.Kind != agentv1.MoveKind_MOVE_KIND_FIRST && (len(s.Proven) > 0 || n.Running)
	case agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK:
		t.state = agentv1.InstallState_INSTALL_STATE_ROLLED_BACK
	case agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED:
	case agentv1.MoveOutcome_MOVE_OUTCOME_FAILED:
		t.state, t.unproved = agentv1.InstallState_INSTALL_STATE_FAILED, m.Alone
	default:
		return t, fault.New(fault.Invalid, "no-outcome", "a report of a move needs an outcome")
	}
	return t, nil
}

// stillContested keeps a store contested if the agent reported a conflict before or with a move's report. A contested
// store gets no claim, so the move must be older than the conflict. The state failed takes precedence.
func stillContested(to agentv1.InstallState, s fleetdb.Store, facts *agentv1.StoreFacts) agentv1.InstallState {
	const contested = agentv1.InstallState_INSTALL_STATE_CONTESTED
	if to != agentv1.InstallState_INSTALL_STATE_FAILED && (s.State == contested || facts.GetState() == contested) {
		return contested
	}
	return to
}

func closeMove(a *state.Apply, n fleetdb.Node, c *clusterv1.CompleteMove, m fleetdb.Move, s fleetdb.Store,
	facts *agentv1.StoreFacts, t storeResult) error {
	now := a.Now.UnixMilli()
	if facts != nil && facts.Age >= s.Age() { // a report saved across a restart arrives after newer facts
		if c.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED {
			t.state = stillContested(reportableState(facts, s), s, facts) // nothing was written, so use the state that the agent reports
		}
		if err := writeFacts(a, n, facts, c.Store, t.state); err != nil {
			return err
		}
	}
	if _, err := a.Exec(`UPDATE stores SET state = ?, installed = ?, wanted_sha256 = ?, proven_sha256 = ?, unproved = ?, renew_at_ms = CASE WHEN ?6 THEN ?7 ELSE renew_at_ms END,
		issuer = CASE WHEN ?6 THEN ?8 ELSE issuer END, kept_done = ?9 WHERE name = ?10`,
		int(t.state), t.installed, fleetdb.Nullable(t.wanted), t.proven, state.Flag(t.unproved), t.newRenew, t.renewAt,
		m.Issuer, state.Flag(t.keptDone), s.Name); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE moves SET state = ?, closed_ms = ?, outcome = ?, before_sha256 = coalesce(?, before_sha256), after_sha256 = ?, detail = ?, took_ms = ? WHERE claim = ?`,
		fleetdb.MoveClosed, now, int(c.Outcome), fleetdb.Nullable(c.BeforeSha256), c.AfterSha256, c.Detail, c.TookMs, m.Claim); err != nil {
		return err
	}
	for i, p := range c.Proofs {
		if p.GetProber() != "" && p.GetProber() != n.Name {
			continue // other probers report their own proofs
		}
		if err := recordOwnProof(a, n, m, i, p, c.AfterSha256); err != nil {
			return err
		}
	}
	if err := keepProofs(a, n, c, m); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE nodes SET changed = ?, updated_ms = ?, revision = ? WHERE name = ?`, a.Index, now, a.Index,
		n.Name); err != nil {
		return err
	}
	if err := pruneMoves(a, n.Cluster); err != nil {
		return err
	}
	a.Touch(state.Updated, n.Name)
	fleetdb.SignalTarget(a, n.Name)
	fleetdb.SignalWave(a, n.Cluster)
	return nil
}

// pruneMoves deletes up to ten moves that ended more than fleetdb.HistoryKept ago.
func pruneMoves(a *state.Apply, cluster string) error {
	old := a.SteadyNow().Add(-fleetdb.HistoryKept).UnixMilli()
	const which = `SELECT claim FROM moves WHERE cluster = ? AND closed_ms > 0 AND closed_ms < ? ORDER BY closed_ms, claim LIMIT 10`
	if _, err := a.Exec(`DELETE FROM proof_tasks WHERE claim IN (`+which+`)`, cluster, old); err != nil {
		return err
	}
	_, err := a.Exec(`DELETE FROM moves WHERE claim IN (`+which+`)`, cluster, old)
	return err
}

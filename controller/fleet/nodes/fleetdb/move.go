package fleetdb

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// States of a move. A lapsed one was never reported: it expired, or its agent restarted, was replaced or was revoked.
const (
	MoveOpen   = "open"
	MoveClosed = "closed"
	MoveLapsed = "lapsed"
)

// NoClaim returns the fault for an unknown claim.
func NoClaim() error {
	return fault.New(fault.NotFound, "no-claim", "there is no such open claim").Do("claim the move first")
}

// Move is the row of a claim and its outcome.
type Move struct {
	Claim, Node, Store, State string
	Kind                      agentv1.MoveKind
	Generation                uint64
	Incarnation               uint64
	Alone, UnprovedBefore     bool
	Opened                    uint64
	Expires, IssuedRenewAt    int64
	Issued, Plan              []byte
	Issuer                    string // issuer of the claim's leaf; IssuerSum is the SHA-256 of its certificate
	IssuerSum                 []byte
	Outcome                   agentv1.MoveOutcome
}

// ReadMove returns the move of a claim, or NoClaim.
func ReadMove(a *state.Apply, claim string) (m Move, err error) {
	ok, err := state.Found(a.QueryRow(`SELECT claim, node, store, state, kind, generation, incarnation, alone, unproved_before, opened, expires_ms, issued_renew_at_ms, issued_sha256, outcome, plan_hash, issued_issuer, issued_issuer_sha256
		FROM moves WHERE claim = ?`, claim).
		Scan(&m.Claim, &m.Node, &m.Store, &m.State, &m.Kind, &m.Generation, &m.Incarnation, &m.Alone, &m.UnprovedBefore,
			&m.Opened, &m.Expires, &m.IssuedRenewAt, &m.Issued, &m.Outcome, &m.Plan, &m.Issuer, &m.IssuerSum))
	if err == nil && !ok {
		err = NoClaim()
	}
	return m, err
}

// Nullable returns b as an SQL argument that is NULL if b is empty.
func Nullable(b []byte) any {
	if len(b) == 0 {
		return nil
	}
	return b
}

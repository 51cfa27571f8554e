package audit

import (
	"cmp"
	"encoding/hex"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	v1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Apply stores the results of the completions in this file, so they can change only with a new schema number.

// keyOwners gives the ID of each API key and the subject of its user.
const keyOwners = `(SELECT k.id, 'user:' || iif(u.source = 'local', '', u.source || '/') || u.username AS owner
	FROM login_api_keys k JOIN login_users u ON u.id = k.user)`

// nameOwner says whose credential the actor is. A reader could not look that up once the credential is deleted.
func nameOwner(a *state.Apply, _ proto.Message, e events.Event) (_ events.Event, err error) {
	var owner string
	find := func(query, id string) bool {
		_, err = state.Found(a.QueryRow(query, id).Scan(&owner))
		return owner != ""
	}
	kind, id, _ := strings.Cut(e.Actor, ":")
	switch path := strings.Split(resource.ActorName(e.Actor), "/"); { // of an agent: agent/UID/INCARNATION
	case kind == "apikey" && find(`SELECT owner FROM `+keyOwners+` WHERE id = ?`, id):
		e.OnBehalfOf = strings.ToLower(owner)
	case kind == "acme" && find(`SELECT application FROM acme_accounts WHERE id = ?`, id):
		e.OnBehalfOf = "application:" + resource.Last(owner)
	case len(path) == 3 && path[0] == "agent" && find(`SELECT name FROM nodes WHERE uid = ?`, path[1]):
		e.OnBehalfOf = "node:" + resource.Short(owner)
	}
	return e, err
}

// nameIssued adds the alternative names of a certificate. A sealed record has them only in its payload.
func nameIssued(_ *state.Apply, command proto.Message, e events.Event) (events.Event, error) {
	c, ok := command.(*v1.RecordCertificate)
	switch {
	case !ok || e.Type != "certificate.issue":
	case e.Result == events.OK:
		e = e.With("names", ledger.AlternativeNames(c))
	case e.Code == "binding-changed": // the record was refused because it should have been sealed
		delete(e.Details, "subject")
	}
	return e, nil
}

// nameRevoked describes the certificates that the command revoked, whichever command it is. It leaves out the subjects
// of a bound tenant's applications, also those from before the binding.
func nameRevoked(a *state.Apply, _ proto.Message, e events.Event) (events.Event, error) {
	for _, line := range e.Touched {
		name, updated := strings.CutPrefix(line, string(state.Updated)+" ")
		_, id, _ := strings.Cut(name, "/certificates/")
		sum, err := hex.DecodeString(id)
		if !updated || err != nil || len(id) != 64 || len(e.Items) == ledger.MaxRevocations {
			continue
		}
		var serial, subject string
		found, err := state.Found(a.QueryRow(`SELECT lower(hex(serial)),
			iif(node = '' AND tenant IN (SELECT tenant FROM tenant_bindings WHERE regions <> ''), '', subject)
			FROM certificates WHERE sha256 = ? AND state = 'revoked' AND revision = ?`, sum, int64(a.Index)).Scan(&serial, &subject))
		if err != nil {
			return e, err
		}
		if found {
			e.Items = append(e.Items, strings.TrimSpace(id[:12]+" "+serial+" "+clip.Ellipsis(subject, 256)))
		}
	}
	return e, nil
}

var (
	moveFailures = map[agentv1.MoveOutcome]string{
		agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK: "install-rolled-back",
		agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED:     "install-refused",
		agentv1.MoveOutcome_MOVE_OUTCOME_FAILED:      "install-failed",
	}
	proofFailures = map[agentv1.Verdict]string{
		agentv1.Verdict_VERDICT_REFUSED:    "proof-refused",
		agentv1.Verdict_VERDICT_UNKNOWN:    "proof-unanswered",
		agentv1.Verdict_VERDICT_WRONG_LEAF: "proof-wrong-certificate",
		agentv1.Verdict_VERDICT_DOWN:       "proof-port-closed",
	}
)

// reportFailure gives an event the result of the work that it reports. The command that stored the report succeeded.
func reportFailure(_ *state.Apply, command proto.Message, e events.Event) (events.Event, error) {
	fail := func(eventType, code, message string) {
		if e.Type == eventType && e.Result == events.OK && code != "" {
			e.Result, e.Code, e.Message, e.Severity = events.Failed, code, cmp.Or(e.Message, message), max(e.Severity, low)
		}
	}
	fail("job.fail", cmp.Or(e.Details["cause"], "job-failed"), "")
	fail("remediation.fail", "remediation-failed", "")
	switch c := command.(type) {
	case *v1.CompleteMove:
		fail("move.complete", moveFailures[c.Outcome], c.Detail)
	case *v1.RecordProof:
		fail("proof.record", proofFailures[c.Proof.GetVerdict()], "")
	case *v1.RecordBackup:
		if c.State == "failed" {
			fail("backup.record", "backup-failed", c.Problem)
		}
	case *v1.FinishDrill:
		if c.State == "failed" || c.State == "interrupted" {
			fail("drill.finish", "drill-"+c.State, "")
		}
	}
	return e, nil
}

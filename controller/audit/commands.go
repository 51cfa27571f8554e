package audit

import (
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	v1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// This file says how the commands are audited that are older than audit events. Newer ones call state.Apply.Record.
// Apply stores what these tables decide, so an entry can change only with a new schema number.

// routine commands are heartbeats and housekeeping. They leave no event.
var routine = []proto.Message{
	&v1.AgentConnected{}, &v1.AgentReported{}, &v1.AgentDisconnected{}, &v1.UpsertFound{}, &v1.AskHealth{}, &v1.AskProofs{},
	&v1.SawIdentities{}, &v1.AddTicketKey{}, &v1.MarkDrill{},
}

type commandType struct {
	command proto.Message
	events.Type
}

func plain(c proto.Message, name string, s events.Severity, doc string) commandType {
	return commandType{c, events.Type{Name: name, Severity: s, Doc: doc}}
}

func security(c proto.Message, name string, s events.Severity, doc string) commandType {
	return commandType{c, events.Type{Name: name, Severity: s, Security: true, Doc: doc}}
}

const info, low, medium, high, critical = events.Info, events.Low, events.Medium, events.High, events.Critical

var commandTypes = []commandType{
	security(&v1.AddAdmin{}, "admin.add", high, "An administrator got a client certificate."),
	security(&v1.AddPerson{}, "person.add", medium, "A person got a client certificate with a role."),
	security(&v1.RevokeAdmin{}, "person.revoke", medium, "The client certificates of a person were revoked."),
	plain(&v1.RenewPerson{}, "person.renew", info, "A person renewed their client certificate."),
	security(&v1.SetGrace{}, "renewal-grace.set", medium, "Agents with long-expired identities may renew, or no longer may."),

	plain(&v1.CreateCluster{}, "cluster.create", info, "A cluster was created."),
	plain(&v1.OnboardCluster{}, "cluster.onboard", low, "CSM began to manage a cluster."),
	plain(&v1.ReleaseCluster{}, "cluster.release", low, ""), // trust.Released replaces it
	plain(&v1.Forget{}, "resource.forget", low, "A removed node or an empty cluster was deleted."),
	plain(&v1.SetFreeze{}, "freeze.set", medium, "The system, a tenant or a cluster was frozen or unfrozen."),
	plain(&v1.AlarmFreeze{}, "freeze.alarm", medium, "A freeze holds back renewals that are due."),
	plain(&v1.GrowTrust{}, "trust.add", low, "A CA was added to the trust of a cluster."),
	security(&v1.AddExternalAnchor{}, "anchor.add", medium, "A CA from outside CSM became trusted."),
	security(&v1.RemoveExternalAnchor{}, "anchor.remove", low, "A CA from outside CSM is no longer trusted."),
	plain(&v1.CreateNodeToken{}, "join-token.create", low, "A join token for nodes was created."),
	plain(&v1.RevokeNodeToken{}, "join-token.revoke", info, "A join token for nodes was revoked."),
	plain(&v1.JoinNode{}, "node.join", info, "An agent joined with a token."),
	plain(&v1.JoinByPossession{}, "node.join", info, ""),
	plain(&v1.DecideJoinRequest{}, "join-request.decide", low, "The request of an agent to join was approved or denied."),
	plain(&v1.ReplaceNode{}, "node.replace", low, "A node may be replaced by another machine."),
	plain(&v1.SetAgentState{}, "agent.set-state", low, "An agent was suspended, resumed or removed."),
	plain(&v1.SetNodeNames{}, "node.set-names", low, "The names in a node's certificates were changed."),
	plain(&v1.RequestRenewal{}, "node.renew", info, "A renewal or a rollback was requested for a node."),
	plain(&v1.RaiseTargets{}, "node.renew", info, ""),
	plain(&v1.CycleLinks{}, "node.cycle-links", info, "A node was asked to reopen its internode connections."),
	plain(&v1.ClaimMove{}, "move.claim", info, "An agent was allowed to change a keystore or truststore."),
	plain(&v1.CompleteMove{}, "move.complete", info, "An agent installed a keystore or truststore, or rolled it back."),
	plain(&v1.RecordProof{}, "proof.record", info, "A neighbour checked which certificate a node serves."),
	plain(&v1.StartRollout{}, "rollout.start", low, "A rollout began."),
	plain(&v1.AdvanceRollout{}, "rollout.advance", info, "A rollout changed its state."),
	plain(&v1.SetRollout{}, "rollout.control", low, "A rollout was paused, resumed, aborted or rolled back."),
	plain(&v1.StartRotation{}, "rotation.start", medium, "A rotation to another CA began."),
	plain(&v1.AdvanceRotation{}, "rotation.advance", info, "A rotation changed its phase."),
	plain(&v1.ControlRotation{}, "rotation.control", low, "A rotation was paused, resumed or rolled back."),
	plain(&v1.RetireRotation{}, "rotation.retire", medium, "A rotation began to withdraw trust in the old CA."),
	plain(&v1.SetAsideMember{}, "rotation.set-aside", medium, "A rotation continues without a member of the ring."),

	plain(&v1.RecordCertificate{}, "certificate.issue", info, "A certificate was issued."),
	plain(&v1.RevokeCertificate{}, "certificate.revoke", low, "Certificates were revoked."),
	plain(&v1.RevokeCertificates{}, "certificate.revoke", low, ""),
	plain(&v1.InheritRevocations{}, "crl.import", low, "The revocations of an imported CA were taken over."),
	plain(&v1.RaiseCRLNumber{}, "crl.raise-number", low, "The number of an issuer's revocation lists was raised."),
	plain(&v1.OfferKey{}, "key.generate", info, "A controller generated a private key to hand out."),
	security(&v1.TakeKey{}, "key.export", medium, "A private key left CSM, to a caller or to Vault."),
	plain(&v1.DiscardKey{}, "key.discard", info, "A generated private key was deleted on request."),
	plain(&v1.ExpireKeys{}, "key.expire", info, "Generated private keys were deleted after their time."),
	security(&v1.SetRules{}, "rules.set", low, "A template or policy was changed by an earlier release, or a change was "+
		"refused."),

	security(&v1.CreateAuthority{}, "authority.create", medium, "An authority was created or imported."),
	security(&v1.CreateIssuer{}, "issuer.create", medium, "A CA certificate was added to an authority."),
	security(&v1.SetIssuerState{}, "issuer.set-state", medium, "An issuer was activated, retired or marked compromised."),
	security(&v1.CertifyCA{}, "ca.certify", medium, "CSM signed the certificate of another CA."),
	security(&v1.AddCrossCertificate{}, "cross-certificate.add", medium, "A cross-certificate was added to an authority."),
	plain(&v1.RemoveCrossCertificate{}, "cross-certificate.remove", low, "A cross-certificate was removed."),
	plain(&v1.NameResponder{}, "issuer.name-responder", info, "An issuer's certificates name its OCSP responder."),
	plain(&v1.SetVaultParent{}, "issuer.set-vault-parent", low, "An issuer is renewed by a CA in Vault."),
	security(&v1.StartSystemRotation{}, "system-rotation.start", high, "A rotation of the system CA began."),
	plain(&v1.AdvanceSystemRotation{}, "system-rotation.advance", info, "A rotation of the system CA changed its phase."),
	plain(&v1.ControlSystemRotation{}, "system-rotation.control", medium,
		"A rotation of the system CA was paused, resumed or undone."),
	security(&v1.RetireSystemRotation{}, "system-rotation.retire", high, "The old system CA is being withdrawn."),

	plain(&v1.RecordHSMUses{}, "hsm.use", info, "An HSM signed, or generated, found or tested a key."),
	plain(&v1.InitialiseKeyring{}, "keyring.initialise", info, "The first data encryption key was created."),
	plain(&v1.CreateKey{}, "key.create", low, "The private key of a CA was created or imported."),
	plain(&v1.HoldKey{}, "key.create", low, ""),
	plain(&v1.ResealKeys{}, "key.rewrap", info, "Private keys were encrypted under a newer key."),
	plain(&v1.RewrapHeldKey{}, "key.rewrap", info, ""),
	plain(&v1.AddDek{}, "dek.create", info, "A tenant or zone got a data encryption key."),
	plain(&v1.RotateDek{}, "dek.rotate", low, "A data encryption key was replaced."),
	security(&v1.WrapDeks{}, "dek.share", medium, "A controller was given the data encryption keys."),
	security(&v1.ShredScope{}, "dek.shred", critical, "The keys of a tenant were destroyed."),
	plain(&v1.ReportKek{}, "kek.report", info, "A controller reported the state of its key encryption key."),
	plain(&v1.AskKekRotation{}, "kek.request-rotation", low, "A controller was asked to replace its key encryption key."),
	plain(&v1.RewrapDeks{}, "kek.rotate", low, "A controller replaced its key encryption key."),
	security(&v1.ReplaceRecoveryKey{}, "recovery-key.replace", high, "The key that opens backups was replaced."),
	security(&v1.SetCustodians{}, "custodians.set", high, "The custodians of the unseal key were replaced."),
	security(&v1.GiveCustodianShare{}, "custodians.give-share", medium, "A custodian handed in a share of the unseal key."),

	plain(&v1.RecordBackup{}, "backup.record", info, "A backup was made or verified."),
	plain(&v1.ForgetBackup{}, "backup.forget", info, "A backup was removed from the list."),
	plain(&v1.StartDrill{}, "drill.start", low, "A drill began."),
	plain(&v1.FinishDrill{}, "drill.finish", info, "A drill ended."),
	plain(&v1.ScheduleDrill{}, "drill.schedule", info, "The schedule of a drill was changed."),
	security(&v1.BeginEra{}, "state.restore", critical, "The state was restored or recovered. Newer events may be lost."),
	plain(&v1.FinalizeUpgrade{}, "upgrade.finalize", low, "An upgrade was finalized."),
	plain(&v1.ChangeSchema{}, "schema.change", info, "A change of the schema came into force."),
	plain(&v1.TermStart{}, "leader.elect", info, "A controller became the leader."),
	plain(&v1.AdmitFirst{}, "controller.initialise", info, "The first controller was created."),
	security(&v1.CreateControllerToken{}, "controller-token.create", medium, "A join token for controllers was created."),
	plain(&v1.RevokeControllerToken{}, "controller-token.revoke", info, "A join token for controllers was revoked."),
	security(&v1.RequestAdmission{}, "controller.request", medium, "A controller asked to join."),
	security(&v1.ApproveMember{}, "controller.approve", high, "A controller was admitted."),
	plain(&v1.ReportUnsealed{}, "controller.unseal", info, "A controller opened its keys."),
	plain(&v1.MoveMember{}, "controller.move", low, "A controller changed its address."),
	security(&v1.RemoveMember{}, "controller.remove", medium, "A controller was removed."),
}

// tracked lists the columns that events show before and after a change. None holds a secret or the hash of one.
var tracked = []state.TrackedTable{
	{Table: "admins", Noun: "person", Columns: "state certificate_sha256"},
	{Table: "person_roles", Noun: "person", Columns: "role key_sha256"},
	{Table: "renewal_grace", Noun: "grace", Columns: "reason until_ms"},
	{Table: "clusters", Noun: "cluster", Columns: "cassandra_name authority region trust_domain bundle_version"},
	{Table: "cluster_lives", Noun: "cluster", Columns: "onboarded_ms released_ms reason"},
	{Table: "trust_anchors", Noun: "anchor", Columns: "sha256"},
	{Table: "external_anchors", Noun: "externalAnchor", Columns: "sha256 owner reason rule expires_ms"},
	{Table: "freezes", Noun: "freeze", Columns: "active reason until_ms"},
	{Table: "nodes", Noun: "node", Columns: "incarnation names"},
	{Table: "agents", Noun: "agent", Columns: "state reason key_sha256"},
	{Table: "node_tokens", Noun: "token", Columns: "node method uses used revoked expires_ms"},
	{Table: "join_requests", Noun: "request", Columns: "node method state key_sha256 reason"},
	{Table: "stores", Noun: "store", Columns: "generation state reason leaf_sha256"},
	{Table: "moves", Noun: "move", Columns: "claim store kind state outcome issued_sha256"},
	{Table: "proof_tasks", Noun: "proof", Columns: "prober kind address port verdict leaf_sha256"},
	{Table: "rollouts", Noun: "rollout", Columns: "kind state back plan_hash reason"},
	{Table: "rotations", Noun: "rotation", Columns: "kind phase paused authority_before authority_after emergency " +
		"plan_hash reason"},
	{Table: "system_rotations", Noun: "rotation", Columns: "phase paused issuer_before issuer_after plan_hash reason"},
	{Table: "revocations", Noun: "revocation", Columns: "reason"},
	{Table: "offered_keys", Noun: "key", Columns: "algorithm expire_time taken_by deleted_by delete_time"},
	{Table: "authorities", Noun: "authority", Columns: "display_name algorithm trust_domain state"},
	{Table: "issuers", Noun: "issuer", Columns: "kind region key parent state"},
	{Table: "cross_certificates", Noun: "crossCertificate", Columns: "sha256"},
	{Table: "crl_floors", Noun: "crl", Columns: "number"},
	{Table: "vault_parents", Noun: "issuer", Columns: "parent"},
	{Table: "keys", Noun: "key", Columns: "kind algorithm dek"},
	{Table: "deks", Noun: "dek", Columns: "zone state"},
	{Table: "custodians", Noun: "custodians", Columns: "need total"},
	{Table: "backups", Noun: "backup", Columns: "state controller size sha256"},
	{Table: "drill_runs", Noun: "drill", Columns: "scenario state"},
	{Table: "drill_schedules", Noun: "schedule", Columns: "scenario"},
	{Table: "members", Noun: "controller", Columns: "address region zone state voter key"},
	{Table: "controller_join_tokens", Noun: "token", Columns: "name uses used expires_ms"},
	{Table: "eras", Noun: "restore", Columns: "cause source"},
	{Table: "migrations", Noun: "schema", Columns: "number"},
}

// Types returns the types of the events that this package describes or records.
func Types() []events.Type {
	all := []events.Type{vaultUse, keyAdded, forkFound, clockJumped, state.ClockConfirmed, Exported, events.Overflow,
		conversion.MissingRow, conversion.Converted, conversion.TailRefused}
	for _, c := range commandTypes {
		if c.Doc != "" { // the others share the type before them
			all = append(all, c.Type)
		}
	}
	return all
}

func auditCommands(r *state.Registry) {
	r.Routine(routine...)
	r.Track(tracked...)
	for _, c := range commandTypes {
		r.Audit(c.command, c.Type)
	}
	describeCommands(r)
}

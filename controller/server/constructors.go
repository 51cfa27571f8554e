package server

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/access/approval/approvalapi"
	"github.com/cassandra-security-manager/csm/controller/access/directory/directoryapi"
	"github.com/cassandra-security-manager/csm/controller/access/login/loginapi"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/gatewayapi"
	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/apps/jit/jitapi"
	"github.com/cassandra-security-manager/csm/controller/apps/offboard"
	"github.com/cassandra-security-manager/csm/controller/apps/review"
	"github.com/cassandra-security-manager/csm/controller/apps/review/reviewapi"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditapi"
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/pushapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/impostor"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/rotationapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca/systemcaapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/complianceapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/keyringapi"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archiveapi"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgerapi"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/ops/backup/backupapi"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/drillapi"
	"github.com/cassandra-security-manager/csm/controller/ops/keyspaceapi"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/notifyapi"
	"github.com/cassandra-security-manager/csm/controller/ops/report/reportapi"
	"github.com/cassandra-security-manager/csm/controller/ops/system/systemapi"
	"github.com/cassandra-security-manager/csm/controller/ops/tenantapi"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/acmeapi"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/endpoint"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/authorityapi"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/rulesapi"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/s3/s3api"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/drillwork"
	"github.com/cassandra-security-manager/csm/controller/server/hostsecrets"
)

// Each method of this file gives one feature its Env and the services that it names.

func (s Services) system() feature.Feature { return systemapi.Feature(s.systemDeps()) }

func (s Services) systemDeps() systemapi.Deps {
	return systemapi.Deps{Env: s.Env, Members: s.Quorum, Keyring: s.Keyring, Fleet: s.Fleet, Grace: s.Grace, Health: s.health, Outages: s.Outages,
		Pin: s.SystemCA.Pin, LastBackup: s.Backups.NewestUsable, Stopping: s.drain.Stopping, AgentAddresses: s.agentAddresses,
		CapToken: s.Logins.CapToken, Identity: s.Identity.Leaf, Rollouts: s.Rollouts, Rotations: s.Rotations,
		BackupTarget: s.Backups.Target, SigningIssuers: s.Authorities.SigningIssuers, FindShares: datadir.Dir(s.Env.DataDir).Shares,
		Migrations: securing.Migrations{Store: s.Env.Store, Log: s.Env.Log, Clock: s.Env.Clock}}
}

func (s Services) hostSecrets() feature.Feature {
	return hostsecrets.Feature(s.Env, hostsecrets.Deps{Identity: s.Identity, KEK: s.KEK, IsKEKUnderHostKey: s.Config.SealsWithHostKey(),
		Keyring: s.Keyring})
}

func (s Services) keyring() feature.Feature {
	return keyringapi.Feature(keyringapi.Deps{Env: s.Env, Keyring: s.Keyring, Keeper: s.Keeper, RewrapInVault: s.VaultUse.RewrapKeys})
}

func (s Services) vault() feature.Feature {
	return vaultapi.Feature(vaultapi.Deps{Env: s.Env, Local: s.VaultUse, Members: s.Quorum})
}

func (s Services) hsm() feature.Feature {
	return hsmapi.Feature(hsmapi.Deps{Env: s.Env, Requiring: s.Authorities.Requiring,
		Tokens: s.Tokens, Peers: s.Peers, Recorder: s.Uses, Unsealed: s.Keyring.Unsealed})
}

func (s Services) authority() feature.Feature {
	d := authorityapi.Deps{Env: s.Env, Members: s.Quorum, Authorities: s.Authorities, Publisher: s.Publisher, Uses: s.Uses,
		UsedBy: s.CAUsage.Find}
	if s.Vault != nil { // a nil client in the interface would not be nil
		d.Parent = s.Vault
	}
	return authorityapi.Feature(d)
}

func (s Services) issuance() feature.Feature {
	f := issuanceapi.Feature(issuanceapi.Deps{Env: s.Env, Issuance: s.Issuance, Handout: s.Handout, Keyring: s.Keyring,
		Rules: s.Rules, Authorities: s.Authorities, Ledger: s.Ledger, Vault: s.Vault, UsedBy: s.CAUsage.Find})
	f.Diagnose = impostor.NewFinder(s.Env.Store, s.Ledger).Conditions
	return f
}

func (s Services) acme() feature.Feature {
	return acmeapi.Feature(endpoint.Deps{Env: s.Env, Issuance: s.Issuance, Authorities: s.Authorities, Ledger: s.Ledger,
		Keyring: s.Keyring, ClusterAuthority: trust.ClusterAuthority}, s.Rules, s.Logins.CapToken)
}

func (s Services) rules() feature.Feature {
	return rulesapi.Feature(rulesapi.Deps{Rules: s.Rules, Issuance: s.Issuance})
}

func (s Services) fleet() feature.Feature {
	reports := s.readiness()
	reports.Fleet = assess.NodesWithRoles{Nodes: s.Fleet, Roles: s.Database.SummarizeRoles}

	return fleetapi.Feature(fleetapi.Deps{Env: s.Env, Fleet: s.Fleet, Joining: s.Joining, Rollouts: s.Rollouts, Rotations: s.Rotations,
		Issuance: s.Issuance, Readiness: reports, Expiries: s.CAUsage.Expiries, CapToken: s.Logins.CapToken})
}

func (s Services) gateways() feature.Feature {
	return gatewayapi.Feature(s.Env, gatewayapi.Deps{Authorities: s.Authorities, Issuance: s.Issuance, Ledger: s.Ledger,
		Hosted: s.Config.Gateways})
}

func (s Services) rollout() feature.Feature {
	return rolloutapi.Feature(rolloutapi.Deps{Rollouts: s.Rollouts, Fleet: s.Fleet, Readiness: s.readiness()})
}

func (s Services) rotation() feature.Feature {
	return rotationapi.Feature(rotationapi.Deps{UsedBy: s.CAUsage.Find, Rotations: s.Rotations, Readiness: s.readiness()})
}

func (s Services) readiness() readiness.Sources {
	return readiness.Sources{Fleet: s.Fleet, Ledger: s.Ledger, Rules: s.Rules, Clusters: s.Fleet, Issuers: s.Authorities,
		HostNames: s.hostNames()}
}

func (s Services) hostNames() hostnames.Judge {
	return hostnames.Judge{Rules: &hostnames.Rules{Fleet: s.Fleet, Authorities: s.Authorities, Issuance: s.Issuance, Clock: s.Env.Clock}}
}

func (s Services) people() feature.Feature {
	return accessapi.Feature(accessapi.Deps{Env: s.Env, People: s.People, IssueIdentity: s.Issuance.IssueIdentity,
		CheckAuthority: s.Authorities.CheckExists, Sources: s.Logins.Sources, DescribeDeletion: s.offboarding().DescribeDeletion})
}

func (s Services) audit() feature.Feature {
	return auditapi.Feature(s.Env, auditapi.Deps{Ledger: s.Ledger, Audit: s.auditLog(), Keyring: s.Keyring})
}

func (s Services) auditLog() audit.Log {
	return audit.Log{Store: s.Env.Store, Archive: auditarchive.Reader{Archive: s.Archive},
		Open: s.Sealing.OpenEvent}
}

func (s Services) jobs() feature.Feature { return jobsapi.Feature(s.Env) }

func (s Services) directories() feature.Feature {
	return directoryapi.Feature(s.Env, s.Logins, s.Config.LDAP, s.Config.OIDC)
}

func (s Services) logins() feature.Feature {
	return loginapi.Feature(s.Logins, loginapi.Deps{Env: s.Env, Holdings: holdings, Credentials: credentialKinds,
		SecretsSeen: s.offboarding().SecretsSeen})
}

func (s Services) notify() feature.Feature {
	return notifyapi.Feature(s.Env, notifyapi.Deps{Keyring: s.Keyring, Ledger: s.Ledger,
		Audit: s.auditLog(), Observe: s.systemDeps().Observe, MissingVoters: s.systemDeps().MissingVoters,
		CannotWrite: s.systemDeps().CannotWrite, Address: s.Config.APIAddress(), AlertOwners: s.Expiries.AlertOwners})
}

func (s Services) reports() feature.Feature {
	return reportapi.Feature(s.Env, reportapi.Deps{Keyring: s.Keyring, Ledger: s.Ledger,
		Audit: s.auditLog(), Assessor: complianceapi.NewAssessor(s.Env, s.complianceDeps())})
}

func (s Services) backup() feature.Feature {
	return backupapi.Feature(backupapi.Deps{UsedBy: s.CAUsage.Find, Env: s.Env, Backups: s.Backups})
}

func (s Services) caUsage() feature.Feature {
	testKeys := func(ctx context.Context) error {
		if !s.Keyring.Unsealed() { // a sealed controller has its own condition
			return nil
		}
		return s.CAUsage.TestKeys(ctx, s.Router.Serves, s.Authorities.CheckKey)
	}

	return feature.Feature{Conditions: s.CAUsage.Conditions,
		Loops: []feature.Loop{{Name: "test the keys that sign for rings", AfterRestore: feature.Local, Every: 30 * time.Second, Run: testKeys}}}
}

func (s Services) systemCA() feature.Feature {
	return systemcaapi.Feature(systemcaapi.Deps{UsedBy: s.CAUsage.Find, SystemCA: s.SystemCA, Automatic: s.Config.CARenewal,
		Controller: s.Env.Controller, Unsealed: s.Keyring.Unsealed})
}

func (s Services) tenants() feature.Feature {
	return tenantapi.Feature(s.Env, tenantapi.Deps{Config: s.Config.Tenants, Fleet: s.Fleet, Authorities: s.Authorities,
		Ledger: s.Ledger, Keyring: s.Keyring, UsedBy: s.CAUsage.Find})
}

func (s Services) compliance() feature.Feature {
	return complianceapi.Feature(s.Env, s.complianceDeps())
}

func (s Services) complianceDeps() complianceapi.Deps {
	return complianceapi.Deps{Fleet: s.Fleet, Readiness: s.readiness(), Rollouts: s.Rollouts,
		Authorities: s.Authorities, Issuance: s.Issuance, Ledger: s.Ledger, Keyring: s.Keyring, Login: s.Config.Login,
		Roles: s.Database.SummarizeRoles}
}

func (s Services) approvals() feature.Feature {
	return approvalapi.Feature(s.Env, approvalapi.Deps{CheckTemplate: s.Rules.CheckTemplate, RequirePlan: s.Config.RequirePlan})
}

// Forecaster returns the forecasts of this controller.
func (s Services) Forecaster() *forecast.Forecaster {
	return &forecast.Forecaster{Env: s.Env, Fleet: s.Fleet, Authorities: s.Authorities, Issuance: s.Issuance,
		Members: s.Quorum, SignerLimit: s.Config.Signer.RateLimit, Archive: auditarchive.Reader{Archive: s.Archive}}
}

func (s Services) drills() feature.Feature {
	member := &drill.Member{Name: s.Installation.Name, Store: s.Store, Simulator: s.Simulator}
	work := &drillwork.Work{Config: s.Config, Installation: s.Installation, Identity: s.Identity, Domain: s.Domain, Modules: s.modules,
		KEK: s.KEK, Backups: s.Backups, Tokens: s.Tokens, Peers: s.Peers, Uses: s.Uses, Vault: s.Vault, Logger: s.Logger}
	return drillapi.Feature(drillapi.Deps{Drills: work.Drills(member, s.Quorum, drillGates), Member: member})
}

func (s Services) archive() feature.Feature {
	return archiveapi.Feature(s.Env, archiveapi.Deps{Archive: s.Archive, Sources: archiveSources, Bucket: s.ArchiveBucket,
		FromBackups: s.Backups.RecoverSegments})
}

func (s Services) buckets() feature.Feature {
	backups, segments := s3api.Use{Section: "backup"}, s3api.Use{Section: "archive"}
	if s.Config.Backup.UsesBucket() {
		backups.Bucket = s.Backups.CurrentBucket
	}
	if s.ArchiveBucket != nil {
		segments.Bucket = func(context.Context) *s3.Bucket { return s.ArchiveBucket.Bucket }
	}
	return s3api.Feature(s.Env, backups, segments)
}

func (s Services) keyspace() feature.Feature {
	return keyspaceapi.Feature(s.Env, keyspaceapi.Deps{Keyspace: s.Keyspace, Authorities: s.Authorities, Issuance: s.Issuance})
}

func (s Services) ledger() feature.Feature {
	return ledgerapi.Feature(s.Env, ledgerapi.Deps{Keyspace: s.Keyspace, Keyring: s.Keyring, MoveHistory: s.historyMover().Migrate})
}

func (s Services) history() feature.Feature {
	return archivering.Feature(s.Env, s.historyMover(), s.Keyspace)
}

func (s Services) historyMover() archivering.Mover {
	return archivering.Mover{Archive: s.Archive, Events: auditarchive.Source(), ToCassandra: outbox.ToCassandra}
}

func (s Services) bundles() *lifecycle.Service {
	return &lifecycle.Service{Env: s.Env, Database: s.Database, Fleet: s.Fleet, Authorities: s.Authorities, Issuance: s.Issuance,
		Keyring: s.Keyring, Ledger: s.Ledger, GatewayProblem: gatewayapi.Problem(s.Env, s.Ledger), ReadSecured: securing.ReadSecured}
}

func (s Services) offboarding() offboard.Service {
	return offboard.Service{Env: s.Env, Database: s.Database, Ledger: s.Ledger, Issuance: s.Issuance, Audit: s.auditLog()}
}

func (s Services) temporaryAccess() feature.Feature {
	return jitapi.Feature(jit.Service{Database: s.Database, Bundles: s.bundles()})
}

func (s Services) accessReviews() feature.Feature {
	return reviewapi.Feature(review.Service{Database: s.Database, Bundles: s.bundles()})
}

func (s Services) push() feature.Feature {
	p := &push.Pusher{Env: s.Env, Config: s.Config.Push, Keyring: s.Keyring, Joining: s.Joining, Port: s.pushPort,
		Pin: s.SystemCA.Pin, Controllers: s.agentAddresses}
	if s.Vault != nil { // a nil client in the interface would not be nil
		p.Vault = s.Vault
	}
	return pushapi.Feature(p)
}

// agentAddresses returns the agent ports of all controllers, sorted.
func (s Services) agentAddresses() []string {
	all := []string{s.Config.AgentsAddress()}
	for _, d := range s.Quorum.AgentEndpoints() {
		all = append(all, d.Address)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

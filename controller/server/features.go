package server

import (
	"context"
	"log/slog"
	"net/http"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/approval/approvalapi"
	"github.com/cassandra-security-manager/csm/controller/access/directory/directoryapi"
	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/loginapi"
	"github.com/cassandra-security-manager/csm/controller/access/residency/sealing"
	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule/trustruleapi"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundleapi"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/databaseapi"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/gatewayapi"
	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/apps/review"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditapi"
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/migration"
	"github.com/cassandra-security-manager/csm/controller/fleet/migration/migrationapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/pods"
	"github.com/cassandra-security-manager/csm/controller/fleet/pods/podsapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout/rolloutapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/rotationapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/routing"
	"github.com/cassandra-security-manager/csm/controller/fleet/systemca"
	"github.com/cassandra-security-manager/csm/controller/fleet/systemca/systemcaapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/trust"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/complianceapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/expiryapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/forecastapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/inventoryapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan/scanapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/keyringapi"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/keys/tlstickets"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/backup/backupapi"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/drillapi"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/notifyapi"
	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/ops/report/reportapi"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/ops/residencyapi"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel/servicelevelapi"
	"github.com/cassandra-security-manager/csm/controller/ops/system/systemapi"
	"github.com/cassandra-security-manager/csm/controller/ops/tenantapi"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/acmeapi"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/endpoint"
	"github.com/cassandra-security-manager/csm/controller/pki/apitls"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/authorityapi"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/rulesapi"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing/otlp"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/web"
)

// Services are the packages that serve each other and the ports of a controller.
type Services struct {
	// Env is all that most features need. Its Store is nil when only the routes are read.
	Env         feature.Env
	Config      settings.Config
	Region      string
	Store       *state.Store
	Members     systemapi.Members
	Authorities *authority.Authorities
	Publisher   *revocation.Publisher
	Ledger      ledger.Ledger
	Archive     *archive.Archive
	Issuance    *issuance.Issuance
	Handout     *serverkeys.Handout
	Rules       *rules.Rulebooks
	Fleet       *fleet.Fleet
	Joining     *joining.Joining
	Rollouts    *rollout.Rollouts
	Rotations   *rotation.Rotations
	SystemCA    *systemca.Rotations
	People      *access.People
	Grace       *grace.Grace
	// Logins is built from Env if it is nil.
	Logins *login.Service
	// Database is built from Env if it is nil.
	Database *database.Service
	// Keyspace is the connection to the ledger on Cassandra. It is built from Config if it is nil.
	Keyspace *keyspace.Keyspace
	// Traces is nil if tracing is off.
	Traces *otlp.Exporter
	// APIPort holds the certificates of the API port; optional.
	APIPort *apitls.Port
	// PushPort takes the connections of pushed agents, and AgentAddresses lists the agent ports. Only loops use them.
	PushPort       *push.Port
	AgentAddresses func() []string
	// Backups of this controller; optional.
	Backups *backup.Backups
	// ArchiveBucket is the archive's further copy; optional.
	ArchiveBucket *archivebucket.Store
	Keyring       *keyring.Keyring
	// Keeper looks after the key encryption key of this controller, and Dialer reaches those of others.
	Keeper *localkek.Keeper
	Dialer vaultapi.Members
	// Router takes the work of bound tenants to their regions; optional.
	Router *routing.Router
	// Vault is nil without one.
	Vault *vault.Client
	// VaultUse is what administrators see of it, also on a controller without one.
	VaultUse *vaultapi.Local
	// Tokens are the HSMs of this controller.
	Tokens *hsm.Tokens
	Peers  *hsmapi.Peers
	Uses   *hsmlog.Recorder
	Drills *drill.Drills
	// Drill is this controller's part in drills.
	Drill *drill.Member
	// Unsealed says whether this controller can use its keys; optional, then it is not part of readiness.
	Unsealed func() bool
	// Stopping says whether this controller is about to end; optional.
	Stopping func() bool
	// AfterApprove runs after a controller was approved. Optional.
	AfterApprove func(ctx context.Context, m consensus.Member, actor string) error
	Logger       *slog.Logger

	health *health.Sources
}

// features is the one list of what a controller can do, a line each: the tables and commands of a feature, and what serves it. Features
// without the latter work for others alone.
var features = []struct {
	state state.Module
	serve func(Services) feature.Feature
}{
	{consensus.Module(), Services.system},
	{keyring.Module(archive.CheckNoHold), Services.keyring},
	{hsmlog.Module(), Services.hsm},
	{state.Module{Name: "vault"}, Services.vault},
	{state.Module{Name: "apitls"}, Services.apiPort},
	{state.Module{Name: "tracing"}, func(s Services) feature.Feature { return s.Traces.Feature() }},
	{authority.Module(), Services.authority},
	{rules.Module(), Services.rules},
	{ledger.Module(authority.Issuers{}, sealing.Guard, rules.Guard(move.Guard), tenant.Guard, acme.Guard, outbox.Guard),
		Services.issuance},
	{serverkeys.Module(), nil},
	{acme.Module(), Services.acme},
	{fleet.Module(rollout.Gate{}, rotation.Guard(), migration.Gate{}), Services.fleet},
	{joining.Module(), nil},
	{pods.Module(), func(s Services) feature.Feature { return podsapi.Feature(s.Env) }},
	{gateway.Module(), Services.gateways},
	{rollout.Module(), Services.rollout},
	{rotation.Module(rotation.Rollouts{}), Services.rotation},
	{push.Module(), Services.push},
	{migration.Module(), func(s Services) feature.Feature { return migrationapi.Feature(s.Env) }},
	{access.Module(), Services.people},
	{grace.Module(), nil},
	{trustrule.Module(), func(s Services) feature.Feature { return trustruleapi.Feature(s.Env, s.Logins) }}, // before logins
	{login.Module(login.Hooks{Forget: access.ForgetSubject, KeepAdministrator: access.KeepAdministrator}), Services.logins},
	{state.Module{Name: "directory"}, Services.directories},
	{audit.Module(), Services.audit},
	{jobs.Module(), Services.jobs},
	{notify.Module(), Services.notify},
	{alert.Module(), nil},
	{state.Module{Name: "keyspace"}, Services.keyspace},
	{outbox.Module(), Services.ledger},
	{archiveModule(), Services.archive},
	{archivering.Module(auditarchive.Source(), outbox.ToCassandra), Services.history},
	{backup.Module(), Services.backup},
	{state.Module{Name: "s3"}, Services.buckets},
	{report.Module(), Services.reports},
	{trend.Module(), nil},
	{systemca.Module(), Services.systemCA},
	{tlstickets.Module(), nil},
	{drill.Module(drillGates...), Services.drills},
	{forecast.Module(), func(s Services) feature.Feature { return forecastapi.Feature(s.Forecaster()) }},
	{state.Module{Name: "expiry"}, func(s Services) feature.Feature { return expiryapi.Feature(s.Fleet, s.Ledger) }},
	{state.Module{Name: "web"}, func(Services) feature.Feature { return web.Feature() }},
	{tenant.Module(), Services.tenants},
	{keyring.BindModule(outbox.CheckNoBodiesOutside), func(s Services) feature.Feature {
		return residencyapi.Feature(s.Env, s.Keyring, s.Router)
	}},
	{sealing.Module(), nil},
	{scan.Module(), func(s Services) feature.Feature { return scanapi.Feature(s.Env) }},
	{state.Module{Name: "inventory"}, func(s Services) feature.Feature { return inventoryapi.Feature(s.Env, s.Ledger) }},
	{approval.Module(), Services.approvals},
	{database.Module(), func(s Services) feature.Feature { return databaseapi.Feature(s.Database) }},
	{bundle.Module(database.End), func(s Services) feature.Feature { return bundleapi.Feature(s.bundles()) }},
	{jit.Module(), Services.temporaryAccess},
	{review.Module(), Services.accessReviews},
	{compliance.Module(), Services.compliance},
	{servicelevel.Module(), func(s Services) feature.Feature { return servicelevelapi.Feature(s.Env) }},
}

// drillGates are what a drill waits for.
var drillGates = drill.Gates{freeze.CheckSystemNotFrozen, systemca.CheckIdle, rotation.CheckIdle, rollout.CheckIdle}

func (s Services) system() feature.Feature { return systemapi.Feature(s.systemDeps()) }

func (s Services) systemDeps() systemapi.Deps {
	d := systemapi.Deps{Env: s.Env, Region: s.Region, Members: s.Members, Schema: s.Store, Fleet: s.Fleet, Grace: s.Grace,
		Health: s.health, Pin: s.SystemCA.Pin, Unsealed: s.Unsealed, Stopping: s.Stopping, AfterApprove: s.AfterApprove}
	if s.Backups != nil {
		d.LastBackup = s.Backups.LastVerified
	}
	return d
}

func (s Services) keyring() feature.Feature {
	d := keyringapi.Deps{Jobs: s.Env.Jobs, Keyring: s.Keyring, Keeper: s.Keeper, Members: s.Dialer}
	if s.VaultUse != nil {
		d.RewrapInVault = s.VaultUse.RewrapKeys
	}
	return keyringapi.Feature(d)
}

func (s Services) vault() feature.Feature {
	return vaultapi.Feature(vaultapi.Deps{Env: s.Env, Local: s.VaultUse, Members: s.Dialer})
}

func (s Services) hsm() feature.Feature {
	return hsmapi.Feature(hsmapi.Deps{Env: s.Env, Requiring: s.Authorities.Requiring,
		Tokens: s.Tokens, Peers: s.Peers, Recorder: s.Uses, Store: s.Store, Unsealed: s.Unsealed})
}

func (s Services) authority() feature.Feature {
	d := authorityapi.Deps{Env: s.Env, Members: s.Dialer, Authorities: s.Authorities, Publisher: s.Publisher, Uses: s.Uses}
	if s.Vault != nil { // a nil client in the interface would not be nil
		d.Parent = s.Vault
	}
	return authorityapi.Feature(d)
}

func (s Services) issuance() feature.Feature {
	d := issuanceapi.Deps{Region: s.Region, Store: s.Store, Issuance: s.Issuance, Handout: s.Handout, Keyring: s.Keyring,
		Rules: s.Rules, Authorities: s.Authorities, Ledger: s.Ledger, Logger: s.Logger,
		Approvals: approval.New(s.Store, s.Env.Log, s.Env.Clock)}
	if s.Vault != nil {
		d.Delivery = s.Vault
	}
	return issuanceapi.Feature(d)
}

func (s Services) acme() feature.Feature {
	return acmeapi.Feature(endpoint.Deps{Env: s.Env, Issuance: s.Issuance, Authorities: s.Authorities, Ledger: s.Ledger,
		Keyring: s.Keyring, ClusterAuthority: trust.ClusterAuthority}, s.Rules)
}

func (s Services) rules() feature.Feature {
	return rulesapi.Feature(rulesapi.Deps{Rules: s.Rules, Issuance: s.Issuance})
}

func (s Services) fleet() feature.Feature {
	return fleetapi.Feature(fleetapi.Deps{Env: s.Env, Fleet: s.Fleet, Joining: s.Joining, Rollouts: s.Rollouts, Rotations: s.Rotations,
		Readiness: s.readiness()})
}

func (s Services) gateways() feature.Feature {
	return gatewayapi.Feature(s.Env, gatewayapi.Deps{Authorities: s.Authorities, Issuance: s.Issuance, Ledger: s.Ledger,
		Hosted: s.Config.Gateways})
}

func (s Services) rollout() feature.Feature {
	return rolloutapi.Feature(rolloutapi.Deps{Rollouts: s.Rollouts, Fleet: s.Fleet, Readiness: s.readiness()})
}

func (s Services) rotation() feature.Feature {
	return rotationapi.Feature(rotationapi.Deps{Rotations: s.Rotations, Readiness: s.readiness()})
}

func (s Services) readiness() readiness.Sources {
	return readiness.Sources{Fleet: s.Fleet, Ledger: s.Ledger, Rules: s.Rules, Clusters: s.Fleet, Issuers: s.Authorities}
}

func (s Services) people() feature.Feature {
	return accessapi.Feature(accessapi.Deps{Env: s.Env, People: s.People, IssueIdentity: s.Issuance.IssueIdentity,
		CheckAuthority: s.Authorities.CheckExists})
}

func (s Services) audit() feature.Feature {
	log := s.auditLog()
	return auditapi.Feature(s.Env, auditapi.Deps{Ledger: s.Ledger, Archive: log.Archive, Open: log.Open})
}

func (s Services) auditLog() audit.Log {
	return audit.Log{Store: s.Env.Store, Archive: auditarchive.Reader{Archive: s.Archive},
		Open: sealing.Reader{Store: s.Env.Store, Keyring: s.Keyring}.OpenEvent}
}

func (s Services) jobs() feature.Feature { return jobsapi.Feature(s.Env) }

func (s Services) directories() feature.Feature {
	return directoryapi.Feature(s.Env, s.Logins, s.Config.LDAP, s.Config.OIDC)
}

func (s Services) logins() feature.Feature { return loginapi.Feature(s.Logins) }
func (s Services) notify() feature.Feature {
	return notifyapi.Feature(s.Env, notifyapi.Deps{Keyring: s.Keyring, Ledger: s.Ledger,
		Audit: s.auditLog(), Conditions: s.systemDeps().AllConditions})
}

func (s Services) reports() feature.Feature {
	return reportapi.Feature(s.Env, reportapi.Deps{Keyring: s.Keyring, Ledger: s.Ledger,
		Audit: s.auditLog()})
}

func (s Services) backup() feature.Feature {
	return backupapi.Feature(backupapi.Deps{Env: s.Env, Backups: s.Backups})
}

func (s Services) systemCA() feature.Feature {
	return systemcaapi.Feature(systemcaapi.Deps{SystemCA: s.SystemCA})
}

func (s Services) tenants() feature.Feature {
	return tenantapi.Feature(s.Env, tenantapi.Deps{Config: s.Config.Tenants, Fleet: s.Fleet, Authorities: s.Authorities,
		Ledger: s.Ledger, Keyring: s.Keyring})
}

func (s Services) compliance() feature.Feature {
	return complianceapi.Feature(s.Env, complianceapi.Deps{Fleet: s.Fleet, Readiness: s.readiness(), Rollouts: s.Rollouts,
		Authorities: s.Authorities, Issuance: s.Issuance, Ledger: s.Ledger, Keyring: s.Keyring, Login: s.Config.Login})
}

func (s Services) approvals() feature.Feature {
	return approvalapi.Feature(s.Env, approvalapi.Deps{CheckTemplate: s.Rules.CheckTemplate, RequirePlan: s.Config.RequirePlan})
}

// Forecaster returns the forecasts of this controller.
func (s Services) Forecaster() *forecast.Forecaster {
	return &forecast.Forecaster{Env: s.Env, Fleet: s.Fleet, Authorities: s.Authorities, Issuance: s.Issuance,
		Members: s.Members, SignerLimit: s.Config.Signer.RateLimit, Archive: auditarchive.Reader{Archive: s.Archive}}
}

func (s Services) drills() feature.Feature {
	return drillapi.Feature(drillapi.Deps{Drills: s.Drills, Member: s.Drill})
}

// Modules returns the tables and commands of all features.
func Modules() []state.Module {
	var out []state.Module
	for _, f := range features {
		out = append(out, f.state)
	}
	return out
}

func (s Services) features() (out []feature.Feature) {
	s.health = &health.Sources{}
	if s.Logins == nil {
		s.Logins = login.New(s.Env, s.Config.Login, s.Keyring, login.Costs{})
	}
	if s.Keyspace == nil {
		s.Keyspace = domain.NewKeyspace(s.Config.Ledger)
	}
	if s.Database == nil {
		s.Database = s.newDatabase()
	}
	for _, f := range features {
		if f.serve != nil {
			out = append(out, f.serve(s))
		}
	}
	for _, f := range out {
		s.health.Add(f.Conditions, f.Diagnose)
	}
	return out
}

// API returns the REST handler with the routes of every feature, and the features.
func API(d rest.Deps, s Services) (http.Handler, []feature.Feature) {
	all := s.features()
	d.Events = s.Env.Events
	for _, f := range all {
		s.Env.Jobs.Register(f.Jobs...)
	}
	return rest.New(d, routes(all)...), all
}

// OpenAPI is the document of that API, as YAML.
func OpenAPI() ([]byte, error) { return rest.OpenAPI(routes(Services{}.features())...) }

func routes(all []feature.Feature) (out []rest.Routes) {
	for _, f := range all {
		out = append(out, f.Register)
	}
	return out
}

func peerServices(all []feature.Feature) (out []func(grpc.ServiceRegistrar)) {
	for _, f := range all {
		if f.Peers != nil {
			out = append(out, f.Peers)
		}
	}
	return out
}

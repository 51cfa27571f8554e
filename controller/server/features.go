package server

import (
	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/access/residency/sealing"
	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule/trustruleapi"
	"github.com/cassandra-security-manager/csm/controller/apps/activity"
	"github.com/cassandra-security-manager/csm/controller/apps/activity/activityapi"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundleapi"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/databaseapi"
	"github.com/cassandra-security-manager/csm/controller/apps/database/firstroles"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/apps/handover"
	"github.com/cassandra-security-manager/csm/controller/apps/handover/handoverapi"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/apps/holder/holderapi"
	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/apps/offboard"
	"github.com/cassandra-security-manager/csm/controller/apps/refresh"
	"github.com/cassandra-security-manager/csm/controller/apps/refresh/refreshapi"
	"github.com/cassandra-security-manager/csm/controller/apps/review"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods/podsapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders/ordersapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers/peersapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/protectionapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/reopening"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/reopening/reopeningapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/expiryapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/forecastapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/inventoryapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/privatekeys/privatekeysapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan/scanapi"
	"github.com/cassandra-security-manager/csm/controller/keys/erasure"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/tlstickets"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/logfile"
	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/ops/residencyapi"
	"github.com/cassandra-security-manager/csm/controller/ops/restore"
	"github.com/cassandra-security-manager/csm/controller/ops/restrictionapi"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel/servicelevelapi"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/superseded"
	"github.com/cassandra-security-manager/csm/controller/web"
)

// features is the one list of what a controller can do, a line each: the tables and commands of a feature, and what serves it. Features
// without the latter work for others alone. Authenticators and interceptors run in the order of this list.
var features = []struct {
	state state.Module
	serve func(Services) feature.Feature
}{
	{consensus.Module(), Services.system},
	{restore.Module(), Services.restore}, // before the interceptors that write
	{keyring.Module(archive.CheckNoHold), Services.keyring},
	{state.Module{Name: "host secrets"}, Services.hostSecrets},
	{erasure.Module(), func(s Services) feature.Feature { return erasure.Feature(s.Env, s.Quorum) }},
	{hsmlog.Module(), Services.hsm},
	{state.Module{Name: "vault"}, Services.vault},
	{state.Module{Name: "apitls"}, func(s Services) feature.Feature { return s.apiPort.Feature(s.Env.Controller) }},
	{state.Module{Name: "superseded"}, func(s Services) feature.Feature { return superseded.Feature(s.Quorum) }},
	{state.Module{Name: "tracing"}, func(s Services) feature.Feature { return s.Traces.Feature() }},
	{authority.Module(), Services.authority},
	{rules.Module(), Services.rules},
	{ledger.Module(authority.Issuers{}, sealing.Guard, rules.Guard(storeupdate.Guard), tenant.Guard, acme.Guard, outbox.Guard, holder.Guard),
		Services.issuance},
	{serverkeys.Module(), nil},
	{acme.Module(), Services.acme},
	{registry.Module(rollout.Gate{}, rotation.Guard(), securing.Gate{}), Services.fleet},
	{joining.Module(), nil},
	{pods.Module(), func(s Services) feature.Feature { return podsapi.Feature(s.Env) }},
	{gateway.Module(), Services.gateways},
	{rollout.Module(), Services.rollout},
	{rotation.Module(rotation.Rollouts{}), Services.rotation},
	{push.Module(), Services.push},
	{securing.Module(), func(s Services) feature.Feature {
		tryPorts := s.Database.ClosedPorts
		if s.SkipsPortTrials {
			tryPorts = nil
		}
		return securingapi.Feature(s.Env, s.hostNames(), firstroles.Reader(s.Database), firstroles.Writer(s.Database), tryPorts)
	}},
	{state.Module{Name: "peers"}, func(s Services) feature.Feature { return peersapi.Feature(s.Env, s.Fleet, s.Authorities, s.Issuance) }},
	{orders.Module(), func(s Services) feature.Feature {
		return ordersapi.Feature(s.Env, s.Fleet, s.Authorities, s.Issuance, signer.Signers{Vault: s.Vault, Commands: s.Config.Signer.Commands})
	}},
	{protection.Module(), func(s Services) feature.Feature { return protectionapi.Feature(s.Env, s.Fleet) }},
	{state.Module{Name: "cafinder"}, Services.caUsage},
	{reopening.Module(), func(s Services) feature.Feature { return reopeningapi.Feature(s.Env) }},
	{access.Module(access.DeleteAPIKeysOf, access.ByName(acme.ForgetApplication), offboard.EndApplication), Services.people},
	{grace.Module(), nil},
	{trustrule.Module(), func(s Services) feature.Feature { return trustruleapi.Feature(s.Env, s.Logins) }}, // before logins
	{login.Module(loginHooks), Services.logins},
	{person.Module(credentialKinds), nil},
	{state.Module{Name: "directory"}, Services.directories},
	{audit.Module(), Services.audit},
	{jobs.Module(), Services.jobs},
	{notify.Module(), Services.notify},
	{alert.Module(), nil},
	{state.Module{Name: "keyspace"}, Services.keyspace},
	{state.Module{Name: "logfile"}, func(s Services) feature.Feature { return logfile.Feature(s.Env, s.Config.AuditLog, s.auditLog()) }},
	{outbox.Module(), Services.ledger},
	{archive.Module(archiveSources, ledger.PruneHistory, registry.PruneHistory, rotation.PruneRollouts), Services.archive},
	{archivering.Module(auditarchive.Source(), outbox.ToCassandra), Services.history},
	{backup.Module(), Services.backup},
	{state.Module{Name: "s3"}, Services.buckets},
	{report.Module(), Services.reports},
	{trend.Module(), nil},
	{systemca.Module(), Services.systemCA},
	{tlstickets.Module(), nil},
	{drill.Module(drillGates...), Services.drills},
	{forecast.Module(), func(s Services) feature.Feature { return forecastapi.Feature(s.Forecaster()) }},
	{state.Module{Name: "expiry"}, func(s Services) feature.Feature { return expiryapi.Feature(s.Fleet, s.Expiries) }},
	{state.Module{Name: "privatekeys"}, func(s Services) feature.Feature { return privatekeysapi.Feature(s.Env) }},
	{state.Module{Name: "web"}, func(Services) feature.Feature { return web.Feature() }},
	{tenant.Module(), Services.tenants},
	{restriction.Module(), func(s Services) feature.Feature { return restrictionapi.Feature(s.Env, s.Logins, s.Archive) }},
	{keyring.BindModule(outbox.CheckNoBodiesOutside), func(s Services) feature.Feature {
		return residencyapi.Feature(s.Env, s.Keyring, s.Router)
	}},
	{sealing.Module(), nil},
	{scan.Module(), func(s Services) feature.Feature { return scanapi.Feature(s.Env, scan.SystemNetwork(s.DialControl)) }},
	{state.Module{Name: "inventory"}, func(s Services) feature.Feature { return inventoryapi.Feature(s.Env, s.Ledger) }},
	{approval.Module(), Services.approvals},
	{database.Module(), func(s Services) feature.Feature { return databaseapi.Feature(s.Database) }},
	{bundle.Module(database.End), func(s Services) feature.Feature { return bundleapi.Feature(s.bundles()) }},
	{refresh.Module(), func(s Services) feature.Feature {
		return refreshapi.Feature(&refresh.Service{Env: s.Env, Issuance: s.Issuance, Ledger: s.Ledger})
	}},
	{holder.Module(), func(s Services) feature.Feature {
		return holderapi.Feature(s.Env, s.Ledger, s.Issuance, s.Rules, s.Database)
	}},
	{offboard.Module(), func(s Services) feature.Feature { return s.offboarding().Feature() }},
	{handover.Module(), func(s Services) feature.Feature {
		return handoverapi.Feature(&handover.Service{Env: s.Env, Database: s.Database})
	}},
	{jit.Module(), Services.temporaryAccess},
	{review.Module(), Services.accessReviews},
	{activity.Module(), func(s Services) feature.Feature { return activityapi.Feature(s.Env, s.Database) }},
	{compliance.Module(), Services.compliance},
	{servicelevel.Module(), func(s Services) feature.Feature { return servicelevelapi.Feature(s.Env) }},
}

// archiveSources are the parts of the state whose old records move to the archive.
var archiveSources = []archive.Source{ledger.ArchiveSource(), auditarchive.Source()}

// drillGates are what a drill waits for.
var drillGates = drill.Gates{freeze.CheckSystemNotFrozen, systemca.CheckIdle, rotation.CheckIdle, rollout.CheckIdle}

// Modules returns the tables and commands of all features.
func Modules() []state.Module {
	var out []state.Module
	for _, f := range features {
		out = append(out, f.state)
	}
	return out
}

// features builds all features in the order of the list.
func (s Services) features() (out []feature.Feature) {
	s.health = &health.Sources{Logger: s.Logger}
	s.health.Add(s.Env.PanicConditions, nil)
	s.health.Add(s.ExtraConditions, nil)
	for _, f := range features {
		if f.serve != nil {
			built := f.serve(s)
			built.Loops = gateLoops(s.Env, built.Loops)
			s.health.Add(built.Conditions, built.Diagnose)
			out = append(out, built)
		}
	}
	return out
}

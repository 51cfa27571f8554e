package server

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout/rolloutapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/rotationapi"
	"github.com/cassandra-security-manager/csm/controller/inventory/ledger"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/keyringapi"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/keys/tlstickets"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/backup/backupapi"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/drillapi"
	"github.com/cassandra-security-manager/csm/controller/ops/system/systemapi"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/authorityapi"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/rulesapi"
	"github.com/cassandra-security-manager/csm/controller/pki/systemca"
	"github.com/cassandra-security-manager/csm/controller/pki/systemca/systemcaapi"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Services are the packages that serve each other and the ports of a controller.
type Services struct {
	Region      string
	Store       *state.Store
	Members     systemapi.Members
	Authorities *authority.Authorities
	Ledger      ledger.Ledger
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
	// Backups of this controller; optional.
	Backups *backup.Backups
	Keyring *keyring.Keyring
	// Keeper looks after the key encryption key of this controller, and Dialer reaches those of others.
	Keeper *localkek.Keeper
	Dialer vaultapi.Members
	// Vault is nil without one.
	Vault *vault.Client
	// VaultUse is what administrators see of it, also on a controller without one.
	VaultUse *vaultapi.Local
	// Tokens are the HSMs of this controller.
	Tokens *hsm.Tokens
	Peers  *hsmapi.Peers
	Uses   *hsmlog.Recorder
	Drills *drill.Drills
	// Unsealed says whether this controller can use its keys; optional, then it is not part of readiness.
	Unsealed func() bool
	// Stopping says whether this controller is about to end; optional.
	Stopping func() bool
	// AfterApprove runs after a controller was approved. Optional.
	AfterApprove func(ctx context.Context, m consensus.Member, actor string) error
	Logger       *slog.Logger
}

// features is the one list of what a controller can do, a line each: the tables and commands of a feature, and what serves it. Features
// without the latter work for others alone.
var features = []struct {
	state state.Module
	serve func(Services) feature.Feature
}{
	{consensus.Module(), Services.system},
	{keyring.Module(), Services.keyring},
	{hsmlog.Module(), Services.hsm},
	{state.Module{Name: "vault"}, Services.vault},
	{authority.Module(), Services.authority},
	{rules.Module(), Services.rules},
	{ledger.Module(authority.Issuers{}, rules.Guard(fleet.Guard)), Services.issuance},
	{serverkeys.Module(), nil},
	{fleet.Module(rollout.Gate{}, rotation.Guard()), Services.fleet},
	{joining.Module(), nil},
	{rollout.Module(), Services.rollout},
	{rotation.Module(rotation.Rollouts{}), Services.rotation},
	{access.Module(), Services.people},
	{grace.Module(), nil},
	{backup.Module(), Services.backup},
	{systemca.Module(), Services.systemCA},
	{tlstickets.Module(), nil},
	{drill.Module(drillGates...), Services.drills},
}

// drillGates are what a drill waits for.
var drillGates = drill.Gates{fleet.Thawed, systemca.Idle, rotation.Idle, rollout.Idle}

func (s Services) system() feature.Feature {
	return systemapi.Feature(systemapi.Deps{Region: s.Region, Members: s.Members, Schema: s.Store, Fleet: s.Fleet, Grace: s.Grace, SystemCA: s.SystemCA, Authorities: s.Authorities, Backups: s.Backups,
		Drills: s.Drills, Keyring: s.Keyring, Unsealed: s.Unsealed, Stopping: s.Stopping, AfterApprove: s.AfterApprove})
}

func (s Services) keyring() feature.Feature {
	d := keyringapi.Deps{Keyring: s.Keyring, Keeper: s.Keeper, Members: s.Dialer}
	if s.VaultUse != nil {
		d.RewrapInVault = s.VaultUse.RewrapKeys
	}
	return keyringapi.Feature(d)
}

func (s Services) vault() feature.Feature {
	return vaultapi.Feature(vaultapi.Deps{Local: s.VaultUse, Members: s.Dialer})
}

func (s Services) hsm() feature.Feature {
	return hsmapi.Feature(hsmapi.Deps{Tokens: s.Tokens, Peers: s.Peers, Recorder: s.Uses, Store: s.Store})
}

func (s Services) authority() feature.Feature {
	d := authorityapi.Deps{Authorities: s.Authorities, Uses: s.Uses}
	if s.Vault != nil { // a nil client in the interface would not be nil
		d.Parent = s.Vault
	}
	return authorityapi.Feature(d)
}

func (s Services) issuance() feature.Feature {
	d := issuanceapi.Deps{Region: s.Region, Store: s.Store, Issuance: s.Issuance, Handout: s.Handout, Keyring: s.Keyring, Rules: s.Rules, Authorities: s.Authorities, Ledger: s.Ledger, Fleet: s.Fleet, Logger: s.Logger}
	if s.Vault != nil {
		d.Delivery = s.Vault
	}
	return issuanceapi.Feature(d)
}

func (s Services) rules() feature.Feature {
	return rulesapi.Feature(rulesapi.Deps{Rules: s.Rules, Issuance: s.Issuance})
}

func (s Services) fleet() feature.Feature {
	return fleetapi.Feature(fleetapi.Deps{Fleet: s.Fleet, Joining: s.Joining, Rollouts: s.Rollouts, Rotations: s.Rotations, Authorities: s.Authorities,
		Readiness: s.readiness()})
}

func (s Services) rollout() feature.Feature {
	return rolloutapi.Feature(rolloutapi.Deps{Rollouts: s.Rollouts, Fleet: s.Fleet, Readiness: s.readiness()})
}

func (s Services) rotation() feature.Feature {
	return rotationapi.Feature(rotationapi.Deps{Rotations: s.Rotations, Readiness: s.readiness()})
}

func (s Services) readiness() readiness.Sources {
	return readiness.Sources{Fleet: s.Fleet, Ledger: s.Ledger, Rules: s.Rules}
}

func (s Services) people() feature.Feature {
	return accessapi.Feature(accessapi.Deps{People: s.People, Issuance: s.Issuance})
}

func (s Services) backup() feature.Feature {
	return backupapi.Feature(backupapi.Deps{Backups: s.Backups})
}

func (s Services) systemCA() feature.Feature {
	return systemcaapi.Feature(systemcaapi.Deps{SystemCA: s.SystemCA})
}

func (s Services) drills() feature.Feature {
	return drillapi.Feature(drillapi.Deps{Drills: s.Drills})
}

// modules are the tables and commands of all features.
func modules() []state.Module {
	var out []state.Module
	for _, f := range features {
		out = append(out, f.state)
	}
	return out
}

func (s Services) features() (out []feature.Feature) {
	for _, f := range features {
		if f.serve != nil {
			out = append(out, f.serve(s))
		}
	}
	return out
}

// API is the handler of REST with the routes of every feature.
func API(d rest.Deps, s Services) http.Handler { return rest.New(d, routes(s.features())...) }

// OpenAPI is the document of that API, as YAML.
func OpenAPI() ([]byte, error) { return rest.OpenAPI(routes(Services{}.features())...) }

func routes(all []feature.Feature) (out []rest.Routes) {
	for _, f := range all {
		out = append(out, f.Routes)
	}
	return out
}

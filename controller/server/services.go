package server

import (
	"context"
	"log/slog"
	"syscall"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/ldap"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/relay"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/routing"
	"github.com/cassandra-security-manager/csm/controller/inventory/appcerts"
	"github.com/cassandra-security-manager/csm/controller/inventory/expiry"
	"github.com/cassandra-security-manager/csm/controller/keys/erasure"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultkeys"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/ops/system/systemapi"
	"github.com/cassandra-security-manager/csm/controller/pki/apitls"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing/otlp"
	"github.com/cassandra-security-manager/csm/controller/server/cafinder"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/superseded"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Base is what a controller has before its state is open. Tests replace its clock and its folders.
type Base struct {
	Config       settings.Config
	Installation datadir.Installation
	Identity     *datadir.Identity
	KEK          *keyring.KEK
	// Vault is nil without one.
	Vault *vault.Client
	// Traces is nil if tracing is off.
	Traces *otlp.Exporter
	// Simulator makes parts of this controller fail in drills.
	Simulator *simulate.Simulator
	// LoginCosts is zero except in tests.
	LoginCosts login.Costs
	// DialControl is net.Dialer.Control for logins to rings and for scans. It is nil except in tests.
	DialControl func(network, address string, c syscall.RawConn) error
	// SkipsPortTrials keeps plans from dialling the nodes. It is false except in tests, whose scripted agents have made-up addresses.
	SkipsPortTrials bool
	Clock           clockwork.Clock
	Logger          *slog.Logger
}

// Quorum is all that services and features need of the controllers. *consensus.Node implements it.
type Quorum interface {
	domain.Quorum
	drill.Quorum
	erasure.History
	feature.Quorum
	hsmapi.Members
	localkek.Quorum
	rest.Quorum
	routing.Quorum
	superseded.Quorum
	systemapi.Members
}

// Services are the parts of a controller that several features or ports share. The domain needs only a state and a log.
// The others belong to this controller.
type Services struct {
	Base
	*domain.Domain
	// Env is all that most features need.
	Env    feature.Env
	Quorum Quorum
	// Router takes the work of bound tenants to their regions.
	Router *routing.Router

	// Keeper maintains the key that opens the keyring.
	Keeper *localkek.Keeper
	// Tokens are the HSMs of this controller, and Peers reaches those of the others.
	Tokens *hsm.Tokens
	Peers  *hsmapi.Peers
	// VaultUse is what administrators see of Vault, also on a controller without one.
	VaultUse *vaultapi.Local
	// Uses records what the tokens and Vault do.
	Uses *hsmlog.Recorder

	// ArchiveBucket is nil unless archive.to is set.
	ArchiveBucket *archivebucket.Store
	Backups       *backup.Backups
	Logins        *login.Service
	Database      *database.Service
	Relays        *relay.Relays
	Expiries      *expiry.Catalog
	// CAUsage knows what depends on each CA.
	CAUsage *cafinder.Finder
	// AppCerts sums up the certificates of applications.
	AppCerts *appcerts.Index

	// ExtraConditions lets a test report conditions that are hard to cause. It is nil in a controller.
	ExtraConditions health.Source

	apiPort  *apitls.Port
	pushPort *push.Port
	drain    *ports.Drain
	health   *health.Sources
	// modules is Modules(), which a constructor cannot call: the list of features refers to the constructors.
	modules []state.Module
}

// Wire builds the services of a controller. It neither reads the state nor calls the quorum, and it starts nothing.
func Wire(b Base, store *state.Store, quorum Quorum) (Services, error) {
	name, region := b.Installation.Name, b.Config.Region
	s := Services{Base: b, Domain: domain.Assemble(b.Config, b.Installation, b.KEK, store, quorum, b.Clock), Quorum: quorum,
		pushPort: push.NewPort(), drain: ports.NewDrain(b.Clock), modules: Modules()}
	s.Publisher.SaveLists(b.Identity.Dir.Path(datadir.CRLs), b.Logger)
	s.People.Limits = access.RenewalLimits{Total: b.Config.Login.MaxCertificateLogin, Idle: b.Config.Login.DisableUnusedAfter}
	s.Issuance.Report(b.Logger)
	s.Router = &routing.Router{Controller: name, Region: region, Store: store, Quorum: quorum, Unsealed: s.Keyring.Unsealed}
	s.Env = feature.Env{Controller: name, Region: region, SystemID: b.Installation.SystemID, DataDir: b.Config.DataDir, IsTrial: b.Config.IsTrial,
		Store: store, Log: s.Log, Quorum: quorum, WhileAssigned: s.Router.WhileAssigned, Clock: b.Clock, Logger: b.Logger,
		Jobs:   jobs.New(jobs.Options{Controller: name, Store: store, Log: s.Log, Clock: b.Clock, Logger: b.Logger, Serves: s.Router.Serves}),
		Events: events.NewRecorder(audit.WithoutSecrets(s.Sealing.Events(state.AppendEvents(quorum))), b.Clock, b.Logger)}
	s.Env.Panicked = &feature.Panicked{}
	s.Env.Rehearsal = b.Installation.Rehearsal
	s.Logins = login.New(s.Env, b.Config.Login, s.Keyring, b.LoginCosts)
	s.Relays = &relay.Relays{Controller: name, Store: store, Quorum: quorum, Logger: b.Logger}
	s.Database = database.New(s.Env, database.Deps{Keyring: s.Keyring, Issuance: s.Issuance, TrustDomain: s.Authorities.TrustDomain,
		Directories: s.ldapDirectories(), DialControl: b.DialControl, Relay: s.Relays.Open})
	s.apiPort = s.newAPIPort()
	s.AppCerts = appcerts.New(store, b.Clock)
	s.CAUsage = &cafinder.Finder{Env: s.Env, Config: b.Config, AppCerts: s.AppCerts}
	s.Expiries = &expiry.Catalog{Env: s.Env, People: s.People, Authorities: s.Authorities, APIPort: s.apiPort, Login: b.Config.Login,
		UsedBy: s.CAUsage.Find, AppCerts: s.AppCerts, Ledger: s.Ledger, Files: b.Config.CertificateFiles()}
	for _, wire := range []func(*Services) error{wireKeyHolders, wireArchive, wireBackups} {
		if err := wire(&s); err != nil {
			return Services{}, err
		}
	}
	return s, nil
}

// wireKeyHolders connects the keyring to its seal, the HSMs and Vault.
func wireKeyHolders(s *Services) (err error) {
	name := s.Installation.Name
	s.Keeper = &localkek.Keeper{Controller: name, KEK: s.KEK, Ring: s.Keyring, Quorum: s.Quorum, Store: s.Store, Clock: s.Clock,
		Logger: s.Logger, Outside: s.Config.Seal.Outside()}
	if s.Config.SealsWithHostKey() {
		s.Keeper.FilePlace = s.Config.HostKey().Place
	}
	s.Uses = hsmlog.NewRecorder(name, s.Quorum, s.Clock)
	s.Keyring.SetUseLog(s.Uses)

	s.VaultUse = &vaultapi.Local{Controller: name, Client: s.Vault, KEK: s.KEK, Keyring: s.Keyring, Authorities: s.Authorities,
		Uses: s.Uses, Logger: s.Logger}
	for _, seal := range s.Config.Seal.All() {
		if seal.Type == "vault" {
			s.VaultUse.SealKey = seal.Name
		}
	}
	if s.Vault != nil {
		s.Keyring.Use(keyring.Vault, s.Uses.VaultKeys(vaultkeys.New(s.Vault, s.Keyring)))
	}

	if s.Tokens, err = hsm.New(s.Config.HSM, s.Logger); err != nil {
		return err
	}
	s.Peers = hsmapi.NewPeers(name, s.Config.Region, s.Quorum)
	s.Tokens.RememberPINs(s.Config.DataDir)
	s.Tokens.SetKeyLister(func(ctx context.Context) ([]keyring.HeldKey, error) {
		return keyring.HeldKeys(ctx, s.Store, keyring.HSM)
	})
	s.Tokens.Drill(s.Simulator.TokenLost)
	s.Tokens.Observe(s.Uses.Note)
	s.Tokens.SetPeers(s.Peers)
	s.Keyring.Use(keyring.HSM, s.Tokens)
	return nil
}

// wireArchive gives the archive its stores outside the controllers. The domain leaves them out, because the temporary system
// of a drill must not write there.
func wireArchive(s *Services) (err error) {
	a := s.Archive
	a.Ledger = archivering.Store{Keyspace: s.Keyspace, Clock: s.Clock}
	if s.ArchiveBucket, err = s.Config.Archive.Open(s.Config.S3, s.Installation.SystemID); s.ArchiveBucket != nil {
		a.Store = archivebucket.Copied{Store: a.Store, Copy: s.ArchiveBucket, Catalog: a}
		a.Ledger = archivebucket.Copied{Store: a.Ledger, Copy: s.ArchiveBucket, Catalog: a}
	}
	return err
}

func wireBackups(s *Services) error {
	o, err := s.Config.Backup.Options(s.Config.S3, s.Installation.SystemID)
	if err != nil {
		return err
	}
	if o.Migrations, err = state.Numbers(s.modules); err != nil {
		return err
	}
	o.Scratch, o.Controller, o.Version = s.Config.DataDir, s.Installation.Name, term.Version
	o.Jobs, o.Archive, o.ArchiveBucket = s.Env.Jobs, s.Archive, s.ArchiveBucket
	o.Omits, o.KEKs, o.NewestKey = outsideState, s.Keyring.KEKStatuses, backup.ReadNewestKey
	o.Keys, o.Quorum = s.Keyring, s.Quorum
	s.Backups = backup.New(s.Store, rest.Log(s.Quorum), s.KEK, s.Keyring.Recipients, s.Quorum.IsLeader, s.Clock, s.Logger, o)
	return nil
}

func (s Services) ldapDirectories() map[string]database.Directory {
	byName := map[string]database.Directory{}
	for _, c := range s.Config.LDAP {
		byName[c.Name] = ldap.New(c, s.Clock, s.Logger)
	}
	return byName
}

// newAPIPort returns the holder of the API port's certificates, with the source that api_tls names.
func (s Services) newAPIPort() *apitls.Port {
	p := s.savedAPIPort()
	if source, ok := p.Source.(*apitls.Issued); ok {
		source.Issue, source.Record, source.Issuer = s.Issuance.Issue, s.Ledger.Get, s.Authorities.Issuer
	}
	return p
}

// savedAPIPort returns a holder that needs no state. It is good for one Refresh, which only reads files.
func (b Base) savedAPIPort() *apitls.Port {
	c := b.Config.APITLS
	p := &apitls.Port{AskClientCertificate: c.AskClientCertificate, Roots: b.Identity.Roots, Clock: b.Clock, Logger: b.Logger}
	switch {
	case c.Certificate != "":
		p.Source = &apitls.File{Config: c, Clock: b.Clock}
	case c.Authority != "":
		p.Source = &apitls.Issued{Config: c, Advertise: b.Config.Advertise, Region: b.Config.Region,
			Actor: identity.ControllerID(b.Installation.TrustDomain(), b.Installation.Name).String(),
			Path:  b.Identity.Dir.Path("identity", "api.pem"), Clock: b.Clock}
	}
	return p
}

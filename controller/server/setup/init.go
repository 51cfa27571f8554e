// Package setup fills an empty data folder, for a new system or for one that it joins, and empties it again.
package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/pem"
	"log/slog"
	"net"
	"path/filepath"

	"github.com/google/uuid"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// InitOptions are the choices of a first start.
type InitOptions struct {
	// Admin is the name of the first administrator, whose key and certificate are written to AdminOut (PEM, mode 0600).
	Admin    string
	AdminOut string
	// RecoveryOut is the file for the recovery share, which opens every key of the system if all controllers are lost.
	// Without it, the share waits in the state, unless IsShareReceived says that a person has it.
	RecoveryOut     string
	IsShareReceived bool
	// Share is the recovery share. If it is empty, Init makes one.
	Share keyring.Secret
	// Root selects the first CA. "lab" creates a root and an issuer for this region, with keys sealed in the state.
	// "subordinate" creates a key for this region's issuer and writes a request for an external CA to CSROut. "offline"
	// and "none" create neither; see Authorities.Request.
	Root   string
	CSROut string
	// PKIURL, if not empty, overrides Config.PKIURL for the CAs that Init creates.
	PKIURL string
	// KeyProtection is "hsm" or "vault" to make the keys of the system CA and of the first CA there.
	KeyProtection string
	// Signatures are those of the root that "lab" creates. Empty means authority.DefaultSignatures.
	Signatures string
}

func (o InitOptions) isShareWaiting() bool { return o.RecoveryOut == "" && !o.IsShareReceived }

// InitResult describes what Init created.
type InitResult struct {
	SystemID   string `json:"systemId"`
	Pin        string `json:"pin"`
	Controller string `json:"controller"`
	Admin      string `json:"admin"`
	AdminFile  string `json:"adminFile"`
	Recovery   string `json:"recoveryFile"`
	// IsShareWaiting is true if no person has the recovery share yet.
	IsShareWaiting bool   `json:"recoveryShareWaits,omitempty"`
	Root           string `json:"root,omitempty"`
	Issuer         string `json:"issuer,omitempty"`
	// Request is the file of the request for this region's issuer.
	Request     string `json:"requestFile,omitempty"`
	APIAddress  string `json:"apiAddress"`
	Fingerprint string `json:"fingerprint"`
	// KeyProtection is set if the keys of the CAs are in an HSM or Vault.
	KeyProtection string `json:"keyProtection,omitempty"`
}

// genesis is the actor of the commands that make a system.
const genesis = "genesis"

// Installed reports whether the data folder holds a controller. A folder that cannot be read counts as one.
func Installed(cfg settings.Config) bool {
	_, err := datadir.Dir(cfg.DataDir).Installation()
	return !fault.HasReason(err, "not-initialised")
}

// Init creates a new system with this controller as its only member. It leaves a complete installation or none.
func Init(ctx context.Context, cfg settings.Config, opt InitOptions, log *slog.Logger) (res InitResult, err error) {
	if err := resource.CheckID("admin", opt.Admin); err != nil {
		return res, err
	}
	files := []string{opt.AdminOut, opt.RecoveryOut}
	switch opt.Root {
	case "lab", "offline", "none":
	case "subordinate":
		files = append(files, opt.CSROut)
	default:
		return res, fault.New(fault.Invalid, "bad-root", "--root %.40q is unknown", opt.Root).Do("use lab, subordinate, offline or none")
	}
	if opt.PKIURL != "" {
		cfg.PKIURL = opt.PKIURL
		var p config.Problems
		if cfg.CheckPKI(&p); p.Err() != nil {
			return res, p.Err()
		}
	}
	protection, err := cfg.KeyProtection(opt.KeyProtection)
	if err != nil {
		return res, err
	}
	signatures := cmp.Or(authority.Signatures(opt.Signatures), authority.DefaultSignatures(protection))
	if signatures != authority.HybridSignatures && signatures != authority.ClassicalSignatures {
		return res, fault.New(fault.Invalid, "usage", "--signatures %.40q is unknown", opt.Signatures).Do("use hybrid or classical")
	}
	d := datadir.Dir(cfg.DataDir)
	if err := d.UndoInit(); err != nil {
		return res, err
	}
	for _, f := range files {
		if err := localadmin.RefuseExisting(f); f != "" && err != nil {
			return res, err
		}
	}
	if err := cfg.Seal.CheckFirst(); err != nil {
		return res, err
	}

	journal, err := d.ClaimForInit()
	if err != nil {
		return res, err
	}
	defer func() {
		if err := journal.Close(); err != nil {
			log.Warn("failed to clean up; the next init or start will retry", "error", err)
		}
	}()

	in, err := newInstallation(cfg.Name)
	if err != nil {
		return res, err
	}
	id, kek, err := CreateKeys(d, cfg)
	if err != nil {
		return res, err
	}
	b := &creator{cfg: cfg, opt: opt, dir: d, in: in, id: id, kek: kek, log: log, journal: journal,
		protection: protection, signatures: signatures}
	if res, err = b.run(ctx); err != nil {
		return res, err
	}
	return res, d.Finish(in)
}

func newInstallation(name string) (datadir.Installation, error) {
	b := make([]byte, 8)
	if _, err := rand.Read(b); err != nil {
		return datadir.Installation{}, err
	}
	return datadir.Installation{SystemID: hex.EncodeToString(b), NodeID: uuid.NewString(), Name: name}, nil
}

// CreateKeys generates the two keys that never leave a controller: its identity key and its key-encryption key.
func CreateKeys(d datadir.Dir, cfg settings.Config) (*datadir.Identity, *keyring.KEK, error) {
	kek, err := settings.CreateKEK(d, cfg)
	if err != nil {
		return nil, nil, err
	}
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	return &datadir.Identity{Dir: d, Key: key}, kek, d.WriteKey(key)
}

// creator holds the state of Init while it creates a system.
type creator struct {
	cfg settings.Config
	opt InitOptions
	dir datadir.Dir
	in  datadir.Installation
	id  *datadir.Identity
	kek *keyring.KEK
	log *slog.Logger

	journal    *datadir.InitJournal
	protection keyring.Protection
	signatures authority.Signatures
}

func (b *creator) run(ctx context.Context) (res InitResult, err error) {
	ctx, fatal := context.WithCancelCause(ctx)
	defer fatal(nil)
	defer func() { err = cmp.Or(context.Cause(ctx), err) }()

	ccfg, err := domain.ConsensusConfig(b.cfg, b.in, b.id, b.kek, fatal, b.log)
	if err != nil {
		return res, err
	}
	ccfg.MinWriteTimeout = b.cfg.DiskStallLimit
	// No client may connect before the system CA exists, so the single voter listens on an unadvertised port.
	if ccfg.Listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return res, err
	}
	store, err := domain.OpenStore(ctx, b.cfg, b.in, server.Modules(), fatal, b.log)
	if err != nil {
		return res, err
	}
	defer store.Close()
	node, err := consensus.BootstrapSingle(ctx, ccfg, store)
	if err != nil {
		return res, err
	}
	defer node.Close()
	dom := domain.Assemble(b.cfg, b.in, b.kek, store, node, clockwork.NewRealClock())
	if b.protection != "" {
		stop, err := dom.ConnectHolders(ctx, b.cfg, b.log)
		if err != nil {
			return res, err
		}
		defer stop()
	}
	if err := b.keys(ctx, dom); err != nil {
		return res, err
	}
	res = InitResult{SystemID: b.in.SystemID, Controller: b.in.Name, Admin: b.opt.Admin, AdminFile: b.opt.AdminOut,
		Recovery: b.opt.RecoveryOut, IsShareWaiting: b.opt.isShareWaiting(), APIAddress: b.cfg.APIAddress(), KeyProtection: string(b.protection)}
	fingerprint, err := datadir.KeyHash(b.id.Key.Public())
	if err != nil {
		return res, err
	}
	res.Fingerprint = hex.EncodeToString(fingerprint[:])
	if res.Pin, err = b.identities(ctx, dom); err != nil {
		return res, err
	}
	switch b.opt.Root {
	case "lab":
		res.Root, res.Issuer, err = b.root(ctx, dom)
	case "subordinate":
		res.Request, err = b.opt.CSROut, b.request(ctx, dom)
	}
	return res, err
}

// keys makes the data encryption key and the recovery share, then the system CA.
func (b *creator) keys(ctx context.Context, dom *domain.Domain) (err error) {
	share := b.opt.Share
	if share.Len() == 0 {
		if _, share, err = keyring.NewRecovery(); err != nil {
			return err
		}
	}
	defer share.Zero()
	recovery, err := keyring.OpenRecovery(share)
	if err != nil {
		return err
	}

	if b.opt.RecoveryOut != "" {
		if err := b.journal.WriteOutput(b.opt.RecoveryOut, append(share.Reveal(), '\n'), 0o600); err != nil {
			return fault.Wrap(err, fault.Invalid, "recovery-file", "cannot write %s", b.opt.RecoveryOut).
				Do("choose another place with --recovery-out")
		}
	}
	if err := dom.Keyring.Initialise(ctx, genesis, recovery.Public()); err != nil {
		return err
	}

	if b.opt.isShareWaiting() {
		err = dom.Keyring.StoreShare(ctx, share, genesis)
	} else {
		err = dom.Keyring.RecordReceipt(ctx, recovery.Public(), genesis, "")
	}
	if err != nil {
		return err
	}

	_, err = dom.Authorities.GenesisIn(ctx, b.protection, b.in.SystemID, genesis)
	return err
}

// identities issues this controller's certificate and the first administrator's.
func (b *creator) identities(ctx context.Context, dom *domain.Domain) (pin string, err error) {
	csr, err := certificate.NewRequest(b.id.Key, certificate.Names{})
	if err != nil {
		return "", err
	}
	chain, bundle, err := dom.Issuance.IssueIdentity(ctx, identity.ControllerID(b.in.TrustDomain(), b.in.Name), csr,
		genesis, "genesis-controller")
	if err != nil {
		return "", err
	}
	if err := b.dir.WriteChain(chain, bundle); err != nil {
		return "", err
	}
	admin, chain, bundle, err := localadmin.NewCredential(func(csr []byte) ([][]byte, [][]byte, error) {
		return localadmin.Certify(ctx, dom, b.in.TrustDomain(), b.opt.Admin, access.Administrator, csr, genesis)
	})
	if err != nil {
		return "", err
	}
	roots, err := datadir.ParseCertificates(bundle)
	if err != nil {
		return "", err
	}
	if err := b.journal.WriteOutput(b.opt.AdminOut, localadmin.EncodeCredential(admin, chain, roots), 0o600); err != nil {
		return "", fault.Wrap(err, fault.Invalid, "admin-file", "cannot write %s", b.opt.AdminOut).
			Do("choose another place; the folder must exist: %s", filepath.Dir(b.opt.AdminOut))
	}
	return identity.Pin(roots[0]), nil
}

// root makes the lab root and the issuer of this region.
func (b *creator) root(ctx context.Context, dom *domain.Domain) (root, issuer string, err error) {
	a, err := dom.Authorities.CreateRoot(ctx, resource.DefaultTenant, "root",
		authority.CreateOptions{Signatures: b.signatures, KeyProtection: b.protection, Actor: genesis})
	if err != nil {
		return "", "", err
	}
	i, err := dom.Authorities.CreateIssuer(ctx, a.Name, b.cfg.Region, genesis)
	if err != nil {
		return "", "", err
	}
	return a.Name, i.Name, nil
}

// request generates the key of this region's issuer and writes the request for an external CA to sign.
func (b *creator) request(ctx context.Context, dom *domain.Domain) error {
	der, err := dom.Authorities.Request(ctx, resource.Authority(resource.DefaultTenant, "root"),
		authority.RequestOptions{Region: b.cfg.Region, KeyProtection: b.protection, Actor: genesis})
	if err != nil {
		return err
	}
	if err := b.journal.WriteOutput(b.opt.CSROut, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), 0o644); err != nil {
		return fault.Wrap(err, fault.Invalid, "csr-file", "cannot write %s", b.opt.CSROut).Do("choose another place with --csr-out")
	}
	return nil
}

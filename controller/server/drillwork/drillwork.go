// Package drillwork does the work of drills that restore a backup or sign without a token.
package drillwork

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultkeys"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/recovery/era"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Work is the part of drills that needs a whole controller.
type Work struct {
	Config       settings.Config
	Installation datadir.Installation
	Identity     *datadir.Identity
	Domain       *domain.Domain
	Modules      []state.Module
	KEK          *keyring.KEK
	Backups      *backup.Backups
	Tokens       *hsm.Tokens
	Peers        *hsmapi.Peers
	Uses         *hsmlog.Recorder
	// Vault is nil without one.
	Vault  *vault.Client
	Logger *slog.Logger
}

// NewestBackup returns the newest verified backup of any controller.
func (w *Work) NewestBackup(ctx context.Context) (newest backup.Backup, err error) {
	all, err := w.Backups.List(ctx)
	for _, b := range all {
		if b.Usable() && b.Index >= newest.Index {
			newest = b
		}
	}
	if err == nil && newest.ID == "" {
		err = fault.New(fault.Refused, "no-backup", "there is no verified backup").Do("run `csm backup create --wait`")
	}
	return newest, err
}

// Sign has every CA with an HSM key sign repeatedly while a token is unavailable.
func (w *Work) Sign(ctx context.Context, d drill.Duty, tell func(string)) error {
	signed, first := 0, time.Now()
	for ctx.Err() == nil {
		n, err := signLists(ctx, w.Domain, inHSM)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return err
		}
		if n == 0 {
			return fault.New(fault.Refused, "no-hsm-ca", "no CA has its key in an HSM, so nothing was tried").
				Do("see `csm ca list -o wide`")
		}
		if signed == 0 {
			tell(fmt.Sprintf("%d CAs signed within %s without %s", n, time.Since(first).Round(time.Millisecond), d.Token))
		}
		signed += n
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
	if signed == 0 {
		return fault.New(fault.Unavailable, "not-signed", "no CA signed in time without %s", d.Token).
			Do("see `csm key hsm list`: another token must hold the same keys")
	}
	tell(fmt.Sprintf("%d signatures without %s", signed, d.Token))
	return nil
}

func inHSM(i authority.Issuer) bool {
	return slices.ContainsFunc(i.Places, func(p keyring.KeyPlace) bool { return p.Holder == keyring.HSM })
}

func inAnyPlace(authority.Issuer) bool { return true }

// signLists has each active issuer that which selects sign its first revocation list again, and verifies the
// signatures. It leaves out tenants that are bound to other regions.
func signLists(ctx context.Context, dom *domain.Domain, which func(authority.Issuer) bool) (signed int, err error) {
	all, err := dom.Authorities.Active(ctx)
	if err != nil {
		return 0, err
	}
	for _, i := range all {
		elsewhere := fault.HasReason(dom.Keyring.CheckResident(ctx, resource.Segment(i.Name, "tenants")), keyring.ReasonElsewhere)
		if elsewhere || !which(i) {
			continue
		}
		l, err := dom.Publisher.BuildCRL(ctx, i.PublicID, 0, false)
		if err != nil {
			return signed, fault.Wrap(err, fault.Unavailable, "not-signed", "%s does not sign", i.Name).Do("%s", fault.From(err).Remedy)
		}
		list, err := x509.ParseRevocationList(l.DER)
		if err != nil {
			return signed, err
		}
		if err := list.CheckSignatureFrom(i.Certificate); err != nil {
			return signed, fault.Wrap(err, fault.Internal, "wrong-signature", "the signature of %s is wrong", i.Name)
		}
		signed++
	}
	return signed, nil
}

// Restore restores the newest backup into a separate, temporary system, and checks that it can write and that
// every CA can sign. That system is a single voter on an unadvertised port. It uses this controller's identity and
// key-encryption key.
func (w *Work) Restore(ctx context.Context, _ drill.Duty, tell func(string)) (err error) {
	b, err := w.NewestBackup(ctx)
	if err != nil {
		return err
	}
	file, err := w.Backups.Open(ctx, b.ID)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := w.checkRoom(); err != nil {
		return err
	}
	dir := datadir.Dir(datadir.Dir(w.Config.DataDir).Path(datadir.Drill))
	if err := errors.Join(os.RemoveAll(string(dir)), os.MkdirAll(string(dir), 0o700)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(string(dir))) }()
	began := time.Now()
	system := &twin{cfg: w.Config, dir: dir, work: w, log: w.Logger.With("drill", b.ID)}
	system.cfg.DataDir = string(dir)
	if err := system.restore(ctx, file, b); err != nil {
		return err
	}
	tell(fmt.Sprintf("backup %s of %s is restored, after %s", b.ID, b.Created.Format(time.RFC3339),
		time.Since(began).Round(100*time.Millisecond)))
	signed, err := system.sign(ctx)
	if err != nil {
		return err
	}
	tell(fmt.Sprintf("the restored system leads, writes, and its %d CAs sign, after %s", signed,
		time.Since(began).Round(100*time.Millisecond)))
	return nil
}

// copies is the number of copies of the state on disk during a restore: the backup's content, a snapshot of it, and the
// new state.
const copies = 3

// checkRoom returns an error if a restore would use more than half of the free disk space, which the live system needs.
func (w *Work) checkRoom() error {
	var size uint64
	err := filepath.WalkDir(datadir.Dir(w.Config.DataDir).Path("state"), func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err == nil {
			size += uint64(info.Size())
		}
		return err
	})
	if err != nil {
		return err
	}
	free, err := diskspace.FreeBytes(w.Config.DataDir)
	if err == nil && copies*size > free/2 {
		err = fault.New(fault.Refused, "no-room", "a restore needs %d MiB in %s, and %d MiB are free", copies*size>>20,
			w.Config.DataDir, free>>20).Do("free or add space, so that at least twice as much is free")
	}
	return err
}

// twin is a temporary system restored from a backup of this one.
type twin struct {
	cfg  settings.Config
	dir  datadir.Dir
	work *Work
	log  *slog.Logger
}

func (t *twin) restore(ctx context.Context, file *backup.Reader, b backup.Backup) error {
	migrations, err := state.Numbers(t.work.Modules)
	if err != nil {
		return err
	}
	scratch, err := t.dir.Scratch()
	if err != nil {
		return err
	}
	if _, err := file.Restore(ctx, scratch, migrations); err != nil {
		return err
	}
	w, kek := t.work, t.work.KEK
	r, err := era.Open(ctx, t.cfg, w.Installation, w.Modules, scratch, kek, w.Installation.Name, 0, t.log)
	if err != nil {
		return err
	}
	defer r.Store.Close()
	ccfg, err := domain.ConsensusConfig(t.cfg, w.Installation, w.Identity, kek, nil, t.log)
	if err != nil {
		return err
	}
	self := &clusterv1.Member{Name: w.Installation.Name, Id: w.Installation.NodeID, Address: t.cfg.ClusterAddress(), Region: t.cfg.Region,
		Zone: t.cfg.Zone, Key: ccfg.Identity.Key[:], KekPublic: kek.Public(), Version: ccfg.Version}
	if _, err := r.Begin(ctx, []*clusterv1.Member{self}, "restore",
		&backup.File{Header: file.Header, Path: b.Location, Size: file.Size}, "drill"); err != nil {
		return err
	}
	return r.Install(ctx, t.dir, ccfg)
}

// sign starts the system and has it write and sign.
func (t *twin) sign(ctx context.Context) (signed int, err error) {
	w, kek := t.work, t.work.KEK
	broken := make(chan error, 1)
	fatal := func(err error) { // fails the drill without stopping this controller
		select {
		case broken <- err:
		default:
		}
	}
	store, err := domain.OpenStore(ctx, t.cfg, w.Installation, w.Modules, fatal, t.log)
	if err != nil {
		return 0, err
	}
	defer store.Close()
	ccfg, err := domain.ConsensusConfig(t.cfg, w.Installation, w.Identity, kek, fatal, t.log)
	if err != nil {
		return 0, err
	}
	if ccfg.Listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return 0, err
	}
	node, err := consensus.Open(ctx, ccfg, store)
	if err != nil {
		return 0, err
	}
	defer node.Close()
	dom := domain.Assemble(t.cfg, w.Installation, kek, store, node, clockwork.NewRealClock())
	dom.Keyring.Use(keyring.HSM, w.Tokens)
	if w.Vault != nil {
		dom.Keyring.Use(keyring.Vault, w.Uses.VaultKeys(vaultkeys.New(w.Vault, dom.Keyring)))
	}
	if err := dom.Keyring.Unseal(ctx); err != nil {
		return 0, err
	}
	// Test a write through Raft. Creating a join token is also the first step after a real restore.
	if _, _, err := node.CreateJoinToken(ctx, consensus.TokenSpec{}, "drill"); err != nil {
		return 0, err
	}
	signed, err = signLists(ctx, dom, inAnyPlace)
	select {
	case err = <-broken:
	default:
	}
	return signed, err
}

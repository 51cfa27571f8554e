package server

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
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// drills returns this controller's drill service, and registers its work for drills that other controllers run.
func (s *Server) drills() *drill.Drills {
	d := drill.New(drill.Options{Name: s.in.Name, Store: s.dom.store, Log: rest.Log(s.dom.node), Quorum: s.dom.node,
		Gates: drillGates, LastVerified: s.copies.LastVerified,
		Newest: func(ctx context.Context) (string, error) { b, err := s.newestBackup(ctx); return b.Controller, err },
		Tokens: func(ctx context.Context) (out []drill.Token, err error) {
			all, err := s.peers.Tokens(ctx, s.tokens)
			for _, t := range all {
				out = append(out, drill.Token{Controller: t.Controller,
					Name: strings.TrimPrefix(t.Name, "system/tokens/"+t.Controller+"."), Ready: t.State == "ready"})
			}
			return out, err
		}, Logger: s.log})
	s.drill.Work = map[string]drill.Work{drill.Restore: s.drillRestore, drill.TokenLost: s.drillSigning}
	s.drill.Serve(d)
	return d
}

func (s *Server) newestBackup(ctx context.Context) (newest backup.Backup, err error) {
	all, err := s.copies.List(ctx)
	for _, b := range all {
		if b.State == backup.Ready && !b.Verified.IsZero() && b.Created.After(newest.Created) {
			newest = b
		}
	}
	if err == nil && newest.ID == "" {
		err = fault.New(fault.Refused, "no-backup", "there is no verified backup").Do("run `csm backup create --wait`")
	}
	return newest, err
}

// drillSigning has every CA with an HSM key sign repeatedly while a token is unavailable.
func (s *Server) drillSigning(ctx context.Context, d drill.Duty, tell func(string)) error {
	signed, first := 0, time.Now()
	for ctx.Err() == nil {
		n, err := signLists(ctx, s.dom.authorities, inHSM)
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
			Do("see `csm hsm list`: another token must hold the same keys")
	}
	tell(fmt.Sprintf("%d signatures without %s", signed, d.Token))
	return nil
}

func inHSM(i authority.Issuer) bool {
	return slices.ContainsFunc(i.Places, func(p keyring.KeyPlace) bool { return p.Holder == keyring.HSM })
}

func inAnyPlace(authority.Issuer) bool { return true }

// signLists has each active issuer that which selects sign its first revocation list again, and verifies the
// signatures.
func signLists(ctx context.Context, a *authority.Authorities, which func(authority.Issuer) bool) (signed int, err error) {
	all, err := a.Active(ctx)
	if err != nil {
		return 0, err
	}
	for _, i := range all {
		if !which(i) {
			continue
		}
		l, err := a.BuildCRL(ctx, i.PublicID, 0, false)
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

// drillRestore restores the newest backup into a separate, temporary system, and checks that it can write and that
// every CA can sign. That system is a single voter on an unadvertised port. It uses this controller's identity and
// key-encryption key.
func (s *Server) drillRestore(ctx context.Context, _ drill.Duty, tell func(string)) (err error) {
	b, err := s.newestBackup(ctx)
	if err != nil {
		return err
	}
	file, err := backup.Open(strings.TrimPrefix(b.Location, "file://"), backup.Key(s.keeper.KEK))
	if err != nil {
		return err
	}
	defer file.Close()
	if err := s.room(); err != nil {
		return err
	}
	dir := dataDir(dataDir(s.cfg.DataDir).path(drillDir))
	if err := errors.Join(os.RemoveAll(string(dir)), os.MkdirAll(string(dir), 0o700)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(string(dir))) }()
	began := time.Now()
	system := &twin{cfg: s.cfg, dir: dir, server: s, log: s.log.With("drill", b.ID)}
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

// room returns an error if a restore would use more than half of the free disk space, which the live system needs.
func (s *Server) room() error {
	var size uint64
	err := filepath.WalkDir(dataDir(s.cfg.DataDir).path("state"), func(_ string, e fs.DirEntry, err error) error {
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
	free, err := consensus.FreeBytes(s.cfg.DataDir)
	if err == nil && copies*size > free/2 {
		err = fault.New(fault.Refused, "no-room", "a restore needs %d MiB in %s, and %d MiB are free", copies*size>>20,
			s.cfg.DataDir, free>>20).Do("free or add space, so that at least twice as much is free")
	}
	return err
}

// drillDir is the folder of a restored system in data_dir.
const drillDir = "drill"

// twin is a temporary system restored from a backup of this one.
type twin struct {
	cfg    Config
	dir    dataDir
	server *Server
	log    *slog.Logger
}

func (t *twin) restore(ctx context.Context, file *backup.Reader, b backup.Backup) error {
	migrations, err := state.Numbers(Modules())
	if err != nil {
		return err
	}
	scratch, err := t.dir.scratch()
	if err != nil {
		return err
	}
	if _, err := file.Restore(ctx, scratch, migrations); err != nil {
		return err
	}
	s, kek := t.server, t.server.keeper.KEK
	r, err := beget(ctx, t.cfg, s.in, scratch, kek, s.in.Name, 0, t.log)
	if err != nil {
		return err
	}
	defer r.store.Close()
	ccfg, err := consensusConfig(t.cfg, s.in, s.id, kek, nil, t.log)
	if err != nil {
		return err
	}
	self := &clusterv1.Member{Name: s.in.Name, Id: s.in.NodeID, Address: t.cfg.ClusterAddress(), Region: t.cfg.Region,
		Zone: t.cfg.Zone, Key: ccfg.Identity.Key[:], KekPublic: kek.Public(), Version: ccfg.Version}
	if _, err := r.begin(ctx, []*clusterv1.Member{self}, "restore",
		&backup.File{Header: file.Header, Path: b.Location, Size: file.Size}, "drill"); err != nil {
		return err
	}
	return r.plant(ctx, t.dir, ccfg)
}

// sign starts the system and has it write and sign.
func (t *twin) sign(ctx context.Context) (signed int, err error) {
	s, kek := t.server, t.server.keeper.KEK
	broken := make(chan error, 1)
	fatal := func(err error) { // fails the drill without stopping this controller
		select {
		case broken <- err:
		default:
		}
	}
	store, err := openStore(ctx, t.cfg, s.in, fatal, t.log)
	if err != nil {
		return 0, err
	}
	defer store.Close()
	ccfg, err := consensusConfig(t.cfg, s.in, s.id, kek, fatal, t.log)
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
	dom := assemble(t.cfg, s.in, kek, store, node)
	dom.keyring.Use(keyring.HSM, s.tokens)
	if s.vault != nil {
		dom.keyring.Use(keyring.Vault, s.uses.VaultKeys(newVaultKeys(s.vault, dom.keyring)))
	}
	if err := dom.keyring.Unseal(ctx); err != nil {
		return 0, err
	}
	// Test a write through Raft. Creating a join token is also the first step after a real restore.
	if _, _, err := node.CreateJoinToken(ctx, consensus.TokenSpec{}, "drill"); err != nil {
		return 0, err
	}
	signed, err = signLists(ctx, dom.authorities, inAnyPlace)
	select {
	case err = <-broken:
	default:
	}
	return signed, err
}

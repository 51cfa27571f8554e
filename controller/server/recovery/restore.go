// Package recovery works while no controller runs: it restores a backup, recovers from a lost majority, and signs offline.
package recovery

import (
	"context"
	"crypto"
	"encoding/hex"
	"errors"
	"log/slog"
	"os"
	"slices"
	"time"

	"filippo.io/age"
	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/recovery/era"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// RestoreOptions names the backup to restore and the keys that open it.
type RestoreOptions struct {
	// File is the backup: a path or an s3:// location.
	File string
	// Share is the system's recovery share. It opens the data keys, and also the backup unless Identities do.
	Share keyring.Secret
	// Identities open a backup that was made for further recipients. Optional.
	Identities []age.Identity
	// Rehearsal makes a read-only copy that reaches nothing of the original.
	Rehearsal bool
	// NewSystemKey is "hsm", "vault" or "any" to replace a system CA whose key is lost, and says where to make the new key.
	NewSystemKey string
	// UndoEndedAccess leaves the record of ended access unused, to undo a mistaken revocation or removal.
	UndoEndedAccess bool
	// Step is called with a description of each step before it starts. Optional.
	Step func(string)
}

// RestoreResult describes a completed restore.
type RestoreResult struct {
	SystemID    string `json:"systemId"`
	Pin         string `json:"pin"`
	Controller  string `json:"controller"`
	Fingerprint string `json:"fingerprint"`
	// Backup is the backup's ID and Index its newest entry. Later writes are lost.
	Backup  string    `json:"backup"`
	Index   uint64    `json:"index"`
	Created time.Time `json:"createTime"`
	Era     uint64    `json:"era"`
	// Removed lists the previous controllers, which can return only by joining again.
	Removed    []string `json:"removed"`
	APIAddress string   `json:"apiAddress"`
	// MissingSegments counts the archive segments that were not restored. ArchiveProblem is set if their bucket failed.
	MissingSegments int    `json:"missingSegments,omitempty"`
	ArchiveProblem  string `json:"archiveProblem,omitempty"`
	// EndedAccess says how far the record reaches, and what the restore has ended again.
	EndedAccess ended.Report `json:"endedAccess"`
	// Converted means that the backup was from an earlier release, which cannot open the restored state.
	Converted bool `json:"converted,omitempty"`
	// Newer lists the backups beside this one that hold a later state.
	Newer []string `json:"newerBackups,omitempty"`
}

const restorer = "restore"

// Restore restores a backup into an empty data folder and makes this controller the system's only member. It leaves a
// complete installation or none. After an interruption, the same command starts over.
func Restore(ctx context.Context, cfg settings.Config, opt RestoreOptions, log *slog.Logger) (res RestoreResult, err error) {
	if opt.Step == nil {
		opt.Step = func(string) {}
	}
	if _, err := cfg.KeyProtection(opt.NewSystemKey); err != nil {
		return res, err
	}
	recovery, err := keyring.OpenRecovery(opt.Share)
	if err != nil {
		return res, err
	}
	migrations, err := state.Numbers(server.Modules())
	if err != nil {
		return res, err
	}
	// Check the backup and its keys before touching the folder.
	located, err := backup.Locate(ctx, cfg.S3, opt.File)
	if err != nil {
		return res, err
	}
	file, err := located.Open(ctx, append(opt.Identities, backup.Key(recovery))...)
	if err != nil {
		return res, wrongShare(err)
	}
	defer file.Close()
	d := datadir.Dir(cfg.DataDir)
	if err := d.ClaimForRestore(); err != nil {
		return res, err
	}
	scratch, err := d.Scratch()
	if err != nil {
		return res, err
	}
	file.Archive = archive.FolderIn(cfg.DataDir)
	opt.Step("restoring the state of " + file.Header.Created.Format(time.RFC3339))
	if _, err := file.Restore(ctx, scratch, migrations); err != nil {
		return res, errors.Join(err, d.Abandon())
	}
	// The CAs matter more than the archive, and a running controller fetches what is missing.
	if err := file.FetchArchive(ctx); err != nil {
		res.ArchiveProblem = err.Error()
	}
	res.MissingSegments = len(file.Lacks)
	in := datadir.Installation{SystemID: file.Header.SystemID, NodeID: uuid.NewString(), Name: cfg.Name, Rehearsal: opt.Rehearsal}
	res.SystemID, res.Controller, res.APIAddress = in.SystemID, in.Name, cfg.APIAddress()
	res.Backup, res.Index, res.Created = file.Header.ID, file.Header.Index, file.Header.Created
	w := &restoration{cfg: cfg, dir: d, in: in, recovery: recovery, log: log, step: opt.Step, res: &res, newSystemKey: opt.NewSystemKey,
		undoEndedAccess: opt.UndoEndedAccess}
	located.Header, located.Size = file.Header, file.Size
	res.Newer = located.Newer(ctx)
	if err := w.run(ctx, scratch, located); err != nil {
		return res, errors.Join(wrongShare(err), d.Abandon())
	}
	return res, errors.Join(d.Finish(in), os.Remove(d.Path(datadir.RestoringFile)), os.RemoveAll(scratch))
}

// wrongShare rewrites a wrong-key error as a wrong-recovery-share error.
func wrongShare(err error) error {
	if fault.HasReason(err, "wrong-kek") || fault.HasReason(err, "not-wrapped") {
		return fault.Wrap(err, fault.Refused, "wrong-recovery-share", "the recovery share is not that of this system").
			Do("take the share that `csm-controller init` wrote when this system was made; nothing was changed")
	}
	return err
}

// restoration makes a controller out of a restored state.
type restoration struct {
	cfg      settings.Config
	dir      datadir.Dir
	in       datadir.Installation
	recovery *keyring.KEK
	log      *slog.Logger
	step     func(string)
	res      *RestoreResult

	newSystemKey    string
	undoEndedAccess bool
}

func (w *restoration) run(ctx context.Context, scratch string, from backup.File) error {
	r, err := w.open(ctx, scratch)
	if err != nil {
		return err
	}
	defer r.Store.Close()
	id, kek, err := setup.CreateKeys(w.dir, w.cfg)
	if fault.HasReason(err, "no-custodians") {
		return fault.New(fault.Invalid, "no-custodians", "the restored controller has a new key, which no custodians can open yet").
			Do("write `seal: {type: file, also: [{type: custodians}]}` into controller.yaml, and repeat the command; " +
				"`csm key custodians` says when the seal file can go")
	}
	if err != nil {
		return err
	}
	if err := w.begin(ctx, r, id.Key, kek.Public(), from); err != nil {
		return err
	}
	if w.res.Pin, err = w.identify(ctx, r, id); err != nil {
		return err
	}
	w.step("making it the state of this controller")
	ccfg, err := domain.ConsensusConfig(w.cfg, w.in, id, kek, nil, w.log)
	if err != nil {
		return err
	}
	return r.Install(ctx, w.dir, ccfg)
}

// open opens the state in dir, and its data keys.
func (w *restoration) open(ctx context.Context, dir string) (*era.Era, error) {
	r, err := era.Open(ctx, w.cfg, w.in, server.Modules(), dir, w.recovery, keyring.RecoveryRecipient, 0, w.log)
	if err != nil {
		return nil, err
	}
	if err := r.Domain.Keyring.Unseal(ctx); err != nil {
		return nil, errors.Join(err, r.Store.Close())
	}
	return r, nil
}

// begin makes the controller with these keys the only one, and ends the access that has ended since the backup.
func (w *restoration) begin(ctx context.Context, r *era.Era, identityKey crypto.Signer, kekPublic []byte, from backup.File) error {
	key, err := datadir.KeyHash(identityKey.Public())
	if err != nil {
		return err
	}
	w.res.Fingerprint = hex.EncodeToString(key[:])

	w.step("reading the record of ended access")
	record := r.ReadRecord(ctx, from.Place())
	if w.undoEndedAccess {
		record = backup.Record{Problems: []string{"the record was left unused on request (--undo-ended-access)"}}
	}

	w.step("giving the keys to " + w.in.Name + " and taking them from the previous controllers")
	self := &clusterv1.Member{Name: w.in.Name, Id: w.in.NodeID, Address: w.cfg.ClusterAddress(), Region: w.cfg.Region,
		Zone: w.cfg.Zone, Key: key[:], KekPublic: kekPublic, Version: term.Version}
	era, err := r.Begin(ctx, []*clusterv1.Member{self}, restored.FromBackup, &from, restorer)
	if err != nil {
		return err
	}
	w.res.Era, w.res.Removed, w.res.Converted = era.Era, era.Removed, r.IsConverted

	w.res.EndedAccess, err = r.EndAccess(ctx, record, restorer)
	return err
}

// issueIdentity returns a certificate of the system CA, which the state holds.
func (w *restoration) issueIdentity(ctx context.Context, r *era.Era, key crypto.Signer) (chain, bundle [][]byte, err error) {
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return nil, nil, err
	}
	self := identity.ControllerID(w.in.TrustDomain(), w.in.Name)
	stop, err := w.prepareSystemCA(ctx, r.Domain, self)
	if err != nil {
		return nil, nil, err
	}
	defer stop()
	return r.Domain.Issuance.IssueIdentity(ctx, self, csr, restorer, "restore-"+w.res.Fingerprint[:32])
}

// identify gives the new controller its certificate.
func (w *restoration) identify(ctx context.Context, r *era.Era, id *datadir.Identity) (pin string, err error) {
	chain, bundle, err := w.issueIdentity(ctx, r, id.Key)
	if err != nil {
		return "", err
	}
	roots, err := datadir.ParseCertificates(bundle)
	if err != nil {
		return "", err
	}
	own, err := datadir.ParseCertificates(chain)
	if err != nil {
		return "", err
	}
	return datadir.PinOf(own[0], roots), w.dir.WriteChain(chain, bundle)
}

// prepareSystemCA makes sure that a root can sign: it opens the HSM or Vault that has the key, and replaces a root that has
// expired or whose key is lost. The caller must call stop.
func (w *restoration) prepareSystemCA(ctx context.Context, dom *domain.Domain, self identity.ID) (stop func(), err error) {
	system, err := dom.Authorities.Get(ctx, authority.SystemName)
	if err != nil {
		return nil, err
	}

	stop = func() {}
	if w.newSystemKey != "" || isHeld(system) {
		if stop, err = dom.ConnectHolders(ctx, w.cfg, w.log); err != nil {
			return nil, err
		}
	}

	if w.newSystemKey != "" {
		w.step("replacing the system CA; every agent must rejoin")
		err = dom.SystemCA.ReplaceLost(ctx, self, w.newSystemKey, restorer)
	} else if err = dom.Authorities.CheckSystemKey(ctx, system.ActiveRoot(), restorer); err == nil {
		err = dom.SystemCA.ReplaceExpired(ctx, self)
	}
	if err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

// isHeld reports whether an HSM or Vault has a key of the CA.
func isHeld(ca *authority.Authority) bool {
	return slices.ContainsFunc(ca.Issuers, func(i authority.Issuer) bool { return i.Holder() != "" && i.State != authority.Retired })
}

package recovery

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"log/slog"

	"filippo.io/age"
	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

// Inspection describes a backup file.
type Inspection struct {
	backup.Header
	File string `json:"file"`
	Size int64  `json:"size"`
	// Whole means that the file's checksum is correct. Verified means that it was also decrypted and fully restored as
	// a test.
	Whole    bool `json:"whole"`
	Verified bool `json:"verified"`
	// MissingSegments counts the archive segments that a verification found neither in the backup nor in its bucket.
	MissingSegments int `json:"missingSegments,omitempty"`
	// EndedAccess is what a restore would end again. Only the recovery share shows it.
	EndedAccess *ended.Report `json:"endedAccess,omitempty"`
}

// InspectBackup reads a backup's header and checks its checksum, which needs no key. Given a key, it also verifies the content.
// Given the recovery share, which may be nil, it takes the steps of Restore in a temporary folder. It reaches no HSM or Vault.
func InspectBackup(ctx context.Context, cfg settings.Config, file backup.File, share *keyring.KEK, keys ...age.Identity) (Inspection, error) {
	h, size, err := file.Inspect(ctx, true)
	out := Inspection{Header: h, File: file.Path, Size: size, Whole: err == nil}
	if err != nil || share == nil && len(keys) == 0 {
		return out, err
	}
	migrations, err := state.Numbers(server.Modules())
	if err != nil {
		return out, err
	}

	var trial backup.Trial
	if share != nil {
		file.Header, file.Size, keys = h, size, append(keys, backup.Key(share))
		trial = func(dir string) error {
			res, err := tryRestore(ctx, cfg, dir, file, share)
			out.EndedAccess = &res.EndedAccess
			return wrongShare(err)
		}
	}
	report, err := file.Try(ctx, "", migrations, trial, keys...)
	out.Verified, out.MissingSegments = err == nil, len(report.Lacks)
	return out, err
}

// tryRestore hands the state in dir to a controller whose keys exist only in memory.
func tryRestore(ctx context.Context, given settings.Config, dir string, from backup.File, share *keyring.KEK) (res RestoreResult, _ error) {
	cfg := settings.DefaultConfig()
	cfg.Name, cfg.Advertise, cfg.DataDir, cfg.Region = "trial", "localhost", dir, given.Region
	cfg.Backup, cfg.S3 = given.Backup, given.S3
	w := &restoration{cfg: cfg, in: datadir.Installation{SystemID: from.Header.SystemID, NodeID: uuid.NewString(), Name: cfg.Name},
		recovery: share, log: slog.New(slog.DiscardHandler), step: func(string) {}, res: &res}

	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return res, err
	}
	r, err := w.open(ctx, dir)
	if err != nil {
		return res, err
	}
	defer r.Store.Close()
	if err := w.begin(ctx, r, key, share.Public(), from); err != nil {
		return res, err
	}

	system, err := r.Domain.Authorities.Get(ctx, authority.SystemName)
	if err != nil || isHeld(system) {
		return res, err
	}
	_, _, err = w.issueIdentity(ctx, r, key)
	return res, err
}

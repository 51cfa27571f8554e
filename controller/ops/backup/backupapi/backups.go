package backupapi

import (
	"context"
	"encoding/hex"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Backup is one encrypted copy of the state of the system.
type Backup struct {
	Name       string      `json:"name"`
	UID        string      `json:"uid"`
	ETag       string      `json:"etag"`
	Revision   uint64      `json:"revision"`
	CreateTime time.Time   `json:"createTime"`
	State      string      `json:"state" enum:"running,ready,failed" doc:"also failed while its file is missing or damaged, and after a failed verification"`
	Controller string      `json:"controller" doc:"that wrote it"`
	Location   string      `json:"location" doc:"file on that controller, or on what it mounts, or s3://BUCKET/KEY"`
	Index      uint64      `json:"index" doc:"of the newest entry in it"`
	Size       int64       `json:"size" doc:"bytes"`
	SHA256     string      `json:"sha256,omitempty"`
	Version    string      `json:"version,omitempty" doc:"of the controller that wrote it"`
	Scheduled  bool        `json:"scheduled"`
	VerifyTime time.Time   `json:"verifyTime,omitzero" doc:"when it was last decrypted, restored for a trial and read to its end"`
	Problem    string      `json:"problem,omitempty"`
	Lock       *BackupLock `json:"lock,omitempty" doc:"object lock that keeps the file from being deleted now"`
	OldShare   bool        `json:"oldShare,omitempty" doc:"the recovery share was replaced after it, so a restore needs an earlier one"`
	Notes      []string    `json:"notes,omitempty" doc:"which key a restore needs, and what the backup does not hold"`
	Job        string      `json:"job,omitempty" doc:"in the answer to create and verify: the job that does the work" example:"system/jobs/backup-1842"`
	FailedJobs []string    `json:"failedJobs,omitempty" doc:"in the answer to get: its jobs that failed or were cancelled"`
}

// BackupLock is an active object lock, as the bucket reported it within the last hour.
type BackupLock struct {
	Mode       string    `json:"mode,omitempty" enum:"governance,compliance" example:"compliance"`
	ExpireTime time.Time `json:"expireTime,omitzero"`
	LegalHold  bool      `json:"legalHold,omitempty" doc:"the store's own legal hold, which has no end"`
}

func (s *api) lockOf(b backup.Backup) *BackupLock {
	if !b.Lock.Active(s.Env.Clock.Now()) {
		return nil
	}
	return &BackupLock{Mode: b.Lock.Mode, ExpireTime: b.Lock.Until, LegalHold: b.Lock.LegalHold}
}

func (s *api) backupOf(b backup.Backup) Backup {
	if !b.Usable() {
		b.Verified = time.Time{}
	}
	return Backup{Name: resource.Backup(b.ID), UID: b.ID, ETag: rest.Etag(b.Revision), Revision: b.Revision,
		CreateTime: b.Created, State: b.ShownState(), Controller: b.Controller,
		Location: b.Location, Index: b.Index, Size: b.Size, SHA256: hex.EncodeToString(b.SHA256), Version: b.Version,
		Scheduled: b.Scheduled, Job: b.Job,
		VerifyTime: b.Verified, Problem: b.Problem, Lock: s.lockOf(b), OldShare: b.OldShare, Notes: b.Notes()}
}

func (s *api) list(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Backup], error) {
	plain, newestFirst := in.List, in.OrderBy == "name desc"
	if newestFirst {
		plain.OrderBy = ""
	}
	if err := rest.PlainList(plain, "backups"); err != nil {
		return nil, err
	}
	all, err := s.Backups.List(ctx)
	if err != nil {
		return nil, err
	}
	name := backup.Backup.SortKey // the order of the names, unless a clock was wrong
	all = rest.ByName(all, name)
	return rest.Paged(ctx, s.API, in.List, s.backupOf, func(token string) ([]backup.Backup, string, error) {
		if newestFirst {
			all = slices.DeleteFunc(all, func(b backup.Backup) bool { return token != "" && name(b) >= token })
			slices.Reverse(all)
			token = ""
		}
		page, next := rest.SlicePage(all, name, in.Size(), token)
		return page, next, nil
	})
}

func (s *api) backups() {
	s.Kind("backups", func(ctx context.Context, name string) (any, error) {
		b, err := s.Backups.Get(ctx, resource.Last(name))
		return s.backupOf(b), err
	})
	tags := []string{"backups"}
	const base = "/v1/system/backups"
	type Path struct {
		Backup string `path:"backup" maxLength:"63"`
	}
	one := func(b backup.Backup, err error) (*rest.One[Backup], error) {
		v := s.backupOf(b)
		return &rest.One[Backup]{ETag: v.ETag, Body: v}, err
	}
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listBackups", Method: http.MethodGet, Path: base, Tags: tags,
		Summary:     "List recorded backups, and other backups in the folder or bucket of the controller that answers",
		Description: "`orderBy=name desc` lists the newest first."}), "backup:list", s.list)
	rest.Handle(s.API, huma.Operation{OperationID: "getBackup", Method: http.MethodGet, Path: base + "/{backup}",
		Tags: tags, Summary: "Get a backup"}, "backup:get",
		func(ctx context.Context, in *struct {
			Path
			rest.Read
		}) (*rest.One[Backup], error) {
			out, err := one(s.Backups.Get(ctx, in.Backup))
			if err != nil {
				return nil, err
			}

			out.Body.FailedJobs, err = s.Backups.FailedJobs(ctx, in.Backup)
			return out, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "createBackup", Method: http.MethodPost, Path: base, Tags: tags,
		DefaultStatus: http.StatusAccepted,
		Summary:       "Create a backup on the controller that answers, and verify it"}, "backup:create",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Reason string `json:"reason,omitempty" maxLength:"1024"`
			}
		}) (*rest.One[Backup], error) {
			if in.ValidateOnly {
				_, err := s.Backups.RequireTarget(ctx)
				return &rest.One[Backup]{}, err
			}
			return one(s.Backups.Create(ctx, rest.Actor(ctx), in.Body.Reason))
		})
	rest.Handle(s.API, huma.Operation{OperationID: "verifyBackup", Method: http.MethodPost, Path: base + "/{backup}:verify",
		Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary: "Verify a backup on the controller that answers; verifyTime is set when it has finished"}, "backup:verify",
		func(ctx context.Context, in *struct {
			Path
			rest.Created
		}) (*rest.One[Backup], error) {
			if in.ValidateOnly {
				return one(s.Backups.Get(ctx, in.Backup))
			}
			return one(s.Backups.Verify(ctx, in.Backup, rest.Actor(ctx)))
		})
}

package backupapi

import (
	"context"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Backup is one encrypted copy of the state of the system.
type Backup struct {
	Name       string    `json:"name"`
	UID        string    `json:"uid"`
	ETag       string    `json:"etag"`
	Revision   uint64    `json:"revision"`
	CreateTime time.Time `json:"createTime"`
	State      string    `json:"state" enum:"running,ready,failed"`
	Controller string    `json:"controller" doc:"that wrote it"`
	Location   string    `json:"location" doc:"file on that controller, or on what it mounts"`
	Index      uint64    `json:"index" doc:"of the newest entry in it"`
	Size       int64     `json:"size" doc:"bytes"`
	SHA256     string    `json:"sha256,omitempty"`
	Version    string    `json:"version,omitempty" doc:"of the controller that wrote it"`
	Scheduled  bool      `json:"scheduled"`
	VerifyTime time.Time `json:"verifyTime,omitzero" doc:"when it was last decrypted, restored for a trial and read to its end"`
	Problem    string    `json:"problem,omitempty"`
}

func backupOf(b backup.Backup) Backup {
	return Backup{Name: resource.Backup(b.ID), UID: b.ID, ETag: rest.Etag(b.Revision), Revision: b.Revision,
		CreateTime: b.Created, State: b.State, Controller: b.Controller,
		Location: b.Location, Index: b.Index, Size: b.Size, SHA256: hex.EncodeToString(b.SHA256), Version: b.Version,
		Scheduled:  b.Scheduled,
		VerifyTime: b.Verified, Problem: b.Problem}
}

func (s *api) backups() {
	s.Kind("backups", func(ctx context.Context, name string) (any, error) {
		b, err := s.Backups.Get(ctx, resource.Last(name))
		return backupOf(b), err
	})
	tags := []string{"backups"}
	const base = "/v1/system/backups"
	type Path struct {
		Backup string `path:"backup" maxLength:"63"`
	}
	one := func(b backup.Backup, err error) (*rest.One[Backup], error) {
		v := backupOf(b)
		return &rest.One[Backup]{ETag: v.ETag, Body: v}, err
	}
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listBackups", Method: http.MethodGet, Path: base, Tags: tags,
		Summary: "List recorded backups, and other backups in the folder of the controller that answers"}), "backup:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Backup], error) {
			if err := rest.PlainList(in.List, "backups"); err != nil {
				return nil, err
			}
			all, err := s.Backups.List(ctx)
			if err != nil {
				return nil, err
			}
			name := func(b backup.Backup) string { return b.ID }
			return rest.Paged(ctx, s.API, in.List, backupOf, func(token string) ([]backup.Backup, string, error) {
				page, next := rest.SlicePage(rest.ByName(all, name), name, in.Size(), token)
				return page, next, nil
			})
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getBackup", Method: http.MethodGet, Path: base + "/{backup}",
		Tags: tags, Summary: "Get a backup"}, "backup:get",
		func(ctx context.Context, in *struct {
			Path
			rest.Read
		}) (*rest.One[Backup], error) {
			return one(s.Backups.Get(ctx, in.Backup))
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
				if s.Backups.Folder == "" {
					return nil, fault.New(fault.Refused, "no-backup-folder", "%s has no folder for backups", s.Name).
						Do("set backup.to in its controller.yaml")
				}
				return &rest.One[Backup]{}, nil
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

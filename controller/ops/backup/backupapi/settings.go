package backupapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// BackupSettings say where and when the controller that answers writes backups.
type BackupSettings struct {
	Name         string   `json:"name" example:"system/backupSettings"`
	ETag         string   `json:"etag" example:"\"1850\""`
	To           string   `json:"to,omitempty" example:"file:///var/backups/csm" doc:"folder or bucket; absent until backups are set up"`
	Every        string   `json:"every" example:"6h0m0s" doc:"interval between backups; 0s for no schedule"`
	Keep         int      `json:"keep" example:"30" doc:"number of backups to keep; 0 keeps all"`
	Enabled      bool     `json:"enabled" doc:"the controller has a destination"`
	Fixed        bool     `json:"fixed" doc:"its controller.yaml sets backup.to, so the settings can be changed only there"`
	Destinations []string `json:"destinations" example:"file:///var/backups/csm" doc:"the choices for to, from backup.destinations"`
}

// BackupSettingsChange holds the settings to change. The others stay.
type BackupSettingsChange struct {
	To    string `json:"to,omitempty" maxLength:"1024" example:"file:///var/backups/csm" doc:"one of the destinations"`
	Every string `json:"every,omitempty" maxLength:"32" example:"6h" doc:"1m to 31d, or 0 for no schedule"`
	Keep  *int   `json:"keep,omitempty" minimum:"0" maximum:"10000" example:"30" doc:"0 keeps all"`
}

func (s *api) settingsRoutes() {
	const path = "/v1/" + backup.SettingsName
	tags := []string{"backups"}
	rest.Handle(s.API, huma.Operation{OperationID: "getBackupSettings", Method: http.MethodGet, Path: path, Tags: tags,
		Summary: "Get the destination and schedule of backups"}, "backupSettings:get",
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.One[BackupSettings], error) {
			return s.settings(ctx)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "updateBackupSettings", Method: http.MethodPost, Path: path + ":update", Tags: tags,
		Summary: "Change the destination and schedule of backups"}, "backupSettings:update", s.updateSettings)
	s.Dangerous(rest.Danger{Describe: s.describeSettings}, "updateBackupSettings")
}

func (s *api) settings(ctx context.Context) (*rest.One[BackupSettings], error) {
	t, err := s.Backups.Target(ctx)
	v := BackupSettings{Name: backup.SettingsName, ETag: rest.Etag(t.Revision), To: t.To, Every: t.Every.String(), Keep: t.Keep,
		Enabled: t.Enabled(), Fixed: t.Fixed, Destinations: s.Backups.Destinations()}
	return &rest.One[BackupSettings]{ETag: v.ETag, Body: v}, err
}

func (s *api) changedTarget(ctx context.Context, c BackupSettingsChange) (old, next backup.Target, err error) {
	if old, err = s.Backups.Target(ctx); err != nil {
		return old, next, err
	}
	if next = old; c.To != "" {
		next.To = backup.NormalLocation(c.To)
	}
	if c.Keep != nil {
		next.Keep = *c.Keep
	}
	if c.Every == "0" || c.Every == "0s" {
		next.Every = 0
	} else if c.Every != "" {
		next.Every, err = rest.Span("every", c.Every)
	}
	return old, next, err
}

func (s *api) updateSettings(ctx context.Context, in *struct {
	rest.Created
	Body BackupSettingsChange
}) (*rest.One[BackupSettings], error) {
	_, next, err := s.changedTarget(ctx, in.Body)
	if err != nil {
		return nil, err
	}
	if err := s.Backups.SaveSettings(ctx, next, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.settings(ctx)
}

func (s *api) describeSettings(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	old, next, err := s.changedTarget(ctx, rest.BodyOf[BackupSettingsChange](c))
	if err != nil {
		return err
	}
	deleted, err := s.Backups.CheckSettings(ctx, next)
	p.Version = fmt.Sprint(old.Revision, " ", next.To, " ", next.Every, next.Keep)
	if next.Every == 0 {
		p.Add("backups go to %s, and are made only on request", next.To)
	} else {
		p.Add("backups go to %s every %s; the first starts now, unless a recent one is there", next.To, duration.Format(next.Every))
	}
	if next.Keep > 0 {
		p.Add("CSM keeps the newest %d, and deletes older ones", next.Keep)
	}
	if deleted > 1 { // each backup replaces one
		p.Add("the next backup deletes %d existing ones; this cannot be undone", deleted)
	}
	if old.To != "" && old.To != next.To {
		p.Add("the files in %s stay, but CSM no longer lists, checks or deletes them", old.To)
	}
	return err
}

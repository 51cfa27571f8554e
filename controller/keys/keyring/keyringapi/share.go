package keyringapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// shareGrace is how long a new system's share may wait before that is a warning.
const shareGrace = 24 * time.Hour

var (
	eventDownload = events.Type{Name: "recovery-key.download", Severity: events.High, Security: true,
		Doc: "A person downloaded the recovery share that waited on the controllers."}

	shareOverdue = health.Define(health.Kind{Type: "recovery-share-overdue", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Advice: true, Doc: "The recovery share has waited on the controllers for more than a day."})
)

// RecoveryShare is the secret that opens every backup.
type RecoveryShare struct {
	Share    string `json:"share,omitempty" doc:"one line; absent with validateOnly"`
	Replaced bool   `json:"replaced,omitempty" doc:"another share is in force; this one opens only earlier backups"`
}

func (s *api) registerShare() {
	tags := []string{"keys"}
	rest.Handle(s.API, huma.Operation{OperationID: "downloadRecoveryKey", Method: http.MethodPost,
		Path: "/v1/" + keyring.RecoveryName + ":download", Tags: tags,
		Summary: "Get the recovery share, while it waits on the controllers for a person"}, "kek:replace",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Reason string `json:"reason,omitempty" maxLength:"1024"`
			}
		}) (*rest.Body[RecoveryShare], error) {
			return s.downloadShare(ctx, in.ValidateOnly)
		})

	rest.Handle(s.API, huma.Operation{OperationID: "confirmRecoveryKey", Method: http.MethodPost,
		Path: "/v1/" + keyring.RecoveryName + ":confirm", Tags: tags,
		Summary: "Prove the receipt of the recovery share that waits. The controllers then delete their copy"}, "kek:replace",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Receipt []byte `json:"receipt" maxLength:"64" example:"47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=" doc:"SHA-256 of the share's line, without white space"`
				Reason  string `json:"reason,omitempty" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			return nil, s.Keyring.ConfirmShare(ctx, in.Body.Receipt, rest.Actor(ctx), in.Body.Reason, in.ValidateOnly)
		})
}

func (s *api) downloadShare(ctx context.Context, validateOnly bool) (*rest.Body[RecoveryShare], error) {
	share, err := s.Keyring.OpenWaitingShare(ctx)
	if err != nil {
		return nil, err
	}
	defer share.Zero()

	if validateOnly {
		return &rest.Body[RecoveryShare]{}, nil
	}
	since, err := s.Keyring.UnreceivedSince(ctx)
	if err != nil {
		return nil, err
	}

	if err := s.Env.Events.RecordNow(ctx, eventDownload.On(keyring.RecoveryName)); err != nil {
		return nil, err
	}
	return &rest.Body[RecoveryShare]{Body: RecoveryShare{Share: string(share.Reveal()), Replaced: since.IsZero()}}, nil
}

func (d Deps) shareConditions(ctx context.Context) ([]health.Condition, error) {
	since, err := d.Keyring.UnreceivedSince(ctx)
	if since.IsZero() || d.Env.Clock.Since(since) < shareGrace {
		return nil, err
	}

	return []health.Condition{shareOverdue.On("system", "no person has the recovery share; if all controllers are lost, no backup opens").
		Run("csm key recovery download").From(since)}, nil
}

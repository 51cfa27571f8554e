package notifyapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
)

// LostAlert names an alert that a destination has and the state does not.
type LostAlert struct {
	Key string `json:"key" minLength:"1" maxLength:"100" example:"3f1c9a0d5b7e2468" doc:"the alert's ID, or PagerDuty's alert key"`
}

func (s *api) resolveAlert(ctx context.Context, c notify.Channel, in *storedapi.WriteBody[LostAlert]) (*rest.Body[LostAlert], error) {
	return &rest.Body[LostAlert]{Body: in.Body}, s.notifier.Resolve(ctx, c, in.Body.Key, rest.Actor(ctx))
}

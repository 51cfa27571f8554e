// Package handoverapi serves the steps before and after the release of a cluster over REST.
package handoverapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/handover"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// PreparedRelease says which certificates of a cluster need a last successor.
type PreparedRelease struct {
	HorizonTime time.Time `json:"horizonTime" doc:"renew the nodes and bundles that expire before this time; Medusa and csm app refresh do so by themselves"`
}

// HandOverBody names the superuser that stays.
type HandOverBody struct {
	Superuser string `json:"superuser,omitempty" maxLength:"128" example:"admin" dependentRequired:"password"`
	Password  string `json:"password,omitempty" maxLength:"1024" example:"secret" dependentRequired:"superuser" doc:"neither stored nor logged; without it, CSM's own roles stay"`
}

type (
	prepareRequest struct {
		rest.ClusterPath
		rest.Created
	}
	handOverRequest struct {
		rest.ClusterPath
		rest.Created
		Body HandOverBody
	}
)

type api struct{ *handover.Service }

// Feature returns the routes of a hand-over.
func Feature(s *handover.Service) feature.Feature {
	return feature.Feature{
		Events: []events.Type{trust.ReleasePrepared, handover.HandedOver},
		Routes: func(a *rest.API) {
			rest.Handle(a, operation("prepareClusterRelease", "prepareRelease",
				"Give the nodes and bundles of a cluster long certificates at each renewal, for one day"), "cluster:release", api{s}.prepare)
			rest.Handle(a, operation("handOverCluster", "handOver",
				"Drop CSM's own roles from a released cluster, and leave it the other roles and its bundles"), "cluster:release", api{s}.handOver)
		},
	}
}

func operation(id, verb, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: http.MethodPost, Path: "/v1/tenants/{tenant}/clusters/{cluster}:" + verb, Summary: summary,
		Tags: []string{"clusters"}}
}

func (s api) prepare(ctx context.Context, in *prepareRequest) (*rest.Body[PreparedRelease], error) {
	_, err := s.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: in.Tenant, Command: &clusterv1.PrepareRelease{Cluster: in.Name()}})
	return &rest.Body[PreparedRelease]{Body: PreparedRelease{trust.Departure{Since: s.Clock.Now()}.Horizon().UTC().Truncate(time.Second)}}, rest.Effect(err)
}

// handOver is no dangerous operation, because an approval would store its body. The release before it is one.
func (s api) handOver(ctx context.Context, in *handOverRequest) (*rest.Body[handover.HandedOverRoles], error) {
	rest.RequestOf(ctx).Idempotency = "" // a key would store the hash of the body, by which the password could be guessed
	roles, err := s.HandOver(ctx, handover.Request{Cluster: in.Name(), Actor: rest.Actor(ctx), Superuser: in.Body.Superuser, Password: in.Body.Password})
	return &rest.Body[handover.HandedOverRoles]{Body: roles}, err
}

// Package ordersapi serves signers, orders and the CA of a cluster's CQL ports over REST, and sends orders on the leader.
package ordersapi

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

const answerPermission = "order:answer"

var permissions = rest.Permissions{
	"signer:get order:list": rest.Readers,
	"signer:set":            rest.SecurityOfficer,
	"signer:test cluster:setCqlAuthority order:retry " + answerPermission: rest.SecurityOfficer | rest.Operator,
}

type service struct {
	*orders.Service
	env      feature.Env
	fleet    *registry.Fleet
	issuance *issuance.Issuance
}

// Feature returns the routes, the loop, the conditions and the metrics of orders.
func Feature(env feature.Env, f *registry.Fleet, cas *authority.Authorities, issuer *issuance.Issuance, signers signer.Signers) feature.Feature {
	s := service{&orders.Service{Store: env.Store, Log: env.Log, Authorities: cas, Signers: signers, Clock: env.Clock}, env, f, issuer}
	s.CheckRules = s.checkRules

	return feature.Feature{Permissions: permissions, Events: orders.Events, Conditions: s.conditions,
		Routes: func(a *rest.API) {
			s.signerRoutes(a)
			s.orderRoutes(a)
			s.clusterRoutes(a)
		},
		Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{waiting, oldest}, Collect: s.collect}},
		// A restored state may show an order as open that was sent after the backup.
		Loops: []feature.Loop{
			{Name: "send orders to other CAs", AfterRestore: feature.Held, Leader: true, Every: 5 * time.Second,
				Rest: 200 * time.Millisecond, Wake: []string{orders.Signal}, Run: s.Dispatch},
			{Name: "review orders to other CAs", AfterRestore: feature.Held, Leader: true, Every: 30 * time.Second, Sparing: true, Run: s.Review},
		}}
}

var (
	waiting = feature.Desc("csm_orders", "Unanswered orders to CAs outside CSM.", "authority", "state")
	oldest  = feature.Desc("csm_order_oldest_timestamp_seconds", "When the oldest unanswered order was placed.", "authority")
)

func (s service) collect(ctx context.Context, to chan<- prometheus.Metric) error {
	all, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]orders.Order, error) {
		return orders.Unanswered(ctx, q, "")
	})

	for name, own := range groupBy(all, func(o orders.Order) string { return o.Authority }) {
		feature.Gauge(to, oldest, float64(own[0].CreateTime.Unix()), name)
		for st, alike := range groupBy(own, func(o orders.Order) string { return string(o.State) }) {
			feature.Gauge(to, waiting, float64(len(alike)), name, st)
		}
	}
	return err
}

func groupBy(all []orders.Order, key func(orders.Order) string) map[string][]orders.Order {
	groups := map[string][]orders.Order{}
	for _, o := range all {
		groups[key(o)] = append(groups[key(o)], o)
	}
	return groups
}

package loginapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	loginsTotal = feature.Desc("csm_logins_total",
		"Logins on this controller: succeeded, failed, or throttled before the password was checked.", "result")
	usersGauge    = feature.Desc("csm_users", "Local users, and users of other sources who have logged in.")
	lockedGauge   = feature.Desc("csm_users_locked", "Users who must wait after failed logins.")
	sessionsGauge = feature.Desc("csm_sessions", "Open sessions in the whole system.")
	apiKeysGauge  = feature.Desc("csm_api_keys", "API keys that have not expired.")
)

func metrics(logins *login.Service) feature.Metrics {
	return feature.Metrics{
		Descs: []*prometheus.Desc{loginsTotal, usersGauge, lockedGauge, sessionsGauge, apiKeysGauge},
		Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			a := &logins.Attempts
			for result, n := range map[string]uint64{"succeeded": a.Succeeded.Load(), "failed": a.Failed.Load(),
				"throttled": a.Throttled.Load()} {
				to <- prometheus.MustNewConstMetric(loginsTotal, prometheus.CounterValue, float64(n), result)
			}
			c, err := logins.Count(ctx)
			if err != nil {
				return err
			}
			feature.Gauge(to, usersGauge, float64(c.Users))
			feature.Gauge(to, lockedGauge, float64(c.Locked))
			feature.Gauge(to, sessionsGauge, float64(c.Sessions))
			feature.Gauge(to, apiKeysGauge, float64(c.APIKeys))
			return nil
		},
	}
}

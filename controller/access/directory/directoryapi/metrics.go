package directoryapi

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var serverUp = feature.Desc("csm_login_source_up",
	"1 if this controller's latest contact with an LDAP server or OIDC provider succeeded, else 0.", "source", "server")

func (a *api) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{serverUp},
		Collect: func(_ context.Context, to chan<- prometheus.Metric) error {
			for _, s := range a.sources {
				for _, st := range s.Status() {
					if st.Err != nil {
						feature.Gauge(to, serverUp, 0, s.Info().Name, st.Server)
					} else if !st.Time.IsZero() {
						feature.Gauge(to, serverUp, 1, s.Info().Name, st.Server)
					}
				}
			}
			return nil
		}}
}

var (
	loginSourceFailed = health.Define(health.Kind{Type: "login-source-failed", Scope: health.System,
		Severity: health.Warning, Worst: health.Error, Check: health.CheckControllers,
		Doc: "A server of a login source fails. It is an error if all its servers fail."})
	loginSourceNoRefresh = health.Define(health.Kind{Type: "login-source-no-refresh", Scope: health.System,
		Severity: health.Warning, Check: health.CheckControllers, Advice: true,
		Doc: "CSM cannot ask an identity provider whether its users may keep their sessions."})
)

// conditions reports each failed server. It is an error if the source has no other server that works.
func (a *api) conditions(context.Context) (out []health.Condition, _ error) {
	for _, s := range a.sources {
		name, all := s.Info().Name, s.Status()
		usable := slices.ContainsFunc(all, func(st directory.Status) bool { return st.Err == nil })
		for _, st := range all {
			if st.Err != nil {
				f := fault.From(st.Err)
				out = append(out, loginSourceFailed.On(collection+"/"+name, "%s cannot use %s for logins: %s",
					a.env.Controller, st.Server, f.Message).WorstIf(!usable).Do(f.Remedy))
			}
		}
		for _, st := range sessionsOf(s) {
			if st.Err != nil {
				f := fault.From(st.Err)
				out = append(out, loginSourceNoRefresh.On(collection+"/"+name, "%s, %s: %s", name, st.Server, f.Message).Do(f.Remedy))
				break
			}
		}
	}
	return out, nil
}

package gatewayapi

import (
	"log/slog"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestARestartExplainsOnlyAGatewayWithoutARunningNode(t *testing.T) {
	const cluster = "tenants/default/clusters/prod"
	restart := health.Steps{cluster: health.Interruption}

	for problem, want := range map[string]bool{proxy.ErrNoNodeRuns.Error(): true, "the metadata service has no valid certificate": false} {
		if got := restart.Explains(notReady(cluster+"/gateways/main", "the gateway is not ready", problem)); got != want {
			t.Errorf("%s: got %t, want %t", problem, got, want)
		}
	}
}

func TestAMigrationExplainsAGatewayWithoutARoute(t *testing.T) {
	const cluster = "tenants/default/clusters/prod"
	c := notReady(cluster+"/gateways/main", "the gateway is not ready", proxy.ErrNoRoute.Error())

	for step, want := range map[health.Step]bool{health.SettingsChange: true, health.Interruption: false} {
		if got := (health.Steps{cluster: step}).Explains(c); got != want {
			t.Errorf("step %b: got %t, want %t", step, got, want)
		}
	}
}

func TestAHostedGatewayThatDoesNotExistIsNoWarning(t *testing.T) {
	deleted := proxy.New(proxy.Options{Name: "tenants/default/clusters/prod/gateways/main", Logger: slog.New(slog.DiscardHandler)})
	s := &service{proxies: []*proxy.Proxy{deleted}}

	found, err := s.hostedConditions(t.Context())
	if err != nil || len(found) != 1 {
		t.Fatalf("got %v and the error %v, want one condition", found, err)
	}
	if got := found[0].Severity; got != health.Info {
		t.Errorf("got the severity %s, want %s", got, health.Info)
	}
}

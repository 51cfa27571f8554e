package gatewayapi

import (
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

package dev

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

func TestAllInterfacesOpensOnlyThePortsOfClients(t *testing.T) {
	cfg := settings.Config{Metrics: address(5), Gateways: []gateway.Config{{ListenMetadata: address(6), ListenCQL: address(7)}}}
	cfg.Listen.API, cfg.Listen.Agents, cfg.Listen.Cluster, cfg.Listen.PKI = address(1), address(2), address(3), address(4)

	c := onAllInterfaces(cfg)
	got := []string{c.Listen.API, c.Listen.Agents, c.Listen.Cluster, c.Listen.PKI, c.Metrics, c.Gateways[0].ListenMetadata, c.Gateways[0].ListenCQL}
	if want := []string{":1", ":2", address(3), address(4), address(5), ":6", ":7"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := cfg.Gateways[0].ListenCQL, address(7); got != want {
		t.Errorf("the caller's gateway: got %q, want %q", got, want)
	}
}

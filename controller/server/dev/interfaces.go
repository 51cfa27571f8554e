package dev

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

// onAllInterfaces opens the ports that browsers, agents and applications use. Each of them has TLS and authenticates its clients.
// The others stay on loopback, and controller.yaml does not change, so the next start without the flag is closed again.
func onAllInterfaces(cfg settings.Config) settings.Config {
	cfg.Gateways = slices.Clone(cfg.Gateways)
	addresses := []*string{&cfg.Listen.API, &cfg.Listen.Agents}
	for i := range cfg.Gateways {
		addresses = append(addresses, &cfg.Gateways[i].ListenMetadata, &cfg.Gateways[i].ListenCQL)
	}

	for _, address := range addresses {
		if port, found := strings.CutPrefix(*address, "127.0.0.1:"); found {
			*address = ":" + port
		}
	}
	return cfg
}

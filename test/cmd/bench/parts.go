//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// part is one measurement. Each of its figures names its load.
type part struct {
	name string
	run  func(context.Context) error
}

// onRequest are the parts that run only when -only names them.
var onRequest = []string{"start", "large-ring", "root", "securing", "large-fleet", "storm", "upgrade", "ledger"}

func (b *bench) parts() []part {
	return []part{
		{"issue", b.issuing},
		{"acme", b.acmeOrders},
		{"tokens", b.tokens},
		{"failover", b.failover},
		{"regions", b.regions},
		{"agent", b.agent},
		{"backup", b.backup},
		{"start", b.starts},
		{"report", b.report},
		{"observe", b.observe},
		{"rotation", b.rotation},
		{"links", b.closingLinks},
		{"large-ring", b.compareRings},
		{"root", b.rootCost},
		{"migration", b.migration},
		{"securing", b.securing},
		{"handshake", b.handshakes},
		{"key-exchange", b.keyExchange},
		{"gateway", b.gateway},
		{"images", b.images},
		{"fleet", b.fleet},
		{"large-fleet", b.largeFleet},
		{"storm", b.storm},
		{"upgrade", b.upgrade},
		{"hsm", b.hsm},
		{"directory", b.directory},
		{"tracing", b.tracing},
		{"scan", b.scan},
		{"examine", b.examine},
		{"push", b.push},
		{"bundles", b.bundles},
		{"certificates", b.certificates},
		{"login-flood", b.loginFlood},
		{"growth", b.growth},
		{"scale", b.scale},
		{"reads", b.reads},
		{"retention", b.retention},
		{"ledger", b.ledgerOnCassandra},
		{"audit", b.auditLog},
		{"compliance", b.compliance},
		{"database-plan", b.databasePlan},
		{"forecast", b.forecast},
		{"anomalies", b.anomalies},
		{"faults", b.availability},
		{"web", b.web},
	}
}

func (b *bench) partNames() (names []string) {
	for _, p := range b.parts() {
		names = append(names, p.name)
	}
	return names
}

// selectParts returns the parts that the flag -only names.
func (b *bench) selectParts(only string) ([]part, error) {
	if only == "" {
		return slices.DeleteFunc(b.parts(), func(p part) bool { return slices.Contains(onRequest, p.name) }), nil
	}
	wanted := strings.Split(only, ",")
	for _, name := range wanted {
		if !slices.Contains(b.partNames(), name) {
			return nil, fmt.Errorf("there is nothing called %q to measure; see -help", name)
		}
	}
	return slices.DeleteFunc(b.parts(), func(p part) bool { return !slices.Contains(wanted, p.name) }), nil
}

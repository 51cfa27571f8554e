// Package fleettables completes the state of a test that runs only some of the fleet's modules.
package fleettables

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/reopening"
	"github.com/cassandra-security-manager/csm/controller/ops/restore"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Complete adds the tables of the other modules that the fleet reads, without their commands.
func Complete(modules ...state.Module) []state.Module {
	for _, m := range []state.Module{members.Module(), restriction.Module(), push.Module(), orders.Module(), protection.Module(),
		reopening.Module(), securing.Module(), bundle.Module(nil), database.Module(), holder.Module(), restore.Module()} {
		if !slices.ContainsFunc(modules, func(given state.Module) bool { return given.Name == m.Name }) {
			modules = append(modules, state.Module{Name: m.Name, Migrations: m.Migrations, Alterations: m.Alterations})
		}
	}
	return modules
}

// Package commands lists the nouns of csm: one line for each.
package commands

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/authority/authoritycli"
	"github.com/cassandra-security-manager/csm/controller/backup/backupcli"
	"github.com/cassandra-security-manager/csm/controller/ceremony/ceremonycli"
	"github.com/cassandra-security-manager/csm/controller/cli"
	"github.com/cassandra-security-manager/csm/controller/drill/drillcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/adoptcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/rotationcli"
	"github.com/cassandra-security-manager/csm/controller/hsm/hsmcli"
	"github.com/cassandra-security-manager/csm/controller/issuance/issuancecli"
	"github.com/cassandra-security-manager/csm/controller/issuance/rulebook/rulebookcli"
	"github.com/cassandra-security-manager/csm/controller/keyring/keyringcli"
	"github.com/cassandra-security-manager/csm/controller/offline/offlinecli"
	"github.com/cassandra-security-manager/csm/controller/system/systemcli"
	"github.com/cassandra-security-manager/csm/controller/vault/vaultcli"
)

// Root is csm with everything that it can do.
func Root() *cobra.Command {
	return cli.Root(
		systemcli.Status,
		systemcli.Doctor,
		systemcli.Check,
		systemcli.System,
		systemcli.Upgrade,
		systemcli.Events,
		systemcli.Audit,
		fleetcli.Tenant,
		adoptcli.Cluster,
		fleetcli.Node,
		fleetcli.Why,
		fleetcli.Trust,
		fleetcli.Request,
		fleetcli.App,
		fleetcli.Emergency,
		rolloutcli.Command,
		rotationcli.Command,
		issuancecli.Command,
		rulebookcli.Template,
		rulebookcli.Policy,
		authoritycli.Command,
		backupcli.Command,
		drillcli.Command,
		ceremonycli.Command,
		hsmcli.Command,
		vaultcli.Command,
		keyringcli.Command,
		offlinecli.Command,
	)
}

// Package commands lists the top-level commands of csm, one per line.
package commands

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/adoptcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/rotationcli"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmcli"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/keyringcli"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultcli"
	"github.com/cassandra-security-manager/csm/controller/ops/backup/backupcli"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/drillcli"
	"github.com/cassandra-security-manager/csm/controller/ops/system/systemcli"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/authoritycli"
	"github.com/cassandra-security-manager/csm/controller/pki/ceremony/ceremonycli"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuancecli"
	"github.com/cassandra-security-manager/csm/controller/pki/offline/offlinecli"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/rulescli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

// Root returns the csm command with all its subcommands.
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
		rulescli.Template,
		rulescli.Policy,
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

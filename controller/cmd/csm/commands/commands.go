// Package commands lists the top-level commands of csm, one per line.
package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/access/accesscli"
	"github.com/cassandra-security-manager/csm/controller/access/approval/approvalcli"
	"github.com/cassandra-security-manager/csm/controller/access/directory/directorycli"
	"github.com/cassandra-security-manager/csm/controller/access/login/logincli"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule/trustrulecli"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlecli"
	"github.com/cassandra-security-manager/csm/controller/apps/database/databasecli"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/gatewaycli"
	"github.com/cassandra-security-manager/csm/controller/apps/handover/handovercli"
	"github.com/cassandra-security-manager/csm/controller/apps/holder/holdercli"
	"github.com/cassandra-security-manager/csm/controller/apps/refresh/refreshcli"
	"github.com/cassandra-security-manager/csm/controller/audit/auditcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods/podscli"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/pushcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders/orderscli"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers/peerscli"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/adoptcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/rotationcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/protectioncli"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/compliancecli"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/forecastcli"
	"github.com/cassandra-security-manager/csm/controller/inventory/inventorycli"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan/scancli"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmcli"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/keyringcli"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultcli"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivecli"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgercli"
	"github.com/cassandra-security-manager/csm/controller/ops/backup/backupcli"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/drillcli"
	"github.com/cassandra-security-manager/csm/controller/ops/examine/examinecli"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/notifycli"
	"github.com/cassandra-security-manager/csm/controller/ops/pipelinecli"
	"github.com/cassandra-security-manager/csm/controller/ops/report/reportcli"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel/servicelevelcli"
	"github.com/cassandra-security-manager/csm/controller/ops/system/systemcli"
	"github.com/cassandra-security-manager/csm/controller/ops/tenantcli"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/acmecli"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/authoritycli"
	"github.com/cassandra-security-manager/csm/controller/pki/ceremony/ceremonycli"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuancecli"
	"github.com/cassandra-security-manager/csm/controller/pki/offline/offlinecli"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/rulescli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
)

// Root returns the csm command with all its subcommands.
func Root() *cobra.Command {
	root := cli.Root(
		examinecli.Command,
		systemcli.Status,
		systemcli.Doctor,
		systemcli.Check,
		under(systemcli.System, systemcli.Upgrade, drillcli.Command, ledgercli.Command, servicelevelcli.Command),
		auditcli.Events,
		under(auditcli.Command, archivecli.Command),
		tenantcli.Command,
		approvalcli.Command,
		under(adoptcli.Cluster, secure, fleetcli.Trust, fleetcli.Reissue, podscli.Command, podscli.AddAgent, peerscli.Command, orderscli.SetCQLCA,
			handovercli.Command),
		under(fleetcli.Node, fleetcli.Request, pushcli.Command),
		fleetcli.Why,
		accesscli.App(fleetcli.AppClients, refreshcli.Command, holdercli.Command),
		bundlecli.Command,
		under(accesscli.Access, accesscli.Role, trustrulecli.Command),
		gatewaycli.Command,
		rolloutcli.Command,
		rotationcli.Command,
		securingcli.Command,
		under(protectioncli.Command, securingcli.Export),
		under(issuancecli.Command, rulescli.Template, rulescli.Policy, offlinecli.Command),
		acmecli.Command,
		under(authoritycli.Command, ceremonycli.Command, orderscli.SetSigner, orderscli.Test, orderscli.Orders, orderscli.Answer),
		notifycli.Command,
		reportcli.Command,
		backupcli.Command,
		jobscli.Command,
		under(keyringcli.Command, hsmcli.Command, vaultcli.Command),
		databasecli.Command,
		under(inventorycli.Command, scancli.Command, forecastcli.Command),
		under(compliancecli.Command, compliancecli.FindingCommand),
		logincli.Login,
		logincli.Logout,
		logincli.Account,
		under(logincli.User, accesscli.Group, logincli.Session, logincli.APIKey, directorycli.Command),
		pipelinecli.Command,
	)
	acceptClusters(root, false)
	useOverview(root)
	addSuggestions(root)
	return root
}

// aboutCluster lists the commands and groups that act on one cluster.
var aboutCluster = []string{"status", "doctor", "cluster", "node list", "node push", "gateway list", "rollout", "rotation", "migration",
	"db apply", "db check", "db connect", "db disconnect", "db export", "db observe", "db plan", "db status", "db access list",
	"db review list", "protection"}

// aboutTenant lists the exceptions within those groups.
var aboutTenant = []string{"cluster list", "cluster trust list"}

func acceptClusters(parent *cobra.Command, inherited bool) {
	for _, c := range parent.Commands() {
		path := strings.TrimPrefix(c.CommandPath(), "csm ")
		accepts := inherited || slices.Contains(aboutCluster, path)

		if c.HasSubCommands() {
			acceptClusters(c, accepts)
		} else if accepts && !slices.Contains(aboutTenant, path) {
			cli.AcceptCluster(c)
		}
	}
}

// secure joins the features that `csm cluster secure` uses.
func secure(a *cli.App) *cobra.Command {
	return securingcli.Secure(a, adoptcli.First, bundlecli.Create)
}

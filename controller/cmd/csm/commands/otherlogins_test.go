//go:build components

package commands_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const (
	plugIn       = "corp.DirectoryAuthenticator"
	withoutRoles = "cluster secure dev --dry-run --skip replication,superuser,retire,csm-superuser,chosen-access --app orders"
)

func newNodeWithLogins(t *testing.T, authenticator string) (user, *resttest.Agent) {
	u, agent := newStockNode(t, true)
	settings := agent.Instance.Migration.File
	settings.Authenticator, settings.Authorizer, agent.Instance.Authenticator = authenticator, "CassandraAuthorizer", authenticator
	agent.Report()
	return u, agent
}

func TestAPlanWithoutRolesSaysWhatBecomesOfEachFlag(t *testing.T) {
	t.Parallel()
	u, _ := newNodeWithLogins(t, plugIn)
	u.prints(0, withoutRoles, "dev-APP.zip", "logs in as it does now")
	u.prints(0, withoutRoles+" --grant orders=shop --new-superuser root", "--grant has no effect", "--new-superuser has no effect")
	u.prints(0, withoutRoles+" --jmx-app reaper -o json", "--jmx-app has no effect")

	u, _ = newNodeWithLogins(t, "PasswordAuthenticator")
	u.prints(0, withoutRoles, "gives orders no role and no file")
	u.omits(withoutRoles, "APP.zip")
}

func TestAnotherAuthenticatorLeavesNoConnectionAndGetsFilesWithoutALogin(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	ring := u.startCassandra()
	ring.agent.Instance.Authenticator = plugIn
	ring.agent.Report()
	ring.mu.Lock()
	delete(ring.roles, "csm") // and the fake refuses to create it
	ring.mu.Unlock()

	u.typing("cassandra").prints(3, "db connect -c prod --password-stdin", "CSM cannot manage the roles")
	u.prints(4, "api GET /v1/tenants/default/clusters/prod/database")

	u.prints(0, "app create orders")
	u.prints(3, "bundle create orders -c prod --out ~/orders.zip", plugIn, "--allow-unrevocable")
	u.prints(0, "bundle create orders -c prod --out ~/orders.zip --allow-unrevocable", "keeps its own")
}

func TestARingWithOnlyProtocol5BlocksThePlan(t *testing.T) {
	t.Parallel()
	u, agent := newStockNode(t, true)
	agent.Instance.Findings = append(agent.Instance.Findings, &agentv1.Finding{Code: "cql-newer-only", Severity: "info"})
	agent.Report()

	u.prints(3, "cluster secure dev --dry-run", "native_transport_allow_older_protocols: true")
}

func TestSecuringCertifiesTheAddressThatDriversLearn(t *testing.T) {
	t.Parallel()
	u, agent := newStockNode(t, true)
	agent.Instance.RpcAddress, agent.Instance.BroadcastRpcAddress = "0.0.0.0", "192.0.2.9"
	agent.Report()

	u.prints(0, "cluster secure dev --dry-run", "also carries 192.0.2.9")
}

package fleetcli

import (
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

func TestTheCommandForWindowsIsOneLineWithDoubleQuotes(t *testing.T) {
	j := cli.AgentJoin{Program: "csm-agent", Controllers: []string{"[::1]:9641"}, Pin: "sha256:00", Cluster: "prod", Node: "n1",
		Cassandra: `C:\Ann's data\conf\`}
	const want = `csm-agent join --start --controllers "[::1]:9641" --pin sha256:00 --cluster prod --node n1 ` +
		`--cassandra "C:\Ann's data\conf" --token csmt_x` + "\n"
	if got := windowsCommand(j, "csmt_x"); got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}

func TestANewHostGetsTheRightsOfMostAgents(t *testing.T) {
	node := func(state, mode string, allows ...string) (n api.Node) {
		n.State, n.Agent.Mode, n.Instance.Allows = state, mode, allows
		return n
	}

	for want, nodes := range map[string][]api.Node{
		"true [edit repair]": {node("active", "manage", "edit", "repair"), node("active", "manage", "edit"), node("active", "observe")},
		"true [restart]":     {node("revoked", "manage", "restart"), node("pending", ""), node("pending", "")},
		"false []":           {node("revoked", "manage", "edit"), node("active", "observe")},
	} {
		if got := fmt.Sprint(commonRights(nodes)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

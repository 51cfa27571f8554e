package cli

import (
	"strings"

	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

// AgentJoin is the command that sets up and starts the agent of one node.
type AgentJoin struct {
	// Program is csm-agent or its path.
	Program            string
	Controllers        []string
	Pin, Cluster, Node string
	// Token is empty for a join by possession, and "-" if it comes on standard input.
	Token string
	// Mode and Cassandra are left to the agent when they are empty.
	Mode, Cassandra string
	Rejoin          bool
	// Allow holds the words of --allow.
	Allow []string
}

// String returns the command line for a POSIX shell.
func (j AgentJoin) String() string {
	words := []string{j.Program, "join", "--start", "--controllers", strings.Join(j.Controllers, ","), "--pin", j.Pin,
		"--cluster", j.Cluster}
	if j.Node != "" {
		words = append(words, "--node", j.Node)
	}
	if j.Cassandra != "" {
		words = append(words, "--cassandra", j.Cassandra)
	}
	if j.Mode != "" {
		words = append(words, "--mode", j.Mode)
	}
	if len(j.Allow) > 0 {
		words = append(words, "--allow", strings.Join(j.Allow, ","))
	}
	if j.Rejoin {
		words = append(words, "--rejoin")
	}
	if j.Token == "" {
		return shell.Join(append(words, "--method", "possession")...)
	}
	return shell.Join(append(words, "--token", j.Token)...)
}

// Script returns the command with its token on standard input: arguments are visible to other users, and sudo logs them.
func (j AgentJoin) Script() string {
	token := j.Token
	if token == "" {
		return j.String() + "\n"
	}

	j.Token = "-"
	return j.String() + " <<'EOF'\n" + token + "\nEOF\n"
}

// DefaultRegion is the region of a system in one data centre.
const DefaultRegion = "default"

// ControllerJoin returns the command that sets up and starts a further controller. flags are more of its words.
// Without peers, it uses join_peers of controller.yaml.
func ControllerJoin(program string, peers []string, pin, token string, flags ...string) string {
	words := append([]string{program, "join", "--start"}, flags...)
	if len(peers) > 0 {
		words = append(words, "--join-peers", strings.Join(peers, ","))
	}

	words = append(words, "--pin", pin, "--token-file", "-")
	return "echo '" + token + "' | " + shell.Join(words...) // echo is built in, so no process shows the token
}

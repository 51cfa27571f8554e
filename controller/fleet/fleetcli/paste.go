package fleetcli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

const defaultConfig = "/etc/cassandra/cassandra.yaml"

// paste are the flags of commands that print lines for a node.
type paste struct {
	controllers []string
	ttl         time.Duration
	mode, conf  string
	allow       []string
	script      bool
	windows     bool
}

func (p *paste) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringSliceVar(&p.controllers, "controllers", nil,
		"controllers under addresses that the node can reach, host:9641 (default: all controllers)")
	f.Var(duration.Flag(&p.ttl, time.Hour), "ttl", "token lifetime")
	f.StringVar(&p.mode, "mode", "observe", "what the agent may do: observe, stage or manage; a secured cluster passes on its nodes' mode")
	f.StringSliceVar(&p.allow, "allow", nil,
		"what the agent may do to Cassandra: edit, repair, restart or none (default: in a secured cluster, what its nodes allow)")
	cli.CompleteFlag(c, "allow", "edit", "repair", "restart", "none")
	f.StringVar(&p.conf, "config", defaultConfig, "cassandra.yaml on the node; without this flag the agent finds it")
	f.BoolVar(&p.script, "script", false, "print a shell script that writes agent.yaml, in place of the command")
	f.BoolVar(&p.windows, "windows", false, "print the command for a node that runs Windows")
	c.PreRunE = func(*cobra.Command, []string) error {
		if p.windows && p.script {
			return fault.New(fault.Invalid, "usage", "the shell script does not run on Windows").Do("leave out --script")
		}
		if !slices.Contains([]string{"observe", "stage", "manage"}, p.mode) {
			return fault.New(fault.Invalid, "bad-mode", "%.40q is not a mode", p.mode).Do("use --mode observe, stage or manage")
		}
		return p.checkAllow()
	}
}

func (p *paste) checkAllow() error {
	if p.script && len(p.allow) > 0 {
		return fault.New(fault.Invalid, "usage", "the shell script cannot carry --allow").Do("leave out --script")
	}

	for _, word := range p.allow {
		if !slices.Contains([]string{"edit", "repair", "restart"}, word) && (word != "none" || len(p.allow) > 1) {
			return fault.New(fault.Invalid, "usage", "--allow: %.40q is not valid here", word).
				Do("write none, or any of edit, repair and restart with commas between them")
		}
	}
	return nil
}

// windowsCommand is one line for both cmd and PowerShell. They have no here-document, and share only double quotes.
func windowsCommand(j cli.AgentJoin, token string) string {
	j.Token = token
	j.Cassandra = strings.TrimRight(j.Cassandra, `\`) // it would escape the closing quote
	return strings.NewReplacer(`'\''`, `'`, `'`, `"`).Replace(j.String()) + "\n"
}

// lines returns what to run on the node, or on each host if node names a cluster. An empty token means a join by possession.
func (p paste) lines(s *cli.Session, node, token string, again bool) (string, error) {
	st, _, err := cli.Get(s, op.GetSystem())
	if err != nil {
		return "", err
	}
	j := cli.AgentJoin{Program: "csm-agent", Controllers: p.controllers, Pin: st.CAPin, Cluster: resource.Parent(node),
		Node: resource.Last(node), Rejoin: again}
	if resource.Segment(node, "nodes") == "" {
		j.Cluster, j.Node = node, ""
	}
	if len(j.Controllers) == 0 {
		j.Controllers = st.AgentAddresses
	}

	if !again { // a host that joins again keeps its agent.yaml
		p = p.likePeers(s, j.Cluster)
	}
	j.Allow = p.allow

	if p.script {
		return p.shellScript(j, token), nil
	}
	// Without --mode, running the command again does not lower a mode that was raised since.
	if p.mode != "observe" {
		j.Mode = p.mode
	}
	if s.Cmd.Flags().Changed("config") {
		j.Cassandra = p.conf
	}
	if p.windows {
		return windowsCommand(j, token), nil
	}
	if j.Node == "" {
		return "# on each host, as root:\n" + shellCommand(j, token), nil
	}
	return "# on the node, as root or as the user of Cassandra:\n" + shellCommand(j, token), nil
}

func shellCommand(j cli.AgentJoin, token string) string {
	j.Token = token
	return j.Script()
}

func (p paste) shellScript(j cli.AgentJoin, token string) string {
	join, evidence := "{method: possession, node: "+j.Node+"}", ""
	if token != "" {
		join, evidence = "{method: token, file: /etc/csm/join.token}", tokenLines(token)
	}
	lines := pasteLines(j.Controllers, j.Pin, j.Cluster, join, p.mode, p.conf, evidence)
	if j.Rejoin {
		return keepConfiguration(lines)
	}
	return keepLocalSettings(lines)
}

// keepLocalSettings carries over the keys of an existing agent.yaml that the script does not decide.
func keepLocalSettings(lines string) string {
	const save = `KEPT=$(awk '/^[a-z_]+:/ { keep = !/^(controllers|pin|cluster|join|mode):/ } keep' /etc/csm/agent.yaml 2>/dev/null || :)
`
	const restore = `if printf '%s\n' "$KEPT" | grep -q '^cassandra:'; then sed -i '/^cassandra:/d' /etc/csm/agent.yaml; fi
[ -z "$KEPT" ] || printf '%s\n' "$KEPT" >>/etc/csm/agent.yaml
`
	return strings.NewReplacer("install -m 0644", save+"install -m 0644", "# exit code 5", restore+"# exit code 5").Replace(lines)
}

// pasteLines begin as root, who alone may make the folders, and go on as the user of Cassandra, whom the agent runs as.
// agent.yaml stays root's, for its mode is the ceiling of what the agent may do. Where a package brought a unit, that starts it.
func pasteLines(controllers []string, pin, cluster, join, mode, conf, evidence string) string {
	return fmt.Sprintf(`# on the node, as root; AS is the user that Cassandra runs as:
AS=cassandra
[ -d /etc/csm ] || install -d -m 0755 /etc/csm
[ -d /var/lib/csm-agent ] || install -d -m 0700 -o $AS /var/lib/csm-agent
install -m 0644 /dev/stdin /etc/csm/agent.yaml <<'EOF'
controllers: [%s]
pin: %s
cluster: %s
join: %s
mode: %s
cassandra: [{config: %s}]
EOF
%s# exit code 5: a person must approve the node first, or no controller answers; the agent then goes on by itself
{ runuser -u $AS -- csm-agent join || [ $? = 5 ]; } && { systemctl enable --now csm-agent 2>/dev/null || runuser -u $AS -- csm-agent run; }
`, strings.Join(controllers, ", "), pin, cluster, join, mode, conf, evidence)
}

// keepConfiguration changes the lines for a host that has joined before: agent.yaml with its mode, store roots and logins is written only
// where it is lost, and an agent that still runs with the old identity is stopped first.
func keepConfiguration(lines string) string {
	lines = strings.Replace(lines, "install -m 0644 /dev/stdin /etc/csm/agent.yaml",
		"grep -qs '^controllers:' /etc/csm/agent.yaml || install -m 0644 /dev/stdin /etc/csm/agent.yaml", 1)
	return strings.Replace(lines, "# exit code 5",
		"# an agent.yaml that is there stays; if it joins another way, set in it: join: {method: token, file: /etc/csm/join.token}\nsystemctl stop csm-agent 2>/dev/null\n# exit code 5", 1)
}

// tokenLines put the token where agent.yaml names it.
func tokenLines(token string) string {
	return "install -m 0600 -o $AS /dev/stdin /etc/csm/join.token <<'EOF'\n" + token + "\nEOF\n"
}

package readiness

import (
	"fmt"
	"strings"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// shownItems is how many items of a list a message names.
const shownItems = 5

// membership reports the state of the node's agent.
func (j *judge) membership() {
	n := j.node
	switch n.State {
	case "pending":
		j.add(Concern{Severity: Blocker, Code: "not-joined", Message: "no agent has joined for this node",
			Remedy: "run the line of `csm cluster join-command` there"})
	case "suspended", "revoked":
		j.add(Concern{Severity: Blocker, Code: "agent-" + n.State, Message: "the agent's identity is " + n.State, Evidence: n.StateReason,
			Remedy: "`csm node get` says more; a host that was replaced joins again: `csm cluster join-command CLUSTER/NODE --rejoin`"})
	case "active":
		if !n.Connected {
			j.add(Concern{Severity: Warning, Code: "agent-away", Message: "the agent is not connected: what follows is what it knew then",
				Evidence: since(n.Since), Remedy: "see `csm-agent status` on the host"})
		}
	}
	if n.Agent == nil {
		return
	}
	j.report.Mode = strings.ToLower(strings.TrimPrefix(n.Agent.Mode.String(), "MODE_"))
	if n.Agent.Mode == agentv1.Mode_MODE_OBSERVE {
		j.add(Concern{Severity: Info, Code: "mode-observe", Message: "the agent observes and changes nothing",
			Remedy: "set mode: manage in agent.yaml once this report is clean"})
	}
	if n.Agent.Hold != "" {
		j.add(Concern{Severity: Warning, Code: "held", Message: "a HOLD file stops the agent", Evidence: n.Agent.Hold,
			Remedy: "`csm-agent release` on the host"})
	}
}

func since(t time.Time) string {
	if t.IsZero() {
		return "never seen"
	}
	return "since " + t.UTC().Format(time.RFC3339)
}

// configuration passes on what the agent found in cassandra.yaml.
func (j *judge) configuration() {
	if j.node.Instance == nil {
		return
	}
	for _, f := range j.node.Instance.Findings {
		s := Severity(f.Severity)
		if f.Blocks {
			s = Blocker
		}
		if _, known := rank[s]; !known {
			s = Warning
		}
		evidence := j.node.Instance.ConfigPath
		if f.Line > 0 {
			evidence = fmt.Sprintf("%s:%d", evidence, f.Line)
		}
		j.add(Concern{Severity: s, Code: f.Code, Store: f.Store, Message: f.Message, Evidence: evidence, Remedy: f.Remedy})
	}
}

// clients reports the clients that use plaintext CQL.
func (j *judge) clients() {
	i := j.node.Instance
	if i == nil {
		return
	}
	if s := i.Client; s != nil && s.Enabled && !s.Optional && i.Clients.GetPlaintext() == 0 {
		return // the port takes TLS only
	}
	c := i.Clients
	if c == nil || c.Unseen != "" {
		why := "the agent has no CQL login"
		if c != nil {
			why = c.Unseen
		}
		j.unseen("plaintext clients", why,
			"ask Cassandra: SELECT address, username, driver_name FROM system_views.clients WHERE ssl_enabled = false ALLOW FILTERING")
		return
	}
	if c.Plaintext == 0 {
		return
	}
	var who []string
	for _, p := range c.PlaintextClients {
		who = append(who, strings.TrimSpace(p.Address+" "+strings.Trim(p.User+" "+p.Driver, " ")))
	}
	j.add(Concern{Severity: Warning, Code: "plaintext-clients",
		Message:  fmt.Sprintf("%d CQL connections are not encrypted; they break when TLS is made mandatory", c.Plaintext),
		Evidence: few.Join(who, shownItems), Remedy: "move these clients to TLS before optional: false"})
}

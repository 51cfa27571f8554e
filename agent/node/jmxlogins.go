package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

var (
	// jmxWord has no character that a password file reads as a separator, a comment or an escape.
	jmxWord      = regexp.MustCompile(`^\w+$`)
	agentJMXLine = regexp.MustCompile(`(?m)^` + nodeconfig.JMXAgentUser + ` (\w+)$`)
)

// jmxLogins keeps the password file of JMX equal to the controllers' list. Java reads the file at each login.
type jmxLogins struct {
	*Node
	file  string
	asked time.Time
	// problem is the last error that was logged.
	problem string
}

func (l *jmxLogins) keep(ctx context.Context) {
	l.mu.Lock()
	inst := l.ownCert
	l.mu.Unlock()
	if _, isHeld := install.Held(l.o.Config.HoldFile); isHeld || inst == nil {
		return
	}

	var err error
	if launch := inst.Launch; launch.File.JMXLogin || launch.Running.JMXLogin {
		err = l.update(ctx)
	} else if _, missing := os.Lstat(l.file); missing == nil {
		err = os.Remove(l.file)
	}

	if err == nil {
		l.problem = ""
	} else if err.Error() != l.problem {
		l.problem = err.Error()
		l.log.Warn("failed to update the logins of JMX; will retry", "file", l.file, "error", err)
	}
}

func (l *jmxLogins) update(ctx context.Context) error {
	present, err := os.ReadFile(l.file)
	isMissing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !isMissing {
		return err
	}
	if !isMissing && l.o.Clock.Since(l.asked) < nodeconfig.JMXLoginsEvery {
		return nil
	}

	l.asked = l.o.Clock.Now()
	logins, unanswered := l.ask(ctx)
	if unanswered != nil && !isMissing { // without any file, the agent could not reload certificates
		return unanswered
	}

	content := jmxPasswords(string(present), logins)
	if content == string(present) {
		return nil
	}
	if err := atomicfile.Replace(l.file, []byte(content), 0o400); err != nil {
		return err
	}

	l.log.Info("updated the logins of JMX", "file", l.file, "tools", len(logins))
	l.poke()
	return unanswered
}

func (l *jmxLogins) ask(ctx context.Context) (logins []*agentv1.JMXLogin, err error) {
	ctx, cancel := context.WithTimeout(ctx, ringLoginFor)
	defer cancel()

	err = l.client.Call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) error {
		r, err := c.GetRingLogin(ctx, &agentv1.GetRingLoginRequest{ForJmx: true})
		logins = r.GetJmxLogins()
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("ask the controllers: %w", err)
	}
	return logins, nil
}

// jmxPasswords returns the password file with these logins. The agent's own password stays, and never leaves the node.
func jmxPasswords(present string, logins []*agentv1.JMXLogin) string {
	own := rand.Text()
	if match := agentJMXLine.FindStringSubmatch(present); match != nil {
		own = match[1]
	}

	content := "# csm-agent replaces this file.\n" + nodeconfig.JMXAgentUser + " " + own + "\n"
	for _, l := range logins {
		isPlain := jmxWord.MatchString(l.Username) && jmxWord.MatchString(l.Password)
		if isPlain && l.Username != nodeconfig.JMXAgentUser {
			content += l.Username + " " + l.Password + "\n"
		}
	}
	return content
}

// whyNoJMXLoginFile says why Cassandra must not start with the line of the stage jmx-login yet, or returns "".
func (n *Node) whyNoJMXLoginFile() string {
	if n.inst == nil || !n.inst.Launch.File.JMXLogin {
		return ""
	}
	if _, err := os.Stat(n.o.Instance.JMXLoginFile()); err != nil {
		return "the agent has not written " + n.o.Instance.JMXLoginFile()
	}
	return n.whyMedusaLacksJMXLogin()
}

// whyNoJMXLogin returns the obstacle of the stage jmx-login. An agent that may not edit waits for the operator's edit.
func (n *Node) whyNoJMXLogin() string {
	file, runner := n.o.Instance.JMXLoginFile(), n.migration.runner
	_, noFolder := os.Stat(filepath.Dir(file))

	switch {
	case n.followsManifest():
		return "its manifest sets up JMX"
	case n.o.Instance.Command().LoginFile == "":
		return "remove jmx.user and reload.command from agent.yaml, so that the agent can use the new login"
	case !nodeconfig.FitsScript(file):
		return "cassandra-env.sh cannot name " + file + ", so put a plain path first in store_roots of agent.yaml"
	case noFolder != nil:
		return "create the folder " + filepath.Dir(file) + " for the agent's user"
	case !runner.Site.ManageYAML:
		return cmp.Or(n.inst.Launch.NoScript, n.inst.Launch.NoJMXLogin)
	}
	return cmp.Or(n.inst.Launch.NoScript, n.inst.Launch.NoJMXLogin, runner.WhyNoEnvEdit())
}

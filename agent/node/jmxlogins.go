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

// jmxKeeper notes the clients of JMX, and keeps its password file equal to the controllers' list. Java reads the file at each login.
type jmxKeeper struct {
	*shared
	file  string
	asked time.Time
	// problem is the last error that was logged.
	problem string
}

func newJMXKeeper(sh *shared) *jmxKeeper {
	return &jmxKeeper{shared: sh, file: sh.o.Instance.JMXLoginFile()}
}

func (jk *jmxKeeper) keep(ctx context.Context) {
	jk.mu.Lock()
	inst := jk.lastInst
	jk.mu.Unlock()
	if _, isHeld := install.Held(jk.o.Config.HoldFile); isHeld || inst == nil {
		return
	}

	var err error
	if launch := inst.Launch; launch.File.JMXLogin || launch.Running.JMXLogin {
		err = jk.update(ctx)
	} else if _, missing := os.Lstat(jk.file); missing == nil {
		err = os.Remove(jk.file)
	}

	if err == nil {
		jk.problem = ""
	} else if err.Error() != jk.problem {
		jk.problem = err.Error()
		jk.log.Warn("failed to update the logins of JMX; will retry", "file", jk.file, "error", err)
	}
}

func (jk *jmxKeeper) update(ctx context.Context) error {
	present, err := os.ReadFile(jk.file)
	isMissing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !isMissing {
		return err
	}
	if !isMissing && jk.o.Clock.Since(jk.asked) < nodeconfig.JMXLoginsEvery {
		return nil
	}

	jk.asked = jk.o.Clock.Now()
	logins, unanswered := jk.ask(ctx)
	if unanswered != nil && !isMissing { // without any file, the agent could not reload certificates
		return unanswered
	}

	content := jmxPasswords(string(present), logins)
	if content == string(present) {
		return nil
	}
	if err := atomicfile.Replace(jk.file, []byte(content), 0o400); err != nil {
		return err
	}

	jk.log.Info("updated the logins of JMX", "file", jk.file, "tools", len(logins))
	jk.poke()
	return unanswered
}

func (jk *jmxKeeper) ask(ctx context.Context) (logins []*agentv1.JMXLogin, err error) {
	ctx, cancel := context.WithTimeout(ctx, ringLoginFor)
	defer cancel()

	err = jk.client.Call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) error {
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
func (ck *configKeeper) whyNoJMXLoginFile() string {
	if ck.inst == nil || !ck.inst.Launch.File.JMXLogin {
		return ""
	}
	if _, err := os.Stat(ck.o.Instance.JMXLoginFile()); err != nil {
		return "the agent has not written " + ck.o.Instance.JMXLoginFile()
	}
	return ck.whyMedusaLacksJMXLogin()
}

// whyNoJMXLogin returns the obstacle of the stage jmx-login. An agent that may not edit waits for the operator's edit.
func (ck *configKeeper) whyNoJMXLogin() string {
	file, runner := ck.o.Instance.JMXLoginFile(), ck.runner
	_, noFolder := os.Stat(filepath.Dir(file))

	switch {
	case ck.followsManifest():
		return "its manifest sets up JMX"
	case ck.o.Instance.Command().LoginFile == "":
		return "remove jmx.user and reload.command from agent.yaml, so that the agent can use the new login"
	case !nodeconfig.FitsScript(file):
		return "cassandra-env.sh cannot name " + file + ", so put a plain path first in store_roots of agent.yaml"
	case noFolder != nil:
		return "create the folder " + filepath.Dir(file) + " for the agent's user"
	case !runner.Site.ManageYAML:
		return cmp.Or(ck.inst.Launch.NoScript, ck.inst.Launch.NoJMXLogin)
	}
	return cmp.Or(ck.inst.Launch.NoScript, ck.inst.Launch.NoJMXLogin, runner.WhyNoEnvEdit())
}

//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/relaunch"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const (
	localJMX  = "-Dcassandra.jmx.local.port=7199"
	remoteJMX = "-Dcassandra.jmx.remote.port=7199"
	jmxLogin  = "-Dcom.sun.management.jmxremote.authenticate="

	// packagedScript has both branches of Apache's.
	packagedScript = `if [ "$LOCAL_JMX" = yes ]; then
  JVM_OPTS="$JVM_OPTS ` + localJMX + " " + jmxLogin + `false"
else
  JVM_OPTS="$JVM_OPTS ` + remoteJMX + `"
  JVM_OPTS="$JVM_OPTS ` + jmxLogin + `true"
  #JVM_OPTS="$JVM_OPTS ` + jmxLogin + `false"
fi
`
)

var (
	jmxGuarded = nodeconfig.JVM{GuardJMX: true}
	onlyJMX    = []string{nodeconfig.JMXClosed}
)

func (n *node) writeBeside(name, text string) {
	n.must(os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o644))
}

func (n *node) script() string {
	data, err := os.ReadFile(filepath.Join(n.dir, nodeconfig.EnvFile))
	n.must(err)
	return string(data)
}

// runsWith puts a Cassandra with these options into the process table. Without options it stops it.
func (n *node) runsWith(options string) {
	n.must(os.RemoveAll(filepath.Join(n.dir, "7")))
	if options != "" {
		n.must(os.Mkdir(filepath.Join(n.dir, "7"), 0o700))
		args := append(strings.Fields("java "+options), "-Dcassandra.config=file://"+n.Config, "org.apache.cassandra.service.CassandraDaemon")
		n.writeBeside("7/cmdline", strings.Join(args, "\x00"))
	}
	n.look()
}

func (n *node) guardJMX() {
	n.must(n.runner.Repair(n.t.Context(), onlyJMX, nodeconfig.Settings{JVM: jmxGuarded}), n.runner.SaveKeys(onlyJMX))
}

func nodeWithScript(t *testing.T, script, options string) *node {
	n := newNode(t, head, "")
	n.writeBeside(nodeconfig.EnvFile, script)
	n.runsWith(options)
	return n
}

func TestTheScriptGetsTheLineForJMXOnlyIfItIsNeeded(t *testing.T) {
	for name, c := range map[string]struct {
		script, options string
		edited          bool
	}{
		"local":                   {packagedScript, localJMX, false},
		"with a login":            {packagedScript, remoteJMX + " " + jmxLogin + "true", false},
		"a new node":              {packagedScript, "", false},
		"open by the environment": {packagedScript, remoteJMX, true},
		"open at the next start":  {packagedScript + "JVM_OPTS=" + remoteJMX + "\n", localJMX, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := nodeWithScript(t, c.script, c.options)
			before := *n.look().Settings()
			if got := !n.runner.NeedsNoJMXLine(); got != c.edited {
				t.Errorf("the plan: got an edit %t, want %t", got, c.edited)
			}

			n.guardJMX()
			if got := n.script() != c.script; got != c.edited {
				t.Errorf("got an edit %t, want %t", got, c.edited)
			}
			if launch := n.look().Launch; launch.File != jmxGuarded {
				t.Errorf("got %+v, want JMX guarded in the file", launch)
			}

			n.must(n.EditFrom(t.Context(), restart.Recall{}, before, password))
			if got := *n.look().Settings(); got != before || n.script() != c.script {
				t.Errorf("the way back: got %+v and %q, want %+v and the first script", got, n.script(), before)
			}
		})
	}
}

func TestJMXThatOpensWithoutTheLineIsNoticedAndRepaired(t *testing.T) {
	for name, open := range map[string]func(*node){
		"a new line":      func(n *node) { n.writeBeside(nodeconfig.EnvFile, packagedScript+"JVM_OPTS="+remoteJMX+"\n") },
		"no login":        func(n *node) { n.writeBeside(nodeconfig.EnvFile, strings.ReplaceAll(packagedScript, "true", "false")) },
		"an options file": func(n *node) { n.writeBeside("jvm17-server.options", remoteJMX+"\n") },
		"the environment": func(n *node) { n.runsWith(remoteJMX) },
	} {
		t.Run(name, func(t *testing.T) {
			n := nodeWithScript(t, packagedScript, localJMX)
			n.guardJMX()
			if got := n.look().Launch.Running; got != jmxGuarded {
				t.Fatalf("the running node: got %+v, want JMX guarded", got)
			}

			open(n)
			if n.look().Settings().JVM.GuardJMX {
				t.Error("got JMX guarded, want a weaker file")
			}

			n.guardJMX()
			if !jmxGuarded.IsIn(n.script()) {
				t.Errorf("got %q, want CSM's line", n.script())
			}
		})
	}
}

func TestAPackageMayReplaceAScriptWhoseLineWasNotNeeded(t *testing.T) {
	for options, needed := range map[string]bool{localJMX: false, localJMX + " -Dcsm.jmx.moved=7199": true} {
		n := nodeWithScript(t, jmxGuarded.Script(packagedScript), options+" -Dcsm.jmx=on")
		n.must(n.runner.SaveKeys(onlyJMX), n.runner.ShareKeys(t.Context()))

		n.runsWith("")
		n.writeBeside(nodeconfig.EnvFile, packagedScript)
		if got := !n.look().Settings().JVM.GuardJMX; got != needed {
			t.Errorf("%s: got a weaker file %t, want %t", options, got, needed)
		}

		n.guardJMX()
		if got := jmxGuarded.IsIn(n.script()); got != needed {
			t.Errorf("%s: got the line back %t, want %t", options, got, needed)
		}
	}
}

func TestAScriptThatCannotBeReplacedIsKnownBeforehand(t *testing.T) {
	n := newNode(t, head, "")
	n.must(os.Mkdir(filepath.Join(n.dir, nodeconfig.EnvFile), 0o755))

	n.runner.CheckWrite(t.Context(), n.view.Now)
	if got := n.runner.WhyNoEnvEdit(); !strings.Contains(got, nodeconfig.EnvFile) {
		t.Errorf("got %q, want a problem with the script", got)
	}
}

func TestTheScriptOfTheRunningCassandraIsKeptForTheHook(t *testing.T) {
	n := nodeWithScript(t, packagedScript, localJMX)
	n.startCassandra("2")

	later := n.process.Started.Add(time.Hour)
	n.writeBeside(nodeconfig.EnvFile, "edited")
	n.must(os.Chtimes(filepath.Join(n.dir, nodeconfig.EnvFile), later, later))
	n.look()

	if got, err := os.ReadFile(filepath.Join(n.dir, relaunch.StartedEnvFile)); string(got) != packagedScript {
		t.Errorf("got %q, %v; want the script from before the edit", got, err)
	}
}

package cassandra_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
)

func TestTheOptionsOfAManifestCountLikeCSMsLines(t *testing.T) {
	script, options := "", []string{"-XX:CompileCommandFile=hotspot_compiler"}
	for _, option := range podconfig.JVMOptions {
		script, options = script+podconfig.ScriptLine(option)+"\n", append(options, strings.Fields(option)...)
	}

	for name, tt := range map[string]struct {
		release, jmx   string
		closed, hybrid bool
	}{
		"local JMX":        {"5.0.8", "-Dcassandra.jmx.local.port=7199", true, true},
		"remote JMX":       {"5.0.8", "-Dcassandra.jmx.remote.port=7199", false, true},
		"an older release": {"5.0.3", "-Dcassandra.jmx.local.port=7199", true, false},
	} {
		f := newFolder(t)
		f.o.JVM = &cassandra.JVM{Release: tt.release, Options: append([]string{tt.jmx}, options...)}
		inst, _ := f.read(f.yaml())
		if err := os.WriteFile(inst.EnvFile(), []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
		inst, _ = f.read(f.yaml())

		want := nodeconfig.JVM{GuardJMX: tt.closed, PostQuantum: true}
		if got := inst.Launch; got.File != want || got.Running != want {
			t.Errorf("%s: got %+v, want %+v in the file and running", name, got, want)
		}
		if got := inst.Launch.NoHybrid == ""; got != tt.hybrid {
			t.Errorf("%s: the hybrid group is possible: got %t, want %t", name, got, tt.hybrid)
		}
	}
}

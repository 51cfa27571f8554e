package cassandra_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
)

const stockAddresses = "listen_address: 127.0.0.1\nrpc_address: 127.0.0.1\n"

func (f *folder) cassandra(options ...string) procfstest.Process {
	p := procfstest.Cassandra(filepath.Join(f.conf, "cassandra.yaml"), options...)
	p.Listens = []string{"10.0.0.1:7000", "10.0.0.2:9042"}
	return p
}

func addressChange(i *cassandra.Instance) string {
	at := slices.IndexFunc(i.Findings, func(f cassandra.Finding) bool { return f.Code == "address-changes" })
	if at < 0 {
		return ""
	}
	return i.Findings[at].Message
}

func TestARunningNodeKeepsTheAddressesOfItsSockets(t *testing.T) {
	f := newFolder(t)
	procfstest.Write(t, f.proc, f.cassandra())

	i, _ := f.read(stockAddresses)
	if got, want := fmt.Sprint(i.Listen, i.Broadcast, i.RPC, i.BroadcastRPC), "10.0.0.1 10.0.0.1 10.0.0.2 10.0.0.2"; got != want {
		t.Errorf("addresses: got %s, want %s", got, want)
	}
	if got, want := addressChange(i), "listen_address from 10.0.0.1 to 127.0.0.1, rpc_address from 10.0.0.2"; !strings.Contains(got, want) {
		t.Errorf("finding: got %q, want %q in it", got, want)
	}

	f.o.Last = i
	if i, _ = f.read("listen_address: 10.0.0.1\nrpc_address: 10.0.0.2\n"); addressChange(i) != "" {
		t.Errorf("after the remedy: got %q, want no finding", addressChange(i))
	}
}

func TestWhatSocketsDoNotShowIsRememberedUntilTheProcessEnds(t *testing.T) {
	f := newFolder(t)
	p := f.cassandra()
	p.Listens[0] = "10.0.0.1:7100"
	procfstest.Write(t, f.proc, p)
	f.o.Last, _ = f.read("listen_address: 10.0.0.1\nbroadcast_address: 192.0.2.1\nstorage_port: 7100\nrpc_address: 10.0.0.2\n")

	i, _ := f.read(stockAddresses)
	if got, want := fmt.Sprint(i.Broadcast, i.StoragePort), "192.0.2.1 7100"; got != want {
		t.Errorf("while it runs: got %s, want %s", got, want)
	}

	procfstest.Write(t, f.proc)
	i, _ = f.read(stockAddresses)
	if got, want := fmt.Sprint(i.Broadcast, i.StoragePort), "127.0.0.1 7000"; got != want {
		t.Errorf("after it has stopped: got %s, want %s", got, want)
	}
}

func TestTheSocketsOfAnotherProcessMoveNoAddress(t *testing.T) {
	f := newFolder(t)
	starting := f.cassandra()
	starting.Listens = nil
	procfstest.Write(t, f.proc, starting, procfstest.Process{PID: 8, Args: []string{"other"}, Listens: []string{"10.0.0.9:7000"}})

	if i, _ := f.read(stockAddresses); i.Listen.String() != "127.0.0.1" {
		t.Errorf("got %s, want the address of the file", i.Listen)
	}
}

func TestOptionsAlsoComeFromTheEnvironmentOfTheProcess(t *testing.T) {
	f := newFolder(t)
	p := f.cassandra("-Dcassandra.native_transport_port=9043")
	p.Environment = []string{"JAVA_TOOL_OPTIONS=-Dcom.sun.management.jmxremote.port=7299 -Dcom.sun.management.jmxremote.authenticate=false"}
	procfstest.Write(t, f.proc, p)

	i, _ := f.read(stockAddresses)
	if i.NativePort != 9043 {
		t.Errorf("CQL port: got %d, want 9043", i.NativePort)
	}
	if got, want := i.WhyNotLocal(), "com.sun.management.jmxremote.port opens JMX"; !strings.Contains(got, want) {
		t.Errorf("JMX: got %q, want %q in it", got, want)
	}
}

func TestOnlyAnOptionThatSurelyOpensAPortIsForeseen(t *testing.T) {
	const (
		jmx      = "-Dcom.sun.management.jmxremote."
		debugger = "-agentlib:jdwp=server=y,address=*:5005"
		apache   = "if local; then\n  " + jmx + "authenticate=false\nelse\n  -Dcassandra.jmx.remote.port=7199\n  " + jmx + "authenticate=true\nfi\n"
	)
	for name, c := range map[string]struct {
		script string
		old    bool
		want   int
	}{
		"Apache's script":           {script: apache},
		"a debugger":                {script: `JVM_OPTS="$JVM_OPTS ` + debugger + `"`, want: 1},
		"in a comment":              {script: "#" + debugger},
		"in a branch":               {script: "if debug; then\n  " + debugger + "\nfi"},
		"read by the running JVM":   {script: debugger, old: true},
		"the JVM's agent, above":    {script: jmx + "port=7299\n" + apache, want: 1},
		"the JVM's agent, below":    {script: apache + jmx + "port=7299\n", want: 1},
		"with its default login":    {script: jmx + "port=7299\n"},
		"with a login that follows": {script: apache + jmx + "port=7299 " + jmx + "authenticate=true"},
		"on loopback":               {script: apache + jmx + "port=7299 " + jmx + "host=127.0.0.1"},
	} {
		f := newFolder(t)
		procfstest.Write(t, f.proc, f.cassandra())
		script := filepath.Join(f.conf, "cassandra-env.sh")
		f.write(script, c.script)
		if c.old {
			if err := os.Chtimes(script, time.Time{}, time.Now().Add(-2*time.Hour)); err != nil {
				t.Fatal(err)
			}
		}

		if i, _ := f.read(stockAddresses); len(i.OtherPorts.Next) != c.want {
			t.Errorf("%s: got %+v, want %d ports", name, i.OtherPorts.Next, c.want)
		}
	}
}

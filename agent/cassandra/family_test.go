package cassandra_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
)

const (
	// node1 has the addresses fd00::1 and 10.0.0.1.
	namedAddresses = "listen_address: node1\nrpc_address: node1\n"
	prefersIPv6    = "-Djava.net.preferIPv6Addresses=true"
)

func TestANameHasTheAddressThatTheJVMPrefers(t *testing.T) {
	for name, c := range map[string]struct {
		options []string
		want    string
	}{
		"by default":           {nil, "10.0.0.1"},
		"IPv6":                 {[]string{prefersIPv6}, "fd00::1"},
		"the system's order":   {[]string{"-Djava.net.preferIPv6Addresses=system"}, "fd00::1"},
		"IPv6 without a stack": {[]string{prefersIPv6, "-Djava.net.preferIPv4Stack=true"}, "10.0.0.1"},
	} {
		f := newFolder(t)
		p := f.cassandra(c.options...)
		p.Listens = nil
		procfstest.Write(t, f.proc, p)

		running, _ := f.read(namedAddresses)
		if got := running.Listen.String(); got != c.want || len(running.HostNames) != 1 {
			t.Errorf("%s: got %s with the names %v, want %s with node1", name, got, running.HostNames, c.want)
		}

		procfstest.Write(t, f.proc)
		f.o.Last = running
		if stopped, _ := f.read(namedAddresses); stopped.Listen != running.Listen {
			t.Errorf("%s, during a restart: got %s, want %s", name, stopped.Listen, running.Listen)
		}
	}
}

func TestBeforeTheFirstStartTheFilesSayWhatTheJVMPrefers(t *testing.T) {
	for file, text := range map[string]string{
		"jvm-server.options": "#-Djava.net.preferIPv4Stack=true\n" + prefersIPv6,
		"cassandra-env.sh":   `JVM_OPTS="$JVM_OPTS ` + prefersIPv6 + `"`,
	} {
		f := newFolder(t)
		if err := os.WriteFile(filepath.Join(f.conf, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if i, _ := f.read(namedAddresses); i.Listen.String() != "fd00::1" {
			t.Errorf("%s: got %s, want fd00::1", file, i.Listen)
		}
	}
}

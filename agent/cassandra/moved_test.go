package cassandra_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// startElsewhere runs a Cassandra with a file in another folder, and returns its path.
func (f *folder) startElsewhere(yaml, listens string) string {
	path := filepath.Join(f.t.TempDir(), "cassandra.yaml")
	f.write(path, yaml)

	p := procfstest.Cassandra(path, "-cp", "lib/apache-cassandra-5.0.8.jar")
	p.Listens = []string{listens}
	procfstest.Write(f.t, f.proc, p)
	return path
}

func TestACassandraWithThePortOrTheDataOfANodeIsThatNode(t *testing.T) {
	const data = "data_file_directories: [/var/lib/cassandra/data]\n"
	for name, c := range map[string]struct {
		change          *strings.Replacer
		listens         string
		isMoved, blocks bool
	}{
		"the same file":   {strings.NewReplacer(), "10.0.0.1:7000", true, false},
		"other stores":    {strings.NewReplacer("ks.p12", "copy.p12"), "10.0.0.1:7000", true, true},
		"a new address":   {strings.NewReplacer("10.0.0.1", "10.0.0.2"), "10.0.0.2:7000", true, false},
		"other data":      {strings.NewReplacer(data, ""), "10.0.0.1:7000", true, false},
		"a broken file":   {strings.NewReplacer(data, "a: [\n"), "10.0.0.1:7000", true, true},
		"the second node": {strings.NewReplacer("10.0.0.1", "10.0.0.2", data, ""), "10.0.0.2:7000", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t)
			f.more = data
			other := f.startElsewhere(c.change.Replace(f.yaml()), c.listens)

			i, findings := f.read(f.yaml())
			at := slices.IndexFunc(findings, func(x cassandra.Finding) bool { return x.Code == cassandra.MovedCode })
			if got := at >= 0; got != c.isMoved {
				t.Fatalf("moved: got %t, want %t", got, c.isMoved)
			}
			if got := !i.Stores[0].Manageable; got != c.blocks {
				t.Errorf("blocked: got %t, want %t", got, c.blocks)
			}
			if c.isMoved && !strings.Contains(findings[at].Remedy, other) {
				t.Errorf("remedy: got %q, want %s in it", findings[at].Remedy, other)
			}
		})
	}
}

func TestTheSameAddressInAnotherNetworkIsAnotherNode(t *testing.T) {
	f := newFolder(t)
	f.startElsewhere(f.yaml(), "10.0.0.1:7000")
	for pid, network := range map[int]string{7: "net:[1]", os.Getpid(): "net:[2]"} {
		folder := filepath.Join(f.proc, strconv.Itoa(pid), "ns")
		if err := errors.Join(os.MkdirAll(folder, 0o700), os.Symlink(network, filepath.Join(folder, "net"))); err != nil {
			t.Fatal(err)
		}
	}

	if i, _ := f.read(f.yaml()); i.MovedTo != "" {
		t.Errorf("got a move to %s, want none", i.MovedTo)
	}
}

func TestTheAnswerOverJMXDoesNotStandInForAMovedNode(t *testing.T) {
	f := newFolder(t)
	f.startElsewhere(f.yaml(), "10.0.0.1:7000")
	f.o.JVM = &cassandra.JVM{Release: "5.0.8"}

	if i, _ := f.read(f.yaml()); i.Process != (cassandra.Process{Version: "5.0.8"}) {
		t.Errorf("got %+v, want only the release", i.Process)
	}
}

func TestADeletedFileLeadsToTheCassandraThatHasTakenItsPlace(t *testing.T) {
	f := newFolder(t)
	last, _ := f.read(f.yaml())
	if err := os.Remove(last.ConfigPath); err != nil {
		t.Fatal(err)
	}

	for address, want := range map[string]string{"10.0.0.1": cassandra.MovedCode, "10.0.0.2": "no-cassandra-yaml"} {
		f.startElsewhere("listen_address: "+address+"\n", address+":7000")
		f.o.Last = last
		if _, _, err := f.o.Read(last.ConfigPath); !fault.HasReason(err, want) {
			t.Errorf("with a Cassandra at %s: got %v, want %s", address, err, want)
		}
	}
}

func TestAReplacementsOptionInAFileForbidsARestart(t *testing.T) {
	const option = "-Dcassandra.replace_address=10.0.0.9"
	for line, want := range map[string]bool{option: true, "#" + option: false, "-Dcassandra.replace_address_first_boot=10.0.0.9": false} {
		f := newFolder(t)
		procfstest.Write(t, f.proc, f.cassandra(option))
		f.write(filepath.Join(f.conf, "jvm-server.options"), line)

		if i, _ := f.read(f.yaml()); (i.Launch.NoRestart != "") != want {
			t.Errorf("with %s: got %q, want a reason: %t", line, i.Launch.NoRestart, want)
		}
	}
}

func TestStreamsAreHiddenWithoutTheirStatistics(t *testing.T) {
	for line, want := range map[string]bool{"": false, "streaming_stats_enabled: true": false, "streaming_stats_enabled: false": true} {
		f := newFolder(t)

		if i, _ := f.read(f.yaml() + "\n" + line + "\n"); i.HidesStreams() != want {
			t.Errorf("with %q: got hidden %t, want %t", line, !want, want)
		}
	}
}

func TestAnOptionFromOutsideTheFilesLimitsRestarts(t *testing.T) {
	const replace, reset = "-Dcassandra.replace_address=10.0.0.9", "-Dcassandra.unsafe_boot_with_clustermetadata=/tmp/dump"
	for name, c := range map[string]struct {
		args, environment       []string
		onlyRelaunch, noRestart bool
	}{
		"a container":         {[]string{replace}, []string{"JVM_EXTRA_OPTS=" + replace}, true, false},
		"a reset of metadata": {[]string{reset}, []string{"JVM_OPTS=" + reset + " -ea"}, true, false},
		"an argument":         {[]string{"-cp", "lib", replace}, nil, true, false},
		"a unit":              {[]string{replace}, []string{"JVM_EXTRA_OPTS=" + replace, "SYSTEMD_EXEC_PID=7"}, true, true},
		"removed from a file": {[]string{replace, "-cp", "lib"}, []string{"JVM_OPTS= -ea " + replace}, false, false},
		"for the first start": {[]string{"-cp", "lib", "-Dcassandra.replace_address_first_boot=10.0.0.9"}, nil, false, false},
	} {
		f := newFolder(t)
		p := f.cassandra(c.args...)
		p.Environment = c.environment
		procfstest.Write(t, f.proc, p)

		i, _ := f.read(f.yaml())
		if got := i.Launch.OnlyRelaunch; (got != "") != c.onlyRelaunch {
			t.Errorf("%s: got OnlyRelaunch %q, want a reason: %t", name, got, c.onlyRelaunch)
		}
		if got := i.Launch.NoRestart; (got != "") != c.noRestart {
			t.Errorf("%s: got NoRestart %q, want a reason: %t", name, got, c.noRestart)
		}
	}
}

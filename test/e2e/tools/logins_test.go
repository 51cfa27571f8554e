//go:build linux && components

package tools_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const bundlePassword = "bundle-secret"

func TestAUsedToolGivesTheBundlesLoginOnlyToACertifiedServer(t *testing.T) {
	tier.Full(t)
	ca, past := handmade.New(t), newPast(t)
	always, never := func(usedTool) bool { return true }, func(usedTool) bool { return false }

	for _, c := range []struct {
		name, host, certified string
		issuer                *handmade.CA
		getsLogin             func(usedTool) bool
	}{
		{"the node", "127.0.0.1", "127.0.0.1", ca, always},
		{"the node on IPv6", "::1", "::1", ca, always},
		{"the old CA", "127.0.0.1", "127.0.0.1", past.ca, never},
		{"another address", "127.0.0.1", "127.0.0.2", ca, func(tool usedTool) bool { return tool.ignoresName }},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := startServer(t, c.host, c.issuer, net.ParseIP(c.certified))
			shell := past.withBundle(t, ca, bundlefile.Address{Host: c.host, Port: node.port})

			for _, tool := range usedTools(t) {
				t.Run(tool.name, func(t *testing.T) {
					var want []string
					if c.getsLogin(tool) {
						want = []string{"\x00orders\x00" + bundlePassword}
					}

					out, _ := shell.Try(t, tool.command)

					if got := node.take(); got.connections == 0 || !slices.Equal(got.logins, want) {
						t.Errorf("got %d connections with the logins %q, want some with %q\n%s", got.connections, got.logins, want, out)
					}
					if got := past.second.take(); got.connections > 0 {
						t.Errorf("the second cluster: got %d connections with the logins %q, want none", got.connections, got.logins)
					}
				})
			}
		})
	}
}

func TestSpringBootLosesThePasswordIfAnArgumentOverridesTLS(t *testing.T) {
	tier.Full(t)
	past := newPast(t)
	shell := past.withBundle(t, handmade.New(t), bundlefile.Address{Host: "127.0.0.1", Port: past.second.port})

	for _, argument := range []string{"--spring.cassandra.ssl.enabled=false", "--spring.cassandra.ssl.bundle=old"} {
		out, _ := shell.Try(t, spring+" "+argument)

		if got := past.second.take().logins; len(got) == 0 || strings.Contains(strings.Join(got, ""), bundlePassword) {
			t.Errorf("%s: got the logins %q, want one without the bundle's password\n%s", argument, got, out)
		}
	}
}

func TestReaperGetsALoginToJMXForEachSecuredCluster(t *testing.T) {
	tier.Full(t)
	ca, past := handmade.New(t), newPast(t)
	node := bundlefile.Address{Host: "127.0.0.1", Port: past.second.port}
	shell := past.withBundle(t, ca, node)

	for user, cluster := range map[string]string{"one": "Shop", "two": "Event Log 2.0"} {
		archive := bundleOf(t, ca, bundlefile.Contents{Nodes: []bundlefile.Address{node}, ClusterName: cluster, JMXUsername: user, JMXPassword: "secret"})
		must(t, os.WriteFile(filepath.Join(shell.Dir, user+".zip"), archive, 0o600))
		shell.Run(t, fmt.Sprintf("unzip -q %s.zip -d %[1]s", user))
	}

	out, _ := shell.Try(t, "JDK_JAVA_OPTIONS='@one/reaper-jmx.options @two/reaper-jmx.options' cassandra-reaper")

	for _, want := range []string{"own-default own-second\n", "shop=one\n", "eventlog2.0=two\n"} {
		if !strings.Contains(out, want) {
			t.Errorf("got %s, want %q in it", out, want)
		}
	}
	if got, want := past.second.take().logins, []string{"\x00before\x00before"}; !slices.Equal(got, want) {
		t.Errorf("Reaper's storage: got the logins %q, want its own %q\n%s", got, want, out)
	}
}

func TestCqlshAsksForThePasswordOfAnotherRole(t *testing.T) {
	tier.Full(t)
	ca := handmade.New(t)
	node := startServer(t, "127.0.0.1", ca, net.IPv4(127, 0, 0, 1))
	shell := newPast(t).withBundle(t, ca, bundlefile.Address{Host: "127.0.0.1", Port: node.port})

	out, _ := shell.Try(t, "echo typed | setsid -w "+launch+"cqlsh -u admin") // without a terminal, it reads the password from its input

	if got, want := node.take().logins, []string{"\x00admin\x00typed"}; !slices.Equal(got, want) {
		t.Errorf("got the logins %q, want %q\n%s", got, want, out)
	}
}

// withBundle returns the shell of a user who has unpacked a bundle of ca for this node.
func (p past) withBundle(t *testing.T, ca *handmade.CA, node bundlefile.Address) manual.Shell {
	dir := t.TempDir()
	config := filepath.Join(dir, "cassandra.yaml")

	for name, data := range map[string][]byte{
		"bundle.zip": bundleOf(t, ca, bundlefile.Contents{Nodes: []bundlefile.Address{node}, Datacenter: "dc1", Username: "orders", Password: bundlePassword}),
		"medusa.ini": fmt.Appendf(nil, "[cassandra]\nconfig_file = %s\nresolve_ip_addresses = False\n"+
			"[storage]\nstorage_provider = local\nbucket_name = medusa\nfqdn = n1\n", config),
		"cassandra.yaml": fmt.Appendf(nil, "native_transport_port: %s\npartitioner: Murmur3Partitioner\nendpoint_snitch: SimpleSnitch\n", node.Port),
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}

	shell := p.moveIn(t, manual.Shell{Dir: dir}, node, config)
	shell.Run(t, "unzip -q bundle.zip -d bundle")
	return shell
}

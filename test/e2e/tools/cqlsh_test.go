//go:build linux && components

package tools_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestCqlshTalksOnlyToAServerWithTheCAAndTheName(t *testing.T) {
	bin := filepath.Join(thirdparty.Python(t, "cqlsh==6.2.2", "cassandra-driver==3.30.1"), "bin")

	checkCqlsh(t, bin, "sh bundle/run.sh cqlsh", "sh bundle/run.sh cqlsh -u ada -p secret", "cd bundle; cqlsh --cqlshrc cqlshrc",
		"cd bundle; python -E "+bin+"/cqlsh --cqlshrc cqlshrc") // as pipx starts it
}

func TestTheCqlshOfEachCassandraVerifiesItsServer(t *testing.T) {
	tier.Full(t)

	for _, c := range []struct{ cassandra, cqlsh, driver string }{
		{"4.0", "6.0.0", "3.25.0"}, {"4.1", "6.1.0", "3.25.0"}, {"5.0", "6.2.0", "3.29.0"},
	} {
		t.Run(c.cassandra, func(t *testing.T) {
			dir := thirdparty.Folder(t, "cqlsh-"+c.cqlsh+"-"+c.driver, func(dir string) {
				// Old versions need an old Python, and build only with an old setuptools.
				thirdparty.Run(t, dir, "micromamba", "create", "-qy", "-p", dir+"/env", "-c", "conda-forge", "python=3.9", "pip", "setuptools=69")
				thirdparty.Run(t, dir, "env", "CASS_DRIVER_NO_EXTENSIONS=1", "CASS_DRIVER_NO_CYTHON=1", "env/bin/pip", "install", "-q",
					"--no-build-isolation", "cqlsh=="+c.cqlsh, "cassandra-driver=="+c.driver)
			})

			checkCqlsh(t, filepath.Join(dir, "env", "bin"), "sh bundle/run.sh cqlsh", "sh bundle/run.sh cqlsh -u ada -p secret")
		})
	}
}

// checkCqlsh runs each command against each kind of server, with the cqlsh in bin.
func checkCqlsh(t *testing.T, bin string, commands ...string) {
	ca, loopback := handmade.New(t), net.IPv4(127, 0, 0, 1)

	for _, c := range []struct {
		name, host string
		issuer     *handmade.CA
		address    net.IP
		refusal    string
	}{
		{"the node", "127.0.0.1", ca, loopback, ""},
		{"another CA", "127.0.0.1", handmade.New(t), loopback, "certificate verify failed"},
		{"another address", "127.0.0.1", ca, net.IPv4(127, 0, 0, 2), "IP address mismatch"},
		{"only the address of the name", "localhost", ca, loopback, "Hostname mismatch"},
	} {
		t.Run(c.name, func(t *testing.T) {
			key, leaf := c.issuer.Leaf("n1", c.address)
			port, requests := countRequests(t, tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key})
			shell := unpackBundle(t, bin, bundlefile.Contents{Anchors: []*x509.Certificate{ca.Root()},
				Nodes: []bundlefile.Address{{Host: c.host, Port: port}}, Username: "orders", Password: "secret"})

			for _, command := range commands {
				out, _ := shell.Try(t, command+" --connect-timeout 60 -e 'SELECT key FROM system.local'")
				if got, want := requests.Swap(0) > 0, c.refusal == ""; got != want {
					t.Errorf("%s: the server got a request: %t, want %t\n%s", command, got, want, out)
				}
				if !strings.Contains(out, c.refusal) {
					t.Errorf("%s: got %s, want %q", command, out, c.refusal)
				}
			}
		})
	}
}

// countRequests starts a TLS server that counts the requests of its clients.
func countRequests(t *testing.T, identity tls.Certificate) (port string, requests *atomic.Int32) {
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{identity}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	requests = new(atomic.Int32)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go refuseRequests(conn, requests)
		}
	}()
	return fmt.Sprint(listener.Addr().(*net.TCPAddr).Port), requests
}

// refuseRequests answers the first frame with a server error. cqlsh would wait out its timeout if the server only closed.
func refuseRequests(conn net.Conn, requests *atomic.Int32) {
	defer conn.Close()

	header := make([]byte, 9)
	if _, err := io.ReadFull(conn, header); err != nil {
		return
	}
	requests.Add(1)

	const isResponse, opcodeError = 0x80, 0
	_, _ = conn.Write([]byte{isResponse | 4, 0, header[2], header[3], opcodeError, 0, 0, 0, 8, 0, 0, 0, 0, 0, 2, 'n', 'o'})
	_, _ = io.Copy(io.Discard, conn)
}

// unpackBundle returns a shell whose folder has the bundle in the folder "bundle".
func unpackBundle(t *testing.T, bin string, c bundlefile.Contents) manual.Shell {
	archive, err := bundlefile.Encode(c)
	if err != nil {
		t.Fatal(err)
	}

	shell := manual.Shell{Dir: t.TempDir(), Bin: bin}
	if err := os.WriteFile(filepath.Join(shell.Dir, "bundle.zip"), archive, 0o600); err != nil {
		t.Fatal(err)
	}
	shell.Run(t, "unzip -q bundle.zip -d bundle")
	return shell
}

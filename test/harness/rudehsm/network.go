//go:build linux

package rudehsm

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Client is p11-kit's module that reaches a token over a socket, as the client of a network HSM does.
const Client = "/usr/lib/x86_64-linux-gnu/pkcs11/p11-kit-client.so"

// Network is a token behind a server of its own. The server alone opens the token's files: SoftHSM writes them at each
// login, and a process that is killed meanwhile spoils the token.
type Network struct {
	*Token
	socket, module string
	server         *process.Process
}

// CreateNetwork creates a token in an empty folder, and starts its server.
func CreateNetwork(dir, label, pin string) (*Network, error) {
	if _, err := os.Stat(Client); err != nil {
		return nil, fmt.Errorf("p11-kit's client module is missing (apt-get install p11-kit): %w", err)
	}
	module, err := Module()
	if err != nil {
		return nil, err
	}
	token, err := Create(dir, label, pin)
	if err != nil {
		return nil, err
	}
	n := &Network{Token: token, socket: filepath.Join(dir, "socket"), module: module}
	return n, n.Start()
}

// ClientEnv are the variables (NAME=value) that a process needs to use the token through Client.
func (n *Network) ClientEnv() []string {
	return []string{"P11_KIT_SERVER_ADDRESS=unix:path=" + n.socket}
}

// Start starts the server again.
func (n *Network) Start() (err error) {
	if err := os.RemoveAll(n.socket); err != nil { // a killed server leaves it
		return err
	}
	n.server, err = process.Start(process.Spec{Name: "p11-kit server", Path: "p11-kit",
		Args: []string{"server", "-f", "-n", n.socket, "--provider", n.module, "pkcs11:token=" + n.Label},
		Env:  n.Env, Dir: n.Dir, Log: filepath.Join(n.Dir, "server.log")})
	return err
}

// Kill ends the server with all connections.
func (n *Network) Kill() { n.server.Kill() }

// Signal sends a signal to the server and to the processes that serve its connections.
func (n *Network) Signal(s syscall.Signal) error { return n.server.SignalGroup(s) }

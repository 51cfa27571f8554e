// Package tunnel is the protocol between a controller and `csm-agent once`, on the standard input and output of an SSH
// session. It needs no port forwarding and no route from the node to a controller.
//
// The agent writes Greeting. From then on the pipe is a yamux session. The controller opens one control stream and
// writes a Request. Each stream that the agent opens is a connection to the controller's agent port, with TLS inside.
// The controller closes its side of the control stream to let the agent finish, and the agent answers with a Result.
package tunnel

import (
	"bufio"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/yamux"
)

// Greeting is the agent's first line. Its number changes if the protocol does.
const Greeting = "csm-agent tunnel 1\n"

// MaxMessage limits a Request, a Result, and the output of login scripts before the Greeting, in bytes.
const MaxMessage = 64 << 10

// Request is the first message on the control stream, in JSON.
type Request struct {
	// Controllers, Pin, Cluster, Node and Token are as for `csm-agent join`. Token is empty for a node that has joined.
	Controllers []string `json:"controllers"`
	Pin         string   `json:"pin"`
	Cluster     string   `json:"cluster"`
	Node        string   `json:"node"`
	Token       string   `json:"token,omitempty"`
	Rejoin      bool     `json:"rejoin,omitempty"`
	Mode        string   `json:"mode"`
	// CassandraYAML and AgentYAML are paths on the node. The agent chooses them if they are empty.
	CassandraYAML string `json:"cassandraYaml,omitempty"`
	AgentYAML     string `json:"agentYaml,omitempty"`
}

// Result is the agent's only message on the control stream, in JSON. All fields are empty after a success.
type Result struct {
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
	Remedy  string `json:"remedy,omitempty"`
}

// ErrNoGreeting means that the command ended, or printed too much, before the agent started.
var ErrNoGreeting = errors.New("the agent did not start")

// Serve begins the agent's side.
func Serve(in io.Reader, out io.Writer) (*yamux.Session, error) {
	if _, err := io.WriteString(out, Greeting); err != nil {
		return nil, err
	}
	return yamux.Server(pipe(in, out), config())
}

// Connect waits for the Greeting and begins the controller's side.
func Connect(in io.Reader, out io.Writer) (*yamux.Session, error) {
	lines := bufio.NewReader(in)
	for read := 0; read < MaxMessage; {
		line, err := lines.ReadSlice('\n')
		if strings.HasSuffix(string(line), Greeting) {
			return yamux.Client(pipe(lines, out), config())
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			break
		}
		read += len(line)
	}
	return nil, ErrNoGreeting
}

// config ends a session whose peer has been silent for 40 s at most. An agent thus never outlives its controller for long.
func config() *yamux.Config {
	c := yamux.DefaultConfig()
	c.AcceptBacklog, c.KeepAliveInterval, c.ConnectionWriteTimeout, c.LogOutput = 8, 10*time.Second, 30*time.Second, io.Discard
	return c
}

// pipe returns a connection whose Close interrupts reads and writes. Standard input and SSH sessions cannot do that.
func pipe(in io.Reader, out io.Writer) net.Conn {
	near, far := net.Pipe()
	forward := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from) // the session sees every failure as its end
		far.Close()
	}
	go forward(far, in)
	go forward(out, far)
	return near
}

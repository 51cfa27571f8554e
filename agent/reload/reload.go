// Package reload makes a running Cassandra reread its TLS stores, with a command fixed in the local configuration.
//
// Only the helper, `csm-agent helper`, executes programs. The agent's own process can therefore run under a policy that
// forbids exec and writable code pages. systemd starts the helper behind a socket for each reload. Without systemd the
// agent starts it once as a child. A request names an instance and never a program, so the helper cannot run anything
// that came over the network. It runs one command at a time.
//
// The exit code proves nothing: since 4.1.4 nodetool exits 0 even if the new stores failed to load. Package install
// verifies the result with handshakes.
//
// On a host without nodetool, the node's Java runs client/Client.java, which takes the same commands and options and
// uses plain JMX. It is embedded as a Java 8 class, because a runtime has no compiler. A test checks that the class
// matches its source.
package reload

import (
	"context"
	"strconv"
	"time"
)

// DefaultTimeout bounds one command. A JVM that starts cold on a busy machine needs some seconds.
const DefaultTimeout = 30 * time.Second

// askTimeout limits a read-only command. It is shorter because a reload may be waiting.
const askTimeout = 25 * time.Second

// Reloader makes one Cassandra instance reload its stores. An error means that the command could not be run to its end;
// a nil error says nothing about whether the stores were loaded.
type Reloader interface {
	Reload(ctx context.Context) (Output, error)
}

// Output is the result of a command, for operators and logs.
type Output struct {
	ExitCode int    `json:"exit_code"`
	Stdout   string `json:"stdout,omitempty"`
	Stderr   string `json:"stderr,omitempty"`
	// Took is how long the command ran.
	Took time.Duration `json:"took"`
}

// Command is a fixed command of the local configuration.
type Command struct {
	// Path is absolute, or a name that the helper looks up.
	Path string   `json:"path"`
	Args []string `json:"args,omitempty"`
	// Way selects what may replace Path, which must then be nodetool. An empty Way allows no replacement. Java is the
	// program that runs our own client; empty means search for one.
	Way  Way    `json:"way,omitempty"`
	Java string `json:"java,omitempty"`
	// LoginFile has the agent's login to JMX, if it exists. JMX ignores a login that it does not ask for.
	LoginFile string `json:"login_file,omitempty"`
	// FindJMX returns where JMX listens now, which replaces the host and port of Args. It is nil if both are fixed.
	FindJMX func() (host string, port uint16) `json:"-"`
	// Dir and Env apply to the process. A nil Env passes on only PATH and the helper's home, Java and Cassandra
	// folders.
	Dir string   `json:"dir,omitempty"`
	Env []string `json:"env,omitempty"`
	// Home replaces the user's home as the folder for the JVM's own files (.cassandra/nodetool.history). Empty means
	// the JVM's default. It is set through JAVA_TOOL_OPTIONS, because a JVM ignores HOME. HOME is unchanged, because
	// nodetool's script finds nodetool-ssl.properties there. If Home cannot be created, a temporary folder is used.
	Home string `json:"home,omitempty"`
	// Timeout after which the command and its children are killed; 0 is DefaultTimeout.
	Timeout time.Duration `json:"timeout,omitempty"`
	// Ring is a whole command that prints the ring as `nodetool status` does. Empty: where the last argument is reloadssl,
	// the same command with status in its place; otherwise the ring cannot be listed.
	Ring []string `json:"ring,omitempty"`
	// Netstats is the same for `nodetool netstats`.
	Netstats []string `json:"netstats,omitempty"`
}

// ByNodetool is the default command: `nodetool -h HOST -p PORT [LOGIN...] reloadssl`. JMX of a default Cassandra listens on
// 127.0.0.1:7199. login are further options, which name files of passwords and never passwords.
func ByNodetool(host string, port uint16, login ...string) Command {
	args := append([]string{"-h", host, "-p", strconv.Itoa(int(port))}, login...)
	return Command{Path: "nodetool", Args: append(args, "reloadssl")}
}

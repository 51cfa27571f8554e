package reload

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The MBeans that nodetool and client/Client.java use.
const (
	messaging = "org.apache.cassandra.net:type=MessagingService"
	storage   = "org.apache.cassandra.db:type=StorageService"
	streaming = "org.apache.cassandra.net:type=StreamManager"
	proxy     = "org.apache.cassandra.db:type=StorageProxy"
	history   = "org.apache.cassandra.metrics:type=Client,name=ClientsByProtocolVersion"
)

// maxPasswords bounds a file of passwords, in bytes.
const maxPasswords = 64 << 10

// target holds the parsed options of a nodetool command.
type target struct {
	host  string
	port  uint16
	login *jmx.Login
	word  string
}

// errIndirect means that the request needs an external program.
var errIndirect = errors.New("not by plain JMX")

// direct runs the command over JMX from this process, without starting a JVM. ok is false if it cannot (TLS, a refused
// login, an unknown answer format). The caller then runs a program instead, and err may say why.
func (c Command) direct(ctx context.Context) (out Output, ok bool, err error) {
	if c.Way != Auto && c.Way != JMX && c.Way != Poll {
		return out, false, nil
	}
	t, err := targetOf(c.Args)
	if err != nil {
		return out, false, nil
	}
	start := time.Now()
	conn, err := jmx.Dial(ctx, t.host, t.port, t.login)
	if err == nil {
		defer conn.Close()
		out.Stdout, err = t.ask(ctx, conn)
	}
	out.Took = time.Since(start)
	switch {
	case err == nil:
		return out, true, nil
	case ctx.Err() != nil: // nodetool would not get an answer either
		return Output{ExitCode: -1, Took: out.Took}, true, late(c.limit()).
			Do("see whether Cassandra is stalled: it does not answer JMX at %s:%d", t.host, t.port)
	case conn != nil && fault.HasReason(err, "jmx-refused"):
		out.ExitCode, out.Stderr = 2, t.word+" failed: "+fault.From(err).Message
		return out, true, nil
	}
	return out, false, err
}

// targetOf reads the options that ByNodetool writes.
func targetOf(args []string) (t target, err error) {
	t = target{host: "127.0.0.1", port: 7199}
	user, file := "", ""
	for len(args) > 1 && strings.HasPrefix(args[0], "-") {
		switch args[0] {
		case "-h":
			t.host = args[1]
		case "-p":
			port, err := strconv.ParseUint(args[1], 10, 16)
			if err != nil {
				return t, err
			}
			t.port = uint16(port)
		case "-u":
			user = args[1]
		case "-pwf":
			file = args[1]
		default:
			return t, errIndirect
		}
		args = args[2:]
	}

	t.word = strings.Join(args, " ")
	if len(args) != 1 && t.word != clientHistory || (user == "") != (file == "") {
		return t, errIndirect
	}
	if user != "" {
		password, err := passwordOf(file, user)
		if err != nil {
			return t, err
		}
		t.login = &jmx.Login{User: user, Password: password}
	}
	return t, nil
}

// passwordOf returns a user's password from a file of `user password` lines, as for nodetool's -pwf.
func passwordOf(path, user string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	lines := bufio.NewScanner(io.LimitReader(f, maxPasswords))
	for lines.Scan() {
		if columns := strings.Fields(lines.Text()); len(columns) == 2 && columns[0] == user {
			return columns[1], nil
		}
	}
	return "", errIndirect
}

// ask runs the subcommand. It returns the parts of nodetool's output that the agent parses.
func (t target) ask(ctx context.Context, c *jmx.Conn) (string, error) {
	switch t.word {
	case "reloadssl":
		return "", c.Invoke(ctx, messaging, "reloadSslCertificates")
	case "status":
		return t.status(ctx, c)
	case "netstats":
		return netstats(ctx, c)
	case "describecluster":
		return schemaVersions(ctx, c)
	case clientHistory:
		return pastClients(ctx, c)
	}
	return "", errIndirect
}

// pastClients prints nodetool's heading and columns, but each time in Unix milliseconds.
func pastClients(ctx context.Context, c *jmx.Conn) (string, error) {
	value, err := c.Attribute(ctx, history, "Value")
	if err != nil {
		return "", err
	}
	rows, known := jmx.Items(value)
	if !known {
		return "", errIndirect
	}

	var b strings.Builder
	b.WriteString("Clients by protocol version\n")
	for _, row := range rows {
		client, known := jmx.Pairs(row)
		if !known {
			return "", errIndirect
		}
		fmt.Fprintln(&b, client["protocolVersion"], client["inetAddress"], client["lastSeenTime"])
	}
	return b.String(), nil
}

// schemaVersions prints a line for each schema version, with its members.
func schemaVersions(ctx context.Context, c *jmx.Conn) (string, error) {
	value, err := c.Attribute(ctx, proxy, "SchemaVersionsWithPort")
	if err != nil {
		return "", err
	}
	versions, known := jmx.Lists(value)
	if !known {
		return "", errIndirect
	}

	var b strings.Builder
	for version, members := range versions {
		fmt.Fprintf(&b, "%s: [%s]\n", version, strings.Join(members, ", "))
	}
	return b.String(), nil
}

// netstats prints the mode, and a line for each plan of streams.
func netstats(ctx context.Context, c *jmx.Conn) (string, error) {
	mode, err := c.Attribute(ctx, storage, "OperationMode")
	if err != nil {
		return "", err
	}
	plans, err := c.Attribute(ctx, streaming, "CurrentStreams")
	if err != nil {
		return "", err
	}
	all, known := jmx.Items(plans)
	if _, is := mode.(string); !is || !known {
		return "", errIndirect
	}
	out := fmt.Sprintf("Mode: %s\n", mode)
	if len(all) == 0 {
		out += "Not sending any streams.\n"
	}
	for _, p := range all {
		what, id := jmx.Entry(p, "description"), jmx.Entry(p, "planId")
		if what == "" || id == "" {
			return "", errIndirect
		}
		out += what + " " + id + "\n"
	}
	return out, nil
}

package reload

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Current returns the command with the address and the login that JMX has now.
func (c Command) Current() Command { return c.withAddress().withLogin() }

// withAddress looks for JMX each time, because an agent may join before Cassandra has ever started.
func (c Command) withAddress() Command {
	hostOption, portOption := slices.Index(c.Args, "-h"), slices.Index(c.Args, "-p")
	if c.FindJMX == nil || hostOption < 0 || portOption < 0 {
		return c
	}
	if c.Way == "" { // the operator's own command
		return c
	}

	host, port := c.FindJMX()
	c.Args = slices.Clone(c.Args)
	c.Args[hostOption+1], c.Args[portOption+1] = host, strconv.Itoa(int(port))
	return c
}

// TryPort connects to where the command would find JMX. It needs no login, and works with TLS too.
func (c Command) TryPort(ctx context.Context) error {
	args := c.withAddress().Args
	address := net.JoinHostPort(args[slices.Index(args, "-h")+1], args[slices.Index(args, "-p")+1])

	conn, err := (&net.Dialer{Timeout: runtimeTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("cannot connect to JMX: %w", err)
	}
	return conn.Close()
}

// withLogin adds the login of LoginFile. The file is looked for each time, because a migration adds and removes it while the helper runs.
func (c Command) withLogin() Command {
	if c.Way == "" { // the operator's own command
		return c
	}
	if _, err := os.Stat(c.LoginFile); err != nil {
		return c
	}

	c.Args = append([]string{"-u", nodeconfig.JMXAgentUser, "-pwf", c.LoginFile}, c.Args...)
	return c
}

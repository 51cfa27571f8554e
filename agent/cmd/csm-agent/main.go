// A node whose certificate has a negative serial number must be probed: a JVM takes it, and some company CAs issue it.
//
//go:debug x509negativeserial=1

// Command csm-agent looks after the certificates of the Cassandra on this host.
package main

import (
	"os"

	"github.com/cassandra-security-manager/csm/agent/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func main() { os.Exit(term.Main(cli.Root())) }

// Command csm is the command line of administrators.
package main

import (
	"os"

	"github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func main() { os.Exit(term.Main(commands.Root())) }

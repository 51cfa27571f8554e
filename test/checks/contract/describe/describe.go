// Package describe writes down what the code around it promises, in the form of test/checks/contract. It runs inside
// csm-controller, because only that program can reach its own commands.
package describe

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	agent "github.com/cassandra-security-manager/csm/agent/cli"
	csm "github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

// Main writes all surfaces into the folder that the first argument names, and ends the program. The second argument is the
// source tree, the third the folder of the configuration files that must load.
func Main(controller *cobra.Command) {
	if len(os.Args) != 4 {
		fail(fmt.Errorf("want OUTPUT SOURCE CONFIGURATIONS, got %q", os.Args[1:]))
	}
	out, source, examples := os.Args[1], os.Args[2], os.Args[3]
	for file, describe := range map[string]func() ([]contract.Block, error){
		"commands.txt":      func() ([]contract.Block, error) { return commands(csm.Root(), agent.Root(), controller), nil },
		"exitcodes.txt":     func() ([]contract.Block, error) { return exitCodes(), nil },
		"configuration.txt": func() ([]contract.Block, error) { return configuration(examples) },
		"environment.txt":   func() ([]contract.Block, error) { return environment(source) },
		"rest.txt":          rest,
		"protocol.txt":      func() ([]contract.Block, error) { return protocol(), nil },
		"stored.txt":        func() ([]contract.Block, error) { return stored(source) },
	} {
		blocks, err := describe()
		if err == nil {
			err = os.WriteFile(filepath.Join(out, file), []byte(contract.Format(blocks)), 0o644)
		}
		if err != nil {
			fail(fmt.Errorf("%s: %w", file, err))
		}
	}
	os.Exit(0)
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "describe the contract:", err)
	os.Exit(1)
}

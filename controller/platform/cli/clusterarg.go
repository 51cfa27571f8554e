package cli

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// processID matches the IDs that controllers give to rotations, rollouts and migrations.
var processID = regexp.MustCompile(`^(r|(renew|trust|leaf|shrink|back|mutual-tls|logins|restart|secure)-)\d+$`)

// AcceptCluster lets a command about one cluster take the cluster both as its argument and as -c.
// It does not change a command whose argument is something else, such as a node.
func AcceptCluster(c *cobra.Command) {
	switch _, argument, _ := strings.Cut(c.Use, " "); argument {
	case "":
		c.Use, c.Args = c.Use+" [CLUSTER]", cobra.MaximumNArgs(1)
		c.ValidArgsFunction, _ = c.Root().GetFlagCompletionFunc("cluster")
		moveArgumentToFlag(c, func(*cobra.Command, string) bool { return true })
	case "[ROTATION]", "[ROLLOUT]", "[MIGRATION]":
		c.Use = c.Name() + " [CLUSTER|" + argument[1:]
		moveArgumentToFlag(c, func(cmd *cobra.Command, arg string) bool {
			return !cmd.Flags().Changed("cluster") && !cmd.Flags().Changed("system") && !processID.MatchString(resource.Last(arg))
		})
	case "NAME", "CLUSTER":
		if c.Parent().Name() == "cluster" {
			copyFlagToArgument(c)
		}
	}
}

func moveArgumentToFlag(c *cobra.Command, isCluster func(cmd *cobra.Command, arg string) bool) {
	run := c.RunE
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || !isCluster(cmd, args[0]) {
			return run(cmd, args)
		}

		flags := map[string]string{"cluster": args[0]}
		if tenant, id := resource.Segment(args[0], "tenants"), resource.Last(args[0]); args[0] == resource.Cluster(tenant, id) {
			flags = map[string]string{"tenant": tenant, "cluster": id}
		}
		// An empty variable in a script must not select the default cluster.
		if err := resource.CheckID("cluster", flags["cluster"]); err != nil {
			return err
		}

		for name, value := range flags {
			if given := cmd.Flag(name); given.Changed && given.Value.String() != value {
				return fault.New(fault.Invalid, "bad-request", "the argument %.80q contradicts --%s", args[0], name).Do("name the cluster once")
			}
			if err := cmd.Flags().Set(name, value); err != nil {
				return fmt.Errorf("set --%s: %w", name, err)
			}
		}
		return run(cmd, nil)
	}
}

// copyFlagToArgument serves the commands that need the name typed, such as freeze. They never use the default cluster.
func copyFlagToArgument(c *cobra.Command) {
	withFlag := func(next func(*cobra.Command, []string) error) func(*cobra.Command, []string) error {
		return func(cmd *cobra.Command, args []string) error {
			if cluster := cmd.Flag("cluster").Value.String(); len(args) == 0 && cluster != "" {
				args = []string{cluster}
			}
			return next(cmd, args)
		}
	}
	c.Args, c.RunE = withFlag(c.Args), withFlag(c.RunE)
}

package fleetcli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// FreezeCommand makes freeze and unfreeze of the system, tenants, clusters and nodes.
func FreezeCommand(a *cli.App, noun, verb string) *cobra.Command {
	shorts := map[string]string{"freeze": "Stop all changes on nodes; monitoring and identity renewal continue",
		"unfreeze": "Lift a freeze; other freezes above and below it stay"}
	use, args := verb+" NAME", cobra.ExactArgs(1)
	if noun == "system" {
		use, args = verb, cobra.NoArgs
	}
	line := strings.TrimSuffix(fmt.Sprintf("csm %s %s", noun, use), " ")
	c := &cobra.Command{Use: use, Short: shorts[verb], Args: args,
		Example: fmt.Sprintf("  %s --reason 'incident 4711' --dry-run\n  %s --reason 'incident 4711' --plan HASH", line, line)}
	switch noun {
	case "node":
		c.ValidArgsFunction = a.CompleteWith(a.NodeNames)
	case "cluster":
		c.ValidArgsFunction = a.CompleteWith(a.ClusterNames)
	}
	var until string
	if verb == "freeze" {
		c.Long = "No agent below starts a change until the freeze is lifted. A change that is in progress finishes, or is rolled back, within 30 s. Agents still report,\n" +
			"prove each other and renew their own identity. `csm status` lists what will expire during the freeze."
		c.Flags().StringVar(&until, "until", "", "end of the freeze: a time span like 4h, or a time like 2026-01-31T18:00:00Z")
	}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := scopeName(s, noun, cli.First(args))
		if err != nil {
			return err
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		end, err := UntilTime(s, until)
		if err != nil {
			return err
		}
		return freeze(s, noun, verb, name, end)
	})
}

func scopeName(s *cli.Session, noun, arg string) (string, error) {
	switch noun {
	case "system":
		return "system", nil
	case "tenant":
		return resource.Tenant(strings.TrimPrefix(arg, "tenants/")), nil
	case "node":
		return s.NodeName(arg)
	}
	return s.ClusterName(arg)
}

// UntilTime reads the end of a freeze: a time, or a span from now.
func UntilTime(s *cli.Session, v string) (time.Time, error) {
	if v == "" {
		return time.Time{}, nil
	}
	if t, err := time.Parse(time.RFC3339, v); err == nil {
		return t, nil
	}
	d, err := duration.Parse(v)
	if err != nil || d <= 0 {
		return time.Time{}, fault.New(fault.Invalid, "bad-until", "--until: %.40q is neither a time nor a span", v).
			Do("write 4h or 2026-01-31T18:00:00Z")
	}
	return s.Now().Add(d), nil
}

func freeze(s *cli.Session, noun, verb, name string, until time.Time) error {
	why := api.Why{Reason: s.Reason, Until: until.UTC().Truncate(time.Second)}
	calls := map[string]op.Call{
		"system freeze": op.FreezeSystem(why).Call, "system unfreeze": op.UnfreezeSystem(why).Call,
		"tenant freeze": op.FreezeTenant(name, why).Call, "tenant unfreeze": op.UnfreezeTenant(name, why).Call,
		"cluster freeze": op.FreezeCluster(name, why).Call, "cluster unfreeze": op.UnfreezeCluster(name, why).Call,
		"node freeze": op.FreezeNode(name, why).Call, "node unfreeze": op.UnfreezeNode(name, why).Call,
	}
	_, raw, err := cli.SendConfirmed(s, op.Request[op.Empty]{Call: calls[noun+" "+verb]})
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s %s\n", cli.Short(name), map[string]string{"freeze": "frozen", "unfreeze": "no longer frozen"}[verb])
	if s.DryRun {
		text = ""
	}
	return s.Print(term.View{Object: raw, Prose: true, Text: text})
}

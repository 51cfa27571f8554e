package fleetcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/readiness"
)

func clusterKeepNames(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keep-names [CLUSTER]", Short: "Add the names that nodes use today to their next certificates",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "The command adds the names that `csm cluster readiness` reports as missing: names in the current certificates, addresses from\n" +
			"cassandra.yaml, and source addresses of internode links. The nodes report these names, so read the list before you confirm it.\n" +
			"No file changes. To choose the names of a node yourself, use `csm node set-names`.",
		Example: "  csm cluster keep-names prod-eu --dry-run\n  csm cluster keep-names prod-eu --yes"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.ClusterName(cli.First(args))
		if err != nil {
			return err
		}
		r, _, err := cli.Read[readiness.Report](s, name+":checkReadiness", nil)
		if err != nil {
			return err
		}
		added := map[string]*readiness.HostNames{}
		for _, n := range r.Nodes {
			if i := slices.IndexFunc(n.Unseen, func(u readiness.Unseen) bool { return u.What == "certificates" }); i >= 0 {
				return fault.New(fault.Unavailable, "names-unknown", "the current names of %s are not known: %s", cli.Short(n.Node), n.Unseen[i].Why).
					Do("check that its agent is connected (`csm node list`), then run the command again")
			}
			if n.MissingNames != nil {
				added[n.Node] = n.MissingNames
			}
		}
		effects := keepNamesEffects(r.Nodes)
		if len(effects) == 0 {
			return s.Print(ui.View{Object: added, Text: cli.Short(name) + ": no name is missing\n"})
		}
		text := strings.Join(effects, "\n") + "\n"
		if err := s.Confirm(cli.Change{Verb: "keep-names", Name: name, Etag: text, Effects: effects}); err != nil {
			return err
		}
		if err := keepNames(s, r.Nodes); err != nil || s.DryRun {
			return err
		}
		return s.Print(ui.View{Object: added, Text: text})
	})
}

// keepNamesEffects describes what keepNames would change, one line for each node.
func keepNamesEffects(nodes []readiness.NodeReport) (out []string) {
	for _, n := range nodes {
		if n.MissingNames != nil {
			out = append(out, fmt.Sprintf("%s: its next certificate also carries %s", cli.Short(n.Node), n.MissingNames))
		}
	}
	return out
}

// keepNames adds the missing names of each node to the names that it has. It is safe to repeat after an error.
func keepNames(s *cli.Session, nodes []readiness.NodeReport) error {
	for _, r := range nodes {
		if r.MissingNames == nil {
			continue
		}
		n, _, err := cli.Read[view.Node](s, r.Node, nil)
		if err != nil {
			return err
		}
		body := readiness.HostNames{DNS: union(n.Names.DNS, r.MissingNames.DNS), IPs: union(n.Names.IPs, r.MissingNames.IPs)}
		if _, err := s.Post(r.Node+":setNames", body); err != nil {
			f := fault.From(err)
			return fault.New(f.Code, f.Reason, "failed to set the names of %s: %s", cli.Short(r.Node), f.Message).Do("%s", f.Remedy)
		}
	}
	return nil
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

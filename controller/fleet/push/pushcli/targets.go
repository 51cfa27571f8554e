package pushcli

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type target struct {
	Name, State     string
	Host            host
	Pending         bool
	LastSuccessTime time.Time
	Error           struct{ Reason, Message, Remedy string }
}

func add(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "add NODE [USER@]HOST[:PORT]", Short: "Add a node that is reached over SSH, or replace its entry",
		Long: "add copies the host's keys from your known_hosts file. The controllers accept no other key.\n" +
			"The node joins with the next `csm push run`.",
		Example: "  csm push add n1 10.2.0.11 -c prod\n  csm push add n2 db2.example.net:2222 -c prod --ip 10.2.0.12 --dns db2.example.net",
		Args:    cobra.ExactArgs(2)}
	f := c.Flags()
	ips := f.StringSlice("ip", []string{}, "addresses for a new node's certificates (default: HOST)")
	dns := f.StringSlice("dns", []string{}, "DNS names for a new node's certificates (default: HOST)")
	keys := f.StringArray("host-key", nil, "the host's public key, instead of known_hosts: 'ssh-ed25519 AAAA…'")
	cassandra := f.String("cassandra", "", "cassandra.yaml on the host (default: found there)")
	agentYAML := f.String("agent-config", "", "agent.yaml on the host, with the state beside it (default ~/.local/state/csm/agent.yaml)")
	rejoin := f.Bool("rejoin", false, "let the host replace the identity that the node has now")
	known := knownHostsFlag(c)
	c.MarkFlagsMutuallyExclusive("host-key", "known-hosts")
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		h := parseHost(args[1])
		if h.Keys = *keys; len(h.Keys) == 0 {
			found, err := known.hosts(s, args[1:])
			if err != nil {
				return err
			}
			h = found[0]
		}
		answer, err := s.Post(cluster+"/pushTargets", map[string]any{"node": args[0], "host": h, "ips": *ips, "dns": *dns,
			"cassandraYaml": *cassandra, "agentYaml": *agentYAML, "rejoin": *rejoin})
		if err != nil || s.DryRun {
			return err
		}
		var t target
		if err := cli.Decode(answer.Body, &t); err != nil {
			return err
		}
		return s.Print(ui.View{Object: answer.Body, Table: table(s, []target{t}), Note: "next: csm push run -c " + resource.Last(cluster)})
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the nodes that are reached over SSH, with their last result", Args: cobra.NoArgs,
		Long: "Between two pushes a target is idle, and nothing of CSM runs on it.", Example: "  csm push list -c prod"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		all, raws, doc, err := cli.List[target](s, cluster+"/pushTargets", nil, 0)
		if err != nil {
			return err
		}
		return showTargets(s, all, raws, doc)
	})
}

func showTargets(s *cli.Session, all []target, raws []any, doc json.RawMessage) error {
	if err := s.Print(ui.View{Object: doc, Items: raws, Table: table(s, all)}); err != nil {
		return err
	}
	for _, t := range all {
		if t.State == "failed" {
			s.Say("%s: %s\n  next: %s", resource.Last(t.Name), t.Error.Message, t.Error.Remedy)
		}
	}
	return nil
}

func table(s *cli.Session, all []target) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "NODE"}, {Name: "HOST"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "LAST SUCCESS"},
		{Name: "LAST ERROR"}}}
	for _, x := range all {
		t.Add(resource.Last(x.Name), x.Host.String(), x.State, s.Ago(x.LastSuccessTime), x.Error.Reason)
	}
	return t
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remove NODE", Short: "Stop pushing to a node", Args: cobra.ExactArgs(1),
		Long: "The node stays in the cluster, and its files stay on the host.", Example: "  csm push remove n1 -c prod"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		if err := resource.CheckID("node", args[0]); err != nil {
			return err
		}
		_, err := s.SendConfirmed(cli.Call{Method: http.MethodDelete, Path: "/v1/" + cluster + "/pushTargets/" + args[0]})
		if err == nil && !s.DryRun {
			s.Say("%s is no longer a push target", args[0])
		}
		return err
	})
}

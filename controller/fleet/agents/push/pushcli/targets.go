package pushcli

import (
	"cmp"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func add(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "add NODE [USER@]HOST[:PORT]", Short: "Add a node that is reached over SSH, or replace its entry",
		Long: "add copies the host's keys from your known_hosts file. The controllers accept no other key.\n" +
			"The node joins with the next `csm node push run`.",
		Example: "  csm node push add n1 10.2.0.11 -c prod\n  csm node push add n2 db2.example.net:2222 -c prod --ip 10.2.0.12 --dns db2.example.net",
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
		body := api.NewPushTarget{Node: args[0], Host: h, IPs: *ips, DNS: *dns, CassandraYaml: *cassandra,
			AgentYaml: *agentYAML, Rejoin: *rejoin}
		return cli.PrintSend(s, op.SetPushTarget(cluster, body), func(s *cli.Session, t api.PushTarget) term.View {
			return term.View{Table: table(s, []api.PushTarget{t}), Note: "next: csm node push run -c " + resource.Last(cluster)}
		})
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the nodes that are reached over SSH, with their last result", Args: cobra.NoArgs,
		Long: "Between two pushes a target is idle, and nothing of CSM runs on it.", Example: "  csm node push list -c prod"}
	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		all, raws, doc, err := cli.List(s, op.ListPushTargets(cluster), 0)
		if err != nil {
			return err
		}
		return showTargets(s, all, raws, doc)
	})
}

func showTargets(s *cli.Session, all []api.PushTarget, raws []any, doc json.RawMessage) error {
	if err := s.Print(term.View{Object: doc, Items: raws, Table: table(s, all)}); err != nil {
		return err
	}
	for _, t := range all {
		if t.State == "failed" && t.Error != nil {
			s.Say("%s: %s\n  next: %s", resource.Last(t.Name), t.Error.Message, t.Error.Remedy)
		}
	}
	return nil
}

func table(s *cli.Session, all []api.PushTarget) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "NODE"}, {Name: "HOST"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "LAST SUCCESS"},
		{Name: "LAST ERROR"}}}
	for _, x := range all {
		t.Add(resource.Last(x.Name), hostText(x.Host), x.State, s.Ago(x.LastSuccessTime), cmp.Or(x.Error, &api.PushError{}).Reason)
	}
	return t
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remove NODE", Short: "Stop pushing to a node", Args: cobra.ExactArgs(1),
		Long: "The node stays in the cluster, and its files stay on the host.", Example: "  csm node push remove n1 -c prod"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		if err := resource.CheckID("node", args[0]); err != nil {
			return err
		}
		return cli.SayConfirmed(s, op.DeletePushTarget(cluster+"/pushTargets/"+args[0]), "%s is no longer a push target", args[0])
	})
}

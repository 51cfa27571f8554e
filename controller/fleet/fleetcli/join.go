package fleetcli

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

func joinTokens(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "join-tokens [NAME]", Short: "List the join tokens of a cluster", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: a.CompleteWith(a.ClusterNames), Example: "  csm cluster join-tokens prod-eu"}
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		columns := []term.Column{{Name: "TOKEN"}, {Name: "NODE"}, {Name: "STATE", Style: cli.StateStyle},
			{Name: "USED", Right: true}, {Name: "EXPIRES"}, {Name: "BY"}, {Name: "CONFIRMED", Wide: true}}
		return cli.PrintList(s, op.ListJoinTokens(name), columns, func(t api.JoinToken) []string {
			return []string{resource.Last(t.Name), cli.Pick(strings.Join(t.Networks, ","), resource.Last(t.Node)),
				t.State, fmt.Sprintf("%d/%d", t.Used, t.Uses),
				s.Ago(t.ExpireTime), resource.ActorName(t.Creator), t.Confirmed}
		})
	})
}

func joinCommand(a *cli.App) *cobra.Command {
	var p paste
	var body api.JoinTokenBody
	var method string
	c := &cobra.Command{Use: "join-command [NODE]", Short: "Print the command that joins a node, or many hosts",
		Long: "A new node needs --ip or --dns.\n" +
			"Run the command on the node. It writes agent.yaml, joins and starts the agent. Only this node can use its token, once.\n" +
			"With --method possession no token is needed: the node proves that it holds the key that Cassandra uses today. Register the CA of that certificate first\n" +
			"(csm cluster trust add-anchor).\n" +
			"With --network, name a cluster instead of a node. The same command then joins up to --uses new hosts of that network.",
		Example: "  csm cluster join-command prod-eu/n7 --dns n7.example --ip 10.0.0.7\n" +
			"  csm cluster join-command n7 -c prod-eu --ip 10.0.0.7 --controllers csm1:9641,csm2:9641 -o json | jq -r .token\n" +
			"  csm cluster join-command prod-eu --network 10.0.0.0/24 --uses 100\n" +
			"  csm cluster join-command prod-eu/n7 --method possession"}
	p.flags(c)
	f := c.Flags()
	f.StringSliceVar(&body.DNS, "dns", nil, "DNS names that its certificates may carry")
	f.StringSliceVar(&body.IPs, "ip", nil, "addresses that its certificates may carry")
	f.IntVar(&body.Uses, "uses", 1, "how often the token can be used")
	f.BoolVar(&body.Rejoin, "rejoin", false, "replace a node that has joined before")
	f.StringVar(&method, "method", "token", "token, or possession (of the key that Cassandra uses today)")
	f.StringSliceVar(&body.Networks, "network", nil, "admit new hosts that connect from these networks, such as 10.0.0.0/24")
	f.StringVar(&body.Domain, "domain", "", "with --network: give each host the DNS name NODE.DOMAIN, which must resolve to it")
	c.MarkFlagsMutuallyExclusive("network", "method")
	c.MarkFlagsMutuallyExclusive("network", "script")
	c.Args = func(cmd *cobra.Command, args []string) error {
		if len(body.Networks) > 0 && len(args) == 0 {
			return nil
		}
		return cobra.ExactArgs(1)(cmd, args)
	}
	return a.Run(c, func(s *cli.Session, args []string) error {
		body.TTL = p.ttl.String()
		if len(body.Networks) > 0 {
			cluster, err := s.ClusterName(strings.Join(args, ""))
			if err != nil {
				return err
			}
			return createToken(s, op.CreateJoinToken(cluster, body), cluster, p, false)
		}

		node, err := s.NodeName(args[0])
		if err != nil {
			return err
		}
		switch method {
		case "token":
		case "possession":
			return possessionLines(s, node, p)
		default:
			return fault.New(fault.Invalid, "unknown-method", "joining by %.40q is not known", method).
				Do("use --method token or --method possession")
		}
		body.Node = resource.Last(node)
		return createToken(s, op.CreateJoinToken(resource.Parent(node), body), node, p, body.Rejoin)
	})
}

// createToken requests a join token, and prints the lines to paste on its node. A node that joins again keeps its agent.yaml.
func createToken(s *cli.Session, r op.Request[api.JoinToken], node string, p paste, again bool) error {
	t, raw, err := cli.Send(s, r)
	if err != nil {
		return err
	}
	if s.DryRun || s.Format() == "name" {
		return s.Print(term.View{Object: raw})
	}
	if s.Machine() {
		return printTokenObject(s, raw, p)
	}
	lines, err := p.lines(s, node, t.Token, again)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(s.Out, lines)
	s.Say("# the token is shown once and expires in %s", duration.Short(t.ExpireTime.Sub(t.CreateTime)))
	return err
}

// printTokenObject adds what else `csm-agent join` needs. The token is shown only once, so it is printed in any case.
func printTokenObject(s *cli.Session, raw json.RawMessage, p paste) error {
	var object map[string]any
	if err := json.Unmarshal(raw, &object); err != nil {
		return fmt.Errorf("read the token: %w", err)
	}

	if st, _, err := cli.Get(s, op.GetSystem()); err != nil {
		s.Say("warning: caPin and controllers are left out: %s", fault.From(err).Message)
	} else {
		object["caPin"], object["controllers"] = st.CAPin, st.AgentAddresses
	}
	if len(p.controllers) > 0 {
		object["controllers"] = p.controllers
	}
	object["cluster"] = resource.Parent(fmt.Sprint(object["name"]))
	return s.Print(term.View{Object: object})
}

func revokeToken(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "revoke-token TOKEN", Short: "Revoke a join token; nodes that joined with it stay", Args: cobra.ExactArgs(1),
		Long: "TOKEN is the ID that `csm cluster join-tokens` shows.", Example: "  csm cluster revoke-token 3f9a61c2 -c prod-eu"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		if strings.HasPrefix(args[0], "csmt_") { // keep the secret out of URLs and logs
			return fault.New(fault.Invalid, "usage", "this is the token's secret, not its ID").Do("see `csm cluster join-tokens`")
		}

		return cli.PrintSend(s, op.RevokeJoinToken(resource.JoinToken(cluster, args[0])), func(_ *cli.Session, t api.JoinToken) term.View {
			return term.View{Text: resource.Last(t.Name) + " is " + t.State + "\n"}
		})
	})
}

// possessionLines are those of a node that needs no token. It refuses when no CA is registered by which it could join.
func possessionLines(s *cli.Session, node string, p paste) error {
	cluster := resource.Parent(node)
	d, _, err := cli.Get(s, op.GetTrustDomain(trustDomainOf(cluster)))
	if err != nil {
		return err
	}
	usable := 0
	for _, x := range d.Anchors {
		if x.Kind == "external" && x.State == "active" {
			usable++
		}
	}
	if usable == 0 {
		return fault.New(fault.Refused, "no-anchor", "no CA of today is registered for %s, so possession proves nothing",
			cli.Short(cluster)).
			Do("csm cluster trust add-anchor %s --file CA.pem --owner WHO --reason WHY --until 720h", cli.Short(cluster))
	}
	lines, err := p.lines(s, node, "", false)
	if err != nil {
		return err
	}
	return s.Print(term.View{Object: map[string]any{"node": node, "method": "possession", "lines": lines}, Text: lines})
}

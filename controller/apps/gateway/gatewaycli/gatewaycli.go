// Package gatewaycli is `csm gateway`.
package gatewaycli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm gateway` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("gateway", "Let drivers reach a cluster through one name", create(a), list(a), get(a), update(a), run(a), remove(a))
}

// withGateway resolves the argument: a full name, CLUSTER/GATEWAY, or a gateway of the context's cluster.
func withGateway(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	return a.Run(c, func(s *cli.Session, args []string) error {
		if strings.HasPrefix(args[0], "tenants/") && strings.Contains(args[0], "/gateways/") {
			return do(s, args[0])
		}
		clusterID, id, qualified := strings.Cut(args[0], "/")
		if !qualified {
			clusterID, id = "", args[0]
		}
		cluster, err := s.ClusterName(clusterID)
		if err := cmp.Or(resource.CheckID("gateway", id), err); err != nil {
			return err
		}
		return do(s, cluster+"/gateways/"+id)
	})
}

func shortName(name string) string {
	return resource.Segment(name, "clusters") + "/" + resource.Last(name)
}

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME", Short: "Change the host, the ports or the data centre of a gateway",
		Long:    "Settings that you do not name stay. Bundles that name the previous host or port stop working.",
		Example: "  csm gateway update prod-eu/main --cql-port 29142"}
	f := c.Flags()
	host := f.String("host", "", "DNS name that clients connect to")
	metadataPort := f.Uint16("metadata-port", 0, "port of the metadata service, as clients see it")
	cqlPort := f.Uint16("cql-port", 0, "port of CQL connections, as clients see it")
	datacenter := f.String("datacenter", "", "data centre that drivers treat as local")
	c.MarkFlagsOneRequired("host", "metadata-port", "cql-port", "datacenter")
	return withGateway(a, c, func(s *cli.Session, name string) error {
		if err := s.RefuseZero("metadata-port", "cql-port"); err != nil {
			return err
		}
		old, etag, err := cli.GetForUpdate(s, op.GetGateway(name))
		if err != nil {
			return err
		}
		return cli.PrintConfirmed(s, op.UpdateGateway(name, api.GatewaySettings{Host: cli.Given(s, "host", *host, old.Host),
			MetadataPort: cmp.Or(int(*metadataPort), old.MetadataPort), CQLPort: cmp.Or(int(*cqlPort), old.CQLPort),
			Datacenter: cli.Given(s, "datacenter", *datacenter, old.Datacenter)}).With(op.IfMatch(etag)), gatewayView)
	})
}

func create(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create NAME --host HOST", Short: "Define a gateway, and add its host to the nodes' next certificates",
		Long:    "Without --rollout, no node changes until its renewal is due. `csm gateway run` serves the gateway.",
		Example: "  csm gateway create main -c prod-eu --host cql.example.com --rollout"}
	f := c.Flags()
	host := f.String("host", "", "DNS name that clients connect to")
	metadataPort := f.Uint16("metadata-port", 29080, "port of the metadata service, as clients see it")
	cqlPort := f.Uint16("cql-port", 29042, "port of CQL connections, as clients see it")
	datacenter := f.String("datacenter", "", "data centre that drivers treat as local (required if the cluster has several)")
	rollout := f.Bool("rollout", false, "also renew the certificates that lack the host, and wait for that")
	_ = c.MarkFlagRequired("host")
	return withGateway(a, c, func(s *cli.Session, name string) error {
		if err := s.RefuseZero("metadata-port", "cql-port"); err != nil {
			return err
		}
		body := api.NewGateway{ID: resource.Last(name), Host: *host, MetadataPort: int(*metadataPort), CQLPort: int(*cqlPort),
			Datacenter: *datacenter}
		if *rollout {
			return createAndRollOut(s, name, body)
		}
		return cli.PrintSend(s, op.CreateGateway(resource.Parent(name), body), gatewayView)
	})
}

// createAndRollOut accepts a gateway that exists with the same settings, so that the command can be repeated.
func createAndRollOut(s *cli.Session, name string, b api.NewGateway) error {
	g, raw, err := cli.Get(s, op.GetGateway(name).With(op.Linearizable()))
	same := strings.EqualFold(g.Host, b.Host) && g.MetadataPort == b.MetadataPort && g.CQLPort == b.CQLPort &&
		g.Datacenter == cmp.Or(b.Datacenter, g.Datacenter)
	if fault.Is(err, fault.NotFound) || err == nil && !same {
		if g, raw, err = cli.Send(s, op.CreateGateway(resource.Parent(name), b)); err != nil || s.DryRun {
			return err
		}
		s.Say("created the gateway %s", shortName(name))
	}
	if err != nil {
		return err
	}
	var unnamed []string
	for _, n := range g.Nodes {
		if !n.HasName && n.Address != "" {
			unnamed = append(unnamed, resource.Last(n.Node))
		}
	}
	if len(unnamed) == 0 {
		return s.PrintRaw(raw, gatewayView(s, g))
	}
	if len(unnamed) == len(g.Nodes) {
		unnamed = nil
	}
	return rolloutcli.Renew(s, resource.Parent(name), unnamed, cmp.Or(s.Reason, "add the name of the gateway "+shortName(name)))
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show a gateway and its route to each node", Example: "  csm gateway get prod-eu/main",
		Long: "Shows which nodes lack the gateway's name in their certificate, and why a node has no route."}
	return withGateway(a, c, func(s *cli.Session, name string) error { return cli.PrintGet(s, op.GetGateway(name), gatewayView) })
}

func gatewayView(_ *cli.Session, g api.Gateway) term.View {
	var p term.Pairs
	p.Add("gateway", "%s", g.Name)
	p.Add("metadata", "https://%s:%d/metadata", g.Host, g.MetadataPort)
	p.Add("cql", "%s:%d", g.Host, g.CQLPort)
	p.Add("data centre", "%s", cmp.Or(g.Datacenter, "that of the first node"))
	p.Add("state", "%s", g.State)
	if g.Problem != "" {
		p.Add("problem", "%s", g.Problem)
		p.Add("next", "%s", g.Remedy)
	} else {
		p.Add("process", "unknown; drivers also need `csm gateway run %s`, or a controller that hosts it", shortName(g.Name))
	}
	for _, n := range g.Nodes {
		p.Add("node "+resource.Last(n.Node), "%s", describeRoute(n))
	}
	return term.View{Pairs: p}
}

func describeRoute(n api.GatewayNode) string {
	if n.Excluded != "" {
		return "no route: " + n.Excluded
	}
	text := fmt.Sprintf("%s in %s, host ID %s", n.Address, n.Datacenter, n.HostID)
	if !n.Running {
		text += "; not running"
	}
	if !n.HasName {
		text += "; its certificate lacks the name"
	}
	return text
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List gateways", Args: cobra.NoArgs, Example: "  csm gateway list",
		Long: "Lists the gateways of the tenant's clusters, or with --cluster those of one."}
	columns := []term.Column{{Name: "GATEWAY"}, {Name: "HOST"}, {Name: "PORTS"}, {Name: "DC"}, {Name: "STATE"}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListGateways(s.ClusterOrAll()), columns, func(g api.Gateway) []string {
			return []string{shortName(g.Name), g.Host, fmt.Sprintf("%d, %d", g.MetadataPort, g.CQLPort), g.Datacenter, g.State}
		})
	})
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a gateway", Example: "  csm gateway delete prod-eu/main",
		Long: "Its processes close their connections and refuse new ones. The nodes lose its name at their next renewal."}
	return withGateway(a, c, func(s *cli.Session, name string) error {
		return cli.SayConfirmed(s, op.DeleteGateway(name), "deleted the gateway %s", shortName(name))
	})
}

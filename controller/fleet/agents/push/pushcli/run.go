package pushcli

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const pollEvery = 500 * time.Millisecond

func run(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "run [NODE...]", Short: "Push to a cluster's targets now",
		Long: "The leader copies the agent to each host, runs it until the cluster has no more work, and removes it.\n" +
			"After a node's first push, the leader pushes by itself for renewals, rollouts and rotations, and once a day.",
		Example: "  csm node push run -c prod --wait\n  csm node push run -c prod --stay 2h --wait"}
	var stay cli.Span
	c.Flags().Var(&stay, "stay", "keep the agents running for this long; --wait then waits only until they are connected")
	return inCluster(a, c, func(s *cli.Session, cluster string, nodes []string) error {
		_, _, err := cli.Send(s, op.RunPush(cluster, api.PushRequest{Nodes: nodes, Stay: stay.String()}))
		if err != nil || s.DryRun {
			return err
		}
		return follow(s, cluster, nodes, func(t api.PushTarget) bool { return !t.Pending || stay > 0 && t.State == "connected" })
	})
}

func installAgent(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "install-agent [NODE...]", Short: "Install the packaged agent on push targets",
		Long: "The leader copies the package from push.agents, installs it as root, joins the node and starts the service.\n" +
			"A target is deleted when its agent has connected. A node that has joined waits until its cluster has no work.",
		Example: "  csm node push install-agent -c prod --wait"}
	return inCluster(a, c, func(s *cli.Session, cluster string, nodes []string) error {
		_, _, err := cli.SendConfirmed(s, op.InstallPushedAgents(cluster, api.PushSelection{Nodes: nodes}))
		if err != nil || s.DryRun {
			return err
		}
		if err = follow(s, cluster, nodes, func(t api.PushTarget) bool { return !t.Pending }); err == nil && s.Wait {
			s.Say("the agents are installed and connected; remove the sudo rules from their hosts")
		}
		return err
	})
}

// follow shows the targets. With --wait it first waits until the named ones, or all, are done.
func follow(s *cli.Session, cluster string, nodes []string, done func(api.PushTarget) bool) error {
	ctx, cancel := s.WaitContext()
	defer cancel()
	for {
		// A controller that has not applied the request yet would show the targets as done.
		all, raws, doc, err := cli.List(s, op.ListPushTargets(cluster).With(op.Linearizable()), 0)
		if s.Wait && fault.Is(err, fault.Unavailable) && cli.Pause(ctx, pollEvery) == nil {
			continue // the next leader continues the push
		}
		if err != nil {
			return err
		}
		running, failed := 0, 0
		for _, t := range all {
			switch {
			case len(nodes) > 0 && !slices.Contains(nodes, resource.Last(t.Name)):
			case !done(t):
				running++
			case t.State == "failed":
				failed++
			}
		}
		if s.Wait && running > 0 && cli.Pause(ctx, pollEvery) == nil {
			continue
		}
		if err := showTargets(s, all, raws, doc); err != nil || !s.Wait {
			return err
		}
		return outcome(resource.Last(cluster), running, failed)
	}
}

func outcome(cluster string, running, failed int) error {
	switch {
	case running > 0:
		return fault.New(fault.Running, "still-running", "the push has not ended on %d of the hosts", running).
			Do("it continues; see `csm node push list -c %[1]s` and `csm node list -c %[1]s`", cluster)
	case failed > 0:
		return fault.New(fault.Partial, "push-failed", "the push failed on %d of the hosts", failed).
			Do("correct the causes above, then run the command again")
	}
	return nil
}

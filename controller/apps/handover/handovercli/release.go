// Package handovercli is `csm cluster release`: it gives a cluster its last certificates, releases it, and hands over its roles.
//
// Each step reads what is left to do, so the same command continues after a failure. Until the release, CSM goes on managing the cluster.
package handovercli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// agentsWithin is how long the next connected agent gets to report what it leaves behind.
const agentsWithin = 10 * time.Second

// release is one run of the command.
type release struct {
	*cli.Session
	cluster, out     string
	keepCertificates bool
	heir             heirFlags
	// unfinished is the hand-over file of an earlier run, or nil.
	unfinished *handover
}

// Command is the verb release of the noun cluster.
func Command(a *cli.App) *cobra.Command {
	x := &release{}
	c := &cobra.Command{Use: "release NAME", Short: "Hand a cluster over for good; its nodes and applications keep running",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "Nodes and bundles that would expire within 180 days first get a last certificate, for up to 398 days. CSM then releases the nodes, and\n" +
			"drops its own roles as the superuser of the passwords file. Applications keep their logins. The hand-over file names each file that\n" +
			"stays and each date, and has no key or password. After a failure, repeat the command. See docs/start/hand-over.md.",
		Example: "  csm cluster release prod-eu --reason 'goes to team B' --dry-run\n" +
			"  csm cluster release prod-eu --reason 'goes to team B' --out prod-eu.json --plan HASH"}
	c.Flags().StringVar(&x.out, "out", "", "hand-over file to create (default CLUSTER-handover.json)")
	c.Flags().BoolVar(&x.keepCertificates, "keep-certificates", false, "issue no last certificates, because the cluster moves to another CA at once")
	x.heir.addFlags(c)

	return a.OnCluster(c, func(s *cli.Session, name string) error {
		x.Session, x.cluster = s, name
		x.out = cmp.Or(x.out, cli.Short(name)+"-handover.json")
		return x.run()
	})
}

func (x *release) run() error {
	if err := x.NeedReason(); err != nil {
		return err
	}
	cluster, _, err := cli.GetForUpdate(x.Session, op.GetCluster(x.cluster))
	if err != nil {
		return err
	}
	if err := x.checkFile(); err != nil {
		return err
	}

	heir, roles, err := x.verifyHeir()
	if err != nil {
		return err
	}
	if cluster.State == "released" {
		return x.resume(heir, roles)
	}

	if !x.keepCertificates {
		if err := x.describeLastCertificates(cluster); err != nil {
			return err
		}
	}
	x.describe(roles, heir)
	return x.start(heir, roles)
}

// start writes the file before the release, because the later steps delete some of its sources.
func (x *release) start(heir api.HandOverBody, roles api.HandedOverRoles) error {
	request := op.ReleaseCluster(x.cluster, api.Why{Reason: x.Reason})
	if err := cli.ConfirmRequest(x.Session, request); err != nil {
		return err
	}
	if x.DryRun {
		_, _, err := cli.Send(x.Session, request)
		return err
	}

	if !x.keepCertificates {
		if err := x.issueLastCertificates(); err != nil {
			x.Say("CSM still manages the cluster, and for a day renews it with long certificates; repeat this command, or add --keep-certificates")
			return err
		}
	}
	file, err := x.beginFile(roles)
	if err != nil {
		return err
	}

	if _, _, err := cli.Send(x.Session, request); err != nil {
		if cli.MayHaveActed(err) {
			x.Say("the cluster may be released, so keep %s, and repeat this command", x.out)
		}
		return err
	}
	return x.handOver(file, heir)
}

// resume finishes the hand-over of a released cluster. Beside the first command's file, any --plan confirms that, so that
// the command can be repeated as it was.
func (x *release) resume(heir api.HandOverBody, roles api.HandedOverRoles) (err error) {
	x.describe(roles, heir)
	isRepeat := x.unfinished != nil && x.Plan != ""
	if x.DryRun || !isRepeat {
		if err := x.Confirm(cli.Change{Verb: "hand over", Name: x.cluster, Grave: true}); err != nil || x.DryRun {
			return err
		}
	}

	file := x.unfinished // it has the bundles and roles that CSM may have forgotten since
	if file == nil {
		if file, err = x.beginFile(roles); err != nil {
			return err
		}
	}
	return x.handOver(file, heir)
}

// describe adds to the controller's plan what this command does after the release.
func (x *release) describe(roles api.HandedOverRoles, heir api.HandOverBody) {
	x.sayRoles("these personal and temporary logins end", roles.Ended)
	x.sayRoles(heir.Superuser+" has logged in as a superuser, and drops CSM's own roles", roles.Dropped)
	x.sayRoles("CSM's own roles stay on the ring", roles.Left)
	x.Say("applications keep their logins and bundles; CSM can then end none of them")
	x.Say("hand-over file: %s; it will have the final dates, where the plan has today's", x.out)
}

func (x *release) sayRoles(what string, roles []string) {
	if len(roles) > 0 {
		x.Say("%s: %s", what, strings.Join(roles, ", "))
	}
}

func (x *release) handOver(file *handover, heir api.HandOverBody) error {
	if err := x.finish(file, heir); err != nil {
		x.Say("the nodes are released, but the hand-over is not complete; repeat this command")
		return err
	}

	_, raw, err := cli.Get(x.Session, op.GetCluster(x.cluster))
	if err != nil {
		return err
	}
	return x.Print(term.View{Object: raw, Text: file.summary(x.out)})
}

func (x *release) finish(file *handover, heir api.HandOverBody) error {
	if err := x.awaitAgents(); err != nil {
		return err
	}
	if err := x.readNodes(file); err != nil {
		return err
	}

	roles, err := x.sendHandOver(heir)
	if err != nil {
		return err
	}
	if len(roles.Dropped)+len(roles.Left) > 0 { // an earlier run may have done it
		file.Roles.Dropped, file.Roles.Left = roles.Dropped, roles.Left
	}

	file.IsComplete = len(file.Unaware) == 0
	return x.writeFile(*file)
}

// awaitAgents gives up without an error, because the hand-over names the agents that have not answered.
func (x *release) awaitAgents() error {
	err := x.poll(agentsWithin, func() (string, error) {
		nodes, _, _, err := cli.List(x.Session, op.ListNodes(x.cluster), 0)
		nodes = slices.DeleteFunc(nodes, func(n api.Node) bool { return !n.Agent.Connected || !isUnaware(n) })
		if len(nodes) == 0 {
			return "", err
		}
		return fmt.Sprintf("agents to confirm the release: %d", len(nodes)), nil
	})
	if fault.Is(err, fault.Running) {
		return nil
	}
	return err
}

// poll calls awaited until it returns "", and gives up after --timeout, or when it returns the same for longer than limit.
func (x *release) poll(limit time.Duration, awaited func() (string, error)) error {
	ctx, cancel := x.WaitContext()
	defer cancel()
	line := x.Progress()
	defer line.Done()

	var last string
	for since := time.Now(); ; {
		what, err := awaited()
		if what == "" || err != nil {
			return err
		}
		if line.Show("waiting for %s", what); what != last {
			last, since = what, time.Now()
		}

		if time.Since(since) > limit || cli.Pause(ctx, time.Second) != nil {
			return cmp.Or[error](x.Cmd.Context().Err(), fault.New(fault.Running, "still-running", "CSM is still waiting for %s", what).
				Do("repeat the command"))
		}
	}
}

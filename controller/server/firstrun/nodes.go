package firstrun

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// tokenUses is the number of hosts that one printed command joins.
const tokenUses = 100

const nextSteps = `
Next, within an hour, as root on each Cassandra node in %s (up to %d).
It asks whether CSM may edit, repair and restart that node; in a script, add --allow edit,repair,restart.

%s
Then, on this host:

%s

To see what production still lacks: %s`

// inviteNodes creates the cluster, and prints the last two commands of the setup.
func (g *Guide) inviteNodes(o Options) error {
	cluster := resource.Cluster(resource.DefaultTenant, o.Cluster)
	if err := g.ensureCluster(cluster); err != nil {
		return err
	}

	system, _, err := cli.Get(g.Session, op.GetSystem())
	if err != nil {
		return err
	}
	token, _, err := cli.Send(g.Session, op.CreateJoinToken(cluster, api.JoinTokenBody{Networks: o.Networks, Uses: tokenUses}))
	if err != nil {
		return err
	}

	join := cli.AgentJoin{Program: program("csm-agent"), Controllers: system.AgentAddresses, Pin: system.CAPin, Cluster: o.Cluster,
		Mode: "manage", Token: token.Token}
	g.Say(nextSteps, strings.Join(o.Networks, ", "), tokenUses, join.Script(), g.csm("cluster", "secure", o.Cluster), g.csm("doctor"))
	return nil
}

func (g *Guide) ensureCluster(name string) error {
	if _, _, err := cli.Get(g.Session, op.GetCluster(name)); !fault.Is(err, fault.NotFound) {
		return err
	}

	a, _, err := cli.Get(g.Session, op.GetAuthority(firstCA))
	if err != nil && !fault.Is(err, fault.NotFound) {
		return err
	}
	if !slices.ContainsFunc(a.Issuers, func(i api.Issuer) bool { return i.Kind == "issuing" }) {
		return fault.New(fault.Refused, "no-issuer", "the controllers run, but the cluster needs a CA that issues").
			Do("have the request signed, run `csm ca install root --chain FILE` (docs/guides/company-ca.md), and then this command again")
	}

	_, _, err = cli.Send(g.Session, op.CreateCluster(resource.Parent(name), api.CreateClusterRequest{ID: resource.Last(name), Authority: firstCA}))
	if err != nil {
		return err
	}

	g.sayRow("cluster", "%s is created", resource.Last(name))
	return nil
}

// csm returns a command line of csm for this system.
func (g *Guide) csm(words ...string) string {
	return shell.Join(slices.Concat([]string{program("csm")}, words, g.contextFlags)...)
}

// program returns how to call a program of CSM on this host, and on those that were installed like it. `go install` writes to a folder
// that is often not in PATH.
func program(name string) string {
	self, err := os.Executable()
	if err != nil {
		return name
	}
	if _, err := exec.LookPath(filepath.Base(self)); err == nil {
		return name
	}
	return filepath.Join(filepath.Dir(self), name)
}

package push

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	packagedProgram = "/usr/bin/csm-agent"
	// packagedUser runs the service. For any other user, `join --start` would stay in the foreground.
	packagedUser   = "cassandra"
	installTimeout = 5 * time.Minute
	// findFormat prints the host's package format. A host can have both tools, so the owner of /bin/sh decides.
	findFormat = `echo; if [ -d /run/systemd/system ]; then if rpm -qf /bin/sh >/dev/null 2>&1; then echo rpm; ` +
		`elif [ -x /usr/bin/dpkg ]; then echo deb; fi; fi`
)

// installers holds the install command of each package format. Both keep an existing agent.yaml, and succeed if the
// package is already installed.
var installers = map[string][]string{
	"deb": {"/usr/bin/dpkg", "--force-confold", "--install"},
	"rpm": {"/usr/bin/rpm", "--upgrade", "--replacepkgs"},
}

// installAgent installs the package, joins, starts the service, and waits for its stream. Each step can be repeated.
func (v *hostSession) installAgent(ctx context.Context) error {
	if user := v.settings.RunAs; user != packagedUser && user != "root" {
		return fault.New(fault.Refused, "unexpected-user", "the packaged agent runs as %s, but Cassandra runs as %s", packagedUser, user).
			Do("install the agent by hand; docs/start/packages.md shows how to change its user")
	}
	format, err := v.host.Run(installTimeout, "", sshhost.Script(findFormat)...)
	if err != nil {
		return err
	}
	if installers[format] == nil {
		return fault.New(fault.Refused, "no-package-manager", "%s does not run systemd with dpkg or rpm", v.spec.Host.Address).
			Do("keep pushing to this node, or install the agent by hand")
	}
	local, err := v.Config.agentPackage(v.folder.Platform, format)
	if err != nil {
		return err
	}
	file, err := v.folder.Upload(local, programName+"."+format, 0o644)
	if err != nil {
		return err
	}
	if _, err := v.host.Run(installTimeout, "", v.host.As("root", slices.Concat(installers[format], []string{file})...)...); err != nil {
		return err
	}
	token, err := v.createToken(ctx)
	if err != nil {
		return err
	}
	if _, err := v.host.Run(installTimeout, token+"\n", v.host.As("root", v.joinCommand(ctx)...)...); err != nil {
		return err
	}
	return v.awaitService(ctx)
}

// joinCommand returns the command that joins the installed agent. The token goes on standard input, because sudo logs
// arguments.
func (v *hostSession) joinCommand(ctx context.Context) []string {
	words := []string{packagedProgram, "join", "--controllers", strings.Join(v.Controllers(), ","), "--pin", v.Pin(ctx),
		"--cluster", v.target.Cluster, "--node", resource.Last(v.target.Node), "--mode", v.settings.Mode,
		"--user", packagedUser, "--token", "-", "--start"}
	if v.spec.CassandraYAML != "" {
		words = append(words, "--cassandra", v.spec.CassandraYAML)
	}
	if v.target.Incarnation > 0 {
		words = append(words, "--rejoin")
	}
	return words
}

func (v *hostSession) awaitService(ctx context.Context) error {
	for deadline := v.Clock.Now().Add(connectWait); v.Clock.Now().Before(deadline); {
		t, err := GetTarget(ctx, v.Store, v.target.Name)
		if err != nil || t.Incarnation > v.target.Incarnation && !t.ConnectedSince.IsZero() {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-v.Clock.After(busyTick):
		}
	}
	return fault.New(fault.Unavailable, "agent-not-connected", "the agent is installed on %s, but it has not connected", v.spec.Host.Address).
		Do("run `csm-agent doctor` there: an installed agent must reach the agent port of a controller by itself")
}

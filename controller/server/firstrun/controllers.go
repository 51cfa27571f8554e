package firstrun

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const (
	// joinWait is the lifetime of the controllers' token.
	joinWait  = time.Hour
	pollPause = 500 * time.Millisecond
)

var fingerprintPattern = regexp.MustCompile(`\b[0-9a-f]{64}\b`)

// InviteControllers prints the command that fills a system of the usual size. Each controller then needs `csm system approve`.
func (g *Guide) InviteControllers() error {
	all, err := g.listControllers()
	if err != nil || len(all) >= UsualControllers {
		return err
	}

	join, err := g.joinCommand(UsualControllers - len(all))
	if err != nil {
		return err
	}
	g.Say("next, within an hour, as root on each other controller, with its own region:\n%s", join)
	return nil
}

func (g *Guide) listControllers() ([]api.Controller, error) {
	all, _, _, err := cli.List(g.Session, op.ListControllers(), 0)
	return all, err
}

func (g *Guide) joinCommand(uses int) (string, error) {
	t, _, err := cli.Send(g.Session, op.CreateControllerJoinToken(api.CreateControllerJoinTokenRequest{Uses: uses, TTL: joinWait.String()}))
	if err != nil {
		return "", err
	}

	flags := []string{"--region", g.cfg.Region}
	if g.cfg.Seal.Type == "systemd-credential" {
		flags = append(flags, "--seal", g.cfg.Seal.Type)
	}
	return cli.ControllerJoin(program("csm-controller"), []string{g.cfg.ClusterAddress()}, g.Target.CAPin, t.Token, flags...), nil
}

// admitControllers invites the missing controllers, and returns the members once the wanted number of them runs.
func (g *Guide) admitControllers(wanted int, typed <-chan string) ([]api.Controller, error) {
	all, err := g.listControllers()
	if err != nil {
		return nil, err
	}
	if len(members(all)) >= wanted {
		return members(all), nil
	}

	admitted := slices.DeleteFunc(slices.Clone(all), func(c api.Controller) bool { return c.State == statePending })
	if missing := wanted - len(admitted); missing > 0 {
		join, err := g.joinCommand(missing)
		if err != nil {
			return nil, err
		}
		g.Say("\nNext, within an hour, as root on each other controller (%d more).\nIn another region, change --region.\n\n%s\n", missing, join)
	}
	g.Say("This command waits for %d controllers. If you stop it, run it again to continue.", wanted)

	w := waitingRoom{Guide: g, states: map[string]string{}, typed: typed}
	for _, c := range members(all) {
		w.states[c.UID] = stateJoined
	}
	return w.await(wanted)
}

// members leaves out the controllers that still wait for an approval, or do not run.
func members(all []api.Controller) []api.Controller {
	return slices.DeleteFunc(slices.Clone(all), func(c api.Controller) bool { return progressOf(c) != stateJoined })
}

// The steps of a controller that joins.
const (
	statePending  = "pending"
	stateApproved = "approved"
	stateJoined   = "joined"
)

func progressOf(c api.Controller) string {
	switch {
	case c.State == statePending:
		return statePending
	case c.State == stateApproved, c.State == "unsealed", !c.Reachable:
		return stateApproved
	}
	return stateJoined
}

// waitingRoom tells the operator of each controller that joins, and takes the fingerprints that confirm them.
type waitingRoom struct {
	*Guide
	// states holds the last step that the operator was told of, by UID.
	states map[string]string
	// typed is nil without a terminal.
	typed <-chan string
}

func (w *waitingRoom) await(wanted int) ([]api.Controller, error) {
	ctx, expired := w.Cmd.Context(), time.After(joinWait)
	for {
		all, err := w.listControllers()
		if err != nil && !fault.Is(err, fault.Unavailable) { // a new voter can cause an election
			return nil, err
		}
		if w.announce(all); len(members(all)) >= wanted {
			return members(all), nil
		}

		select {
		case line := <-w.typed:
			if line != "" {
				w.warn("no controller was approved", w.approve(line))
			}
		case <-time.After(pollPause):
		case <-ctx.Done():
			return nil, term.Exit(term.ExitInterrupted)
		case <-expired:
			return nil, fault.New(fault.Running, "not-approved", "the other controllers have not joined within an hour").
				Do("run this command again; it prints a new token")
		}
	}
}

func (w *waitingRoom) announce(all []api.Controller) {
	for _, c := range all {
		state, name := progressOf(c), resource.Last(c.Name)
		if w.states[c.UID] == state {
			continue
		}

		switch w.states[c.UID] = state; state {
		case statePending:
			w.Say("\n%s asks to join from %s, in region %s.\n%s", name, term.OneLine(c.Address), c.Region, w.howToApprove(name))
		case stateApproved:
			w.Say("waiting until %s runs", name)
		case stateJoined:
			w.Say("%s has joined", name)
		}
	}
}

// howToApprove never shows the fingerprint. It must come from the other console, or a stolen token would admit a controller.
func (w *waitingRoom) howToApprove(name string) string {
	if w.typed == nil {
		return fmt.Sprintf("To admit it, run the `csm system approve` that the console of %s shows.", name)
	}
	return fmt.Sprintf("To admit it, paste the key that the console of %s shows, and press Enter:", name)
}

func (w *waitingRoom) approve(line string) error {
	all, err := w.listControllers()
	if err != nil {
		return err
	}
	c, err := findPending(all, line)
	if err != nil {
		return err
	}

	_, _, err = cli.Send(w.Session, op.ApproveController(c.Name, api.ApproveControllerRequest{Fingerprint: c.KeyFingerprint}))
	return err
}

// findPending returns the waiting controller whose whole fingerprint stands in the line.
func findPending(all []api.Controller, line string) (api.Controller, error) {
	typed := fingerprintPattern.FindString(strings.ToLower(line))
	if typed == "" {
		return api.Controller{}, fault.New(fault.Invalid, "bad-fingerprint", "that is not a key, which has 64 hexadecimal digits").
			Do("copy all of it from the console of the joining controller")
	}

	for _, c := range all {
		if c.State == statePending && c.KeyFingerprint == typed {
			return c, nil
		}
	}
	return api.Controller{}, fault.New(fault.Refused, "bad-fingerprint", "no waiting controller has this key").
		Do("copy it again; if a stranger has asked to join, run `csm system remove NAME --reason ...`, and then this command again")
}

// saveServers adds the other controllers to the context, so that csm survives the loss of this one.
func (g *Guide) saveServers(controllers []api.Controller) error {
	g.Target.Servers = apiURLs(g.cfg.APIAddress(), g.cfg.ClusterAddress(), controllers)
	_, _, err := cli.SaveContext(g.Env, g.Target)
	return err
}

// apiURLs assumes that a controller has this one's port for the API if it has this one's port for Raft. It leaves out the others.
func apiURLs(ownAPI, ownCluster string, controllers []api.Controller) []string {
	_, apiPort, _ := net.SplitHostPort(ownAPI)
	_, clusterPort, _ := net.SplitHostPort(ownCluster)

	urls := []string{"https://" + ownAPI}
	for _, c := range controllers {
		host, port, _ := net.SplitHostPort(c.Address)
		if port == clusterPort && c.Address != ownCluster {
			urls = append(urls, "https://"+net.JoinHostPort(host, apiPort))
		}
	}
	return urls
}

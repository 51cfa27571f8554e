package migration

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// A doorChoice holds what decides the doors of a new run.
type doorChoice struct {
	// plain is the run without doors.
	plain   *run
	cluster protection.Cluster
	skip    []string
	// obstacles says, by door, why the ring cannot have it.
	obstacles map[string]string

	facts     facts
	nodes     []reportedNode
	hostNames []hostnames.Missing
}

// withDoors sets s.Doors. The command carries them, so that Apply decides as earlier releases do without them.
func (m Migrations) withDoors(ctx context.Context, s Spec) (_ Spec, c doorChoice, _ error) {
	if i := slices.IndexFunc(s.Add, func(name string) bool { return !isDoor(name) || slices.Contains(s.Skip, name) }); i >= 0 {
		return s, c, fault.New(fault.Invalid, "bad-stage", "%.40q cannot be added", s.Add[i]).
			Do("use nodes-only, endpoints, jmx, post-quantum or local-logins, and do not skip it")
	}

	c.skip = s.Skip
	s.Skip = slices.DeleteFunc(slices.Clone(s.Skip), isDoor)
	if s.Goal != Secure || !m.Store.InForce(authority.SchemaPeers) {
		if len(s.Add) > 0 {
			return s, c, state.NotUpgraded("the controllers cannot add %s yet", s.Add[0])
		}
		return s, c, nil
	}

	err := m.Store.View(ctx, func(ctx context.Context, q state.Querier) error { return c.read(ctx, q, s, m.Clock.Now()) })
	if err != nil || c.plain.name != "" { // a migration runs
		return s, doorChoice{}, err
	}

	if !slices.Contains(c.skip, StageEndpoints) {
		c.hostNames = findHostNames(c.nodes)
		if err := m.HostNames.Confirm(ctx, c.hostNames); err != nil {
			return s, c, err
		}
		c.obstacles[StageEndpoints] = cmp.Or(c.obstacles[StageEndpoints], c.whyNamesFail())
	}
	if s.Doors, err = c.choose(); err != nil {
		return s, c, err
	}

	localLogins, err := c.chooseLocalLogins(s.Doors)
	if localLogins {
		s.Doors = append(s.Doors, StageLocalLogins)
	}
	return s, c, err
}

func (c *doorChoice) read(ctx context.Context, q state.Querier, s Spec, now time.Time) (err error) {
	if c.plain, _, err = planFromState(ctx, q, s, now); err != nil {
		return err
	}
	if c.cluster, err = protection.ReadCluster(ctx, q, s.Cluster, now); err != nil {
		return err
	}
	if c.facts, err = readFactsWithoutClients(ctx, q, s, now); err != nil {
		return fmt.Errorf("read the nodes of %s: %w", s.Cluster, err)
	}
	if c.nodes, err = readReportedNodes(ctx, q, s.Cluster); err != nil {
		return fmt.Errorf("read the names of the nodes of %s: %w", s.Cluster, err)
	}

	c.obstacles = map[string]string{StageEndpoints: whyNoEndpoints(c.nodes, slices.Contains(s.Add, StageEndpoints) && !c.plain.usesTLSLinks())}
	if c.facts.hasPods() && !slices.Contains(s.Add, StageEndpoints) {
		c.obstacles[StageEndpoints] = noEndpointsInPods
	}
	for _, name := range protection.Doors {
		c.obstacles[name] = c.cluster.Obstacle(name)
	}
	for _, n := range c.facts.nodes {
		if slices.ContainsFunc(n.Stores, func(s move.StoreStanding) bool { return s.Theirs || s.Kept }) {
			c.obstacles[tlschange.NodesOnly] = "finish `csm cluster adopt " + resource.Last(s.Cluster) + "` first"
		}
	}
	return nil
}

func (c doorChoice) choose() (chosen []string, _ error) {
	r := c.plain
	for _, x := range doors {
		added, obstacle := slices.Contains(r.Spec.Add, x.name), c.obstacles[x.name]
		if slices.ContainsFunc(x.needs, r.Secure.skips) {
			obstacle = "it needs the stage encryption"
		}

		has := r.allShow(x, func(m *member) tlschange.Settings { return m.Origin })
		if x.name == tlschange.PostQuantum && obstacle != "" && c.cluster.HasLost(x.name) { // the line is there, but has no effect
			has = false
		}

		// A ring that has only begun to use the peer CA must finish, or its nodes could not link.
		begun := x.name == tlschange.NodesOnly && !has &&
			slices.ContainsFunc(r.members, func(m *member) bool { return m.Origin.Internode.Peers != tlschange.NoPeerCA })

		switch {
		case slices.Contains(c.skip, x.name) && !begun:
		case has, obstacle == "" && (added || begun || c.isDefault(x.name, chosen)):
			chosen = append(chosen, x.name)
		case added:
			return nil, fault.New(fault.Refused, "migration-blocked", "CSM cannot add %s", x.name).Do("%s", obstacle)
		}
	}
	return chosen, nil
}

// isDefault reports whether a door is closed without --add: it must cost no restart, and cut off no known user.
func (c doorChoice) isDefault(door string, chosen []string) bool {
	r, required := c.plain, c.cluster.Required()
	switch {
	case slices.Contains(required, door):
		return true
	case door == StageEndpoints: // it needs new certificates, and a handshake before any link depends on it
		return !r.usesTLSLinks() && slices.Contains(chosen, tlschange.NodesOnly)
	case door == tlschange.NodesOnly && !r.usesTLSLinks():
		return r.needsPass(tlschange.Accept)
	case door == tlschange.NodesOnly && !r.Secure.Alone, door == tlschange.JMXClosed && len(c.cluster.JMXClients()) > 0:
		return false
	}
	return r.needsPass(tlschange.Require)
}

// whyNoEndpoints says why peers could see a node under an address that its certificate lacks, or returns "".
// mayTry leaves address translation to the handshakes before pass 2.
func whyNoEndpoints(nodes []reportedNode, mayTry bool) string {
	for _, n := range nodes {
		id := resource.Last(n.name)
		switch {
		case n.BroadcastAddress != n.ListenAddress && !mayTry:
			return id + " broadcasts another address than its listen_address, as behind address translation; to try it, give --add endpoints"
		case len(n.LinkSources) == 0 && len(nodes) > 1:
			return "the agent of " + id + " has seen no link yet; repeat the command in a minute"
		}

		for _, source := range n.LinkSources {
			if !slices.Contains(n.names.IPs, source) {
				return id + " dials from " + source + ", which is not among its names; see `csm node set-names --help`"
			}
		}
	}
	return ""
}

// doorWarnings names the doors that stay open, and what the others cut off.
func (r *run) doorWarnings(c protection.Cluster) (out []string) {
	for _, d := range c.OpenDoors() {
		if !r.closes(d.Name) {
			out = append(out, "stays open: "+d.Message+"; "+d.Remedy)
		} else if d.Name == tlschange.JMXClosed {
			users := "CSM has seen none, but misses short connections"
			if clients := c.JMXClients(); len(clients) > 0 {
				users = "CSM has seen " + strings.Join(clients, ", ")
			}
			out = append(out, "JMX becomes local, which cuts off remote tools such as Reaper ("+users+"); "+
				"tools on a node must use 127.0.0.1; `--skip jmx` leaves it open")
		}
	}
	return out
}

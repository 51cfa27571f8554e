package node

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/links"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	jmxClientsEvery = 5 * time.Second
	jmxClientsFor   = 24 * time.Hour
	maxJMXClients   = 16
	// maxObstacle, in bytes, is within the protocol's bound.
	maxObstacle = 290
)

// protectionFacts says which of the protections that not every node can have are on, and why CSM cannot turn one on.
func (ck *configKeeper) protectionFacts() *agentv1.DoorFacts {
	inst := ck.inst
	if inst == nil {
		return nil
	}

	runner := ck.runner
	f := &agentv1.DoorFacts{JmxNeedsNoLine: runner.NeedsNoJMXLine(), HasOutboundKeystore: inst.HasOutboundKeystore()}
	f.Keystore, f.Truststore = inst.OrdinaryFiles()
	f.Overrides, f.OwnAuditRetention = runner.Overrides(), new(inst.AuditOptions.OtherRetention)
	f.Medusa = ck.medusaFacts(inst)
	f.StoragePort = uint32(inst.StoragePort)
	f.StartSeconds = ck.startOf(inst.Process)
	leaf := ck.leafForSeedServices(inst)
	ck.mu.Lock()
	f.Listeners = ck.listenerFacts(inst)
	f.InternodeGroup, f.CqlGroup = ck.observed.Groups()
	f.JmxClients = slices.Sorted(maps.Keys(ck.jmxClients))
	f.HostNames = hostNameFacts(ck.checked.reverse.addTo(inst), inst.UnknownSeedProvider, leaf)
	if inst.Datacenter == "" { // otherwise the controllers count, and no change of the ring costs a report of each node
		f.DatacenterMembers = uint32(ck.checked.membersHere)
	}
	ck.mu.Unlock()

	noJMX, noHybrid := ck.whyNoScriptLines(f.JmxNeedsNoLine)
	if ck.followsManifest() {
		f.FollowsManifest, f.JmxNeedsNoLine = true, false
		noJMX, noHybrid = whyNoManifestOptions(inst)
	}

	f.Doors = []*agentv1.Door{
		{Name: nodeconfig.NodesOnly, Obstacle: cmp.Or(whyNoPeerCA(inst), runner.WhyNoPeerStores()),
			Closed: inst.ChecksPeerIdentity() || inst.Loaded != nil && slices.Contains(inst.Loaded.Protections(), nodeconfig.NodesOnly)},
		{Name: nodeconfig.JMXClosed, Closed: inst.JMX.IsClosed(), Obstacle: cmp.Or(inst.WhyNotLocal(), noJMX)},
		{Name: nodeconfig.PostQuantum, Obstacle: cmp.Or(inst.Launch.NoHybrid, noHybrid),
			Closed: nodeconfig.ResistsQuantum(f.InternodeGroup) && nodeconfig.ResistsQuantum(f.CqlGroup)},
		{Name: nodeconfig.JMXLogin, Obstacle: ck.whyNoJMXLogin()},
		{Name: nodeconfig.RestorePort, Obstacle: whyNoRestorePort(inst)},
		{Name: nodeconfig.Endpoints}, // tells the controllers that this agent tries endpoints and jmx-login
	}
	for _, d := range f.Doors {
		d.Obstacle = clip.Bytes(d.Obstacle, maxObstacle)
	}
	return f
}

// whyNoScriptLines says why CSM's lines in cassandra-env.sh cannot close JMX, and turn on the hybrid group.
func (ck *configKeeper) whyNoScriptLines(jmxNeedsNoLine bool) (noJMX, noHybrid string) {
	runner := ck.runner

	noEdit := ck.inst.Launch.NoScript
	if !runner.Site.ManageYAML {
		noEdit = "the agent may not edit cassandra-env.sh"
	}
	if noEdit != "" {
		noEdit += "; docs/guides/doors.md has the option"
	}

	noJMX = noEdit
	if !jmxNeedsNoLine {
		noJMX = cmp.Or(noEdit, runner.WhyNoEnvEdit())
	}
	return cmp.Or(ck.whyNeedsRemoteJMX(), noJMX), cmp.Or(ck.whyNoBoringSSL(), noEdit, runner.WhyNoEnvEdit())
}

// libraryCheck is what the memory map of a Cassandra process showed.
type libraryCheck struct {
	inst    *cassandra.Instance
	problem string
}

// whyNoBoringSSL reads the map rarely, because it has a line for each mapped SSTable. A starting process may still load the library.
func (ck *configKeeper) whyNoBoringSSL() string {
	last, process := &ck.library, ck.inst.Process
	wasLoaded := last.inst != nil && last.inst.Process.ID == process.ID && last.problem == ""
	if !wasLoaded && last.inst != ck.inst {
		*last = libraryCheck{ck.inst, ck.runner.Site.Read.WhyNoBoringSSL(process.PID)}
	}
	return last.problem
}

func whyNoPeerCA(inst *cassandra.Instance) string {
	switch {
	case inst.ChecksPeerIdentity():
		return "internode_authenticator lists the nodes instead"
	case slices.ContainsFunc(inst.Findings, func(f cassandra.Finding) bool { return f.Blocks }):
		return "the agent may not write its stores; `csm-agent inspect` says why"
	}
	return ""
}

func whyNoRestorePort(inst *cassandra.Instance) string {
	if slices.ContainsFunc(inst.Findings, func(f cassandra.Finding) bool { return f.Code == "legacy-port" }) {
		return "ssl_storage_port is in use, so turn off legacy_ssl_storage_port_enabled"
	}
	return ""
}

func (ck *configKeeper) whyNeedsRemoteJMX() string {
	if ck.inst.JMX.IsClosed() || slices.Contains([]string{"", "localhost", "127.0.0.1", "::1"}, ck.o.Instance.JMX.Host) {
		return ""
	}
	return "remove jmx.host from agent.yaml, so that the agent uses loopback"
}

// watchJMX has its own loop, because the health checks of a node that is not secured yet are an hour apart.
func (jk *jmxKeeper) watchJMX(ctx context.Context) {
	ticker := jk.o.Clock.NewTicker(jmxClientsEvery)
	defer ticker.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.Chan():
			jk.noteJMXClients()
			jk.keep(ctx)
		}
	}
}

// noteJMXClients notes who would lose JMX if it listened only on loopback. It leaves out the node's own address, to which RMI
// also sends the clients of 127.0.0.1.
func (jk *jmxKeeper) noteJMXClients() {
	jk.mu.Lock()
	inst, seen := jk.lastInst, map[string]time.Time{}
	maps.Copy(seen, jk.jmxClients)
	jk.mu.Unlock()
	if inst == nil {
		return
	}

	now, before := jk.o.Clock.Now(), len(seen)
	maps.DeleteFunc(seen, func(_ string, last time.Time) bool { return inst.JMX.IsClosed() || now.Sub(last) > jmxClientsFor })
	if inst.JMX.Remote && !inst.JMX.Login {
		all, err := jk.linkTable.Links(links.Port{Number: inst.JMX.Port})
		if err != nil {
			jk.log.Debug("failed to list the clients of JMX", "error", err)
		}
		for _, l := range all {
			client := l.Peer().String()
			if !l.Outbound && !isLocalhost(l.Local.Addr()) && (len(seen) < maxJMXClients || !seen[client].IsZero()) && l.Peer() != l.Local.Addr() {
				seen[client] = now
			}
		}
	}

	jk.mu.Lock()
	jk.jmxClients = seen
	jk.mu.Unlock()
	if len(seen) != before {
		jk.poke()
	}
}

func isLocalhost(a netip.Addr) bool {
	return a == netip.IPv6Loopback() || a == netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

package securing

import (
	"path"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The stages jmx-login and restore-port make the changes on each node that the tools around a cluster need.

const finalizeFirst = "run `csm system finalize-upgrade --reason ...` first"

func (r *run) hasJMXLogin() bool { return slices.Contains(r.Spec.OptionalStages, nodeconfig.JMXLogin) }

func (d *draft) whyNoJMXLogin() string {
	return d.cluster.Obstacle(nodeconfig.JMXLogin)
}

// closingJMXIsFree reports whether the stage jmx costs no restart, and cuts off no known tool. With a login, JMX stays remote.
func (d *draft) closingJMXIsFree() bool {
	if slices.Contains(d.chosen, nodeconfig.JMXLogin) && slices.Contains(d.Spec.Add, nodeconfig.JMXLogin) {
		return true
	}
	return len(d.cluster.JMXClients()) == 0 && d.hasLastPass()
}

func (d *draft) warnOfJMXLogin(a *advice) {
	file := path.Join(pathsOf(&d.nodes[0]).StoreFolder, nodeconfig.JMXLoginFile)
	a.warn("from the last pass on, JMX needs a login, also on the node: `nodetool -u %s -pwf %s`. "+
		"Give each tool a file with `--jmx-app NAME`; if it has one, `csm bundle renew BUNDLE --jmx` adds the login. "+
		"Without one, Medusa makes empty backups, so the pass waits where CSM finds it",
		nodeconfig.JMXAgentUser, file)
	a.note("remote JMX sends its passwords in clear, so the verdict is \"At risk\" until you turn on its TLS (docs/guides/doors.md#jmx-over-tls)")
}

func storagePortOf(n *storeupdate.NodeStatus) string {
	return strconv.Itoa(int(n.Migration.GetDoors().GetStoragePort()))
}

// storagePort returns the internode port of the first node, or "" without a node.
func (f facts) storagePort() string {
	if len(f.nodes) == 0 {
		return ""
	}
	return storagePortOf(&f.nodes[0])
}

func (d *draft) whyNoRestorePort() string {
	if why := d.cluster.Obstacle(nodeconfig.RestorePort); why != "" {
		return why
	}

	for i := range d.nodes {
		if n := &d.nodes[i]; storagePortOf(n) != d.storagePort() {
			return "sstableloader dials one port, but " + resource.Last(n.Node) + " has another storage_port than " + resource.Last(d.nodes[0].Node)
		}
	}
	return ""
}

func (d *draft) hasRestorePort() bool {
	lacks := func(m *member) bool { return m.Origin.SSLStoragePort != d.storagePort() }
	isShipped := d.storagePort() == nodeconfig.Shipped().SSLStoragePort // then no line can be lost
	return !isShipped && !slices.ContainsFunc(d.members, lacks)
}

// lacksRestorePort reports whether a node will still have another ssl_storage_port after the run, or an unknown one.
func (d *draft) lacksRestorePort() bool {
	if d.Secure.skips(StageEncryption) {
		return false
	}
	return slices.ContainsFunc(d.members, func(m *member) bool { return d.settingsAt(m, nodeconfig.Require).SSLStoragePort != d.storagePort() })
}

func (r *run) restorePortFrom(f facts, m *member) int {
	if port := m.Origin.SSLStoragePort; port == "" || port == f.storagePort() {
		return 0
	}
	return nodeconfig.Require
}

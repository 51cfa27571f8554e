package securing

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// knownTools are those that agents recognise. name is also the value of --app.
var knownTools = []struct{ name, title, stops string }{
	{medusa, "Medusa", "backups"},
	{"reaper", "Reaper", "repairs"},
	{"spark", "the Spark connector", "jobs"},
	{"dsbulk", "DSBulk", "loads"},
}

// adviseOnTools names the jobs and tools that the run would stop, each with the option that keeps it working.
func (d *draft) adviseOnTools(a *advice) {
	if clients := d.cluster.JMXClients(); len(clients) > 0 && !d.hasJMXLogin() {
		a.warn("remote JMX is in use from %s, and stops if JMX becomes local; `--add jmx-login` keeps it working with a login",
			few.Join(clients, maxNamed))
	}
	if d.hasMedusa() && d.lacksRestorePort() {
		a.warn("Medusa's restore by sstableloader fails with TLS; %s", cmp.Or(d.whyNoRestorePort(), "`--add restore-port` keeps it working"))
	}
	if d.agentsServeMedusa() {
		a.note("Medusa " + d.locateTool(medusa) + ". The agents give it a certificate and a login, and edit medusa.ini")
	}
	if d.needsOfUnknownClients() == "" {
		return
	}

	for _, tool := range knownTools {
		isServed := tool.name == medusa && d.agentsServeMedusa()
		if where := d.locateTool(tool.name); where != "" && !isServed {
			a.warn("%s %s. Its %s stop unless it uses the file that `--app %s` writes", tool.title, where, tool.stops, tool.name)
		}
	}
	if d.hasMedusa() && d.isRelease13 && !d.agentsServeMedusa() {
		a.warn("CSM waits before each step that would stop Medusa, until medusa.ini names a bundle (docs/guides/tools.md#medusa)")
	}
	d.adviseOnHistory(a)
}

// locateTool returns the best evidence of a tool, or "".
func (d *draft) locateTool(name string) string {
	if name == medusa && d.hasMedusa() {
		var nodes []string
		for _, n := range d.reported {
			if n.Instance.HasMedusa {
				nodes = append(nodes, resource.Last(n.Name))
			}
		}
		return "is installed on " + few.Join(nodes, maxNamed)
	}

	var addresses []string
	isFound := false
	for _, l := range d.clients().Looks {
		for _, tool := range l.Tools {
			isFound = isFound || tool.Name == name
			if address, ok := netip.AddrFromSlice(tool.Address); ok && tool.Name == name {
				addresses = append(addresses, address.Unmap().String())
			}
		}
	}

	switch slices.Sort(addresses); {
	case len(addresses) > 0:
		return "has connected from " + few.Join(slices.Compact(addresses), maxNamed)
	case isFound:
		return "has its keyspace in this ring"
	}
	return ""
}

package hostnames

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// WhyOtherAddress says why peers could see a node under an address that its certificate lacks, or returns "".
// mayTranslate leaves address translation to handshakes that come first.
func WhyOtherAddress(nodes []Host, mayTranslate bool) string {
	for _, n := range nodes {
		id := resource.Last(n.Name)
		switch {
		case n.Instance.BroadcastAddress != n.Instance.ListenAddress && !mayTranslate:
			return id + " broadcasts another address than its listen_address, as behind address translation; to try it, give --add endpoints"
		case len(n.Instance.LinkSources) == 0 && len(nodes) > 1:
			return "the agent of " + id + " has seen no link yet; repeat the command in a minute"
		}

		for _, source := range n.Instance.LinkSources {
			if !slices.Contains(n.Names.IPs, source) {
				return id + " dials from " + source + ", which is not among its names; see `csm node set-names --help`"
			}
		}
	}
	return ""
}

// WhyOtherName says why Cassandra could verify a host name that no certificate has, or returns "". isVouched stands in for
// what CSM does not know.
func WhyOtherName(nodes []Host, missing []Missing, isVouched bool) string {
	for _, n := range nodes {
		switch reported, id := n.Reported(), resource.Last(n.Name); {
		case isVouched:
		case reported == nil:
			return "the agent of " + id + " has not read the host names in cassandra.yaml; see `csm node get " + resource.Short(n.Name) + "`"
		case reported.Truncated:
			return "cassandra.yaml of " + id + " has more host names than its agent reports; give --add endpoints to let the agents try them"
		case reported.UnknownSeedProvider != "":
			return "CSM does not know which names the seed provider " + reported.UnknownSeedProvider + " of " + id +
				" dials; if it gives only addresses, or the certificates have those names, give --add endpoints"
		}
	}

	for _, m := range missing {
		switch {
		case !m.Dialled:
		case m.Refusal != "":
			return m.Refusal + "; " + m.Remedy()
		case !m.Confirmed && !isVouched:
			return "the controller cannot confirm that " + m.Name + " is a name of " + resource.Last(m.Node.Name) +
				"; if it is, give --add endpoints"
		}
	}
	return ""
}

// ByNode returns the names that are not refused and match, by the name of their node.
func ByNode(missing []Missing, matches func(Missing) bool) map[string][]string {
	names := map[string][]string{}
	for _, m := range missing {
		if m.Refusal == "" && matches(m) {
			names[m.Node.Name] = append(names[m.Node.Name], m.Name)
		}
	}
	return names
}

// LackingAddresses says which addresses the first certificate of a port would lack, and how to add them. The agent would refuse it.
func (n Host) LackingAddresses() (addresses, command string) {
	var needed, missing []string
	file := nodeconfig.FromProto(n.Instance.Migration.GetFile())
	if file != nil && !file.Internode.AcceptsTLS() {
		needed = append(needed, n.Instance.ListenAddress, n.Instance.BroadcastAddress)
	}
	if file != nil && !file.Client.AcceptsTLS() {
		needed = append(needed, n.Instance.RpcAddress, n.Instance.BroadcastRpcAddress)
	}

	for _, text := range needed {
		a, err := netip.ParseAddr(text)
		ip := a.Unmap().WithZone("").String()
		if err == nil && !a.IsUnspecified() && !slices.Contains(n.Names.IPs, ip) && !slices.Contains(missing, ip) {
			missing = append(missing, ip)
		}
	}
	return strings.Join(missing, ", "), n.Command(nodenames.Names{IPs: missing})
}

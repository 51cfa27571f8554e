package pods

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// dnsNames returns the DNS names that the rule gives a pod. Apply uses it, so its result may change only with the schema.
func (s RuleSpec) dnsNames(pod string) (names []string) {
	if s.Domain != "" {
		names = []string{pod + "." + s.Domain}
	}
	for _, service := range s.Services {
		names = append(names, s.serviceNames(service)...)
	}
	return names
}

// serviceNames returns each name under which a pod's resolver finds a Service. A name with a dot stands for itself.
func (s RuleSpec) serviceNames(service string) []string {
	if strings.Contains(service, ".") {
		return []string{service}
	}
	_, clusterDomain, _ := strings.Cut(s.Domain, ".svc.")
	qualified := service + "." + s.Namespace
	return []string{service, qualified, qualified + ".svc", qualified + ".svc." + cmp.Or(clusterDomain, "cluster.local")}
}

// grantNames returns the names of a pod's certificates. It refuses a requested name that the rule does not cover. It is pure.
func (r PodRule) grantNames(pod string, requested nodenames.Names) (nodenames.Names, error) {
	requested, err := requested.Normalise()
	if err != nil {
		return requested, err
	}
	granted := nodenames.Names{IPs: requested.IPs, DNS: r.dnsNames(pod)}
	for _, name := range requested.All() {
		if !slices.Contains(granted.DNS, name) && !r.hasAddress(name) {
			return granted, fault.New(fault.Refused, "pod-name-uncovered", "the pod rule %s does not cover %s", resource.Last(r.Name), name).
				Do("correct the rule's networks or domain with `csm cluster pod-rule set`")
		}
	}
	if len(granted.IPs) == 0 {
		return granted, fault.New(fault.Invalid, "no-names", "the agent found no address of its Cassandra").
			Do("check that the agent can read cassandra.yaml, and its listen_address: `csm-agent inspect`")
	}
	return granted.Normalise()
}

func (r PodRule) hasAddress(name string) bool {
	address, err := netip.ParseAddr(name)
	return err == nil && slices.ContainsFunc(r.Networks, func(network string) bool {
		prefix, err := netip.ParsePrefix(network)
		return err == nil && prefix.Contains(address)
	})
}

// nodeNames are a node's names, and those of them that came from its pod and rule.
type nodeNames struct{ all, granted nodenames.Names }

func readNames(a *state.Apply, node string) (n nodeNames, err error) {
	if err := a.QueryRow(`SELECT names FROM nodes WHERE name = ?`, node).Scan(state.JSON(&n.all)); err != nil {
		return n, err
	}
	found, err := state.Found(a.QueryRow(`SELECT names FROM pod_names WHERE node = ?`, node).Scan(state.JSON(&n.granted)))
	if !found { // a stored join without this row granted only addresses and POD.DOMAIN
		isOther := func(name string) bool { return !strings.HasPrefix(name, resource.Last(node)+".") }
		n.granted = nodenames.Names{IPs: n.all.IPs, DNS: slices.DeleteFunc(slices.Clone(n.all.DNS), isOther)}
	}
	return n, err
}

// replaceGrant records a new grant, and returns the node's names with it in place of the previous one. Names from users stay.
func (n nodeNames) replaceGrant(a *state.Apply, node string, granted nodenames.Names) (nodenames.Names, error) {
	column, err := granted.Column()
	if err != nil {
		return granted, err
	}
	if _, err := a.Exec(`INSERT OR REPLACE INTO pod_names VALUES (?,?)`, node, column); err != nil {
		return granted, err
	}
	fromUsers := func(all []string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(n.granted.All(), name) })
	}
	return nodenames.Names{DNS: append(fromUsers(n.all.DNS), granted.DNS...), IPs: append(fromUsers(n.all.IPs), granted.IPs...)}.Normalise()
}

// updateNodeNames gives the nodes of a changed rule its DNS names, starting with their next certificates.
func updateNodeNames(a *state.Apply, ruleName string) error {
	rule, err := Rules.Read(a.Context(), a.Querier(), ruleName)
	if err != nil {
		return err
	}
	nodes, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT node FROM pod_joins j JOIN nodes n ON n.name = j.node AND n.incarnation = j.incarnation WHERE rule = ? ORDER BY node`, ruleName)
	for _, name := range nodes {
		if err := updateNames(a, name, rule); err != nil {
			return err
		}
	}
	return err
}

func updateNames(a *state.Apply, node string, rule PodRule) error {
	pod := resource.Last(node)
	previous, err := readNames(a, node)
	if err != nil || !strings.HasPrefix(pod, rule.PodPrefix) {
		return err
	}
	names, err := previous.replaceGrant(a, node, nodenames.Names{DNS: rule.dnsNames(pod), IPs: previous.granted.IPs})
	if err != nil || slices.Equal(names.All(), previous.all.All()) {
		return err
	}
	return registry.WriteNames(a, node, names)
}

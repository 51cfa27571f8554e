package fleetcli

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func clusterKeepNames(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keep-names [CLUSTER]", Short: "Add the names that nodes use today to their next certificates",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "The command adds the names that `csm cluster readiness` reports as missing: names in the current certificates, addresses and host names\n" +
			"from cassandra.yaml, and source addresses of internode links. The nodes report these names, so read the list before you confirm it.\n" +
			"A node whose certificate from CSM lacks its address, or a name that Cassandra or Java clients verify, gets a new one now; no other file changes.\n" +
			"To choose the names of a node yourself, use `csm node set-names`.",
		Example: "  csm cluster keep-names prod-eu --dry-run\n  csm cluster keep-names prod-eu --yes"}
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		r, _, err := cli.Get(s, op.CheckClusterReadiness(name))
		if err != nil {
			return err
		}
		added := map[string]*api.HostNames{}
		var kept []KeptNames
		for _, n := range r.Nodes {
			if i := slices.IndexFunc(n.Unseen, func(u api.Unseen) bool { return u.What == "certificates" }); i >= 0 {
				return fault.New(fault.Unavailable, "names-unknown", "the current names of %s are not known: %s",
					cli.Short(n.Node), n.Unseen[i].Why).
					Do("check that its agent is connected (`csm node list`), then run the command again")
			}
			if n.MissingNames == nil {
				continue
			}
			node, _, err := cli.Get(s, op.GetNode(n.Node))
			if err != nil {
				return err
			}
			added[n.Node], kept = n.MissingNames, append(kept, KeepNames(n.Node, node.Names, *n.MissingNames))
		}
		effects := DescribeKeptNames(kept)
		warnOfHostNames(s, r)
		moved, err := movedNodes(s, name, r)
		if err != nil {
			return err
		}
		for _, node := range moved {
			effects = append(effects, cli.Short(node)+": gets a new certificate now")
		}
		if len(effects) == 0 {
			return s.Print(term.View{Object: added, Text: cli.Short(name) + ": no name is missing\n"})
		}
		text := strings.Join(effects, "\n") + "\n"
		if err := s.Confirm(cli.Change{Verb: "keep-names", Name: name, Etag: text, Effects: effects}); err != nil {
			return err
		}
		for _, n := range kept {
			if err := n.Set(s); err != nil {
				return err
			}
		}
		for _, node := range moved {
			if _, _, err := cli.Send(s, op.RenewNode(node, api.RenewBody{Reason: "its certificate lacks an address or a host name"})); err != nil {
				return err
			}
		}
		if s.DryRun {
			return nil
		}
		return s.Print(term.View{Object: added, Text: text})
	})
}

// movedNodes returns the nodes whose certificate from CSM lacks an address that they use, or whose first one was refused for that.
// If Cassandra misses a host name, it adds those that get one, or got one since: a seed does not know by which names the others dial it.
func movedNodes(s *cli.Session, cluster string, r api.Readiness) (moved []string, err error) {
	nodes, _, _, err := cli.List(s, op.ListNodes(cluster), 0)
	missesName := func(n api.Node) bool { return hasFinding(n, "name-not-certified") }
	anyMissesName := slices.ContainsFunc(nodes, missesName)

	getsName, isRefused := map[string]bool{}, map[string]bool{}
	for _, n := range r.Nodes {
		for _, f := range n.Findings {
			getsName[n.Node] = getsName[n.Node] || f.Code == "host-name-missing" || f.Code == "host-name-unconfirmed"
			isRefused[n.Node] = isRefused[n.Node] || f.Code == "host-name-refused"
		}
	}

	for _, n := range nodes {
		lacksName := anyMissesName && getsName[n.Name] || missesName(n) && !isRefused[n.Name]
		if anyMissesName && !lacksName {
			if lacksName, err = lacksOwnName(s, n); err != nil {
				return nil, err
			}
		}

		lacksClientName := hasFinding(n, "client-name-not-certified") && !isRefused[n.Name]
		uncertified := lacksName || lacksClientName || hasFinding(n, "address-not-certified")
		waiting := slices.ContainsFunc(n.Conditions, func(c api.Condition) bool { return c.Type == "names-required" }) &&
			slices.ContainsFunc(n.Stores, func(store api.Store) bool { return store.State == "absent" })
		if n.State == "active" && n.Agent.Mode == "manage" && (uncertified || waiting) {
			moved = append(moved, n.Name)
		}
	}
	return moved, err
}

// lacksOwnName reports whether a node has got a DNS name since CSM issued the certificate of its internode port.
func lacksOwnName(s *cli.Session, n api.Node) (bool, error) {
	isInternode := func(p api.Port) bool { return p.Kind == "internode" }
	at := slices.IndexFunc(n.Stores, func(store api.Store) bool { return slices.ContainsFunc(store.Ports, isInternode) })
	if at < 0 || n.Stores[at].WantedSHA256 == "" {
		return false, nil
	}

	leaf, _, err := cli.Get(s, op.GetCertificate(resource.Certificate(resource.Segment(n.Name, "tenants"), n.Stores[at].WantedSHA256)))
	if fault.Is(err, fault.NotFound) || fault.Is(err, fault.Refused) { // the caller may be unable to read certificates
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(n.Names.DNS, func(name string) bool { return !slices.Contains(leaf.DNS, name) }), nil
}

func hasFinding(n api.Node, code string) bool {
	return slices.ContainsFunc(n.Instance.Findings, func(f api.Finding) bool { return f.Code == code })
}

// warnOfHostNames names the host names that the controller refuses, cannot confirm, or does not know.
func warnOfHostNames(s *cli.Session, r api.Readiness) {
	for _, n := range r.Nodes {
		for _, f := range n.Findings {
			switch f.Code {
			case "host-name-refused":
				s.Say("warning: %s: %s", cli.Short(n.Node), term.OneLine(f.Message+"; "+f.Remedy))
			case "host-name-unconfirmed", "host-names-unknown":
				s.Say("warning: %s: %s", cli.Short(n.Node), term.OneLine(f.Message))
			}
		}
	}
}

// KeptNames are the names of a node after the missing ones are added. `csm cluster adopt` and `secure` use them too.
type KeptNames struct {
	Node string
	All  api.Names
	// Added are those of All that the node does not have yet.
	Added []string
}

// KeepNames adds the missing names of a node to the names that it has.
func KeepNames(node string, has api.Names, missing ...api.HostNames) KeptNames {
	all := has
	for _, m := range missing {
		all = api.Names{DNS: union(all.DNS, m.DNS), IPs: union(all.IPs, m.IPs)}
	}
	known := func(name string) bool { return slices.Contains(has.DNS, name) || slices.Contains(has.IPs, name) }
	return KeptNames{Node: node, All: all, Added: slices.DeleteFunc(slices.Concat(all.DNS, all.IPs), known)}
}

// Addresses returns those on which a node's Cassandra listens, as its agent reports them.
func Addresses(n api.Node) (out api.HostNames) {
	for _, text := range []string{n.Instance.ListenAddress, n.Instance.BroadcastAddress, n.Instance.RpcAddress, n.Instance.BroadcastRpcAddress} {
		if a, err := netip.ParseAddr(text); err == nil && !a.IsUnspecified() {
			out.IPs = append(out.IPs, a.String())
		}
	}
	return out
}

// DescribeKeptNames returns one line for each node that gets more names.
func DescribeKeptNames(nodes []KeptNames) (out []string) {
	for _, n := range nodes {
		if len(n.Added) > 0 {
			out = append(out, fmt.Sprintf("%s: its next certificate also carries %s", cli.Short(n.Node), strings.Join(n.Added, ", ")))
		}
	}
	return out
}

// Set stores the names. It is safe to repeat after an error.
func (n KeptNames) Set(s *cli.Session) error {
	if _, _, err := cli.Send(s, op.SetNodeNames(n.Node, api.NamesBody(n.All))); err != nil {
		f := fault.From(err)
		return fault.New(f.Code, f.Reason, "failed to set the names of %s: %s", cli.Short(n.Node), f.Message).Do("%s", f.Remedy)
	}
	return nil
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

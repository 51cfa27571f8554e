package fleetcli

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// likePeers gives a new host of a cluster with protections the mode and the rights of its nodes, unless flags say otherwise.
// It only warns of an error, because the token exists by now.
func (p paste) likePeers(s *cli.Session, cluster string) paste {
	peers, err := protectedNodes(s, cluster)
	if err != nil {
		s.Say("# if the cluster is secured, add --mode manage --allow edit,repair; its protections are unknown: %s", fault.From(err).Message)
	}

	manage, allow := commonRights(peers)
	if manage && !s.Cmd.Flags().Changed("mode") {
		p.mode = "manage"
	}
	if p.mode == "manage" && len(p.allow) == 0 && !p.windows {
		p.allow = allow
	}
	return p
}

// protectedNodes returns the first page of a cluster's nodes, or none if the cluster requires no protection.
func protectedNodes(s *cli.Session, cluster string) ([]api.Node, error) {
	status, _, err := cli.Get(s, op.GetProtections(cluster))
	if err != nil || !slices.ContainsFunc(status.Protections, func(p api.Protection) bool { return p.Required }) {
		return nil, err
	}

	page, _, err := cli.Get(s, op.ListNodes(cluster))
	return page.Items, err
}

// commonRights returns what at least half of the agents may do. Revoked agents count only if there is no active one.
// An agent that may edit may also repair, as after the question of `csm-agent join`.
func commonRights(nodes []api.Node) (manage bool, allow []string) {
	anyActive := slices.ContainsFunc(nodes, func(n api.Node) bool { return n.State == "active" })
	agents, count := 0, map[string]int{}
	for _, n := range nodes {
		if n.Agent.Mode == "" || anyActive && n.State != "active" {
			continue
		}

		agents++
		count[n.Agent.Mode]++
		for _, right := range n.Instance.Allows {
			count[right]++
		}
	}

	count["repair"] = count["edit"]
	rare := func(word string) bool { return count[word] == 0 || 2*count[word] < agents }
	return !rare("manage"), slices.DeleteFunc([]string{"edit", "repair", "restart"}, rare)
}

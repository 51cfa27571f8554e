package systemcli

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/upgrade"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/supported"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// readPlanFor returns the plan for an upgrade to a release. It corrects the plan of a controller whose state that release must convert.
func readPlanFor(s *cli.Session, release string) (upgrade.UpgradePlan, json.RawMessage, error) {
	p, raw, err := cli.Get(s, getUpgrade(release))
	if err != nil {
		return p, nil, err
	}
	system, _, err := cli.Get(s, op.GetSystem())
	if err != nil {
		return p, nil, fmt.Errorf("read the releases of the controllers: %w", err)
	}

	var running []string
	for _, c := range system.Controllers {
		running = append(running, c.Version)
	}
	if !p.NeedsConversion(running, release) {
		return p, raw, nil
	}

	p = p.ByConversion()
	raw, err = json.Marshal(p)
	return p, raw, err
}

// addTooOldAgents adds the agents that the new release refuses to the findings of p, and returns the plan's new document. It runs
// in csm, because the first plan comes from a controller that does not know what its successor refuses.
func addTooOldAgents(s *cli.Session, p *upgrade.UpgradePlan, raw json.RawMessage) (json.RawMessage, error) {
	nodes, err := listTooOldAgents(s)
	if fault.Is(err, fault.Refused) {
		s.Say("warning: the versions of the agents were not checked: %v", err)
		return raw, nil
	}
	if err != nil || len(nodes) == 0 {
		return raw, err
	}

	for _, version := range slices.Sorted(maps.Keys(nodes)) {
		p.Findings = append(p.Findings, upgrade.UpgradeFinding{
			Message: fmt.Sprintf("the new release refuses csm-agent %s, which runs on %s", version, strings.Join(nodes[version], ", ")),
			Remedy:  "upgrade csm-agent there to " + supported.Oldest + " or later"})
	}
	return json.Marshal(p)
}

// listTooOldAgents returns the names of their nodes, by version.
func listTooOldAgents(s *cli.Session) (map[string][]string, error) {
	all, _, _, err := cli.List(s, op.ListNodes(resource.Cluster("-", "-")), 0)
	if err != nil {
		return nil, fmt.Errorf("list the nodes: %w", err)
	}

	nodes := map[string][]string{}
	for _, n := range slices.DeleteFunc(all, func(n api.Node) bool { return !needsNewerAgent(n) }) {
		name := resource.Short(n.Name)
		if tenant := resource.Segment(n.Name, "tenants"); tenant != s.Target.Tenant {
			name += " (tenant " + tenant + ")"
		}
		nodes[n.Agent.Version] = append(nodes[n.Agent.Version], name)
	}
	return nodes, nil
}

// needsNewerAgent leaves out nodes that take no part any more, and those to which each push brings the controller's own agent.
func needsNewerAgent(n api.Node) bool {
	if n.State == "revoked" || n.Agent.Pushed {
		return false
	}
	if n.Obstacle != nil && n.Obstacle.Code == "released" {
		return false
	}
	return supported.IsTooOld(n.Agent.Version)
}

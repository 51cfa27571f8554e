package doctor

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// longFreeze is the age at which a freeze was probably forgotten.
const longFreeze = 24 * time.Hour

func expiresWithin(limit time.Duration, now time.Time, stores ...api.Store) bool {
	return slices.ContainsFunc(stores, func(s api.Store) bool {
		return health.Leaf{RenewAt: s.RenewAt, NotAfter: s.NotAfter}.ExpiresWithin(limit, now)
	})
}

// doNotRestart comes before all other findings. Cassandra checks certificates only in handshakes, so a node with an
// expired one keeps its open connections, and loses them for good when it restarts.
func doNotRestart(f Facts, _ Limits) []Finding {
	var nodes []string
	for _, n := range f.Nodes {
		if n.Instance.Running && expiresWithin(24*time.Hour, f.Now, n.Stores...) {
			nodes = append(nodes, n.Name)
		}
	}
	if len(nodes) == 0 {
		return nil
	}

	command := health.OpenCluster.Command(nodes[0],
		"csm cluster reissue -c "+resource.Segment(nodes[0], "clusters")+" --reason expired --dry-run"+caFirst(f, nodes[0]))
	return []Finding{{Severity: Critical, Code: "do-not-restart", Check: CheckRestart, Resource: nodes[0],
		Subject: resource.Short(nodes[0]),
		Message: "do NOT restart Cassandra on " + listNodes(nodes) + ": the certificate has expired or expires " +
			"within a day. " +
			"Open connections continue, but after a restart no peer would accept the node",
		Next: command.Line, Command: command, Runbook: Runbook("certificate-expired")}}
}

// caFirst qualifies the advice to renew if a CA of the node's tenant is at its end, because no renewal outlasts its CA.
func caFirst(f Facts, node string) string {
	for _, c := range f.Status.Conditions {
		if c.Type == health.AuthorityExpires.Type && c.Severity == health.Error &&
			resource.Segment(c.Resource, "tenants") == resource.Segment(node, "tenants") {
			return "   # if the cluster uses the CA " + resource.Segment(c.Resource, "authorities") + ", follow that CA's finding instead"
		}
	}
	return ""
}

func expiringLeaves(f Facts, l Limits) (out []Finding) {
	for _, n := range f.Nodes {
		for _, s := range n.Stores {
			left, node := s.NotAfter.Sub(f.Now), resource.Short(n.Name)
			if !expiresWithin(l.Warning, f.Now, s) {
				continue
			}

			when := "expires " + term.Ago(f.Now, s.NotAfter)
			if left <= 0 {
				when = "expired " + term.Ago(f.Now, s.NotAfter) + ": do NOT restart this node"
			}
			c := health.LeafExpires.On(n.Name, "the certificate of store %s %s; why it was not renewed: %s",
				resource.Last(s.Name), when, n.Why).WorstIf(left <= l.Critical)
			out = append(out, findingOf(withRenewalRemedy(c, f, n, s), node))
		}
	}
	return out
}

// withRenewalRemedy prefers the remedy of the root cause. Ahead of the default limits, the node has no condition that names one.
func withRenewalRemedy(c health.Condition, f Facts, n api.Node, s api.Store) health.Condition {
	for _, own := range n.Conditions {
		if own.Type == c.Type && own.CausedBy != "" {
			c.CausedBy, c.Remedy, c.Command = own.CausedBy, own.Remedy+caFirst(f, n.Name), (*health.RemedyCommand)(own.Command)
			return c
		}
	}

	if !n.Agent.Connected {
		return c.Run("csm-agent doctor   # on " + resource.Short(n.Name))
	}

	renew, action := nodehealth.RenewCommand(n.Name, s.State == "foreign")
	return c.Run(renew + caFirst(f, n.Name)).Via(action)
}

var frozen = health.Define(health.Kind{Type: "frozen", Scope: health.Anywhere, Severity: health.Info,
	Worst: health.Error, Check: health.CheckFreeze, Runbook: "frozen-too-long",
	Doc: "A freeze is in force. It is a warning after a day, and an error over certificates that expire soon."})

// freezes reports each freeze, because a forgotten one lets certificates expire.
func freezes(f Facts, l Limits) (out []Finding) {
	byScope := map[string]api.Freeze{}
	for _, z := range f.Status.Freezes {
		byScope[z.Scope] = z
	}
	for _, n := range f.Nodes {
		if n.Frozen != nil {
			byScope[n.Frozen.Scope] = *n.Frozen
		}
	}
	var expiring []string
	for _, n := range f.Nodes {
		if expiresWithin(l.Warning, f.Now, n.Stores...) {
			expiring = append(expiring, n.Name)
		}
	}
	for _, scope := range slices.Sorted(maps.Keys(byScope)) {
		out = append(out, findingOf(JudgeFreeze(byScope[scope], expiring, f.Now), scope))
	}
	return out
}

// JudgeFreeze returns the condition of a freeze, given the nodes of any scope whose certificates expire soon.
func JudgeFreeze(z api.Freeze, expiring []string, now time.Time) health.Condition {
	c := frozen.On(z.Scope, "frozen since %s by %s (%s)", term.Ago(now, z.Since), resource.ActorName(z.Actor), z.Reason).
		Run(nodehealth.UnfreezeCommand(z.Scope)).Via(health.Unfreeze)
	due := slices.DeleteFunc(slices.Clone(expiring), func(node string) bool {
		return z.Scope != "system" && !strings.HasPrefix(node+"/", z.Scope+"/")
	})
	if len(due) > 0 {
		c.Severity, c.Message = health.Error, c.Message+"; under it the certificates of "+listNodes(due)+" run out"
	} else if now.Sub(z.Since) > longFreeze {
		c.Severity, c.Message = health.Warning, c.Message+", longer than a day"
	}
	return c
}

// listNodes names the first five nodes, and counts the rest.
func listNodes(nodes []string) string {
	var names []string
	for _, n := range nodes[:min(len(nodes), 5)] {
		names = append(names, resource.Short(n))
	}
	return strings.Join(names, ", ") + few.AndMore(len(nodes)-len(names))
}

package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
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
	return []Finding{{Severity: Critical, Code: "do-not-restart", Check: CheckRestart, Resource: nodes[0],
		Subject: resource.Short(nodes[0]),
		Message: "do NOT restart Cassandra on " + listNodes(nodes) + ": the certificate has expired or expires " +
			"within a day. " +
			"Open connections continue, but after a restart no peer would accept the node",
		Next:    "csm cluster reissue -c " + resource.Segment(nodes[0], "clusters") + " --reason expired --dry-run" + caFirst(f, nodes[0]),
		Runbook: Runbook("certificate-expired")}}
}

// caFirst qualifies the advice to renew if a CA of the node's tenant is at its end, because no renewal outlasts its CA.
func caFirst(f Facts, node string) string {
	for _, c := range f.Status.Conditions {
		if c.Type == "authority-expires" && c.Severity == health.Error &&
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
			x := Finding{Severity: Warning, Code: "leaf-expires", Check: CheckExpiry, Resource: n.Name, Subject: node,
				Next: "csm node renew " + node + " --wait" + caFirst(f, n.Name), Runbook: Runbook("certificate-expired")}
			if left <= l.Critical {
				x.Severity = Critical
			}
			if s.State == "foreign" { // CSM renews only the stores that it has taken over
				x.Next = "csm cluster adopt " + resource.Segment(n.Name, "clusters")
			}
			if !n.Agent.Connected {
				x.Next = "csm-agent doctor   # on " + node
			}
			when := "expires " + cli.Ago(f.Now, s.NotAfter)
			if left <= 0 {
				when = "expired " + cli.Ago(f.Now, s.NotAfter) + ": do NOT restart this node"
			}
			x.Message = fmt.Sprintf("the certificate of store %s %s; why it was not renewed: %s", resource.Last(s.Name), when, n.Why)
			out = append(out, x)
		}
	}
	return out
}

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
		out = append(out, fromCondition(JudgeFreeze(byScope[scope], expiring, f.Now), scope, CheckFreeze))
	}
	return out
}

// JudgeFreeze returns the condition of a freeze, given the nodes of any scope whose certificates expire soon.
func JudgeFreeze(z api.Freeze, expiring []string, now time.Time) api.Condition {
	c := api.Condition{Type: "frozen", Severity: health.Info, Resource: z.Scope,
		Message: fmt.Sprintf("frozen since %s by %s (%s)", cli.Ago(now, z.Since), resource.ActorName(z.Actor), z.Reason),
		Remedy:  "csm " + unfreezeCommand(z.Scope) + " --reason WHY"}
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

func unfreezeCommand(scope string) string {
	switch {
	case scope == "system":
		return "system unfreeze"
	case resource.Segment(scope, "nodes") != "":
		return "node unfreeze " + resource.Short(scope)
	case resource.Segment(scope, "clusters") != "":
		return "cluster unfreeze " + resource.Last(scope)
	}
	return "tenant unfreeze " + resource.Last(scope)
}

// listNodes names the first five nodes, and counts the rest.
func listNodes(nodes []string) string {
	var names []string
	for _, n := range nodes[:min(len(nodes), 5)] {
		names = append(names, resource.Short(n))
	}
	list := strings.Join(names, ", ")
	if more := len(nodes) - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return list
}

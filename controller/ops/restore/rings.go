package restore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/restoredrift"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// comparison is the report's part for one cluster, with the command that does what it announces. follow may be nil.
type comparison struct {
	cluster  string
	findings []RestoreFinding
	follow   *clusterv1.FollowRing
	// disconnected counts the nodes whose agents have not connected since the restore.
	disconnected int
}

func (c *comparison) add(severity, what string, names []string, next string) {
	c.findings = appendNamed(c.findings, severity, displayName(c.cluster)+": "+what, names, next)
}

func (s Service) compareRings(ctx context.Context, status restored.Status) ([]comparison, error) {
	clusters, err := state.Read(ctx, s.Store, listClusters)
	if err != nil {
		return nil, err
	}
	all := make([]comparison, len(clusters))
	for i, cluster := range clusters {
		all[i].cluster = cluster
		if err := s.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
			t, err := trust.TrustOf(ctx, q, cluster)
			if err != nil || t.Released {
				return err
			}
			if err := all[i].compareMembers(ctx, q, status); err != nil {
				return err
			}
			if err := all[i].comparePeers(ctx, q); err != nil {
				return err
			}
			return all[i].compareStores(ctx, q, t, status, s.Clock.Now())
		}); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (c *comparison) compareMembers(ctx context.Context, q state.Querier, status restored.Status) error {
	silent, err := state.Collect(ctx, q, state.Text, `SELECT substr(n.name, length(n.cluster || '/nodes/') + 1) FROM nodes n
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.cluster = ?1 AND g.state <> ?2 AND NOT (g.connected = 1 AND g.transition_ms >= ?3) ORDER BY 1`,
		c.cluster, fleetdb.Revoked, status.Time.UnixMilli())
	if err != nil {
		return err
	}
	c.disconnected = len(silent)
	c.add(health.Warning, "not connected, so their state is unknown", silent,
		"wait for their agents with `csm backup review --wait-agents`, or run `csm node push run --stay 1h`; if they return later, resume again. "+
			"A node that was replaced after the backup must join again")
	// A member has no node until its agent has reported the host ID, so the nodes' addresses count too.
	addresses, err := state.Collect(ctx, q, func(r state.Scanner) ([]string, error) {
		column, err := state.Text(r)
		if err != nil {
			return nil, err
		}
		names, err := nodenames.FromColumn(column)
		return names.IPs, err
	}, `SELECT names FROM nodes WHERE cluster = ? AND incarnation > 0`, c.cluster)
	if err != nil {
		return err
	}
	known := slices.Concat(addresses...)
	membership, err := ring.Of(ctx, q, c.cluster)
	var strangers []string
	for _, m := range membership.Members {
		if m.Node == "" && !slices.Contains(known, m.Address) {
			strangers = append(strangers, m.Address)
		}
	}
	c.add(health.Warning, "members of the ring that the backup does not know", strangers,
		"CSM does not renew them until they join again: `csm cluster join-command NODE --ip ADDRESS --rejoin`")
	return err
}

// comparePeers names the peer CAs that the ring trusts and the backup lacks. Their root may be one that the cluster takes only on resume.
func (c *comparison) comparePeers(ctx context.Context, q state.Querier) error {
	strangers, err := peers.Strangers(ctx, q, c.cluster)
	if err != nil {
		return err
	}

	var nodes, sums []string
	severity, next := health.Warning, "CSM renews them with the peer CA that it has. To withdraw the other, resume and run `%s`"
	for _, s := range strangers {
		nodes = append(nodes, resource.Last(s.Node))
		if !s.HasKnown {
			severity, next = health.Error, "their internode ports get no certificates. Restore a newer backup, or resume and run `%s`"
		}
	}
	for _, sum := range peers.UnknownAnchors(strangers) {
		sums = append(sums, fmt.Sprintf("%.8x", sum))
	}

	c.add(severity, "trust a peer CA that the backup lacks ("+listNames(sums)+")", nodes, fmt.Sprintf(next, peers.ReplaceCommand(c.cluster)))
	return nil
}

func (c *comparison) compareStores(ctx context.Context, q state.Querier, t trust.Trust, status restored.Status, now time.Time) error {
	stores, err := restoredrift.Stores(ctx, q, c.cluster, c.cluster, status.Index)
	if err != nil {
		return err
	}
	nodes := func(match func(restoredrift.Store) bool) (names []string) {
		for _, s := range stores {
			if match(s) {
				names = append(names, resource.Last(s.Node))
			}
		}
		return names
	}
	follow := &clusterv1.FollowRing{Cluster: c.cluster}
	for _, sum := range t.Anchors {
		if slices.ContainsFunc(stores, func(s restoredrift.Store) bool { return fleetdb.Contains(s.Retired, sum) }) {
			follow.Retired = append(follow.Retired, sum)
		}
	}
	if retiring := nodes(func(s restoredrift.Store) bool { return len(s.Retired) > 0 }); len(retiring) > 0 {
		if follow.Authority, err = findSuccessor(ctx, q, c.cluster, stores, now); err != nil || follow.Authority == "" {
			c.add(health.Error, "moved to a CA that the backup cannot identify", retiring,
				"CSM renews none of these nodes. Restore a newer backup, or import that CA (`csm ca import`) and resume again")
			return err
		}
		c.follow, t.Authority = follow, follow.Authority
		c.add(health.Error, "retired a CA after the backup, so renewals wait", retiring,
			fmt.Sprintf("on resume, the cluster retires it too and uses the CA %s", resource.Last(t.Authority)))
	}
	forgotten, err := underForgottenCA(ctx, q, stores, status.Index)
	if err != nil {
		return err
	}
	if len(forgotten) > 0 {
		c.follow = follow
		c.add(health.Error, "serve a certificate of a CA that the cluster named after the backup, and keep it for now",
			nodes(forgotten.contains), restoredrift.ForgottenCARemedy(c.cluster))
	}
	if changed := nodes(func(s restoredrift.Store) bool { return s.NeedsRenewal() && !forgotten.contains(s) }); len(changed) > 0 {
		signers, err := describeSigners(ctx, q, t.Authority, c.cluster)
		if err != nil {
			return err
		}

		var exception string
		if len(forgotten) > 0 {
			exception = ", except on the CQL ports above"
		}

		c.follow = follow
		c.add(health.Warning, "changed their certificate or truststore after the backup", changed,
			fmt.Sprintf("on resume, they get a certificate of the CA %s, one node at a time", signers)+exception)
	}
	c.add(health.Warning, "changed after the backup, in which they have another CA's certificate",
		nodes(func(s restoredrift.Store) bool { return s.Changed && s.Foreign }), "CSM does not renew them until a rotation takes them over")
	c.add(health.Info, "have a requested change that has not begun",
		nodes(func(s restoredrift.Store) bool { return status.Held && s.Requested && !s.Changed && !s.Foreign }), "on resume, it begins")
	return nil
}

// storeSet holds the full names of stores.
type storeSet map[string]bool

func (set storeSet) contains(s restoredrift.Store) bool { return set[resource.Store(s.Node, s.Store)] }

func underForgottenCA(ctx context.Context, q state.Querier, stores []restoredrift.Store, since uint64) (storeSet, error) {
	set := storeSet{}
	for _, s := range stores {
		isForgotten, err := s.HasForgottenCA(ctx, q, since)
		if err != nil {
			return nil, fmt.Errorf("compare the CA of %s: %w", s.Node, err)
		}
		if isForgotten {
			set[resource.Store(s.Node, s.Store)] = true
		}
	}
	return set, nil
}

var restoreHeld = health.Define(health.Kind{Type: "restore-held", Scope: health.Anywhere, Severity: health.Error,
	Check: health.CheckControllers, Runbook: "all-controllers-lost", Advice: true, WaitsFor: "restore:resume",
	Doc: "After a restore, unfinished work or renewals wait for a review."})

var cqlCAForgotten = health.Define(health.Kind{Type: "cql-ca-forgotten", Scope: health.Cluster, Severity: health.Error,
	Check: health.CheckExpiry, Advice: true, WaitsFor: "cluster:setCqlAuthority",
	Doc: "CQL ports serve certificates of a CA outside CSM that the restored backup does not name for their cluster."})

// BlockedRings returns a condition for each ring that renews nothing after the hold, because it has left the backup's CA.
func (s Service) BlockedRings(ctx context.Context, status restored.Status) ([]health.Condition, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (found []health.Condition, err error) {
		clusters, err := state.Collect(ctx, q, state.Text, `SELECT DISTINCT n.cluster FROM stores s JOIN nodes n ON n.name = s.node
			WHERE s.installed < ? AND s.leaf_sha256 IS NOT s.wanted_sha256 ORDER BY 1`, status.Index)
		for _, cluster := range clusters {
			t, err := trust.TrustOf(ctx, q, cluster)
			if err != nil {
				return nil, err
			}
			stores, err := restoredrift.Stores(ctx, q, cluster, cluster, status.Index)
			if err != nil {
				return nil, err
			}
			if !t.Released && slices.ContainsFunc(stores, func(s restoredrift.Store) bool { return len(s.Retired) > 0 }) {
				found = append(found, HeldCondition(cluster, status,
					"renewals in "+displayName(cluster)+" wait: the ring has retired a CA that the restored state still uses"))
			}

			forgotten, err := underForgottenCA(ctx, q, stores, status.Index)
			if err != nil {
				return nil, err
			}
			if !t.Released && len(forgotten) > 0 {
				found = append(found, cqlCAForgotten.On(cluster, "CQL ports that are not renewed: %d; the cluster named their CA "+
					"only after the restored backup", len(forgotten)).From(status.Time).
					Fix(restoredrift.ForgottenCARemedy(cluster), restoredrift.ForgottenCACommand(cluster)).Via(health.OpenCluster))
			}
		}
		return found, err
	})
}

// HeldCondition returns the condition of the system or a cluster that waits after a restore.
func HeldCondition(name string, status restored.Status, message string) health.Condition {
	c := restoreHeld.On("system", "%s", message).From(status.Time).
		Fix("read `csm backup review`, then run {} and confirm its plan", "csm backup resume --dry-run").Via(health.OpenBackups)
	c.Resource = name // the remedy acts on the whole system
	return c
}

// findSuccessor returns the one authority of the tenant that all changed stores trust, or "" if there is none or several.
func findSuccessor(ctx context.Context, q state.Querier, cluster string, stores []restoredrift.Store, now time.Time) (string, error) {
	names, err := state.Collect(ctx, q, state.Text, `SELECT name FROM authorities WHERE name BETWEEN ?1 || '/' AND ?1 || '0' ORDER BY 1`,
		resource.Parent(cluster))
	if err != nil {
		return "", err
	}
	var trusted []string
	for _, name := range names {
		a, err := authority.InState(ctx, q, name)
		if err != nil {
			return "", err
		}
		if slices.ContainsFunc(a.Roots(now), func(der []byte) bool {
			sum := sha256.Sum256(der)
			return !slices.ContainsFunc(stores, func(s restoredrift.Store) bool {
				return s.Changed && len(s.Trusted) > 0 && !fleetdb.Contains(s.Trusted, sum[:])
			})
		}) {
			trusted = append(trusted, name)
		}
	}
	if len(trusted) != 1 {
		return "", nil
	}
	return trusted[0], nil
}

// describeSigners names a cluster's own CA, and the CA outside CSM that signs for its CQL ports.
func describeSigners(ctx context.Context, q state.Querier, own, cluster string) (string, error) {
	choice, err := orders.ReadChoice(ctx, q, cluster)
	if err != nil || choice.Authority == "" {
		return resource.Last(own), err
	}
	return fmt.Sprintf("%s (for the CQL port, of %s)", resource.Last(own), resource.Last(choice.Authority)), nil
}

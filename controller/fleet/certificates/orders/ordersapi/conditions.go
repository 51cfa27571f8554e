package ordersapi

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

var (
	ordersWait = health.Define(health.Kind{Type: "orders-wait", Scope: health.Cluster, Severity: health.Warning, Worst: health.Error,
		Check: health.CheckExpiry, WaitsFor: answerPermission,
		Doc: "Requests of nodes wait for a person to have them signed. It is an error once half of the time for that has passed."})
	orderStopped = health.Define(health.Kind{Type: "order-stopped", Scope: health.Cluster, Severity: health.Error,
		Check: health.CheckExpiry, WaitsFor: "order:retry",
		Doc: "A CA outside CSM rejected a request, or its answer was wrong or lost. CSM does not send the request again by itself."})
	signerLate = health.Define(health.Kind{Type: "signer-late", Scope: health.Cluster, Severity: health.Warning, Worst: health.Error,
		Check: health.CheckExpiry,
		Doc: "A CA outside CSM is unreachable, or has not answered for an hour, or CSM holds its orders back. " +
			"It is an error once half of the time for that has passed."})
	notRevoked = health.Define(health.Kind{Type: "revocation-not-forwarded", Scope: health.Node, Severity: health.Warning,
		Check: health.CheckExpiry, Advice: true, Doc: "A certificate of another CA is revoked in CSM, but CSM could not revoke it at that CA."})
	cannotServe = health.Define(health.Kind{Type: "cql-ca-unused", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckAgents, Advice: true, Doc: "A cluster names another CA, but the CQL port of a node has no keystore of its own."})
	cannotOrder = health.Define(health.Kind{Type: "order-impossible", Scope: health.Cluster, Severity: health.Error,
		Check: health.CheckExpiry, Advice: true, Doc: "A node cannot make the request that the CA of its CQL port wants, so it gets no certificate."})
	rootTrusted = health.Define(health.Kind{Type: "cql-ca-trusted", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckAgents, Advice: true, Doc: "A node's truststore holds the root of the CA that should only sign for its CQL port."})
	revokedChain = health.Define(health.Kind{Type: "cql-ca-revoked", Scope: health.Cluster, Severity: health.Error,
		Check: health.CheckAgents, Runbook: "ca-compromised", Doc: "A CQL port serves a chain of another CA in which a CA is revoked."})
	endingChain = health.Define(health.Kind{Type: "cql-ca-expires", Scope: health.Cluster, Severity: health.Warning, Worst: health.Error,
		Check: health.CheckExpiry,
		Doc:   "A CA in the chain of a CQL port expires within 21 days, and cuts the node's certificate short. It is an error in the last 7 days."})
	endingCross = health.Define(health.Kind{Type: "cql-cross-expires", Scope: health.Cluster, Severity: health.Warning, Worst: health.Error,
		Check: health.CheckExpiry, Advice: true,
		Doc: "A cross-certificate in the chain of a CQL port expires within 21 days. It is an error from its last 7 days on."})
	onlyGateway = health.Define(health.Kind{Type: "cql-name-missing", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckAgents, Advice: true, Doc: "A node has no DNS name, so the certificate of its CQL port names only a gateway."})
	weakChain = health.Define(health.Kind{Type: "cql-ca-weak", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckRules, Advice: true, Doc: "The CQL ports serve a chain of another CA that is below CSM's minimum."})
)

// patience is how long a machine may take to answer before that is a condition.
const patience = time.Hour

func (s service) conditions(ctx context.Context) ([]health.Condition, error) {
	now := s.Clock.Now()
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (out []health.Condition, _ error) {
		clusters, err := orders.Clusters(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, cluster := range clusters {
			x, err := orders.ReadSignerStatus(ctx, q, cluster)
			if err != nil {
				return nil, err
			}
			out = slices.Concat(out, judgeSigner(cluster, x), judgeShortChains(cluster, x.CutShort, now), judgeCross(cluster, x.Crossed, now))
		}

		unanswered, err := orders.Unanswered(ctx, q, "")
		if err != nil {
			return nil, err
		}
		restore, err := restored.Read(ctx, q)
		if err != nil {
			return nil, err
		}

		byCluster := groupBy(unanswered, func(o orders.Order) string { return o.Cluster })
		for _, cluster := range slices.Sorted(maps.Keys(byCluster)) {
			settings, err := orders.ReadSettings(ctx, q, byCluster[cluster][0].Authority)
			if err != nil {
				return nil, err
			}
			out = append(out, judgeOrders(settings, byCluster[cluster], restore.Held, now)...)
		}

		unforwarded, err := orders.Unforwarded(ctx, q, now)
		return append(out, judgeRevocations(unforwarded)...), err
	})
}

func judgeSigner(cluster string, x orders.SignerStatus) (out []health.Condition) {
	id := resource.Last(cluster)
	if len(x.Shared) > 0 {
		a := orders.Adoption{Authority: x.Authority, Shared: x.Shared}
		out = append(out, cannotServe.On(cluster, "%s", a.SharedProblem()).Do(orders.SplitRemedy))
	} else if len(x.Unable) > 0 {
		out = append(out, cannotServe.On(cluster, "%s cannot sign for %d of %d nodes, such as %s: the CQL port has no keystore of its own",
			resource.Last(x.Authority), len(x.Unable), len(x.Nodes), resource.Last(x.Unable[0])).
			Fix("run {}", "csm cluster secure "+id).Via(health.SecureCluster))
	}
	if len(x.Blocked) > 0 {
		problem, remedy := x.Blocked[0].Explain()
		out = append(out, cannotOrder.On(cluster, "%d of %d nodes cannot order from %s: %s", len(x.Blocked), len(x.Nodes),
			resource.Last(x.Authority), problem).Fix(remedy, x.Blocked[0].Command()).Via(health.SetNodeNames.On(x.Blocked[0].Node)))
	}
	if len(x.Nameless) > 0 {
		first := orders.Blocked{Node: x.Nameless[0]}
		problem, remedy := first.Explain()
		out = append(out, onlyGateway.On(cluster, "%d of %d nodes order only a gateway's name, so other clients that check names refuse them: %s",
			len(x.Nameless), len(x.Nodes), problem).Fix(remedy, first.Command()).Via(health.SetNodeNames.On(first.Node)))
	}
	if len(x.Trusting) > 0 {
		out = append(out, rootTrusted.On(cluster, "%d of %d nodes, such as %s, accept any client certificate under the root of the CQL ports' CA",
			len(x.Trusting), len(x.Nodes), resource.Last(x.Trusting[0])).
			Do("give the applications certificates from CSM, then remove that root from the truststores"))
	}
	if x.RevokedCA != nil {
		out = append(out, judgeRevokedChain(cluster, x))
	}
	if x.Weak != "" {
		out = append(out, weakChain.On(cluster, "the CQL ports serve a chain below CSM's minimum: %s", x.Weak).
			Do("have the CA sign with SHA-384 under keys of P-384 or RSA-4096"))
	}
	return out
}

// judgeShortChains reports a CA that ends soon. To the schedule of renewals, its chain looks like a short-lived certificate.
func judgeShortChains(cluster string, all []orders.ShortChain, now time.Time) []health.Condition {
	ending := endingSoon(all, now)
	if len(ending) == 0 {
		return nil
	}

	first := ending[0]
	ca := resource.Last(first.Authority)
	c := endingChain.On(cluster, "a CA of %s expires at %s, and with it the chain of %s (nodes with such a chain: %d)", ca,
		duration.FormatTime(first.End), resource.Last(first.Node), len(ending)).WorstIf(first.End.Sub(now) <= health.LeafError)
	return []health.Condition{c.Fix("if it is an intermediate, have it renewed, and run {}; otherwise have the nodes' next orders signed by another CA",
		"csm ca answer "+ca+" issuing.pem").Via(health.OpenOrders.On(first.Authority))}
}

// judgeCross reports a cross-certificate that ends soon. It does not shorten the chain, so no renewal follows from it.
func judgeCross(cluster string, all []orders.ShortChain, now time.Time) []health.Condition {
	ending := endingSoon(all, now)
	if len(ending) == 0 {
		return nil
	}

	first := ending[0]
	c := endingCross.On(cluster, "from %s, clients that rely on the cross-certificate of %s refuse %s (nodes with such a chain: %d)",
		duration.FormatTime(first.End), resource.Last(first.Authority), resource.Last(first.Node), len(ending)).
		WorstIf(first.End.Sub(now) <= health.LeafError)
	return []health.Condition{c.Fix("run {} for each such node; enclose a new cross-certificate in the answers, or none if all clients "+
		"trust the pinned root", "csm node renew "+resource.Short(first.Node)).Via(health.RenewNode.On(first.Node))}
}

// endingSoon returns the chains that end within the time of a warning, the first to end first.
func endingSoon(all []orders.ShortChain, now time.Time) []orders.ShortChain {
	ending := slices.DeleteFunc(slices.Clone(all), func(c orders.ShortChain) bool { return c.End.Sub(now) > health.LeafWarning })
	slices.SortStableFunc(ending, func(a, b orders.ShortChain) int { return a.End.Compare(b.End) })
	return ending
}

func judgeRevokedChain(cluster string, x orders.SignerStatus) health.Condition {
	id, ca := resource.Last(cluster), resource.Parent(x.RevokedCA.Name)
	c := revokedChain.On(cluster, "%d of %d nodes, such as %s, serve a chain with the revoked CA %s", len(x.UnderRevoked), len(x.Nodes),
		resource.Last(x.UnderRevoked[0]), authority.ShortName(x.RevokedCA.Name))

	switch {
	case x.Authority != ca:
		return c.Fix("the cluster has named another CA; {} shows what the node waits for", "csm why "+resource.Short(x.UnderRevoked[0])).
			Via(health.OpenNode.On(x.UnderRevoked[0]))
	case x.RevokedCA.Kind == authority.Root:
		return c.Fix("pin a new root with `csm ca set-signer`, and run {}; --own goes back to CSM's CA",
			"csm cluster set-cql-ca "+id+" --ca NEW --reason WHY").Via(health.OpenCluster)
	}
	return c.Fix("have another intermediate sign the new orders, which {} lists", "csm ca orders "+resource.Last(ca)).
		Via(health.OpenOrders.On(ca))
}

// judgeOrders judges the unanswered orders of one cluster, oldest first. isHeld is true after a restore. It is pure.
func judgeOrders(s orders.Settings, all []orders.Order, isHeld bool, now time.Time) (out []health.Condition) {
	ca := resource.Last(s.Authority)
	stopped := slices.DeleteFunc(slices.Clone(all), func(o orders.Order) bool { return o.State != orders.Stopped })
	open := slices.DeleteFunc(slices.Clone(all), func(o orders.Order) bool { return o.State == orders.Stopped })

	if len(stopped) > 0 {
		o, next := stopped[0], "csm ca orders "+ca+" --retry"
		if s.Signer == signer.Person {
			next = "csm ca answer " + ca + " FILE"
		}
		out = append(out, orderStopped.On(o.Cluster, "stopped orders to %s: %d; that of %s: %s", ca, len(stopped), resource.Last(o.Node), o.Problem).
			Fix(o.Remedy+"; then run {}", next).Via(health.OpenOrders.On(s.Authority)))
	}

	if len(open) == 0 {
		return out
	}
	first, urgent := open[0], slices.ContainsFunc(open, func(o orders.Order) bool { return isUrgent(o, now) })
	troubled := slices.IndexFunc(open, func(o orders.Order) bool { return o.Problem != "" })

	if s.Signer == signer.Person {
		if troubled >= 0 {
			o := open[troubled]
			out = append(out, signerLate.On(o.Cluster, "the order of %s does not reach %s: %s", resource.Last(o.Node), ca, o.Problem).
				From(o.CreateTime).WorstIf(urgent).Fix("{} shows what to do for each order", "csm ca orders "+ca).
				Via(health.OpenOrders.On(s.Authority)))
		}
		return append(out, ordersWait.On(first.Cluster, "requests that wait to be signed by %s: %d%s", ca, len(open), deadline(open)).
			From(first.CreateTime).WorstIf(urgent).
			Fix("run {}, have the requests signed, and return them with `csm ca answer "+ca+" FOLDER`", "csm ca orders "+ca+" --out-dir requests").
			Via(health.OpenOrders.On(s.Authority)))
	}

	if isHeld {
		return append(out, signerLate.On(first.Cluster, "orders that the restore holds: %d%s; %s may have signed them since the backup",
			len(open), deadline(open), ca).From(first.CreateTime).WorstIf(urgent).
			Fix("return such certificates with {}; `csm backup resume` sends the other orders", "csm ca answer "+ca+" FILE").
			Via(health.OpenOrders.On(s.Authority)))
	}

	why := "it has not answered yet"
	if troubled >= 0 {
		why = open[troubled].Problem
	} else if !urgent && now.Sub(first.CreateTime) < patience {
		return out
	}
	return append(out, signerLate.On(first.Cluster, "orders that wait for %s: %d%s; %s", ca, len(open), deadline(open), why).
		From(first.CreateTime).WorstIf(urgent).Fix("CSM keeps trying; {} shows each order", "csm ca orders "+ca).
		Via(health.OpenOrders.On(s.Authority)))
}

// isUrgent reports whether half of the time between an order and the end of its node's certificate has passed.
func isUrgent(o orders.Order, now time.Time) bool {
	return !o.StoreExpires.IsZero() && o.StoreExpires.Sub(now) <= now.Sub(o.CreateTime)
}

func deadline(all []orders.Order) string {
	o := slices.MinFunc(all, func(a, b orders.Order) int { return a.StoreExpires.Compare(b.StoreExpires) })
	if o.StoreExpires.IsZero() {
		return " (" + resource.Last(o.Node) + " has no certificate yet)"
	}
	return " (the first certificate expires at " + duration.FormatTime(o.StoreExpires) + ")"
}

// judgeRevocations returns one condition for each node, with all its certificates that the leader has failed to revoke.
func judgeRevocations(all []orders.Order) (out []health.Condition) {
	tried := slices.DeleteFunc(slices.Clone(all), func(o orders.Order) bool { return o.Revocation == "" })
	byNode := groupBy(tried, func(o orders.Order) string { return o.Node })

	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		var ids []string
		for _, o := range byNode[node] {
			ids = append(ids, fmt.Sprintf("%.8x", o.Leaf))
		}

		last := slices.MaxFunc(byNode[node], func(a, b orders.Order) int { return a.NotAfter.Compare(b.NotAfter) })
		out = append(out, notRevoked.On(node, "certificates of %s that are revoked in CSM, but not at %s: %s; %s", resource.Short(node),
			resource.Last(last.Authority), strings.Join(ids, ", "), last.Problem).
			Fix("revoke them at that CA; {} shows a serial number. This notice ends when the last one expires, at "+
				duration.FormatTime(last.NotAfter), "csm certificate get "+hex.EncodeToString(last.Leaf)))
	}
	return out
}
